// The data of a training, as its options ask for them.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "data/summary.hpp"
#include "options.hpp"
#include "ps/detail/data/dataset.hpp"
#include "trainer/choice/method.hpp"

namespace drivers {

/// What was trained on, what is tested on, and what the curve of losses is taken from.
template <class T>
struct Data {
  ps::Dataset<T> train;
  std::optional<ps::Dataset<T>> test;
  ps::Examples<T> sample;  ///< on the monitor's rank
  bool streamed = false;   ///< some rank has its training rows on disk
  ps::DataOptions options; ///< that `train` was read with
  ps::DataSummary summary; ///< of `train`
};

/// The source and its columns, whatever the model. Local, as the next three.
[[nodiscard]] ps::DataOptions columns_asked_for(const PstrainOptions& options);
[[nodiscard]] ps::LabelKind labels_of(const ps::ModelOptions& model);
[[nodiscard]] bool has_test_part(const std::string& source);
/// Which columns were taken; empty where there was no choice.
[[nodiscard]] std::string describe(const ps::TableColumns& columns);

/// Of a list with commas. Local, as the next two.
[[nodiscard]] std::vector<std::string> names_of_columns(const std::string& list);
/// The label that the data have for a class.
[[nodiscard]] std::string class_name(const ps::TableColumns& columns, std::size_t number);
/// The class that a row of Model::predict() names.
template <class T>
[[nodiscard]] std::size_t most_probable(std::span<const T> probabilities) {
  if (probabilities.size() == 1) return probabilities[0] > T(0.5) ? 1 : 0;
  return static_cast<std::size_t>(std::ranges::max_element(probabilities) - probabilities.begin());
}

/// ps::DataOptions::memory_limit, by --row-bytes and ulimit. Local.
[[nodiscard]] std::uint64_t memory_for_rows(const PstrainOptions& options);
/// Whether some rank has its rows on disk. Collective.
template <class T>
[[nodiscard]] bool is_streamed(const core::Communicator& comm, const ps::Dataset<T>& data) {
  return core::all_reduce_value(comm, !data.shares.empty() && data.shares.front().file ? 1 : 0, core::Reduce::max) != 0;
}

/// Of the first training rows; nothing is known if they are wrong. Collective.
[[nodiscard]] DataTraits look_at_first_rows(const core::Communicator& comm, const PstrainOptions& options);

/// The training rows. Collective.
template <class T>
[[nodiscard]] Data<T> load(const core::Communicator& comm, const PstrainOptions& options, const ps::Roles& roles);
/// Adds the others: sample, test rows and coded shares. Collective.
template <class T>
void load_test(const core::Communicator& comm, const PstrainOptions& options, const ps::Roles& roles, Data<T>& data);

/// For rows that must fit those of training. Local.
template <class T>
[[nodiscard]] ps::DataOptions options_of_further_rows(const PstrainOptions& o, const Data<T>& data) {
  ps::DataOptions options = data.options;
  if (!o.sparse_model) options.features = data.train.shape.features; // else keys may be new
  options.classes = data.train.shape.classes;
  options.columns = data.train.columns;
  options.continues.reset();
  options.standardise = false;          // as the columns say
  options.hashing = ps::Hashing::never; // unless the columns say so
  return options;
}

} // namespace drivers
