// Each rank predicts and formats the rows of one worker, a round at a time. Rank 0 deals the lines back into their order.
#include "predict.hpp"

#include <algorithm>
#include <iomanip>
#include <iterator>
#include <optional>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/metrics.hpp"
#include "core/run/status.hpp"
#include "data.hpp"
#include "prediction_table.hpp"
#include "ps/training/model_file.hpp"
#include "report.hpp"

namespace drivers {
namespace {

/// Its number, or its word: in quotes if it has blanks or quotes.
std::string class_text(std::size_t number, const std::vector<std::string>& classes) {
  if (number >= classes.size()) return std::to_string(number);
  if (classes[number].find_first_of(" \t\"") == std::string::npos) return classes[number];
  std::ostringstream quoted;
  quoted << std::quoted(classes[number], '"', '"');
  return quoted.str();
}

/// One line a row, its numbers in the shortest form that reads back to the same: the target, or the class and the
/// probabilities (one number for two classes: that of class 1).
template <class T>
std::string prediction_lines(const std::vector<T>& predictions, std::size_t outputs, bool regression,
                             const std::vector<std::string>& classes) {
  std::string text;
  for (std::size_t begin = 0; begin < predictions.size(); begin += outputs) {
    const std::span<const T> row(predictions.data() + begin, outputs);
    if (!regression) text += class_text(most_probable(row), classes) + ' ';
    text += fmt::format("{}\n", fmt::join(row, " "));
  }
  return text;
}

/// `texts` has the lines of each rank, `lengths` bytes of them.
void write_in_turns(core::AtomicFile& file, const std::vector<char>& texts, const std::vector<std::size_t>& lengths) {
  std::vector<std::string_view> rests;
  for (const char* begin = texts.data(); const std::size_t length : lengths) {
    rests.emplace_back(begin, length);
    begin += length;
  }
  for (std::size_t rank = 0; !rests[rank].empty(); rank = (rank + 1) % rests.size()) {
    const std::size_t length = rests[rank].find('\n') + 1;
    file.write(rests[rank].substr(0, length));
    rests[rank].remove_prefix(length);
  }
}

/// Collective.
template <class T>
void write_predictions(const core::Communicator& comm, const std::string& path, const ps::StoredModel& stored,
                       const ps::TrainedModel<T>& model, const ps::Dataset<T>& data) {
  const auto ranks = static_cast<std::size_t>(comm.size());
  const std::size_t outputs = model.model().outputs();
  const std::size_t at_a_time = std::max<std::size_t>(64, (std::size_t{1} << 18) / ranks / outputs);
  const ps::Examples<T>& rows = data.shares.front();
  std::optional<core::AtomicFile> file;
  const auto on_first_rank = [&](const auto& work) {
    core::agree(comm, [&] {
      if (comm.rank() == 0) work();
    });
  };
  on_first_rank([&] { file.emplace(path); });
  for (std::size_t first = 0; first * ranks < data.shape.rows; first += at_a_time) {
    const std::vector<T> predictions = model.predict(rows, first, std::min(at_a_time, rows.rows - first));
    model.meet();
    const std::string lines =
        prediction_lines(predictions, outputs, stored.options.is_regression(), stored.columns.classes);
    std::vector<std::size_t> lengths;
    const std::vector<char> texts = core::gather_varying<char>(comm, lines, 0, &lengths);
    on_first_rank([&] { write_in_turns(file.value(), texts, lengths); });
  }
  on_first_rank([&] { file.value().commit(); });
}

/// Collective.
template <class T>
void predict_with(const core::Communicator& comm, const PstrainOptions& o, const ps::StoredModel& stored) {
  const ps::ModelOptions& options = stored.options;
  ps::DataOptions source;
  source.source = o.data;
  source.test_part = has_test_part(o.data); // a model is judged by rows that it has not seen
  source.labels = labels_of(options);
  source.features = stored.is_sparse ? 0 : options.shape.features;
  source.classes = options.shape.classes;
  source.unknown_labels = source.empty_shares = source.skips_new_features = true;
  source.columns = stored.columns;
  source.pixel_max = o.pixel_max;
  source.memory_limit = std::max<std::uint64_t>(1, memory_for_rows(comm, o));
  const ps::Roles roles = ps::Roles::colocated(comm.size(), 0);
  const ps::Dataset<T> data = ps::load_dataset<T>(comm, source, roles.workers_of(comm.rank()), roles.workers());
  tables::report(comm, o.data, data.plan);

  std::unique_ptr<ps::SparseModel<T>> sparse;
  std::unique_ptr<ps::Model<T>> dense;
  std::vector<T> parameters;
  core::agree(comm, [&] {
    if (stored.is_sparse) {
      sparse = ps::make_sparse_model<T>(options);
    } else {
      dense = ps::make_model<T>(options);
      parameters = ps::read_model_parameters<T>(o.predict, *dense);
    }
  });
  const auto table = sparse ? ps::read_sparse_model<T>(comm, o.predict, sparse->width()) : nullptr;
  const auto model = sparse ? ps::TrainedModel<T>(*sparse, *table) : ps::TrainedModel<T>(*dense, parameters);
  if (names_table(o.output))
    write_prediction_table(comm, o, stored, model, data);
  else
    write_predictions(comm, o.output, stored, model, data);

  const Quality quality = data.labels_known ? assess(comm, roles, model, options, data) : Quality();
  core::agree(comm, [&] {
    if (comm.rank() != 0 || o.metrics.empty()) return;
    core::write_json(o.metrics, {{"model", options.kind},
                                 {"rows", data.shape.rows},
                                 {"loss", quality.loss},
                                 {"accuracy", quality.accuracy},
                                 {"auc", quality.auc},
                                 {"rmse", quality.rmse},
                                 {"stamp", core::build_stamp()}});
  });
  say(comm, o,
      fmt::format("{}: {} of {}: {}", o.predict, options.kind, data.description,
                  data.labels_known ? quality.text()
                                    : "predicted; not evaluated, as the model does not know all labels of these rows"));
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
