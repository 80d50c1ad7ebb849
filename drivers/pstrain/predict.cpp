// Rows are read, predicted and written in rounds. Each rank predicts and formats the rows that it has read.
#include "predict.hpp"

#include <algorithm>
#include <functional>
#include <iomanip>
#include <iterator>
#include <optional>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/files/atomic_file.hpp"
#include "core/files/temporary_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/metrics.hpp"
#include "core/run/runtime.hpp"
#include "core/run/status.hpp"
#include "data.hpp"
#include "data/block_store.hpp"
#include "memory_plan.hpp"
#include "prediction_output.hpp"
#include "ps/training/model_file.hpp"
#include "report.hpp"
#include "strategies/training/roc_area.hpp"

namespace drivers {
namespace {

/// In quotes if it has blanks or quotes.
std::string class_text(const std::string& name) {
  if (name.find_first_of(" \t\"") == std::string::npos) return name;
  std::ostringstream quoted;
  quoted << std::quoted(name, '"', '"');
  return quoted.str();
}

/// One line a row, its numbers in the shortest form that reads back to the same: the target, or the class and the
/// probabilities (one number for two classes: that of class 1). Rank 0 writes them.
template <class T>
class PredictionLines final : public PredictionOutput<T> {
 public:
  PredictionLines(const core::Communicator& comm, const std::string& path, const ps::StoredModel& stored,
                  std::size_t outputs)
      : comm_(comm), outputs_(outputs) {
    for (std::size_t c = 0; !stored.options.is_regression() && c < std::max<std::size_t>(2, outputs); ++c)
      classes_.push_back(class_text(class_name(stored.columns, c)) + ' ');
    on_first_rank([&] { file_.emplace(path); });
  }

  [[nodiscard]] tables::Piece encode(std::span<const T> predictions,
                                     std::span<const tables::Cell> /*carried*/) override {
    lines_.clear();
    for (std::size_t begin = 0; begin < predictions.size(); begin += outputs_) {
      const std::span<const T> row = predictions.subspan(begin, outputs_);
      if (!classes_.empty()) lines_ += classes_[most_probable(row)];
      fmt::format_to(std::back_inserter(lines_), "{}\n", fmt::join(row, " "));
    }
    return {lines_};
  }

  void append(const tables::Piece& piece) override {
    const std::vector<char> of_all = core::gather_varying<char>(comm_, piece.bytes, 0);
    on_first_rank([&] { file_.value().write({of_all.data(), of_all.size()}); });
  }

  void commit() override {
    on_first_rank([&] { file_.value().commit(); });
  }

 private:
  void on_first_rank(const std::function<void()>& work) {
    core::agree(comm_, [&] {
      if (comm_.rank() == 0) work();
    });
  }

  const core::Communicator& comm_;
  std::size_t outputs_;
  std::vector<std::string> classes_; // as they begin a line; none for a regression
  std::string lines_;
  std::optional<core::AtomicFile> file_;
};

/// The pieces of a round, which wait until the lower ranks have written theirs.
class WaitingPieces {
 public:
  /// Local.
  void add(const tables::Piece& piece) {
    pieces_.emplace_back(store_.put(std::as_bytes(std::span(piece.bytes))), piece.summary);
  }

  /// A rank's first piece is appended together with the last one of the rank before it. Collective.
  template <class T>
  void append_to(const core::Communicator& comm, PredictionOutput<T>& output) {
    const std::size_t further = std::max<std::size_t>(pieces_.size(), 1) - 1;
    const std::size_t first = core::exclusive_scan_sum(comm, further);
    const std::size_t last = core::all_reduce_value(comm, further, core::Reduce::sum);
    for (std::size_t turn = 0; turn <= last; ++turn) {
      output.append(core::agree(comm, [&] {
        if (turn < first || turn - first >= pieces_.size()) return tables::Piece();
        store_.take(pieces_[turn - first].first, bytes_);
        return tables::Piece{bytes_, std::move(pieces_[turn - first].second)};
      }));
    }
    pieces_.clear();
  }

 private:
  ps::BlockStore store_;
  std::vector<std::pair<std::size_t, std::string>> pieces_; // the number in the store, and the summary
  std::string bytes_;
};

/// Predicts rounds of rows, and judges the model by those that have labels. Functions are collective.
template <class T>
class Predictor {
 public:
  Predictor(const ps::TrainedModel<T>& model, const ps::ModelOptions& options)
      : model_(model), options_(options), outputs_(model.model().outputs()) {}

  /// Valid until the next call.
  [[nodiscard]] std::span<const T> predict(const ps::Examples<T>& rows, std::size_t first, std::size_t count,
                                           bool has_labels) {
    predictions_.resize(count * outputs_);
    std::span<T> rest = predictions_;
    model_.for_each_batch(rows, first, count, [&](std::span<const T> parameters, const ps::Batch<T>& batch) {
      const std::span<T> predicted = rest.first(batch.rows * outputs_);
      rest = rest.subspan(predicted.size());
      model_.model().predict(parameters, batch, predicted);
      if (!has_labels) return;
      const ps::Evaluation found = model_.model().evaluate(parameters, batch);
      sums_ = {sums_.loss_sum + found.loss_sum, sums_.correct + found.correct, sums_.rows + found.rows};
      for (std::size_t r = 0; has_two_classes() && r < batch.rows; ++r)
        area_.add(predicted[(r + 1) * outputs_ - 1], batch.labels[r] == 1);
    });
    model_.meet();
    return predictions_;
  }

  [[nodiscard]] Quality quality(const core::Communicator& comm) {
    const auto total = [&](auto mine) { return core::all_reduce_value(comm, mine, core::Reduce::sum); };
    Quality quality = quality_of({total(sums_.loss_sum), total(sums_.correct), total(sums_.rows)}, options_);
    if (has_two_classes()) quality.auc = area_.finish(comm);
    return quality;
  }

 private:
  [[nodiscard]] bool has_two_classes() const noexcept { return !options_.is_regression() && outputs_ <= 2; }

  const ps::TrainedModel<T>& model_;
  const ps::ModelOptions& options_;
  std::size_t outputs_;
  std::vector<T> predictions_;
  ps::Evaluation sums_;
  ps::detail::RocArea area_;
};

/// Collective.
template <class T>
void predict_with(const core::Communicator& comm, const PstrainOptions& o, const ps::StoredModel& stored) {
  const ps::ModelOptions& options = stored.options;
  ps::DataOptions source = columns_asked_for(o);
  source.test_part = has_test_part(o.data); // a model is judged by rows that it has not seen
  source.labels = labels_of(options);
  source.features = stored.is_sparse ? 0 : options.shape.features;
  source.classes = options.shape.classes;
  source.unknown_labels = source.empty_shares = source.skips_new_features = true;
  source.columns = stored.columns;
  source.memory_limit = memory_for_rows(o);

  std::unique_ptr<ps::SparseModel<T>> sparse;
  std::unique_ptr<ps::Model<T>> dense;
  std::vector<T> parameters;
  core::agree(comm, [&] {
    if (stored.is_sparse)
      sparse = ps::make_sparse_model<T>(options);
    else
      dense = ps::make_model<T>(options);
  });
  make_room_for_prediction<T>(comm, o, stored, sparse ? *sparse : *dense);
  if (dense) parameters = core::agree(comm, [&] { return ps::read_model_parameters<T>(o.predict, *dense); });
  const auto table = sparse ? ps::read_sparse_model<T>(comm, o.predict, sparse->width()) : nullptr;
  const auto model = sparse ? ps::TrainedModel<T>(*sparse, *table) : ps::TrainedModel<T>(*dense, parameters);

  const std::size_t outputs = model.model().outputs();
  ps::RowSink<T> sink;
  const std::unique_ptr<PredictionOutput<T>> output =
      names_table(o.output) ? open_prediction_table<T>(comm, o, stored, outputs, source, sink)
                            : std::make_unique<PredictionLines<T>>(comm, o.output, stored, outputs);
  Predictor<T> predictor(model, options);
  WaitingPieces pieces;
  sink.take = [&](const ps::Examples<T>& rows, std::size_t first, std::size_t count, bool has_labels,
                  std::span<const tables::Cell> carried) {
    const std::span<const T> predictions = predictor.predict(rows, first, count, has_labels);
    core::agree(comm, [&] {
      if (count != 0) pieces.add(output->encode(predictions, carried));
    });
  };
  sink.end_round = [&] { pieces.append_to(comm, *output); };
  sink.bytes_of_result = (outputs + 1) * sizeof(double);
  const ps::Dataset<T> data = ps::stream_dataset<T>(comm, source, sink);
  tables::report(comm, o.data, data.plan);
  core::confirm_temporary_files(comm);
  output->commit();

  const Quality quality = data.labels_known ? predictor.quality(comm) : Quality();
  const std::vector<std::uint64_t> peaks = core::all_gather<std::uint64_t>(comm, core::peak_resident_bytes());
  core::agree(comm, [&] {
    if (comm.rank() != 0 || o.metrics.empty()) return;
    core::write_json(o.metrics, {{"model", options.kind},
                                 {"rows", data.shape.rows},
                                 {"loss", quality.loss},
                                 {"accuracy", quality.accuracy},
                                 {"auc", quality.auc},
                                 {"rmse", quality.rmse},
                                 {"peak_rss_bytes_by_rank", peaks},
                                 {"stamp", core::build_stamp()}});
  });
  say(comm, o,
      fmt::format("{}: {} of {}: {}", o.predict, options.kind, data.description,
                  data.labels_known ? quality.text()
                                    : "predicted; not evaluated, as some rows have no label that the model knows"));
}

} // namespace

void predict(const core::Communicator& comm, const PstrainOptions& o) {
  const ps::StoredModel stored = ps::read_model_options(comm, o.predict);
  std::optional<core::StatusReporter> reporter;
  core::agree(comm, [&] {
    if (comm.rank() == 0 && !o.quiet) reporter.emplace(o.progress);
  });
  core::begin_status("predicting for " + o.data);
  stored.single_precision ? predict_with<float>(comm, o, stored) : predict_with<double>(comm, o, stored);
}

} // namespace drivers
