// Trains a linear model or a network on a matrix in memory, for the estimators of the Python package. The method is
// chosen as for pstrain. The penalty and the result are in the units of the matrix.
//
// For mini-batches each feature is centred and scaled, and its penalty with it, so that one learning rate suits data in
// any units. The rows of a linear model get a length of at most 1 on average. Wide rows stay as they are, unless a
// learning rate is stated.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "data/matrix.hpp"
#include "models/saved_models/stored_evidence.hpp"
#include "ps/trainer.hpp"
#include "trainer/choice/settings.hpp"

namespace ps::detail {

/// What one call leaves for a further one. All is empty before the first.
struct LearntSoFar {
  std::optional<FeatureScaling> scaling;
  ModelScaling targets;           ///< of a regression
  std::vector<double> parameters; ///< for unscaled features and targets
  std::vector<float> evidence;    ///< as in earlier_model.hpp, of a linear model; or none
  double observations = 0, dispersion = 1;
  std::vector<TrainerState> states; ///< of mini-batches on a dense table: each rank leaves its own, and is given all
};

struct MatrixTask {
  TrainingSettings settings; ///< with a stated penalty and workers
  std::size_t classes = 0;
  double observations = 0; ///< the sum of the rows' weights, before these were scaled to a mean of 1
  bool is_partial = false; ///< further calls may follow; mini-batches make one pass
  /// Of mini-batches on scaled rows, where the settings state none.
  double usual_epochs = 1, usual_rate = 1;
  std::size_t usual_batch = 1;
};

struct MatrixResult {
  LearntSoFar learnt;
  TrainingReport report;
  TrainingSettings settings; ///< as they were chosen
  std::vector<Tensor> tensors;
};

/// InputError on all ranks for settings that make no sense. Collective.
template <class T>
[[nodiscard]] MatrixResult train_on_matrix(const core::Communicator& comm, const Matrix& matrix, MatrixTask task,
                                           LearntSoFar before);

} // namespace ps::detail
