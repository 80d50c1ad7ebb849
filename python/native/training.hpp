// libps for the Python package: a table of parameters with the clocks of its workers, and the options of a strategy.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/mpi/communicator.hpp"
#include "ps/detail/strategies/training/training_options.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/table/dense_table.hpp"
#include "runtime.hpp"

namespace python {

/// From strategy, optimizer and learning_rate, and what else the object has of the strategies' options. Local.
[[nodiscard]] ps::TrainingOptions strategy_options_of(const nlohmann::json& settings);

/// Every rank is a worker and holds a shard. Construction and destruction are collective.
struct ParameterTable {
  ParameterTable(const core::Communicator& world, std::size_t size);

  core::Communicator comm; ///< without the node's memory, in which a waiting rank would not serve its shard
  ps::DenseTable<double> values;
  ps::ClockTable clocks;
};

} // namespace python
