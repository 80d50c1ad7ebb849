// From the words of a command line to the options of a table. CLI11 does the work, and is compiled in this directory
// only. Needs no MPI: all functions are local.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "option_table.hpp"

namespace jobs {

class Arguments;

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

/// A command whose options are a table.
struct TableCommand {
  std::string name, description, footer{};
  std::string version{}; ///< with one, it has --version
  CommandSyntax syntax{};
  bool reads_config = false;        ///< it has --config
  std::string* algorithm = nullptr; ///< its argument, required if empty
  std::string hidden_flag{};
};

class Parser {
 public:
  /// Sets the options of `table` when it parses, or with `values` collects them there.
  Parser(TableCommand command, const OptionTable& table, OptionValues* values = nullptr);
  ~Parser();

  [[nodiscard]] const CLI::App& app() const noexcept { return *app_; }
  /// The words of a command line by option. What belongs to no option is called "argument 1" and so on.
  [[nodiscard]] std::map<std::string, std::string> typed_settings(const std::vector<std::string>& words) const;
  /// The options that are not among `words` but in the environment.
  [[nodiscard]] std::map<std::string, std::string> environment_settings(const std::vector<std::string>& words) const;

  /// Returns the text to print for --help, --help-all or --version. InputError for what is unknown or malformed.
  [[nodiscard]] std::optional<std::string> parse(const Arguments& arguments);
  /// After parse(): the options that were given, with their dashes.
  [[nodiscard]] std::set<std::string> given() const;
  /// After parse() has failed: the words that it did not expect.
  [[nodiscard]] std::vector<std::string> unexpected() const;

 private:
  TableCommand command_;
  std::unique_ptr<CLI::App> app_;
};

/// Parses options of `table`, and one argument, from a part of a command line. InputError. Local.
[[nodiscard]] OptionValues parse_words(const OptionTable& table, const std::vector<std::string>& words,
                                       const char* name, std::string& argument);

} // namespace jobs
