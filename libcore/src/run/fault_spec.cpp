#include "core/run/fault_spec.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/parse_integer.hpp"
#include "core/run/option_name.hpp"

namespace core {

FaultSpec::FaultSpec(std::string_view text, std::initializer_list<std::string_view> keys, std::string_view usage)
    : text_(text) {
  if (text.ends_with(',')) refuse("ends with a comma");
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    const std::string_view key = item.substr(0, item.find('='));
    if (std::ranges::count(keys, key) == 0) refuse(fmt::format("'{}' is not understood; say {}", item, usage));
    if (!values_.emplace(key, item.substr(std::min(item.size(), key.size() + 1))).second)
      refuse(fmt::format("{}= is given twice", key));
  }
}

std::uint64_t FaultSpec::number(const std::string& key, std::uint64_t most) const {
  if (!has(key)) return 0;
  const auto value = parse_integer<std::uint64_t>(values_.at(key));
  if (!value || *value > most) refuse_value(key);
  return *value;
}

std::size_t FaultSpec::choice(const std::string& key, std::initializer_list<std::string_view> names) const {
  if (!has(key)) return 0;
  const auto* const found = std::find(names.begin(), names.end(), values_.at(key));
  if (found == names.end()) refuse_value(key);
  return static_cast<std::size_t>(found - names.begin());
}

int FaultSpec::rank() const {
  if (!has("rank")) refuse("rank=R is missing");
  return static_cast<int>(number("rank", std::numeric_limits<int>::max()));
}

int FaultSpec::signal() const {
  constexpr std::pair<std::string_view, int> kSignals[] = {{"KILL", SIGKILL}, {"STOP", SIGSTOP}, {"TERM", SIGTERM},
                                                           {"USR1", SIGUSR1}, {"INT", SIGINT},   {"SEGV", SIGSEGV},
                                                           {"ABRT", SIGABRT}, {"BUS", SIGBUS},   {"FPE", SIGFPE}};
  if (!has("signal")) return SIGKILL;
  std::string_view name = values_.at("signal");
  if (name.starts_with("SIG")) name.remove_prefix(3);
  for (const auto& [known, value] : kSignals) {
    if (known == name) return value;
  }
  const auto value = static_cast<int>(number("signal", NSIG - 1));
  if (value == 0) refuse_value("signal");
  return value;
}

void FaultSpec::refuse(const std::string& reason) const {
  throw InputError(fmt::format("{} {}: {}", option_name("inject"), text_, reason));
}

void FaultSpec::refuse_value(const std::string& key) const {
  const bool has_value = text_.find(key + "=") != std::string::npos;
  refuse(fmt::format("'{}' is not understood", has_value ? key + "=" + values_.at(key) : key));
}

} // namespace core
