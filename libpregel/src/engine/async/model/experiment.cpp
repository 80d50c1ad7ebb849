// The model's cases on real ranks. One vertex program, PageRank by changes, runs on both engines; with barriers its
// values are those of Jacobi supersteps.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"
#include "model_graph.hpp"
#include "pregel/async/async_engine.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {
namespace {

struct TimedUpdate {
  double seconds, rank;
  std::uint64_t vertex, superstep;
};

/// The updates of one rank, and the time that they take.
class UpdateLog {
 public:
  UpdateLog(const ModelGraph& graph, const ModelCase& of, double unit_seconds, double slowness)
      : graph_(graph), of_(of), unit_seconds_(unit_seconds), slowness_(slowness) {}

  void start() { time_.lap(); }
  /// What the system sleeps too long is taken off the next sleep.
  void add(std::uint64_t vertex, double rank, std::uint64_t superstep) {
    const double wanted = graph_.cost(of_, vertex) * slowness_ * unit_seconds_ - overslept_, before = time_.seconds();
    std::this_thread::sleep_for(std::chrono::duration<double>(wanted));
    updates_.push_back({time_.seconds(), rank, vertex, superstep});
    overslept_ = std::min(updates_.back().seconds - before - wanted, unit_seconds_ / 2);
  }

  /// Replays the updates of all ranks until the target is reached. Collective.
  [[nodiscard]] ModelRow row(const core::Communicator& comm) const {
    std::vector<TimedUpdate> all = core::all_gather_varying(comm, std::span<const TimedUpdate>(updates_));
    std::ranges::sort(all, {}, [](const TimedUpdate& update) { return std::pair(update.superstep, update.seconds); });
    WatchedRanks ranks(graph_);
    ModelRow row = of_.row;
    for (const TimedUpdate& update : all) {
      const bool looks =
          of_.synchronous ? update.superstep > row.rounds : row.recomputations % graph_.options().check_every == 0;
      if (looks && ranks.reached()) break;
      ranks.set(static_cast<std::uint32_t>(update.vertex), update.rank);
      ++row.recomputations;
      row.time = std::round(update.seconds / unit_seconds_);
      if (of_.synchronous) row.rounds = update.superstep;
    }
    row.reached = ranks.reached();
    return row;
  }

 private:
  const ModelGraph& graph_;
  const ModelCase& of_;
  double unit_seconds_, slowness_, overslept_ = 0;
  core::Stopwatch time_;
  std::vector<TimedUpdate> updates_;
};

struct SlowRanks {
  static constexpr bool kUntuned = true;
  using Value = double;
  using Message = double;
  static constexpr bool async_safe = true;
  static Message combine(Message a, Message b) { return a + b; }
  [[nodiscard]] bool wakes(Value /*rank*/, Message change) const { return std::abs(change) > threshold; }

  double damping, threshold;
  UpdateLog* log;

  void begin_superstep(const Context& context) const {
    if (context.superstep() == 0) log->start();
  }
  void compute(Vertex<SlowRanks>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    double change = context.superstep() == 0 ? 1 / static_cast<double>(context.vertex_count()) : 0;
    if (context.superstep() == 0) vertex.send(vertex.id(), -damping * change); // the jumps, less the start value
    for (const Message m : messages) change += m;
    vertex.value() += change;
    if (vertex.degree() != 0) vertex.send_to_neighbors(damping * change / vertex.degree());
    if (context.superstep() != 0) log->add(number(vertex.id()), vertex.value(), context.superstep());
  }
};

DistributedGraph distributed(const core::Communicator& comm, const ModelGraph& graph) {
  GraphInput input;
  input.contiguous_vertices = graph.size();
  if (comm.rank() == 0) {
    for (const auto& [source, target] : graph.options().edges)
      input.edges.append({GlobalId{source}, GlobalId{target}}, 1.0);
  }
  return build_graph(comm, std::move(input), {.partition = PartitionKind::modulo});
}

/// Runs cases of the model on the ranks of a communicator. Members are collective.
class Experiment {
 public:
  Experiment(const core::Communicator& comm, const ModelOptions& options, double unit_seconds)
      : model_(options), graph_(distributed(comm, model_)), unit_seconds_(unit_seconds) {
    if (!(unit_seconds > 0)) refuse_on_all_ranks("the unit of time must be above 0");
  }

  [[nodiscard]] std::vector<ModelCase> cases() const { return model_.cases(); }

  /// `mode`: unless the case is synchronous. `slowness`: of this rank.
  [[nodiscard]] ModelRow run(const ModelCase& of, Mode mode = Mode::async, double slowness = 1) {
    UpdateLog log(model_, of, unit_seconds_, slowness);
    const SlowRanks program{model_.options().damping, model_.options().threshold, &log};
    if (of.synchronous) { // it has no end of its own; one round more than the model needs
      const RunOptions run{.max_supersteps = model_supersteps(model_, of).rounds + 2};
      (void)Engine<SlowRanks>(graph_, program, team_, run).run();
    } else {
      const AsyncOptions async{.mode = mode, .schedule = of.lifo ? Schedule::lifo : Schedule::fifo};
      (void)AsyncEngine<SlowRanks>(graph_, program, team_, {}, async).run();
    }
    return log.row(*graph_.comm);
  }

 private:
  ModelGraph model_;
  DistributedGraph graph_;
  core::ThreadTeam team_{1};
  double unit_seconds_;
};

} // namespace

std::vector<ModelRow> measured_table(const core::Communicator& comm, const ModelOptions& options, double unit_seconds) {
  Experiment experiment(comm, options, unit_seconds);
  std::vector<ModelRow> rows;
  for (const ModelCase& of : experiment.cases()) rows.push_back(experiment.run(of));
  return rows;
}

std::vector<ModelRow> measured_modes(const core::Communicator& comm, const ModelOptions& options, double unit_seconds,
                                     double slowness) {
  if (comm.size() < 2) refuse_on_all_ranks("a slow rank needs 2 ranks or more");
  Experiment experiment(comm, options, unit_seconds);
  const double mine = comm.rank() == 1 ? slowness : 1;
  std::vector<ModelRow> rows{experiment.run({{"sync", "rank 1"}, true, false, {}}, {}, mine)};
  for (const Mode mode : {Mode::block, Mode::async, Mode::adaptive})
    rows.push_back(experiment.run({{name_of(mode), "rank 1"}, false, false, {}}, mode, mine));
  return rows;
}

} // namespace pregel
