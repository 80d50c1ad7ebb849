// The options of pregel for runs without barriers, and the choice between an algorithm and its asynchronous form.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "algorithm_choice.hpp"
#include "options/option_table.hpp"
#include "pregel/detail/engine/async/forms.hpp"

namespace jobs {

struct PregelOptions;

/// As typed. They are of the whole job.
struct ModeOptions {
  std::string mode = "sync", schedule, flush, snapshot;
  std::optional<std::uint64_t> staleness;
  std::optional<double> delay, temperature;
  bool serialisable = false, not_serialisable = false, fixed_threshold = false;
};

/// Adds them as the group "Mode".
void add_mode_options(OptionTable& add, ModeOptions& options);
/// InputError for what does not go together, or not with an algorithm of the list. Local.
void check_mode_options(const PregelOptions& options);

/// The form that `choice` runs in; null for supersteps with barriers. Local.
[[nodiscard]] const pregel::AsyncForm* chosen_form(const PregelOptions& options, const AlgorithmChoice& choice);
/// What `form` is run with. Local.
[[nodiscard]] pregel::FormOptions form_options_of(const ModeOptions& options, const pregel::AsyncForm& form,
                                                  pregel::AlgorithmOptions algorithm);

} // namespace jobs
