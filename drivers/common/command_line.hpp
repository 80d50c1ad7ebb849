// What every program does with its command line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/run/started_alike.hpp"
#include "option_table.hpp"

namespace CLI {
class App;
class Validator;
} // namespace CLI

namespace drivers {

/// The file name of this program: a program of one's own may be built on another one's options. Local.
[[nodiscard]] std::string program_name();

/// Two options that set the same thing: one on the command line replaces the other in the file of --config.
using Alternatives = std::pair<const char*, const char*>;

/// What a program's command line has beyond the options of its parser.
struct CommandSyntax {
  std::string usage = "[OPTIONS]"; ///< follows the program's name in the usage line
  /// The page of --help for the positional argument, which may be empty; null: the same page as --help-all.
  std::function<std::string(const CLI::App&, const std::string&)> short_help = {};
  std::vector<Alternatives> alternatives = {};
};

/// Declares --config FILE, which parse_command_line() reads on rank 0. Local.
void add_config_option(CLI::App& app);

/// Parses the command line and returns its words, with those that --config adds. Returns nothing for --help, --help-all
/// and --version, which rank 0 answers on standard output. InputError, one line, for what is unknown or malformed, and
/// unless all ranks were started alike: with the same options, also those that the environment sets, by the same build
/// of the program. Collective, and the first thing that a program does: what ranks do next depends on their options.
[[nodiscard]] std::optional<std::vector<std::string>> parse_command_line(const core::Communicator& comm, CLI::App& app,
                                                                         int argc, char** argv,
                                                                         const CommandSyntax& syntax);

/// A command whose options are a table.
struct TableCommand {
  std::string name, description, footer{}, version{};
  CommandSyntax syntax{};
  std::string* algorithm = nullptr; ///< its argument, required if empty; with one, it has --config and --version too
  std::string hidden_flag{};
};
/// parse_command_line() that collects `values`. Collective.
[[nodiscard]] std::optional<std::vector<std::string>> parse_command_line(const core::Communicator& comm,
                                                                         const TableCommand& command,
                                                                         const OptionTable& table,
                                                                         std::span<char*> words, OptionValues& values);
/// Parses options of `table`, and one argument, from a part of a command line. InputError. Local.
[[nodiscard]] OptionValues parse_words(const OptionTable& table, const std::vector<std::string>& words,
                                       const char* name, std::string& argument);

/// parse_command_line() for a program that has only options. True if it has nothing left to do. Collective.
[[nodiscard]] bool answers_itself(const core::Communicator& comm, CLI::App& app, int argc, char** argv);

/// InputError that suggests one of `known` for a word that is nearly one of them. Other unknown words pass: the code
/// that knows the words lists them. `what` they name is for the message. Local.
void suggest_known(const char* what, std::string_view word, std::span<const std::string> known);

/// The names of a table's rows, for suggest_known(). Local.
template <class Rows, class Name>
[[nodiscard]] std::vector<std::string> names_in(const Rows& rows, Name name) {
  std::vector<std::string> names;
  for (const auto& row : rows) names.emplace_back(std::invoke(name, row));
  return names;
}

/// NUMBER:FACTOR, as --straggler takes it; `number` is what the user calls the number. InputError. Local.
[[nodiscard]] std::pair<std::size_t, double> parse_straggler(const std::string& text, const char* number);

/// Bytes as --memory-limit takes them, with K, M, G or T for powers of 1024; "off" is the largest number. InputError.
/// Local.
[[nodiscard]] std::uint64_t parse_memory_limit(const std::string& text);

/// Where a file is wanted, `-` and /dev/stdin are standard input: rank 0's becomes a file that all ranks can read, and
/// `path` its name. Other paths stay as they are. Collective.
void take_standard_input(const core::Communicator& comm, std::string& path);

// Checks of values, which CLI11's own let through.

/// A real number, from `least` to `most`; CLI::Range lets NaN pass.
[[nodiscard]] CLI::Validator real_between(double least, double most);
/// CLI11 reads -1 as 2^64-1 where the option is unsigned.
[[nodiscard]] CLI::Validator whole_number(std::uint64_t least = 0);
/// An empty word is mostly a variable of the user's script that was never set: without this check --output "" would
/// run for hours and write nothing.
[[nodiscard]] CLI::Validator not_empty();
/// To transform() the name of a file that one rank writes: `-` is standard output. It must not be empty either.
[[nodiscard]] CLI::Validator output_name();

/// InputError unless all ranks can write to `path` at once, each at its own place. `what` they write is for the
/// message. Local.
void require_shared_target(const std::string& path, const char* what);

/// The value of "OPTION VALUE" or "OPTION=VALUE" among `words`; empty if there is none. Local.
[[nodiscard]] std::string value_in(const std::vector<std::string>& words, const std::string& option);

} // namespace drivers
