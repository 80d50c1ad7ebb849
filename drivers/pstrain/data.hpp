// The data of a training, as its options ask for them.
#pragma once

#include <optional>
#include <string>

#include "core/mpi/communicator.hpp"
#include "defaults.hpp"
#include "options.hpp"
#include "ps/data/dataset.hpp"

namespace drivers {

/// What was trained on, what is tested on, and what the curve of losses is taken from.
template <class T>
struct Data {
  ps::Dataset<T> train;
  std::optional<ps::Dataset<T>> test;
  ps::Examples<T> sample;  ///< on the monitor's rank
  bool streamed = false;   ///< some rank has its training rows on disk
  ps::DataOptions options; ///< that `train` was read with
};

/// The source and its columns, whatever the model. Local, as the next three.
[[nodiscard]] ps::DataOptions columns_asked_for(const PstrainOptions& options);
[[nodiscard]] ps::LabelKind labels_of(const ps::ModelOptions& model);
[[nodiscard]] bool has_test_part(const std::string& source);
/// Which columns were taken; empty where there was no choice.
[[nodiscard]] std::string describe(const ps::TableColumns& columns);

/// Bytes that this rank's rows may take. Collective.
[[nodiscard]] std::uint64_t memory_for_rows(const core::Communicator& comm, const PstrainOptions& options);

/// Of the first training rows; nothing is known if they are wrong. Collective.
[[nodiscard]] DataTraits look_at_first_rows(const core::Communicator& comm, const PstrainOptions& options);

/// The training rows. Collective.
template <class T>
[[nodiscard]] Data<T> load(const core::Communicator& comm, const PstrainOptions& options, const ps::Roles& roles);
/// Adds the others: sample, test rows and coded shares. Collective.
template <class T>
void load_test(const core::Communicator& comm, const PstrainOptions& options, const ps::Roles& roles, Data<T>& data);

} // namespace drivers
