// Values of options that several kinds of job take.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "options/parser.hpp"

namespace jobs {

/// InputError that suggests one of `known` for a word that is nearly one of them. Other unknown words pass: the code
/// that knows the words lists them. `what` they name is for the message. Local.
void suggest_known(const char* what, std::string_view word, std::span<const std::string> known);

/// The names of a table's rows, for suggest_known(). Local.
template <class Rows, class Name>
[[nodiscard]] std::vector<std::string> names_in(const Rows& rows, Name name) {
  std::vector<std::string> names;
  names.reserve(std::size(rows));
  for (const auto& row : rows) names.emplace_back(std::invoke(name, row));
  return names;
}

/// NUMBER:FACTOR, as --straggler takes it; `number` is what the user calls the number. InputError. Local.
[[nodiscard]] std::pair<std::size_t, double> parse_straggler(const std::string& text, const char* number);

/// Bytes as --memory-limit takes them, with K, M, G or T for powers of 1024; "off" is the largest number. InputError.
/// Local.
[[nodiscard]] std::uint64_t parse_memory_limit(const std::string& text);

/// InputError unless all ranks can write to `path` at once, each at its own place. `what` they write is for the
/// message. Local.
void require_shared_target(const std::string& path, const char* what);

} // namespace jobs
