// Options in messages. A library knows the plain names of its options; the program defines how users write them: a
// command line has `--seed`, a Python function `seed`.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace core {

/// `name` behind the prefix of this program: "--seed" for "seed" on a command line. Local.
[[nodiscard]] std::string option_name(std::string_view name);

/// Sets what this program writes before the name of an option, "--" for instance. Call it before the first message.
/// Local.
void set_option_prefix(std::string_view prefix);

// "did you mean": the known word that an unknown one was probably meant for.

/// The one of `known` that begins with `word`, or is at most `most` letters away from it; the first of the nearest.
/// Empty if there is none. Local.
[[nodiscard]] std::string nearest_word(std::span<const std::string> known, std::string_view word, std::size_t most);
/// The same with a limit that suits the length of `word`. Local.
[[nodiscard]] std::string nearest_word(std::span<const std::string> known, std::string_view word);

} // namespace core
