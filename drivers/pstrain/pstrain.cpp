// pstrain: train a model by distributed stochastic gradient descent, or apply a trained one.
//
//   mpirun -n 6 pstrain cnn --data digits --servers 2 --strategy ssp --staleness 3 --output digits.h5
//   pstrain --predict digits.h5 --data images-idx3-ubyte --output predictions.txt
//
// Training::attempt() is the whole of it: data, model, trainer, evaluation, files.
#include <algorithm>
#include <cmath>
#include <iomanip>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include "command_line.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/run/log.hpp"
#include "core/run/metrics.hpp"
#include "core/run/runtime.hpp"
#include "core/run/status.hpp"
#include "core/run/stop_request.hpp"
#include "core/threads/memory.hpp"
#include "core/threads/memory_limits.hpp"
#include "live_view.hpp"
#include "options.hpp"
#include "ps/data/dataset.hpp"
#include "ps/error.hpp"
#include "ps/models/model.hpp"
#include "ps/trainer.hpp"
#include "ps/training/model_file.hpp"
#include "spares_option.hpp"

namespace {

using drivers::PstrainOptions;

void say(const core::Communicator& comm, const PstrainOptions& o, const std::string& line) {
  if (comm.rank() != 0 || o.quiet) return;
  const core::StatusPause pause;
  fmt::print("{}\n", core::printable(line));
}

ps::LabelKind labels_of(const std::string& model) {
  return model == "ridge" ? ps::LabelKind::real : model == "logistic" ? ps::LabelKind::binary : ps::LabelKind::classes;
}

bool has_test_part(const std::string& source) {
  return source == "digits" || source.starts_with("synthetic:");
}

/// What was trained on, what is tested on, and what the curve of losses is taken from.
template <class T>
struct Data {
  ps::Dataset<T> train;
  std::optional<ps::Dataset<T>> test;
  ps::Examples<T> sample; ///< on the monitor's rank
  bool streamed = false;  ///< some rank has its training rows on disk
};

/// Bytes that this rank's rows may take. Collective.
std::uint64_t memory_for_rows(const core::Communicator& comm, const PstrainOptions& o) {
  const auto ranks_here = static_cast<std::uint64_t>(core::ranks_on_this_node(comm));
  if (o.memory_limit) return *o.memory_limit / ranks_here;
  return std::min(core::available_bytes() / ranks_here, core::address_space_left()) / 2;
}

/// Collective.
template <class T>
Data<T> load(const core::Communicator& comm, const PstrainOptions& o, const ps::Roles& roles) {
  const std::vector<std::size_t> mine = roles.workers_of(comm.rank());
  ps::DataOptions options;
  options.source = o.data;
  options.labels = labels_of(o.model);
  options.columns.label = o.label;
  std::istringstream ignored(o.ignore);
  for (std::string name; std::getline(ignored, name, ',');) options.columns.ignored.push_back(name);
  options.columns.has_header = o.header == "yes";
  if (o.first_index != "auto") options.columns.first_index = o.first_index == "0" ? 0 : 1;
  options.features = o.features;
  options.classes = o.classes;
  options.pixel_max = o.pixel_max;
  options.clamp = o.adds_noise(); // a refusal would let one row decide whether there is a model
  options.alpha = o.alpha;
  options.seed = o.training.seed;
  // Three quarters for training, an eighth each for the sample and the test.
  const std::uint64_t eighth = std::max<std::uint64_t>(1, memory_for_rows(comm, o) / 8);
  options.memory_limit = (o.training.coding.empty() ? 6 : 3) * eighth;
  Data<T> data;
  data.train = ps::load_dataset<T>(comm, options, mine, roles.workers());
  if (!o.gradients && !o.data.starts_with("synthetic:")) data.train.inferred.emplace_back("gradients");
  if (data.train.clamped && comm.rank() == 0)
    core::log_warning("warning: " + o.data +
                      ": indices above --features are dropped, and labels beyond --classes count as the last class");
  const bool on_disk = !data.train.shares.empty() && data.train.shares.front().file;
  data.streamed = core::all_reduce_value(comm, on_disk ? 1 : 0, core::Reduce::max) != 0;
  options.features = data.train.shape.features;
  options.classes = data.train.shape.classes;
  if (!data.train.columns.features.empty()) options.columns = data.train.columns;
  options.columns.first_index = data.train.columns.first_index;
  ps::load_coded_shares(comm, options, o.training, roles, data.train);
  options.alpha = 0;
  options.memory_limit = eighth;
  if (o.loss_sample > 0) {
    ps::DataOptions sample = options;
    sample.max_rows = o.loss_sample;
    const std::vector<std::size_t> whole(comm.rank() == roles.monitor_rank() ? 1 : 0); // worker 0 of one
    ps::Dataset<T> first_rows = ps::load_dataset<T>(comm, sample, whole, 1);
    if (!first_rows.shares.empty()) data.sample = std::move(first_rows.shares.front());
  }
  if (o.test.empty() && !has_test_part(o.data)) return data;
  options.test_part = o.test.empty();
  options.empty_shares = true;
  options.clamp = false;
  if (!o.test.empty()) options.source = o.test;
  data.test = ps::load_dataset<T>(comm, options, mine, roles.workers());
  if (o.model == "transformer" && data.test->shape.tokens != data.train.shape.tokens)
    throw core::InputError(fmt::format("--test {}: not sequences of the tokens of --data", o.test));
  return data;
}

/// Which were taken; empty where there was no choice.
std::string describe(const ps::TableColumns& columns) {
  const auto first_of = [](const std::vector<std::string>& names) {
    constexpr std::size_t kShown = 8;
    return fmt::format("'{}'{}", fmt::join(std::span(names).first(std::min(names.size(), kShown)), "', '"),
                       names.size() > kShown ? ", …" : "");
  };
  if (columns.features.empty()) return columns.first_index == 0 ? "indices count from 0" : "";
  return fmt::format("label '{}'{}; features {}", columns.label,
                     columns.classes.empty() ? "" : " with the classes " + first_of(columns.classes),
                     first_of(columns.features));
}

/// What the run has led to. The losses are means over rows, without regularisation.
struct Quality {
  double train_loss = 0, train_accuracy = 0, test_loss = 0, test_accuracy = 0;
};

double mean_loss(const ps::Evaluation& e) {
  return e.loss_sum / static_cast<double>(e.rows);
}
double accuracy(const ps::Evaluation& e) {
  return static_cast<double>(e.correct) / static_cast<double>(e.rows);
}

/// Collective.
template <class T>
Quality assess(const core::Communicator& comm, const ps::Roles& roles, ps::Model<T>& model,
               std::span<const T> parameters, const ps::Evaluation& train, const Data<T>& data) {
  Quality quality{mean_loss(train), accuracy(train), std::nan(""), std::nan("")};
  if (!data.test) return quality;
  const ps::Evaluation test = ps::evaluate_shares<T>(comm, roles, model, parameters, data.test->shares);
  quality.test_loss = mean_loss(test);
  quality.test_accuracy = accuracy(test);
  return quality;
}

template <class T>
void print_result(const core::Communicator& comm, const PstrainOptions& o, const ps::TrainingReport& report,
                  const Quality& quality) {
  const ps::Measurements& m = report.measured;
  const bool classifies = o.model != "ridge";
  say(comm, o,
      fmt::format("{}: {} gradients of {} rows in {:.3f} s, {:.0f} samples/s, {} messages", o.training.strategy,
                  m.gradients, o.training.batch, report.seconds,
                  report.to_json(o.training.batch).at("samples_per_second").template get<double>(), m.messages));
  say(comm, o,
      fmt::format("  clock lead {:.2f} (at most {}), version staleness {:.2f} (at most {})", m.clock_lead.mean(),
                  m.clock_lead.max(), m.version_staleness.mean(), m.version_staleness.max()));
  for (const std::string& line : drivers::describe_findings(o, report.findings)) say(comm, o, "  " + line);
  if (o.training.passes_stragglers())
    say(comm, o, fmt::format("  late gradients dropped: {}; evictions: {}", m.dropped_gradients, m.evictions));
  if (o.training.compresses()) say(comm, o, fmt::format("  {}: {} bytes sent", o.training.compression, m.bytes_pushed));
  const bool loss_has_grown = !report.curve.empty() && report.curve.back().loss > report.curve.front().loss;
  if (o.training.compresses() && loss_has_grown && !report.diverged && comm.rank() == 0)
    core::log_warning("warning: the loss has grown; strong compression needs a smaller --learning-rate");
  if (report.reached)
    say(comm, o,
        fmt::format("  target loss reached after {:.3f} s and {} gradients", report.reached->seconds,
                    report.reached->gradients));
  else if (o.training.target_loss)
    say(comm, o, fmt::format("  target loss {:g} not reached", *o.training.target_loss));
  std::string line = fmt::format("  train loss {:.6g}", quality.train_loss);
  if (classifies) line += fmt::format(", accuracy {:.4f}", quality.train_accuracy);
  if (!std::isnan(quality.test_loss)) {
    line += fmt::format("; test loss {:.6g}", quality.test_loss);
    if (classifies) line += fmt::format(", accuracy {:.4f}", quality.test_accuracy);
  }
  say(comm, o, line);
}

nlohmann::json metrics(const core::Communicator& comm, const PstrainOptions& o, const ps::Roles& roles,
                       const ps::TrainingReport& report, const Quality& quality, const std::string& data,
                       std::uint64_t peak_bytes, const std::string& command_line) {
  nlohmann::json document = report.to_json(o.training.batch);
  document["model"] = o.model;
  document["strategy"] = o.training.strategy;
  document["table"] = o.table;
  document["precision"] = o.precision;
  document["optimizer"] = o.training.update.rule;
  document["learning_rate"] = o.training.update.learning_rate;
  document["batch"] = o.training.batch;
  document["ranks"] = comm.size();
  document["workers"] = roles.workers();
  document["servers"] = roles.servers().size();
  document["train_loss"] = quality.train_loss;
  document["test_loss"] = quality.test_loss;
  // Not a number becomes null: a regression has no accuracy, and not every run a test.
  const bool classifies = o.model != "ridge";
  document["train_accuracy"] = classifies ? quality.train_accuracy : std::nan("");
  document["test_accuracy"] = classifies ? quality.test_accuracy : std::nan("");
  document["compression"] = o.training.compression;
  document["peak_rss_bytes"] = peak_bytes;
  document["stamp"] = core::build_stamp();
  document["stamp"]["command_line"] = command_line;
  document["stamp"]["seed"] = o.training.seed;
  document["stamp"]["data"] = data;
  return document;
}

/// A training, with what lasts from one attempt to the next when ranks die. All functions are collective.
template <class T>
class Training {
 public:
  Training(core::Session& session, PstrainOptions options, std::string command_line)
      : o_(std::move(options)),
        command_line_(std::move(command_line)),
        job_(session, drivers::roles_of(o_, session.world().size() - o_.job.spares), o_.job) {
    if (o_.job.spares == 0 || !o_.monitor.port) return;
    const int working = session.world().size() - o_.job.spares;
    serve_view(session.world(), drivers::roles_of(o_, working), working); // a spare may have to take it over
  }

  void run() {
    job_.run([this](const core::Communicator& comm, const ps::Roles& roles) { attempt(comm, roles); });
    if (view_) view_->end("finished");
  }

 private:
  void attempt(const core::Communicator& comm, const ps::Roles& roles) {
    core::configure_logging(comm.rank(), o_.quiet ? core::LogLevel::quiet : core::LogLevel::normal);
    // From now on, also while data are loaded: a signal ends the run after its first checkpoint.
    if (!o_.checkpoints.directory.empty() && !stop_request_) stop_request_.emplace();
    std::optional<core::StatusReporter> reporter; // where the loss is known
    core::agree(comm, [&] {
      if (comm.rank() == roles.monitor_rank() && !o_.quiet) reporter.emplace(o_.progress);
    });
    core::begin_status("loading " + o_.data);
    if (o_.monitor.port) open_view(comm, roles);
    const Data<T> data = load<T>(comm, o_, roles);
    const auto model = core::agree(comm, [&] { return ps::make_model<T>(model_options(data.train)); });
    plan(comm, roles, data.train, model->parameter_count());
    if (data.streamed && !job_.is_recovering())
      say(comm, o_, "the rows do not fit into memory, and are streamed from disk");
    prepare_for_failures(comm, roles, data.train);

    core::begin_status("training", {.steps = o_.training.gradients * roles.workers()});
    ps::Trainer<T> trainer(comm, roles, o_.training, *model, data.train, data.sample, &job_);
    const ps::TrainingReport report = trainer.run(checkpoints_ ? &*checkpoints_ : nullptr);
    stop_request_.reset(); // what is left is short, and a signal ends it
    core::end_status();
    core::begin_status("evaluating the model");
    conclude(comm, roles, data, *model, trainer.parameters(), report);
  }

  [[nodiscard]] ps::ModelOptions model_options(const ps::Dataset<T>& data) const {
    return {o_.model, data.shape, o_.l2, o_.hidden, o_.encoder};
  }

  void serve_view(const core::Communicator& comm, const ps::Roles& roles, int ranks) {
    o_.training.observer = nullptr;
    view_.emplace(o_, roles, ranks).serve(comm, o_.quiet);
    o_.training.observer = &*view_;
  }

  void open_view(const core::Communicator& comm, const ps::Roles& roles) {
    if (core::all_reduce_value(comm, o_.training.observer != nullptr ? 1 : 0, core::Reduce::min) == 0) {
      serve_view(comm, roles, comm.size());
    } else if (job_.is_recovering()) {
      view_->shrink(roles, comm.size());
      if (comm.rank() == 0) view_->take_over();
    }
    view_->enter_phase("loading the data");
  }

  void plan(const core::Communicator& comm, const ps::Roles& roles, const ps::Dataset<T>& data,
            std::size_t parameters) {
    o_.training.gradients = o_.gradients.value_or(
        ps::gradients_for(o_.epochs.value_or(1), data.shape.rows, roles.workers(), o_.training.batch));
    // The least that there is of it: what has been learnt, and parameters and gradient of each worker.
    const bool has_copies = !o_.training.sparse_table && !o_.training.parallel && !o_.federated;
    const std::size_t copies = 1 + (has_copies ? 2 * roles.workers_of(comm.rank()).size() : 0);
    core::require_available(comm, copies * parameters * sizeof(T),
                            fmt::format("{} with {} parameters", o_.model, parameters));
    if (view_) view_->data_are_there(data.description, parameters, o_.training.gradients);
    if (job_.is_recovering()) return;
    say(comm, o_,
        fmt::format("{}; {} with {} parameters; {} worker{} and {} server{} on {} rank{}", data.description, o_.model,
                    parameters, roles.workers(), roles.workers() == 1 ? "" : "s", roles.servers().size(),
                    roles.servers().size() == 1 ? "" : "s", comm.size(), comm.size() == 1 ? "" : "s"));
    if (const std::string columns = describe(data.columns); !columns.empty()) say(comm, o_, "columns: " + columns);
  }

  void prepare_for_failures(const core::Communicator& comm, const ps::Roles& roles, const ps::Dataset<T>& data) {
    const bool saves = !o_.checkpoints.directory.empty() || o_.checkpoints.memory;
    if (!saves && !core::survives_failures()) return;
    const auto rows = ps::fingerprint<T>(comm, data.shares, roles.workers_of(comm.rank()), roles.workers());
    nlohmann::json identity = drivers::identity_of(o_, roles, data.shape, rows);
    if (!data.columns.features.empty())
      identity["the columns of --data"] = fmt::format("{}", fmt::join(data.columns.features, " "));
    if (const std::string& topology = o_.training.topology; identity.contains("--topology"))
      identity[ps::content_key("--topology")] =
          ps::is_topology_file(topology) ? core::content_in_words(comm, topology) : "";
    core::agree(comm, [&] {
      if (identity_.is_null()) return;
      if (const auto difference = core::checkpoint::first_difference(identity, identity_))
        throw core::InputError("cannot go on after the death of a rank: " + *difference);
    });
    identity_ = identity;
    if (saves && !checkpoints_) checkpoints_.emplace(o_.checkpoints, identity_);
    if (saves) checkpoints_->prepare(comm);
  }

  void conclude(const core::Communicator& comm, const ps::Roles& roles, const Data<T>& data, ps::Model<T>& model,
                std::span<const T> parameters, const ps::TrainingReport& report) {
    const Quality quality = assess<T>(comm, roles, model, parameters, report.train, data);
    print_result<T>(comm, o_, report, quality);
    const auto peak = core::all_reduce_value(comm, std::uint64_t{core::peak_resident_bytes()}, core::Reduce::max);
    core::agree(comm, [&] {
      if (comm.rank() != 0) return;
      if (!o_.output.empty() && !report.diverged) {
        const std::string& source = o_.adds_noise() ? o_.data : data.train.description; // which counts the rows
        ps::write_model<T>(o_.output, model_options(data.train), model, parameters,
                           {{"strategy", o_.training.strategy}, {"data", source}, {"command_line", command_line_}},
                           data.train.columns);
      }
      if (o_.metrics.empty()) return;
      nlohmann::json document = metrics(comm, o_, roles, report, quality, data.train.description, peak, command_line_);
      document["checkpoints"] = checkpoints_ ? checkpoints_->written() : nlohmann::json::array();
      document["streamed"] = data.streamed;
      document["recoveries"] = job_.recoveries();
      document["parameters_crc32"] = fmt::format("{:08x}", core::checkpoint::checksum_of(std::as_bytes(parameters)));
      core::write_json(o_.metrics, document);
    });
    if (report.diverged) {
      ps::PsError error(fmt::format(
          "the training has diverged: its loss is more than a million times what it was, or not finite; try a smaller "
          "--learning-rate than {:g}{}",
          o_.training.update.learning_rate, o_.output.empty() ? "" : " (no model was written)"));
      error.set_rank(0); // all ranks know
      throw error;
    }
    if (checkpoints_) checkpoints_->complete(comm);
  }

  PstrainOptions o_;
  std::string command_line_;
  ps::TrainingJob job_;
  std::optional<core::StopRequest> stop_request_;
  std::optional<drivers::PstrainView> view_;
  nlohmann::json identity_; // of the attempt before
  std::optional<ps::TrainingCheckpoints> checkpoints_;
};

/// What models and metrics record: without the seed of the noise.
std::string public_command_line(std::vector<std::string> words) {
  const std::string option = "--noise-seed";
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] == option) words[i] = "SECRET";
    if (words[i].starts_with(option + "=")) words[i] = option + "=SECRET";
  }
  return fmt::format("{}", fmt::join(words, " "));
}

void warn_of_useless_options(const PstrainOptions& o) {
  if (o.training.loss_every > 0 && o.loss_sample == 0)
    core::log_warning("warning: --loss-every has no effect with --loss-sample 0");
  if (core::survives_failures()) return;
  const std::string reason = " is of no use: this MPI ends a job whose rank has died";
  if (o.training.replicas > 0) core::log_warning("warning: --replicas" + reason);
  if (o.checkpoints.memory && o.verify.empty()) core::log_warning("warning: --checkpoint-memory" + reason);
}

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
    if (!regression) {
      const auto best = std::max_element(row.begin(), row.end()) - row.begin();
      text += class_text(outputs == 1 ? (row[0] > T(0.5) ? 1 : 0) : static_cast<std::size_t>(best), classes) + ' ';
    }
    text += fmt::format("{}\n", fmt::join(row, " "));
  }
  return text;
}

/// Rank 0 does it all: a pass over the rows is short against reading them. Labels are not needed; only where the model
/// knows them all are there a loss and an accuracy. Collective.
template <class T>
void predict(const core::Communicator& comm, const PstrainOptions& o, const ps::StoredModel& stored) {
  const ps::ModelOptions& options = stored.options;
  std::optional<core::StatusReporter> reporter;
  core::agree(comm, [&] {
    if (comm.rank() == 0 && !o.quiet) reporter.emplace(o.progress);
  });
  core::begin_status("predicting for " + o.data);
  ps::DataOptions source;
  source.source = o.data;
  source.test_part = has_test_part(o.data); // a model is judged by rows that it has not seen
  source.labels = labels_of(options.kind);
  source.features = options.shape.features;
  source.classes = options.shape.classes;
  source.unknown_labels = true;
  source.columns = stored.columns;
  const std::vector<std::size_t> all(comm.rank() == 0 ? 1 : 0); // worker 0 of one
  const ps::Dataset<T> data = ps::load_dataset<T>(comm, source, all, 1);
  std::string summary;
  core::agree(comm, [&] {
    if (comm.rank() != 0) return;
    const auto model = ps::make_model<T>(options);
    const std::vector<T> parameters = ps::read_model_parameters<T>(o.predict, *model);
    const ps::Examples<T>& rows = data.shares.front();
    const std::vector<T> predictions = ps::predict_all<T>(*model, parameters, rows);
    core::AtomicFile file(o.output);
    file.write(prediction_lines(predictions, model->outputs(), options.kind == "ridge", stored.columns.classes));
    file.commit();
    summary = fmt::format("{}: {} of {}: ", o.predict, options.kind, data.description);
    // As in the metrics of training, null is what is not there.
    nlohmann::json document = {{"model", options.kind},
                               {"rows", rows.rows},
                               {"loss", nullptr},
                               {"accuracy", nullptr},
                               {"stamp", core::build_stamp()}};
    if (data.labels_known) {
      const ps::Evaluation found = ps::evaluate_all<T>(*model, parameters, rows);
      summary += fmt::format("loss {:.6g}", mean_loss(found));
      document["loss"] = mean_loss(found);
      if (options.kind != "ridge") {
        summary += fmt::format(", accuracy {:.4f}", accuracy(found));
        document["accuracy"] = accuracy(found);
      }
    } else {
      summary += "predicted; not judged, as the model does not know all labels of these rows";
    }
    if (!o.metrics.empty()) core::write_json(o.metrics, document);
  });
  say(comm, o, summary);
}

core::ExitCode run(core::Session& session, int argc, char** argv) {
  const core::Communicator& world = session.world();
  std::optional<PstrainOptions> options = drivers::parse_pstrain_options(world, argc, argv);
  if (!options) return core::ExitCode::success;
  drivers::check_spares(options->job.spares, world.size(), options->on_failure);
  drivers::complete_pstrain_options(*options, world.size() - options->job.spares);
  drivers::check_pstrain_files(world, *options);
  drivers::take_standard_input(world, options->data);
  core::configure_logging(world.rank(), options->quiet ? core::LogLevel::quiet : core::LogLevel::normal);
  const std::string command_line = public_command_line(options->words);
  // Checkpoints hold the secret of the noise.
  if (options->adds_noise() && !options->checkpoints.directory.empty()) umask(S_IRWXG | S_IRWXO);
  drivers::take_over_from_checkpoint(world, *options);
  if (world.rank() == 0) warn_of_useless_options(*options);
  if (options->predicts()) {
    const ps::StoredModel stored = core::agree(world, [&] { return ps::read_model_options(options->predict); });
    if (stored.single_precision)
      predict<float>(world, *options, stored);
    else
      predict<double>(world, *options, stored);
  } else if (options->precision == "float") {
    Training<float>(session, *options, command_line).run();
  } else {
    Training<double>(session, *options, command_line).run();
  }
  return core::ExitCode::success;
}

} // namespace

int main(int argc, char** argv) {
  return core::run_session("pstrain", argc, argv, run);
}
