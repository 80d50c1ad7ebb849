// libps for the Python package: a table of parameters with the clocks of its workers, and training on rows in memory.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/mpi/communicator.hpp"
#include "ps/data/examples.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/table/dense_table.hpp"
#include "ps/training/training_options.hpp"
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

/// The workers that this rank carries, of so many. Local.
[[nodiscard]] std::vector<std::size_t> workers_here(const core::Communicator& world, std::size_t workers);

/// What has been learnt, on every rank.
template <class T>
struct Trained {
  std::vector<T> parameters;
  std::string report; ///< JSON: the trainer's, and the model's tensors
  std::string state;  ///< this rank's part of what a further training starts from
};

/// `settings`: JSON, made by superstep/learn.py. `shares`: the rows of workers_here(). `states`: those of all
/// ranks of an earlier training to go on from, or none. Collective.
template <class T>
[[nodiscard]] Trained<T> train(const core::Communicator& world, const std::string& settings,
                               std::vector<ps::Examples<T>> shares, const std::vector<std::string>& states,
                               const InterruptCheck& check);

} // namespace python
