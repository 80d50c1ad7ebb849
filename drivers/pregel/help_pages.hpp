// The short help pages of pregel. They are derived from the table of algorithms, so a user's own program has one too.
#pragma once

#include <string>
#include <string_view>

#include "help_text.hpp"

namespace drivers {

/// The first word of the command that compares partitioners.
inline constexpr std::string_view kPartitionStats = "partition-stats";

/// The examples, algorithms and other commands with which --help and --help-all end. Local.
[[nodiscard]] std::string pregel_help_footer();

/// The usage line's arguments for `algorithm`, which may be a placeholder. Local.
[[nodiscard]] std::string pregel_usage(std::string_view algorithm);

/// The page of an algorithm or of partition-stats; the overview if `subject` is empty. InputError for an unknown
/// algorithm. Local.
[[nodiscard]] std::string pregel_help_page(const CLI::App& app, const std::string& subject);

} // namespace drivers
