// Where predictions go, a round at a time: into a table with the carried columns of the input, `predicted`, and a
// probability for each class; or into lines of text.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "data/row_stream.hpp"
#include "options.hpp"
#include "ps/training/model_file.hpp"
#include "tables/output.hpp"

namespace drivers {

/// Functions are collective unless marked.
template <class T>
class PredictionOutput {
 public:
  PredictionOutput() = default;
  virtual ~PredictionOutput() = default;
  PredictionOutput(const PredictionOutput&) = delete;
  PredictionOutput& operator=(const PredictionOutput&) = delete;

  /// Of at least one row. Valid until the next call. Local.
  [[nodiscard]] virtual tables::Piece encode(std::span<const T> predictions, std::span<const tables::Cell> carried) = 0;
  /// This rank's piece, which may be empty, follows those of the lower ranks.
  virtual void append(const tables::Piece& piece) = 0;
  virtual void commit() = 0;
};

/// Whether an output of this name is CSV, TSV, Parquet or Arrow. Local.
[[nodiscard]] bool names_table(const std::string& path);

/// For a model with so many `outputs`. Makes `sink` carry the columns of `source` that the table needs. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<PredictionOutput<T>> open_prediction_table(
    const core::Communicator& comm, const PstrainOptions& options, const ps::StoredModel& stored, std::size_t outputs,
    const ps::DataOptions& source, ps::RowSink<T>& sink);

} // namespace drivers
