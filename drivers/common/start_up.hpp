// --timeout from the first line of main(): ranks already wait for each other before they have parsed their options.
#pragma once

namespace drivers {

/// Starts the watchdog if the command line, or the file of its --config, has --timeout. Whatever is wrong with either
/// is left to the parser, which reports it on all ranks. Local, before MPI starts.
void apply_timeout_to_start_up(int argc, char** argv);

} // namespace drivers
