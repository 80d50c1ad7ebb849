// Builds for SimGrid's SMPI, which runs all ranks in one process, in turns, on a simulated network (docs/reference/simulation.md).
#pragma once

namespace core {

/// Whether this is such a build. Clocks and sleeps are then those of the simulation
/// (libcore/simulation/simulated_system.cpp), and every look of a loop that waits is an event of the simulator.
#ifdef SUPERSTEP_SIMULATED
inline constexpr bool kSimulated = true;
#else
inline constexpr bool kSimulated = false;
#endif

} // namespace core
