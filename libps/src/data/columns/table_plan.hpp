// What was decided about the columns of training data, and where another reading is likely.
#pragma once

#include "ps/detail/data/dataset.hpp"
#include "tables/table.hpp"

namespace ps {

/// `taken`: the columns as they are read. Local.
[[nodiscard]] tables::Plan plan_of_training_table(const tables::Layout& layout, const DataOptions& options,
                                                  const TableColumns& taken, bool has_label);

} // namespace ps
