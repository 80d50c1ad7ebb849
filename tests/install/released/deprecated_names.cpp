// The names of 0.1 that its examples do not use still do their work. For two ranks, in an empty directory.
#include "all_headers.inc"

#define CHECK(...) \
  if (!(__VA_ARGS__)) throw core::Error("not true: " #__VA_ARGS__)

namespace {

static_assert(std::is_same_v<core::Patience, core::Backoff> && std::is_same_v<core::SilenceGuard, core::Watchdog> &&
              std::is_same_v<pregel::Recoveries, pregel::RecoveryLog>);

void check_collectives(const core::Communicator& world) {
  using A = collectives::Algorithm;
  std::string names;
  for (const A a : {A::automatic, A::naive_ring, A::reduce_broadcast, A::all_to_all, A::recursive_doubling,
                    A::halving_doubling, A::chunked_ring, A::shared_memory, A::hierarchical})
    names += std::string(name_of(a)) + " ";
  CHECK(names ==
        "automatic naive_ring reduce_broadcast all_to_all recursive_doubling halving_doubling chunked_ring "
        "shared_memory hierarchical ");
  switch (collectives::algorithm_named("chunked_ring")) {
    case A::chunked_ring: break;
    default: throw core::Error("a switch takes another algorithm's case");
  }

  collectives::AllReducer reducer(world, {.algorithm = A::chunked_ring, .pretended_node_size = 1});
  const collectives::Topology topology = reducer.topology();
  CHECK(topology.nodes == 2);
  std::vector<float> first{1, 2, 3}, second{4, 5};
  collectives::Bucket<float> bucket(reducer, 2 * sizeof(float));
  bucket.add(first);
  bucket.add(second);
  bucket.finish();
  CHECK(first == std::vector<float>{2, 4, 6} && second == std::vector<float>{8, 10});
}

const pregel::GraphFormat kBeforeMain = pregel::GraphFormat::metis;

void check_reading() {
  using F = pregel::GraphFormat;
  std::string names;
  for (const F f : {F::automatic, F::edge_list, F::graphalytics, F::matrix_market, kBeforeMain, F::dimacs,
                    F::adjacency_list, F::csv, F::hdf5})
    names += std::string(f.name()) + " ";
  CHECK(names == "auto edgelist graphalytics matrixmarket metis dimacs adjacency csv hdf5 ");
  CHECK(pregel::format_to_write(std::string_view("g.mtx")) == pregel::parse_graph_format("matrixmarket"));
  CHECK(pregel::available_bytes() > 0);

  const char padded[128] = " 2 0.5\n 3 4\n";
  double sum = 0;
  CHECK(!pregel::parse_value_lines<std::uint64_t>(padded, [&](auto id, double x) { return (sum += id * x) > 0; }));
  CHECK(sum == 13);
  const auto from_blank = [](const char* p) { return *p == ' ' ? std::strchr(p, '\n') + 1 : nullptr; };
  CHECK(!pregel::for_each_line<false, true>(padded, from_blank, [](std::string_view) { return "no blank"; }));

  pregel::EdgeBlocks list(true);
  list.append({pregel::GlobalId{1}, pregel::GlobalId{1ULL << 40}}, 0.1);
  CHECK(list.block_count() == 1 && number(list.edges(0)[0].target) == 1ULL << 40 && list.weights(0)[0] == 0.1);
  list.transform([](pregel::Edge edge) { return pregel::Edge{edge.target, edge.source}; });
  CHECK(number(list.edges(0)[0].target) == 1);
  list.drop_front();
  CHECK(list.size() == 0 && list.block_count() == 0);
}

struct Watcher : pregel::Spectator, pregel::RunMonitor {
  std::uint64_t begun = 0, ranks = 0, supersteps = 0, computes = 0;
  bool stop = false;
  void begin(const pregel::RunReport&) override { ++begun; }
  bool wants_times() override { return true; }
  void times(std::span<const pregel::RankTimes> all) override { ranks = all.size(); }
  void superstep(const pregel::SuperstepReport&, const pregel::RunReport&) override { ++supersteps; }
  void entering(pregel::Phase phase, std::uint64_t) override { computes += phase == pregel::Phase::compute; }
  bool stop_requested() const noexcept override { return stop; }
};

struct OwnCheckpointer : pregel::Checkpointer {
  pregel::Checkpointer* inner = nullptr;
  std::optional<pregel::EngineState> restore(const pregel::DistributedGraph& graph) override {
    return inner->restore(graph);
  }
  bool due(std::uint64_t superstep) override { return inner->due(superstep); }
  bool save(const pregel::DistributedGraph& graph, pregel::EngineState&& state) override {
    return inner->save(graph, std::move(state));
  }
};

struct Idle {
  using Value = int;
  using Message = int;
  static constexpr bool combine_in_any_order = true;
  static int combine(int a, int b) { return a + b; }
  void compute(pregel::Vertex<Idle>&, std::span<const int>, pregel::Context&) const {}
};
static_assert(pregel::CombinesInAnyOrder<Idle> && !pregel::ChangesAlongArcs<Idle> && !pregel::HasNeutralMessage<Idle> &&
              !pregel::OneIsEnough<Idle>);

/// A run that its monitor stops after one superstep, and one that resumes it.
void check_runs(const core::Communicator& world, const char* edges) {
  core::ThreadTeam team(1);
  const auto graph = pregel::build_graph(world, pregel::read_graph(world, {.graph_file = edges}, team), {});
  std::string events;
  pregel::JobCheckpoints checkpoints({.directory = "hooked", .every = 100, .resume = true}, {{"program", "idle"}},
                                     nlohmann::json::object(),
                                     {.part_written = [&](auto) { events += "part "; },
                                      .restoring = [&] { events += "restoring "; },
                                      .written = [&](auto...) { events += "written "; }});
  checkpoints.prepare(world);
  OwnCheckpointer own;
  own.inner = &checkpoints;
  Watcher watcher;
  core::Timeline timeline(world.rank(), 1, 100);
  timeline.start(world);
  const pregel::RunOptions options{
      .max_supersteps = 5, .checkpointer = &own, .monitor = &watcher, .spectator = &watcher, .timeline = &timeline};
  for (const bool stop : {true, false}) {
    watcher.stop = stop;
    checkpoints.begin_attempt(world, 0);
    try {
      (void)pregel::Engine<Idle>(graph, {}, team, options).run();
    } catch (const core::Error&) {
      events += "stopped ";
    }
  }
  CHECK(events == "part written part written stopped restoring "); // supersteps 0 and 1 are saved
  CHECK(watcher.begun == 2 && watcher.ranks == 2 && watcher.supersteps == 5 && watcher.computes == 5);
  timeline.write(world, "timeline.json");
}

struct TrainingWatcher : ps::TrainingSpectator {
  bool done = false;
  void begin(const std::vector<ps::LossPoint>&, std::optional<std::uint64_t>) override {}
  void progress(std::span<const ps::RankProgress>) override {}
  void checkpoint(std::uint64_t, std::uint64_t, double) override {}
  void trained(const std::vector<ps::LossPoint>&) override { done = true; }
};

void check_training(const core::Communicator& world) {
  CHECK(ps::find_strategy("local").has_local_steps && !ps::find_strategy("sync").has_local_steps);
  CHECK(ps::Topology::ring(5).degree(0) == 2 && ps::KeyMap(9, 2).server_of(5) == 1);
  CHECK(ps::mean_in_worker_order().reproducible);

  const ps::Roles roles = ps::Roles::parse("0", 2, 2);
  const auto data = ps::load_dataset<float>(world, {.source = "synthetic:ridge,rows=64,features=3"},
                                            roles.workers_of(world.rank()), 2);
  const auto model = ps::make_model<float>({.kind = "ridge", .shape = data.shape});
  const ps::Examples<float> sample;
  TrainingWatcher watcher;
  ps::TrainingOptions options;
  options.strategy = "allreduce";
  options.gradients = 3;
  options.spectator = &watcher;
  ps::Trainer<float> trainer(world, roles, options, *model, data, sample);
  (void)trainer.run();
  CHECK(watcher.done);

  // A strategy's class learns the same, whichever strategy the options name.
  options.strategy = "sync";
  std::vector<ps::Worker<float>> workers;
  workers.emplace_back(world.rank(), data.shares[0], options);
  ps::LossMonitor<float> monitor(*model, sample, options);
  monitor.start(0, {ps::LossPoint{}});
  CHECK(monitor.curve().size() == 1);
  ps::Measurements measured(2);
  ps::GradientChecks<float> checks(world, roles, options, *model, nullptr);
  ps::AllReduce<float> strategy({world, roles, options, *model, workers, monitor, measured, data, checks});
  strategy.train(3, nullptr);
  std::vector<float> parameters(trainer.parameters().size());
  strategy.read_parameters(parameters);
  CHECK(std::ranges::equal(parameters, trainer.parameters()));
}

core::ExitCode run(const core::Communicator& world, int, char** argv) {
  check_collectives(world);
  check_reading();
  check_runs(world, argv[1]);
  check_training(world);
  return core::ExitCode::success;
}

} // namespace

int main(int argc, char** argv) {
  return core::run_driver("deprecated_names", argc, argv, run);
}
