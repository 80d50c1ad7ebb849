#include "arguments.hpp"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "core/run/option_name.hpp"

namespace jobs {
namespace {

const CLI::Option& option_of_key(const CLI::App& app, const ConfigEntry& entry) {
  if (entry.key == "config" || entry.key == "help" || entry.key == "help-all" || entry.key == "version")
    throw ConfigError(fmt::format("{}: --{} works only on the command line", entry.place, entry.key));
  std::vector<std::string> keys;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue; // hidden
    keys.push_back(option->get_single_name());
    if (keys.back() == entry.key) return *option;
  }
  const std::string nearest = core::nearest_word(keys, entry.key, 2);
  throw ConfigError(fmt::format("{}: unknown key '{}'{}", entry.place, entry.key,
                                nearest.empty() ? fmt::format(" (see {} --help-all)", app.get_name())
                                                : fmt::format("; did you mean {}?", nearest)));
}

bool flag_value(const ConfigEntry& entry) {
  const std::string value = CLI::detail::to_lower(entry.values.front());
  if (value == "true" || value == "yes" || value == "on" || value == "1") return true;
  if (value == "false" || value == "no" || value == "off" || value == "0") return false;
  throw ConfigError(fmt::format("{}: {} is true or false, not '{}'", entry.place, entry.key, entry.values.front()));
}

/// The entry as a user would type it.
std::vector<std::string> words_of_entry(const CLI::Option& option, const ConfigEntry& entry) {
  if (option.get_items_expected_max() <= 1 && entry.values.size() != 1)
    throw ConfigError(fmt::format("{}: {} takes one value, not a list", entry.place, entry.key));
  std::vector<std::string> words;
  for (const std::string& value : entry.values) {
    if (option.get_positional()) {
      if (value.starts_with('-')) throw ConfigError(fmt::format("{}: unknown {} '{}'", entry.place, entry.key, value));
      words.push_back(value);
    } else if (option.get_items_expected_max() != 0) {
      words.push_back(fmt::format("--{}={}", entry.key, value));
    } else if (flag_value(entry)) {
      words.push_back(option.get_name());
    }
  }
  return words;
}

bool is_overridden(const CLI::Option& option, const Arguments& typed, std::span<const Alternatives> alternatives) {
  if (option.get_positional()) return !typed.positional().empty();
  const std::string name = option.get_name();
  for (const CLI::Option* other : option.get_excludes())
    if (typed.has(other->get_name())) return true;
  for (const auto& [one, other] : alternatives)
    if ((name == one && typed.has(other)) || (name == other && typed.has(one))) return true;
  return typed.has(name);
}

} // namespace

Arguments::Arguments(const CLI::App& app, std::vector<std::string> words) : app_(app), words_(std::move(words)) {
  for (std::size_t at = 1; at < words_.size(); ++at) {
    const std::string& word = words_[at];
    if (!word.starts_with('-')) {
      if (positional_.empty()) positional_ = word;
      continue;
    }
    const std::size_t equals = word.find('=');
    const CLI::Option* const option = app.get_option_no_throw(word.substr(0, equals));
    if (option == nullptr) continue; // the parser reports it
    if (option->get_name() == "--config") config_word_ = static_cast<std::ptrdiff_t>(at);
    std::string& value = typed_[option->get_name()];
    if (option->get_items_expected_max() == 0) continue;
    value = equals == std::string::npos ? "" : word.substr(equals + 1);
    if (value.empty() && option->get_items_expected_min() > 0 && at + 1 < words_.size()) value = words_[++at];
    while (option->get_allow_extra_args() && at + 1 < words_.size() && !words_[at + 1].starts_with('-')) ++at;
  }
}

void Arguments::merge(std::span<const ConfigEntry> entries, std::span<const Alternatives> alternatives) {
  for (const ConfigEntry& entry : entries) {
    const CLI::Option& option = option_of_key(app_, entry);
    const std::vector<std::string> added = words_of_entry(option, entry);
    if (is_overridden(option, *this, alternatives)) continue;
    // Directly before --config, an option can neither take a typed word as its value nor be taken as one.
    words_.insert(words_.begin() + (option.get_positional() ? 1 : config_word_), added.begin(), added.end());
    config_word_ += std::ssize(added);
    places_[option.get_name()] = entry.place;
  }
}

std::string Arguments::located(const std::string& message) const {
  const std::size_t begin = std::min(message.find("--"), message.size());
  const auto found = places_.find(message.substr(begin, message.find_first_of(": ", begin) - begin));
  return found == places_.end() ? message : fmt::format("{}: {}", found->second, message);
}

} // namespace jobs
