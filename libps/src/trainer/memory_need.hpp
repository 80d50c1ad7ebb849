// The memory that a rank needs for a model, beyond what it has when its rows are loaded. Functions are local.
#pragma once

#include <cstddef>

#include "ps/detail/strategies/training/roles.hpp"
#include "trainer/choice/settings.hpp"

namespace ps::detail {

/// In bytes.
struct MemoryNeed {
  double least = 0; ///< that it surely takes
  double most = 0;
};

/// What a job does beside training.
struct JobExtras {
  bool writes_model = false;
  double earlier_keys = 0; ///< of a sparse model that it goes on from
  std::size_t test_rows = 0;
  double longest_test_row = 0; ///< as in DataVolume
};

/// To train `model` on `data`, and to evaluate it. Windows of rows on disk are not counted.
template <class T>
[[nodiscard]] MemoryNeed memory_of_training(const TrainingSettings& settings, const Roles& roles, int rank,
                                            const Model<T>& model, const Dataset<T>& data, const JobExtras& extras);

/// To hold `model` and apply it. A sparse one has so many `keys` on this rank.
template <class T>
[[nodiscard]] MemoryNeed memory_of_prediction(const Model<T>& model, double keys);

} // namespace ps::detail
