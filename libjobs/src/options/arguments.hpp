// The words of a command line before CLI11 parses them. The entries of --config FILE are inserted as further words, so
// they pass the same checks as typed options and appear in the command line that metrics and models record.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "config_file.hpp"
#include "parser.hpp"

namespace jobs {

/// A command line of `app`, which must outlive it. Local.
class Arguments {
 public:
  /// `words` start with the program's name.
  Arguments(const CLI::App& app, std::vector<std::string> words);

  /// Whether the user typed this option, given by its long name with dashes.
  [[nodiscard]] bool has(const std::string& option) const { return typed_.contains(option); }
  [[nodiscard]] bool wants_help() const { return has("--help") || has("--help-all"); }
  /// The value that the user typed for it; empty if there is none.
  [[nodiscard]] std::string value_of(const std::string& option) const { return has(option) ? typed_.at(option) : ""; }
  /// The first typed word that belongs to no option; empty if there is none.
  [[nodiscard]] const std::string& positional() const { return positional_; }
  /// The typed words and those that merge() has added.
  [[nodiscard]] const std::vector<std::string>& words() const { return words_; }

  /// Adds the entries of the file of --config, except those that a typed option repeats, excludes or is an alternative
  /// to. ConfigError for unknown keys and values of the wrong form.
  void merge(std::span<const ConfigEntry> entries, std::span<const Alternatives> alternatives);

  /// A message of the parser, with file and line in front if it is about an option from the file.
  [[nodiscard]] std::string located(const std::string& message) const;

 private:
  const CLI::App& app_;
  std::vector<std::string> words_;
  std::string positional_;
  std::map<std::string, std::string> typed_;  // values by option
  std::map<std::string, std::string> places_; // FILE:LINE by option
  std::ptrdiff_t config_word_ = 1;            // the index of --config
};

} // namespace jobs
