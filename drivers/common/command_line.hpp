// What every MPI program does with its command line.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "common/option_values.hpp"
#include "core/mpi/communicator.hpp"
#include "core/run/started_alike.hpp"
#include "options/parser.hpp"

namespace drivers {

using namespace jobs; // the programs are its front ends

/// A command line that has been parsed.
struct CommandLine {
  std::vector<std::string> words; ///< with those that --config adds
  std::set<std::string> given;    ///< the options among them, with their dashes
};

/// Sets the options of `table`, or with `values` collects them there. Returns nothing for --help, --help-all
/// and --version, which rank 0 answers on standard output. InputError, one line, for what is unknown or malformed, and
/// unless all ranks were started alike: with the same options, also those that the environment sets, by the same build
/// of the program. Collective, and the first thing that a program does: what ranks do next depends on their options.
[[nodiscard]] std::optional<CommandLine> parse_command_line(const core::Communicator& comm, const TableCommand& command,
                                                            const OptionTable& table, std::span<char*> words,
                                                            OptionValues* values = nullptr);

/// Where a file is wanted, `-` and /dev/stdin are standard input: rank 0's becomes a file that all ranks can read, and
/// `path` its name. Other paths stay as they are. Collective.
void take_standard_input(const core::Communicator& comm, std::string& path);

/// The value of "OPTION VALUE" or "OPTION=VALUE" among `words`; empty if there is none. Local.
[[nodiscard]] std::string value_in(const std::vector<std::string>& words, const std::string& option);

} // namespace drivers
