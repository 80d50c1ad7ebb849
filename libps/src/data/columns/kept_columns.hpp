// The columns of a model that is trained further (DataOptions::continues): what it keeps, and what the new rows add.
#pragma once

#include "ps/detail/data/dataset.hpp"

namespace ps {

/// `columns` have what was measured of the new rows, if anything. Local.
void keep_columns_of_model(const DataOptions& options, TableColumns& columns);

} // namespace ps
