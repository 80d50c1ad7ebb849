// DeepWalk (Perozzi, Al-Rfou, Skiena, KDD 2014) and node2vec: walks stream into skip-gram on a sparse table.
//
// Each pass starts one walk at every vertex, and a hash deals these walks into blocks. In a round, several blocks pull their
// rows, learn on their copies, and push what has changed; a vertex's owner is its server, and applies the mean of the
// changes. A superstep makes the walks of some rounds, learns from them and drops them. The sizes of blocks and rounds
// follow from the number of vertices alone, so the vectors do not depend on ranks, threads or failures.
//
// A rank pulls a row once for all its blocks. Rows and changes travel as bfloat16, and servers keep single precision.
#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <optional>
#include <tuple>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/status.hpp"
#include "engine/program/shared_options.hpp"
#include "learn/algorithms.hpp"
#include "pregel/part/part_program.hpp"
#include "ps/table/sparse_table.hpp"
#include "skip_gram.hpp"
#include "walks.hpp"

namespace learn {
namespace {

using pregel::GlobalId;

constexpr pregel::KernelOption<std::uint64_t> kDimensions{
    .name = "dimensions", .default_value = 128, .help = "length of a vector", .least = 2, .most = 4096};
constexpr pregel::KernelOption<std::uint64_t> kWalks{
    .name = "walks", .default_value = 20, .help = "walks from each vertex", .least = 1, .most = 1e6};
constexpr pregel::KernelOption<std::uint64_t> kWalkLength{
    .name = "walk-length", .default_value = 80, .help = "vertices in a walk", .least = 2, .most = 4096};
constexpr pregel::KernelOption<std::uint64_t> kContext{
    .name = "context",
    .default_value = 10,
    .help = "window size: vertices up to N steps apart in a walk form a training pair",
    .least = 1,
    .most = 4096};
constexpr pregel::KernelOption<double> kFirstRate{.name = "learning-rate",
                                                  .default_value = 0.04,
                                                  .help = "initial step size, which decays to 0",
                                                  .least = 1e-9,
                                                  .most = 10};

/// A resumed job keeps the schedule of its checkpoint. Up to release 0.4.0 there was only the first, which has fewer blocks
/// in a round of a small graph and sends single precision. The second, of 0.5.0, lacks rate_for_short_run().
constexpr std::uint8_t kFirstSchedule = 1, kSecondSchedule = 2, kNewestSchedule = 3;

/// Raises `rate` by a factor of at most `most_factor` if a run has too few training pairs for it.
///
/// Vectors start near zero, and the structure in them grows exponentially with the rate times the pairs of a vertex. A run that
/// ends during this growth needs a higher rate, whereas a longer run only gains noise from it. The result is the geometric
/// mean of the given and a sufficient rate, so a higher given rate always remains higher.
double rate_for_short_run(double rate, double pairs_a_vertex, double most_factor) {
  // Of 4,200 vertices in weak groups, twice the rate placed 89 % instead of 38 % at a product of 210, and 95 % instead of 88 %
  // at 350. On 2,100 vertices it gained nothing at 700. The default options have at least 990, and keep their rate.
  constexpr double kSufficientRateTimesPairs = 800;
  constexpr double kLargestSafeRate = 0.32; // accuracy fell at 0.56, and vectors diverged at 0.8
  const double sufficient = std::min(kSufficientRateTimesPairs / pairs_a_vertex, kLargestSafeRate);
  return std::clamp(std::sqrt(rate * sufficient), rate, rate * most_factor);
}

struct EmbedPlan {
  static constexpr std::uint64_t kBlockTokens = 4096;

  EmbedPlan(const pregel::AlgorithmOptions& options, std::uint64_t vertices, std::uint8_t version = kNewestSchedule)
      : schedule(version) {
    constexpr std::uint64_t kLeastBlocksAStep = 128;
    auto dimensions_option = kDimensions;
    if (options.start_rows.width != 0) dimensions_option.default_value = options.start_rows.width;
    dimensions = options[dimensions_option];
    length = options[kWalkLength];
    context = options[kContext];
    rate = options[kFirstRate];
    const std::uint64_t walks_a_block = std::max<std::uint64_t>(1, kBlockTokens / length);
    blocks_a_pass = std::max<std::uint64_t>(1, (vertices + walks_a_block - 1) / walks_a_block);
    blocks = blocks_a_pass * options[kWalks];
    // Blocks of a round that share a vertex learn less from it, and servers hold all their changes at once.
    blocks_a_round = std::bit_floor(std::max(std::clamp<std::uint64_t>(vertices / 2048, 1, 64), vertices / 16384));
    const std::uint64_t for_more_cores = std::bit_floor(std::min<std::uint64_t>(vertices / 512, 16));
    if (schedule != kFirstSchedule && for_more_cores > blocks_a_round) {
      // A mean over k times as many blocks moves a vector up to k times less for each pair. A long run makes up for that with
      // the square root of k in its rate, and a short run needs all of k.
      const double factor = std::sqrt(static_cast<double>(for_more_cores) / static_cast<double>(blocks_a_round));
      const std::uint64_t pairs_a_vertex = options[kWalks] * length * std::min(context + 1, length - 1); // roughly
      rate *= factor;
      if (schedule > kSecondSchedule) rate = rate_for_short_run(rate, static_cast<double>(pairs_a_vertex), factor);
      blocks_a_round = for_more_cores;
    }
    blocks_a_step = std::max(blocks_a_round, kLeastBlocksAStep);
  }
  [[nodiscard]] std::uint64_t steps() const noexcept { return (blocks + blocks_a_step - 1) / blocks_a_step; }
  [[nodiscard]] std::size_t width() const noexcept {
    return 2 * ((dimensions + SkipGramBlock::kLanes - 1) / SkipGramBlock::kLanes * SkipGramBlock::kLanes);
  }

  std::uint8_t schedule;
  std::size_t dimensions, length, context;
  double rate;
  std::uint64_t blocks_a_pass, blocks, blocks_a_round, blocks_a_step;
};

class EmbedProgram final : public pregel::PartProgram {
 public:
  EmbedProgram(const pregel::DistributedGraph& graph, const pregel::AlgorithmOptions& options, std::uint64_t seed)
      : plan(options, graph.vertex_count), graph_(graph), options_(options), seed_(seed) {}

  /// Rounded to six decimals, so that text is short. Throws if training has diverged. Local.
  [[nodiscard]] pregel::ResultTable vectors() const {
    pregel::ResultTable result{.ids = pregel::ids_ascending(graph_), .columns = {}, .has_vectors = true};
    std::vector<std::vector<double>> columns(plan.dimensions, std::vector<double>(result.ids.size()));
    std::vector<float> row(plan.width());
    for (std::size_t i = 0; i < result.ids.size(); ++i) {
      const std::uint64_t key = number(result.ids[i]);
      table_->read({&key, 1}, row, true);
      for (std::size_t c = 0; c < columns.size(); ++c) {
        if (!(std::abs(row[c]) < 1e6)) throw core::Error("the vectors have diverged; try a smaller learning rate");
        columns[c][i] = std::round(row[c] * 1e6) / 1e6;
      }
    }
    for (std::size_t c = 0; c < columns.size(); ++c)
      result.columns.push_back({fmt::format("x{}", c + 1), std::move(columns[c])});
    return result;
  }

  EmbedPlan plan;

 private:
  struct BlockStart {
    std::uint64_t block;
    WalkStart start;
  };

  void step(pregel::GraphPart& part) override {
    if (part.superstep() == 0) {
      prepare(part);
      take_earlier_vectors(part);
    }
    const std::uint64_t first = part.superstep() * plan.blocks_a_step;
    const std::uint64_t end = std::min(plan.blocks, first + plan.blocks_a_step);
    const std::vector<BlockStart> dealt = deal_starts(part, first, end);
    std::vector<WalkStart> starts(dealt.size());
    std::ranges::transform(dealt, starts.begin(), &BlockStart::start);
    const std::vector<GlobalId> walks = walker_->walk(part, starts);

    std::vector<std::uint64_t> pairs(blocks_.size());
    for (std::uint64_t round_first = first; round_first < end; round_first += plan.blocks_a_round) {
      part.for_blocks(blocks_.size(), 1, [&](int, std::size_t i, std::size_t) {
        const auto mine = std::ranges::equal_range(dealt, round_first + worker_of(i), {}, &BlockStart::block);
        const auto before = static_cast<std::size_t>(mine.begin() - dealt.begin());
        blocks_[i].take(std::span(walks).subspan(before * plan.length, mine.size() * plan.length), plan.length,
                        plan.width());
      });
      pull_rows(part);
      const double left = 1 - static_cast<double>(round_first) / static_cast<double>(plan.blocks);
      part.for_blocks(blocks_.size(), 1, [&](int thread, std::size_t i, std::size_t) {
        pairs[i] += blocks_[i].train(pulled_, plan.context, static_cast<float>(plan.rate * left),
                                     core::CounterRandom(seed_, round_first + worker_of(i), 1),
                                     scratch_[static_cast<std::size_t>(thread)]);
      });
      push_changes(part);
      ++rounds_;
    }
    part.count(starts.size(), std::reduce(pairs.begin(), pairs.end()));
    part.continue_if(end != plan.blocks);
  }

  /// The place in a round of this rank's block `i`.
  [[nodiscard]] std::size_t worker_of(std::size_t i) const noexcept {
    return i * static_cast<std::size_t>(graph_.comm->size()) + static_cast<std::size_t>(graph_.comm->rank());
  }

  /// Serves until all ranks have their rows.
  void pull_rows(pregel::GraphPart& part) {
    std::size_t most = 0;
    for (const SkipGramBlock& block : blocks_) most += block.keys().size();
    pulled_keys_.reset(most);
    for (SkipGramBlock& block : blocks_) block.request(pulled_keys_);
    pulled_.resize(pulled_keys_.keys().size() * plan.width());
    part.together([&] {
      table_->wait(table_->start_pull(pulled_keys_.keys(), pulled_, {true, rounds_}));
      table_->barrier();
    });
  }

  /// Serves until the changes of all ranks have arrived.
  void push_changes(pregel::GraphPart& part) {
    part.together([&] {
      std::vector<ps::SparseTable<float>::Ticket> tickets(blocks_.size());
      for (std::size_t i = 0; i < blocks_.size(); ++i)
        tickets[i] = table_->start_push(blocks_[i].keys(), blocks_[i].rows, worker_of(i), rounds_);
      for (const auto ticket : tickets) table_->wait(ticket);
      table_->barrier();
    });
  }

  void prepare(pregel::GraphPart& part) {
    walker_ = std::make_unique<Walker>(part, plan.length, options_[pregel::option::kReturnBias],
                                       options_[pregel::option::kInOutBias]);
    std::vector<int> servers(static_cast<std::size_t>(graph_.comm->size()));
    std::iota(servers.begin(), servers.end(), 0);
    const ps::SparseTableOptions table{
        .width = plan.width(),
        .update = {.learning_rate = 1},
        .shard_of = [this](std::uint64_t key) { return static_cast<std::size_t>(graph_.owner(GlobalId{key})); },
        .start = {1 / static_cast<double>(plan.dimensions), seed_, 0, plan.dimensions},
        .workers = plan.blocks_a_round,
        .synchronous = true,
        .averages_by_key = true,
        .sends_bfloat16 = plan.schedule != kFirstSchedule};
    part.together([&] { table_ = std::make_unique<ps::SparseTable<float>>(*graph_.comm, servers, table); });
    while (worker_of(blocks_.size()) < plan.blocks_a_round) blocks_.emplace_back();
    scratch_.resize(static_cast<std::size_t>(part.team().size()));
  }

  void take_earlier_vectors(pregel::GraphPart& part) {
    const pregel::ValueRows& earlier = options_.start_rows;
    if (earlier.width == 0) return;
    if (earlier.width != plan.dimensions)
      throw core::InputError(
          fmt::format("the earlier vectors have {} dimensions, not {}", earlier.width, plan.dimensions));
    pregel::Requests requests(part.items(), earlier.ids.size(),
                              [&](std::size_t i) { return graph_.owner(earlier.ids[i]); });
    const std::span<const std::uint64_t> keys = requests.send([&](std::size_t i) { return number(earlier.ids[i]); });
    ps::SparseContent<float> mine;
    mine.keys.assign(keys.begin(), keys.end());
    std::vector<float> rows(earlier.ids.size() * plan.width());
    for (std::size_t i = 0; i < earlier.ids.size(); ++i)
      std::ranges::copy(earlier.row(i), &rows[requests.places()[i] * plan.width()]);
    std::vector<std::size_t> counts(requests.counts().begin(), requests.counts().end());
    for (std::size_t& count : counts) count *= plan.width();
    (void)part.exchange(rows, counts, mine.values);
    mine.steps.resize(mine.keys.size());
    table_->restore(mine);
  }

  /// The walks of those blocks in [first, end) that this rank learns from, in a fixed order.
  std::vector<BlockStart> deal_starts(pregel::GraphPart& part, std::uint64_t first, std::uint64_t end) {
    const auto ranks = static_cast<std::size_t>(graph_.comm->size());
    std::vector<BlockStart> leaving;
    for (std::uint64_t pass = first / plan.blocks_a_pass; pass * plan.blocks_a_pass < end; ++pass) {
      if (pass_ != pass) order_starts(pass);
      leaving.insert(leaving.end(), std::ranges::lower_bound(starts_, first, {}, &BlockStart::block),
                     std::ranges::lower_bound(starts_, end, {}, &BlockStart::block));
    }
    pregel::Requests requests(part.items(), leaving.size(),
                              [&](std::size_t i) { return leaving[i].block % plan.blocks_a_round % ranks; });
    const std::span<const BlockStart> sent = requests.send([&](std::size_t i) { return leaving[i]; });
    std::vector<BlockStart> arrived(sent.begin(), sent.end());
    std::ranges::sort(arrived, {},
                      [](const BlockStart& w) { return std::tuple(w.block, w.start.seed, w.start.vertex); });
    return arrived;
  }

  void order_starts(std::uint64_t pass) {
    starts_.clear();
    for (const GlobalId vertex : std::span(graph_.slot_ids).first(graph_.local_count)) {
      core::CounterRandom random(seed_, number(vertex), 2 + pass);
      starts_.push_back({pass * plan.blocks_a_pass + random.below(plan.blocks_a_pass), {vertex, random.next()}});
    }
    std::ranges::sort(starts_, {}, &BlockStart::block);
    pass_ = pass;
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    const std::vector<GlobalId> ids = pregel::ids_ascending(graph_);
    core::checkpoint::Column rows{
        "row", core::checkpoint::element_type<float>(), true, {}, std::vector<std::uint64_t>(ids.size(), plan.width())};
    rows.data.resize(ids.size() * plan.width() * sizeof(float));
    std::vector<std::uint64_t> keys(ids.size());
    std::ranges::transform(ids, keys.begin(), [](GlobalId id) { return number(id); });
    table_->read(keys, {reinterpret_cast<float*>(rows.data.data()), ids.size() * plan.width()}, true);
    core::checkpoint::Part part;
    part.emplace_back("vertices", ids.size()).add<GlobalId>("id", ids);
    part.back().add_column(std::move(rows));
    part.back().add<std::uint8_t>("schedule", std::vector(ids.size(), plan.schedule));
    return part;
  }

  void restore(pregel::GraphPart& part, const core::checkpoint::Part& tables) override {
    const core::checkpoint::Table& vertices = core::checkpoint::require_table(tables, "vertices");
    const bool names_schedule = vertices.rows() != 0 && vertices.has("schedule");
    std::uint8_t schedule = names_schedule ? vertices.column<std::uint8_t>("schedule").front() : kFirstSchedule;
    part.together([&] { schedule = core::all_reduce_value(*graph_.comm, schedule, core::Reduce::max); });
    if (schedule > kNewestSchedule) throw core::InputError("the checkpoint of embed is of a later release");
    plan = EmbedPlan(options_, graph_.vertex_count, schedule);
    prepare(part);
    if (vertices.rows() == 0) return;
    const std::span<const float> rows = vertices.column<float>("row");
    ps::SparseContent<float> content{{}, {rows.begin(), rows.end()}, std::vector<std::uint64_t>(vertices.rows()), {}};
    for (const GlobalId id : vertices.column<GlobalId>("id")) content.keys.push_back(number(id));
    table_->restore(content);
  }

  const pregel::DistributedGraph& graph_;
  const pregel::AlgorithmOptions& options_;
  std::uint64_t seed_;
  std::unique_ptr<Walker> walker_;
  std::optional<std::uint64_t> pass_;
  std::vector<BlockStart> starts_;          // of that pass at this rank's vertices, by block
  std::vector<SkipGramBlock> blocks_;       // this rank's of a round
  core::detail::KeyNumbering pulled_keys_;  // of all these
  std::vector<float> pulled_;               // their rows
  std::vector<std::vector<float>> scratch_; // by thread
  std::uint64_t rounds_ = 0;                // that the table has seen
  std::unique_ptr<ps::SparseTable<float>> table_;
};

} // namespace

pregel::Algorithm embed_algorithm() {
  pregel::Algorithm entry{.name = "embed",
                          .summary = "a vector for each vertex, learnt from random walks (DeepWalk, node2vec)",
                          .example = "--output vectors.csv",
                          .variants = {{.help = "ignores the direction of edges", .by_part = true},
                                       {.name = "directed", .help = "follows it", .by_part = true}},
                          .parameters = {kDimensions, kWalks, kWalkLength, kContext, pregel::option::kReturnBias,
                                         pregel::option::kInOutBias, kFirstRate},
                          .reads = {.weights = true, .values = pregel::StartValues::earlier_rows, .seed = true},
                          .capabilities = {.lacks = {"trace-vertices", "relay-exchange"}},
                          .meaning = {.accuracy = pregel::Accuracy::random, .counts_repeats = true}};
  entry.memory = [](const pregel::AlgorithmOptions& options, const pregel::GraphShare& share) {
    const EmbedPlan plan(options, static_cast<std::uint64_t>(share.vertices * share.ranks));
    const auto row = static_cast<double>(sizeof(float) * plan.width());
    const double blocks = std::ceil(static_cast<double>(plan.blocks_a_round) / share.ranks);
    // A round has each of its rows in a block, among the pulled ones, on their way and at their server.
    const double round = 4 * row * blocks * std::min<double>(EmbedPlan::kBlockTokens, share.vertices * share.ranks);
    const auto walks = static_cast<double>(3 * sizeof(GlobalId) * EmbedPlan::kBlockTokens * plan.blocks_a_step);
    return pregel::MemoryUse{.per_vertex = 120 + 2.5 * row, // the table as it grows, and the result
                             .further = round + walks,
                             .columns = static_cast<double>(plan.dimensions)};
  };
  entry.needs = [](const pregel::AlgorithmOptions& options) {
    const bool directed = options.variant == "directed";
    return pregel::GraphNeeds{.path = directed ? pregel::MessagePath::along_edges : pregel::MessagePath::both_ways,
                              .weights = true,
                              .push = false,
                              .out_edges = directed};
  };
  entry.run = [](const pregel::DistributedGraph& graph, core::ThreadTeam& team, const pregel::AlgorithmOptions& options,
                 const pregel::RunOptions& run_options) {
    constexpr double kMostBias = 256; // a step may take so many trials on average
    const auto [least, most] =
        std::minmax({1.0, options[pregel::option::kReturnBias], options[pregel::option::kInOutBias]});
    if (most > kMostBias * least)
      throw core::InputError(fmt::format("embed: 1, p and q may differ by a factor of at most {}", kMostBias));
    EmbedProgram program(graph, options, run_options.seed);
    core::begin_status("embed", {.steps = program.plan.steps()});
    pregel::AlgorithmRun run{pregel::run_part_program(program, graph, team, run_options), {}};
    run.result = core::agree(*graph.comm, [&] { return program.vectors(); });
    return run;
  };
  return entry;
}

} // namespace learn
