// Layers of graph neural networks, forwards: every vertex has a row of features, and a layer makes a new one from its
// own and its neighbours'.
// - standard: the graph convolution of Kipf, Welling, "Semi-supervised classification with graph convolutional
//   networks", ICLR 2017. With d neighbours, and the own row as one more:
//     row of v = ReLU( sum over u = v and its neighbours of (row of u) W / sqrt((d_u+1) (d_v+1)) )
// - sage: GraphSAGE's mean (Hamilton, Ying, Leskovec, "Inductive representation learning on large graphs", NIPS 2017),
//   with a weight matrix for the own row beside that of the neighbours, of whom --sample are drawn for each layer:
//     row of v = ReLU( (row of v) W_own + mean over drawn neighbours u of (row of u) W )
// The first rows are read (--values) or drawn; weights are drawn. The last layer has no ReLU: its rows are scores.
// Neighbours are a set and direction is ignored: repeated edges count once, and a loop not at all, because the own row
// has its term.
//
// Rows are multiplied by W before they are sent, so that what travels has the width of the layer's result, whatever the
// width of its input. A row travels in blocks of eight columns, one a superstep (graph_convolution.hpp): a layer of
// width w takes ceil(w/8) supersteps, which read 64 bytes an arc each.
//
// The same bits for any ranks, threads and partition: a vertex adds up its neighbours in ascending order of their ids,
// the own term last; a product adds up the columns of a row in ascending order; and draws are functions of seed, vertex
// and superstep. `sage` gets its messages listed instead of combined, to choose among them by position: a sample makes
// a layer's result cheaper to train, not its messages fewer, as a published row costs the same for one reader as for
// all.
#include "algorithms/graph_convolution.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <ranges>

#include <fmt/format.h>

#include "collectives/detail/routed_exchange.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "kernel_support.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// fmt::join() would compile fmt's printing of reals once more.
std::string describe_reals(const auto& reals) {
  std::string text;
  for (const auto x : reals) text += fmt::format("{}{:.6g}", text.empty() ? "" : " ", x);
  return text;
}

constexpr std::size_t kBlock = 8;
using Block = FeatureBlock<kBlock>;
using Row = std::vector<double>;

/// `row` in another precision.
template <class Real>
std::vector<Real> in_precision(const Row& row) {
  std::vector<Real> converted;
  converted.reserve(row.size());
  for (const double x : row) converted.push_back(static_cast<Real>(x));
  return converted;
}

/// A weight matrix, its rows padded with zeros to whole blocks.
template <class Real>
class Weights {
 public:
  Weights(std::uint64_t seed, std::uint64_t which, std::size_t rows, std::size_t columns, std::size_t padded)
      : padded_(padded), entries_(rows * padded) {
    const std::vector<Real> drawn = in_precision<Real>(drawn_weights(seed, which, rows, columns));
    for (std::size_t i = 0; i < rows; ++i) std::copy_n(&drawn[i * columns], columns, &entries_[i * padded]);
  }
  /// result += row * this
  void add_product(std::span<const Real> row, std::span<Real> result) const {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const Real x = row[i];
      const Real* w = &entries_[i * padded_];
      for (std::size_t j = 0; j < padded_; ++j) result[j] += x * w[j];
    }
  }

 private:
  std::size_t padded_;
  std::vector<Real> entries_;
};

/// Neighbours are added up in doubles whatever Real is.
template <class Real>
struct GraphConvolution {
  using Value = std::vector<Real>; ///< next_of(), then row_of(): one vector is saved and logged fastest
  using Message = FeatureBlock<kBlock, Real>;
  using Received = Block;
  static constexpr bool always_active = true, along_ignores_weights = true;
  static Received combine(const Received& a, const Received& b) { return a + b; }
  static Received along(const Message& message, double /*weight*/) requires(!std::same_as<Message, Received>) {
    Received received;
    std::ranges::copy(message.columns, received.columns.begin());
    return received;
  }
  std::string describe(const Value& value) const { return describe_reals(row_of(value)); }
  static std::string describe(const Received& block) { return describe_reals(block.columns); }

  std::uint64_t seed, layers, width, sample;
  bool sage;
  std::size_t features;                                ///< columns of a start row
  const DistributedGraph* graph;                       ///< to find start rows in
  std::span<const Row> start_rows{};                   ///< by LocalId; none: they are drawn
  std::size_t blocks = (width + kBlock - 1) / kBlock;  ///< of a row: supersteps of a layer
  std::vector<Weights<Real>> weights{}, own_weights{}; ///< by layer; the latter for sage

  /// The row after the layer at hand, block by block; a block whose neighbours have not been added up is what is sent.
  [[nodiscard]] std::span<Real> next_of(Value& value) const { return std::span(value).first(blocks * kBlock); }
  /// The row before it.
  [[nodiscard]] std::span<const Real> row_of(const Value& value) const {
    return std::span(value).subspan(std::min(value.size(), blocks * kBlock));
  }

  void draw_weights() {
    for (std::uint64_t layer = 0; layer < layers; ++layer) {
      const std::size_t inputs = layer == 0 ? features : width;
      weights.emplace_back(seed, 2 * layer, inputs, width, blocks * kBlock);
      if (sage) own_weights.emplace_back(seed, 2 * layer + 1, inputs, width, blocks * kBlock);
    }
  }

  [[gnu::noinline]] void compute(Vertex<GraphConvolution>& vertex, std::span<const Received> messages,
                                 Context& context) const {
    const std::uint64_t superstep = context.superstep();
    Value& value = vertex.value();
    if (superstep == 0) {
      value = start_row(vertex.id());
      value.insert(value.begin(), blocks * kBlock, Real{0});
    } else {
      require_sizes(value, superstep - 1);
      receive(vertex, messages, superstep - 1);
    }
    if (superstep == layers * blocks) return;
    if (superstep % blocks == 0) {
      std::ranges::fill(next_of(value), Real{0});
      weights[superstep / blocks].add_product(row_of(value), next_of(value));
      if (!sage) scale(next_of(value), convolution_scale(vertex));
    }
    Message message;
    std::copy_n(&next_of(value)[superstep % blocks * kBlock], kBlock, message.columns.begin());
    vertex.send_to_neighbors(message);
  }
  void master(MasterContext& context) const {
    if (context.superstep() == layers * blocks) context.halt();
  }
  [[noreturn]] static void refuse_state() { throw GraphError("a row has not as many columns as its layer"); }

 private:
  [[nodiscard]] std::vector<Real> start_row(GlobalId id) const {
    return in_precision<Real>(start_rows.empty() ? drawn_features(seed, id, features)
                                                 : start_rows[index(*graph->find(id))]);
  }
  static double convolution_scale(const Vertex<GraphConvolution>& vertex) {
    return 1 / std::sqrt(vertex.degree() + 1.0);
  }
  static void scale(std::span<Real> columns, double factor) {
    for (Real& x : columns) x = static_cast<Real>(x * factor);
  }

  /// Of a value from a checkpoint that was changed from outside; `sent` as below.
  void require_sizes(const Value& value, std::uint64_t sent) const {
    const std::size_t inputs = sent < blocks ? features : width;
    if (sent >= layers * blocks || value.size() != blocks * kBlock + inputs) refuse_state();
  }

  /// Finishes the block that was sent in superstep `sent`, and with the last one the layer.
  void receive(Vertex<GraphConvolution>& vertex, std::span<const Received> messages, std::uint64_t sent) const {
    Value& value = vertex.value();
    const std::uint64_t layer = sent / blocks, block = sent % blocks;
    const std::span<Real> columns = next_of(value).subspan(block * kBlock, kBlock);
    if (sage) {
      average(core::CounterRandom(seed, number(vertex.id()), layer * blocks), messages, columns);
    } else {
      Received sum = messages.empty() ? Received{} : messages.front();
      for (std::size_t i = 1; i < messages.size(); ++i) sum += messages[i];
      for (std::size_t c = 0; c < kBlock; ++c) columns[c] = static_cast<Real>(sum.columns[c] + columns[c]);
      scale(columns, convolution_scale(vertex));
    }
    if (block + 1 < blocks) return;
    if (sage) own_weights[layer].add_product(row_of(value), next_of(value));
    value.resize(blocks * kBlock + width);
    for (std::size_t c = 0; c < width; ++c)
      value[blocks * kBlock + c] = layer + 1 < layers ? std::max(value[c], Real{0}) : value[c];
  }

  /// The mean of a sample of the messages; 0 without any. All blocks of a layer draw the same sample.
  void average(core::CounterRandom random, std::span<const Received> messages, std::span<Real> columns) const {
    thread_local std::vector<std::uint64_t> chosen; // empty between two calls
    sample_positions(random, messages.size(), sample, chosen);
    Received sum;
    for (const std::uint64_t position : chosen) sum += messages[position];
    const double count = std::max(1.0, static_cast<double>(chosen.size()));
    for (std::size_t c = 0; c < kBlock; ++c) columns[c] = static_cast<Real>(sum.columns[c] / count);
  }
};

/// Start rows at their vertices, by LocalId; zeros for vertices without one. Collective.
std::vector<Row> route_rows(const DistributedGraph& graph, const ValueRows& given) {
  struct Item {
    std::uint64_t id, first; ///< the vertex, and the block's first column
    Block columns;
  };
  std::vector<Row> rows(graph.local_count, Row(given.width, 0.0));
  const auto all = std::views::iota(std::size_t{0}, given.ids.size());
  auto produce = collectives::produce_each(all, [&](auto& push, std::size_t i) {
    const std::span<const double> row = given.row(i);
    for (std::size_t first = 0; first < row.size(); first += kBlock) {
      Item item{number(given.ids[i]), first, {}};
      std::ranges::copy(row.subspan(first, std::min(kBlock, row.size() - first)), item.columns.columns.begin());
      push(graph.owner(given.ids[i]), item);
    }
  });
  collectives::routed_exchange<Item>(*graph.comm, produce, [&](int, std::span<const Item> items) {
    for (const Item& item : items) {
      const std::span<double> rest = std::span(rows[vertex_of_value(graph, item.id)]).subspan(item.first);
      std::copy_n(item.columns.columns.begin(), std::min(kBlock, rest.size()), rest.begin());
    }
  });
  return rows;
}

template <class Real>
AlgorithmRun convolve(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                      const RunOptions& run_options) {
  using Program = GraphConvolution<Real>;
  const std::uint64_t width = options[option::kWidth];
  const bool drawn = options.start_rows.width == 0;
  const std::vector<Row> start_rows = drawn ? std::vector<Row>{} : route_rows(graph, options.start_rows);
  Program program{.seed = run_options.seed,
                  .layers = options[option::kLayers],
                  .width = width,
                  .sample = options[option::kSampledNeighbors],
                  .sage = options.variant == "sage",
                  .features = drawn ? width : options.start_rows.width,
                  .graph = &graph,
                  .start_rows = start_rows};
  program.draw_weights();
  Engine<Program> engine(graph, program, team, run_options);
  AlgorithmRun run{run_engine(graph, engine), table_of(ids_ascending(graph))};
  const auto values = std::as_const(engine).values();
  const bool complete =
      std::ranges::all_of(values, [&](const auto& value) { return program.row_of(value).size() == width; });
  if (core::all_reduce_value(*graph.comm, complete ? 1 : 0, core::Reduce::min) == 0)
    run.report.cut_short ? refuse_cut_short("its first layer was complete") : Program::refuse_state();
  for (std::uint64_t c = 0; c < width; ++c) {
    const auto cell = [&](const auto& value) { return static_cast<double>(program.row_of(value)[c]); };
    run.result.columns.push_back({"h_" + std::to_string(c + 1), rows(graph, values, cell)});
  }
  return run;
}

} // namespace

static AlgorithmRun run_gcn(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                            const RunOptions& asked) {
  RunOptions run_options = asked;
  if (options.variant == "sage") run_options.use_combiner = false;
  if (options[option::kPrecision] == "float") return convolve<float>(graph, team, options, run_options);
  return convolve<double>(graph, team, options, run_options);
}

Algorithm gcn_algorithm() {
  return {.name = "gcn",
          .summary = "forward pass of a graph convolutional network (GCN or GraphSAGE)",
          .variants = {Variant{}, {.name = "sage", .help = "is GraphSAGE", .lacks = {"combiner off", "layout"}}},
          .parameters = {option::kLayers, option::kWidth, option::kSampledNeighbors, option::kPrecision},
          .reads = {.values = StartValues::rows, .seed = true},
          .capabilities = {.combines = true},
          .meaning = {.accuracy = Accuracy::random},
          .time = {.growth = 0.15},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .push = false, .simple = true}),
          .memory =
              [](const AlgorithmOptions& options, const GraphShare&) {
                // Four rows: before and after a layer, a block of messages, and the result.
                const auto row = static_cast<double>(sizeof(double) * options[option::kWidth]);
                return MemoryUse{.per_vertex = 4 * row, .message_words = kBlock, .columns = row / sizeof(double)};
              },
          .run = run_gcn};
}

} // namespace pregel
