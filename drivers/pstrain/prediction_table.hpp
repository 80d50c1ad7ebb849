// Predictions as a table: the carried columns of the input, `predicted`, and a probability for each class.
#pragma once

#include <string>

#include "options.hpp"
#include "ps/training/model_file.hpp"
#include "ps/training/trained_model.hpp"

namespace drivers {

/// Whether an output of this name is CSV, TSV, Parquet or Arrow. Local.
[[nodiscard]] bool names_table(const std::string& path);

/// For the rows of `data`, of which each rank has one worker's share. Collective.
template <class T>
void write_prediction_table(const core::Communicator& comm, const PstrainOptions& options,
                            const ps::StoredModel& stored, const ps::TrainedModel<T>& model,
                            const ps::Dataset<T>& data);

} // namespace drivers
