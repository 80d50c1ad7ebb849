// The short help pages of pstrain, derived from the tables of models, strategies and compressors.
#pragma once

#include <string>

#include "options/help_text.hpp"

namespace drivers {

inline constexpr const char* kPstrainDescription =
    "Trains a model on MPI ranks, with a parameter server, all-reduce or gossip.";

/// The arguments in the usage line.
inline constexpr const char* kPstrainUsage = "(MODEL | --predict FILE) --data SOURCE [OPTIONS]";

/// The examples and lists with which --help-all ends. Local.
[[nodiscard]] std::string pstrain_help_footer();

/// The page of a model; the overview if `model` is empty. InputError for an unknown model. Local.
[[nodiscard]] std::string pstrain_help_page(const CLI::App& app, const std::string& model);

} // namespace drivers
