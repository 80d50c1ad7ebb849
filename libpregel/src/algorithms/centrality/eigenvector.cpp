// Eigenvector centrality: a vertex's score is proportional to the sum of the scores that point to it, times the weights
// (Bonacich, 1972). It is the part of the all-ones vector in the eigenspace of the largest eigenvalue, scaled to length 1.
//
// A superstep multiplies by the matrix once.
// - Directed graphs use power iteration. A quarter of the old vector is added to the new, or the scores would circulate on
//   a periodic graph.
// - Undirected graphs use Lanczos' method, which needs about the square root of those supersteps. It runs twice instead of
//   keeping its basis: first for the tridiagonal matrix, then to add up the basis by that matrix's eigenvector.
// Both end when |Ax - lambda x| < tolerance * lambda. Rows are summed in the order of ids and inner products exactly.
#include <array>
#include <cmath>
#include <cstring>

#include "algorithms/block_sum.hpp"
#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "pregel/part/part_program.hpp"
#include "tridiagonal.hpp"

namespace pregel {
namespace {

class Eigenvector final : public PartProgram {
 public:
  struct Value {
    double previous = 0, current = 0, score = 0;
  };

  Eigenvector(const DistributedGraph& graph, const AlgorithmOptions& options)
      : values(graph.local_count),
        graph_(graph),
        iterations_(options.given(option::kIterations)),
        tolerance_(options[option::kTolerance]),
        vector_(graph.slot_count()) {}

  core::HugeVector<Value> values;
  bool vanishes = false; ///< the eigenvalue cannot be told from 0

 private:
  void declare(PartState& state) override {
    state.keep_values(values);
    state.keep(basis_size_);
    state.keep(numbers_);
  }

  void step(GraphPart& part) override {
    part.stay_active();
    part.count(graph_.local_count, part.superstep() == 0 ? 0 : graph_.in_arcs.entries.size());
    if (part.superstep() == 0) {
      restore(part, {});
      begin(part);
      if (graph_.edge_count == 0 || iterations_ == 0U) part.halt();
    } else if (graph_.directed || iterations_) {
      power_step(part);
    } else if (basis_size_ == 0) {
      extend_matrix(part);
    } else {
      add_basis_vector(part);
    }
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override {
    const double largest = part.reduce(largest_weight(graph_), core::Reduce::max);
    scale_ = std::isnormal(largest) ? std::ldexp(1.0, -std::ilogb(largest)) : 1;
    for (std::uint32_t v = 0; v < graph_.local_count; ++v) vector_[v] = values[v].current;
    if (basis_size_ != 0) factors_ = largest_eigenpair(numbers_).vector;
  }

  void begin(GraphPart& part) {
    const double start = 1 / std::sqrt(static_cast<double>(graph_.vertex_count));
    for_vertices(part, [&](std::size_t v) { values[v] = {0, vector_[v] = start, start}; });
  }

  void power_step(GraphPart& part) {
    multiply(part, 0);
    const double length = std::sqrt(sum(part, [&](Value& value) { return value.previous * value.previous; }));
    if (numbers_.empty()) numbers_.push_back(length);
    part.report("eigenvalue", length / scale_);
    vanishes = length <= 1e-6 * kept_at(0);
    if (length <= 1e-12 * kept_at(0)) return part.halt();
    const double squares = sum(part, [&](Value& value) {
      value.previous /= length;
      return (value.previous - value.current) * (value.previous - value.current);
    });
    const double factor = 1 / std::sqrt(25.0 / 16 - squares / 4); // both addends have length 1
    for_vertices(part, [&](std::size_t v) {
      vector_[v] = values[v].score = values[v].current = (values[v].previous + values[v].current / 4) * factor;
    });
    if (iterations_ ? part.superstep() >= iterations_ : std::sqrt(squares) < tolerance_) part.halt();
  }

  void extend_matrix(GraphPart& part) {
    multiply(part, numbers_.empty() ? 0 : numbers_.back());
    const double alpha = sum(part, [&](Value& value) { return value.previous * value.current; });
    const double beta = std::sqrt(sum(part, [&](Value& value) {
      const double rest = value.previous - alpha * value.current;
      return rest * rest;
    }));
    numbers_.push_back(alpha);
    numbers_.push_back(beta);
    const std::uint64_t size = part.superstep();
    if (size % std::bit_ceil(size / 32 + 1) == 0 || beta <= 1e-6 * kept_at(0)) { // a check costs `size` steps
      Eigenpair pair = largest_eigenpair(numbers_);
      if (beta * std::abs(pair.vector.back()) <= residual_for(tolerance_, graph_.vertex_count) * pair.value) {
        part.report("eigenvalue", pair.value / scale_);
        basis_size_ = size;
        factors_ = std::move(pair.vector);
        begin(part);
        for_vertices(part, [&](std::size_t v) { values[v].score *= factors_[0]; });
        if (size == 1) part.halt();
        return;
      }
    }
    shift(part, alpha, beta, 0);
  }

  void add_basis_vector(GraphPart& part) {
    const std::uint64_t i = part.superstep() - basis_size_;
    multiply(part, i == 1 ? 0 : kept_at(2 * i - 3));
    shift(part, kept_at(2 * i - 2), kept_at(2 * i - 1), factors_.at(i));
    if (i + 1 == basis_size_) part.halt();
  }

  /// Makes the next vector of the basis of the product, and adds a multiple of it to the scores.
  void shift(GraphPart& part, double alpha, double beta, double factor) {
    for_vertices(part, [&, inverse = 1 / beta](std::size_t v) {
      Value& value = values[v];
      vector_[v] = (value.previous - alpha * value.current) * inverse;
      value = {value.current, vector_[v], value.score + factor * vector_[v]};
    });
  }

  /// previous = A current - beta previous, with A scaled so that no square overflows.
  void multiply(GraphPart& part, double beta) {
    part.update_mirrors(vector_);
    const Rows<Slot>& arcs = graph_.in_arcs;
    arcs.weights.visit([&](auto weights) {
      const Slot* const senders = arcs.entries.data();
      for_vertices(part, [&, senders, weights, vector = vector_.data(), last = arcs.entries.size() - 1](std::size_t v) {
        double total = 0;
        for (std::uint64_t a = arcs.offsets[v], end = arcs.offsets[v + 1]; a < end; a = detail::opaque(a + 1)) {
          __builtin_prefetch(vector + index(senders[std::min(a + detail::kArcsAhead, last)]), 0, 2);
          total += static_cast<double>(weights[a]) * vector[index(senders[a])];
        }
        values[v].previous = total * scale_ - beta * values[v].previous;
      });
    });
  }

  template <class Body>
  void for_vertices(GraphPart& part, const Body& body) {
    part.for_blocks(values.size(), 4096, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) body(v);
    });
  }
  template <class Term>
  double sum(GraphPart& part, const Term& term) {
    std::vector<core::ExactSum> sums(static_cast<std::size_t>(part.team().size()));
    part.for_blocks(values.size(), 4096, [&](int thread, std::size_t begin, std::size_t end) {
      core::ExactSum block;
      std::array<double, kTermsOfABlock> terms; // NOLINT(*-member-init)
      for (std::size_t count = 0; begin < end; begin += count) {
        count = std::min(terms.size(), end - begin);
        for (std::size_t i = 0; i < count; ++i) terms[i] = term(values[begin + i]);
        add_block(std::span(terms).first(count), [&](double sum) { block.add(sum); });
      }
      sums[static_cast<std::size_t>(thread)].merge(block);
    });
    for (std::size_t thread = 1; thread < sums.size(); ++thread) sums[0].merge(sums[thread]);
    double total = 0;
    part.together([&] { total = core::sum_over_ranks(*graph_.comm, sums[0]); });
    if (!std::isfinite(total)) throw GraphError("eigenvector: a sum of weights is too large for a double");
    return total;
  }

  [[nodiscard]] double kept_at(std::size_t i) const {
    if (i >= numbers_.size()) throw GraphError("the checkpoint lacks a number of Lanczos' method");
    return numbers_[i];
  }

  const DistributedGraph& graph_;
  std::optional<std::uint64_t> iterations_;
  double tolerance_;
  core::HugeVector<double> vector_; // Value::current, by slot
  double scale_ = 1;
  std::vector<double> numbers_;  // the tridiagonal matrix, or the first length of power iteration
  std::uint64_t basis_size_ = 0; // once the matrix is complete
  std::vector<double> factors_;  // its eigenvector
};

AlgorithmRun run_eigenvector(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                             const RunOptions& asked) {
  require_non_negative_weights(graph, options.names, "eigenvector centrality needs");
  Eigenvector program(graph, options);
  AlgorithmRun run{run_part_program(program, graph, team,
                                    options.given(option::kIterations) ? asked : with_end(asked, kMostUpdates + 1)),
                   {}};
  if (program.vanishes)
    refuse_on_all_ranks(
        "there is no eigenvector centrality, as the largest eigenvalue is 0, like that of any graph "
        "without a cycle; use katz, or give " +
        core::option_name("undirected"));
  const auto score = [](const Eigenvector::Value& value) {
    return std::abs(value.score);
  }; // noise around 0 has any sign
  std::vector<double> scores = rows(graph, std::span(std::as_const(program.values)), score);
  scale_to_length_one(graph, scores);
  run.result = table_of(ids_ascending(graph), NamedColumn{"centrality", std::move(scores)});
  return run;
}

} // namespace

Algorithm eigenvector_algorithm() {
  return {.name = "eigenvector",
          .summary = "eigenvector centrality",
          .variants = {{.by_part = true}},
          .parameters = {option::kTolerance.with_help("stop at this relative residual"), option::kIterations},
          .reads = {.weights = true},
          .capabilities = {.lacks = {"trace-vertices"}},
          .meaning = {.accuracy = Accuracy::iterated, .counts_repeats = true},
          .time = {.supersteps_an_iteration = 1},
          .needs = always(GraphNeeds{.push = false}),
          .memory = always(MemoryUse{.per_vertex = 8}),
          .run = run_eigenvector};
}

} // namespace pregel
