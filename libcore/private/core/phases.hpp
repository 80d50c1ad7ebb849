// The phases of a graph job: what this process is doing, how far that is, and its time and memory.
//
// Like the status (core/run/status.hpp), the phases belong to the process, and any library reports to them. All functions
// are local, and safe to call from any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace core::detail {

enum class Phase { reading, numbering, routing, building, columns, running, fetching_names, writing };
inline constexpr std::array<std::string_view, 8> kPhaseNames{"reading", "numbering", "routing",        "building",
                                                             "columns", "running",   "fetching names", "writing"};

/// While it lives, the process is in this phase, and the one before pauses. A graph that is built while an algorithm runs,
/// or a table that is read for its columns, belongs to that phase.
class InPhase {
 public:
  explicit InPhase(Phase phase);
  ~InPhase();
  InPhase(const InPhase&) = delete;
  InPhase& operator=(const InPhase&) = delete;

 private:
  std::optional<Phase> before_;
  bool has_begun_ = false;
};

/// The current phase has so much work ahead, in any unit.
void expect_work(std::uint64_t units) noexcept;
/// So much more of it is done.
void add_work(std::uint64_t units) noexcept;
/// "reading, 43 %"; empty outside of a phase, and while an algorithm runs.
[[nodiscard]] std::string progress_of_phase();

/// To be called before much memory is freed. The kernel's high-water mark gives the peak of a phase only where that is the
/// peak of the process so far.
void sample_memory() noexcept;

struct PhaseCost {
  double seconds = 0;
  std::uint64_t peak_bytes = 0; ///< resident; 0 for a phase that has not occurred
  std::uint64_t bytes_sent = 0; ///< to other ranks
};
/// By phase, since the last call.
[[nodiscard]] std::array<PhaseCost, kPhaseNames.size()> take_phase_costs();

} // namespace core::detail
