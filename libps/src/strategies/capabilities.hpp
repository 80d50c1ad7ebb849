// The options of a training that not every method supports. Refusals and the choice of defaults read this one table.
#pragma once

#include <string>

#include "ps/detail/strategies/training/training_options.hpp"

namespace ps::detail {

struct Capability {
  const char* option; ///< without dashes; or words with blanks, if it is no option
  bool (*is_asked)(const TrainingOptions&);
  bool with_whole_passes;
  bool with_sparse_table;
  /// It counts on one worker for each rank but the servers', or on servers that outlive a worker.
  bool needs_fixed_roles;

  /// As the user knows it. Local.
  [[nodiscard]] std::string name() const;
};

/// The first that `options` ask for and whose `property` has this value; null if there is none. Local.
[[nodiscard]] const Capability* first_asked(const TrainingOptions& options, bool Capability::*property, bool value);

/// InputError unless a sparse table can do what the options ask for, whatever the model. Local.
void require_sparse_table_fits(const TrainingOptions& options);

} // namespace ps::detail
