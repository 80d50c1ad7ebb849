#include "array_program.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <limits>
#include <optional>

#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/error.hpp"
#include "pregel/part/part_program.hpp"

namespace python {
namespace {

using pregel::LocalId;

/// Copies rows of `bytes` between the program's order and that by LocalId.
template <bool kToLocalIds>
void reorder(const pregel::DistributedGraph& graph, const void* from, void* to, std::size_t bytes) {
  const LocalId* const order = graph.ascending.data();
  for (std::size_t row = 0; row < graph.local_count; ++row) {
    const std::size_t v = index(order[row]);
    std::byte* const target = static_cast<std::byte*>(to) + (kToLocalIds ? v : row) * bytes;
    const std::byte* const source = static_cast<const std::byte*>(from) + (kToLocalIds ? row : v) * bytes;
    if (bytes == 8)
      std::memcpy(target, source, 8); // one instruction instead of a call
    else
      std::memcpy(target, source, bytes);
  }
}

class ArrayPart final : public pregel::PartProgram {
 public:
  ArrayPart(ArrayProgram& program, const pregel::DistributedGraph& graph) : program_(program), graph_(graph) {}

 private:
  void declare(pregel::PartState& state) override {
    pregel::AggregatorRegistry& registry = state.aggregators;
    for (const auto& [name, fold] : program_.aggregators) { // their indices are 0, 1, ...
      if (fold == Fold::sum) (void)registry.sum<double>(name);
      if (fold == Fold::min) (void)registry.min<double>(name);
      if (fold == Fold::max) (void)registry.max<double>(name);
    }
    changed_ = registry.logical_or("");
    least_layout_ = registry.min<std::uint64_t>("");
    greatest_layout_ = registry.max<std::uint64_t>("");
    state.keep(layout_);
  }

  void step(pregel::GraphPart& part) override {
    pregel::Context context = part.context();
    const bool is_first = part.superstep() == 0;
    if (!is_first) receive(part);
    const ArrayStep done = program_.step(part.superstep(), is_first ? std::vector<double>() : aggregates(context));
    layout_ = done.layout;
    feed(context, done);
    part.count(graph_.local_count, 0);
    if (done.last) return;
    publish(done.messages);
    part.stay_active(); // master() ends the run
    part.count_all_arcs();
  }

  void receive(pregel::GraphPart& part) {
    part.update_mirrors(slots_, nullptr, messages_.width);
    const std::span<std::byte> inbox = program_.inbox();
    if (inbox.size() != graph_.local_count * message_bytes()) throw pregel::GraphError("the inbox has a wrong size");
    folded_.resize(graph_.local_count * messages_.width);
    fold_messages(graph_, part.team(), messages_, program_.fold, program_.along, folded_.data());
    reorder<false>(graph_, folded_.data(), inbox.data(), message_bytes());
  }

  void feed(pregel::Context& context, const ArrayStep& step) {
    for (std::uint32_t i = 0; i < program_.aggregators.size(); ++i) {
      const Fold fold = program_.aggregators[i].second;
      for (const double x : step.fed.at(i)) {
        if (fold == Fold::sum) context.aggregate(pregel::SumAggregator<double>{i}, x);
        if (fold == Fold::min) context.aggregate(pregel::MinAggregator<double>{i}, x);
        if (fold == Fold::max) context.aggregate(pregel::MaxAggregator<double>{i}, x);
      }
    }
    context.aggregate(changed_, step.changed);
    context.aggregate(least_layout_, std::hash<std::string>{}(layout_));
    context.aggregate(greatest_layout_, std::hash<std::string>{}(layout_));
  }

  void publish(const Messages& sent) {
    slots_.resize(graph_.slot_count() * sent.width);
    messages_ = {slots_.data(), sent.width, sent.real};
    reorder<true>(graph_, sent.rows, slots_.data(), message_bytes());
  }

  /// The identity element for an aggregator that was not fed.
  [[nodiscard]] std::vector<double> aggregates(const auto& context) const {
    constexpr double kInfinity = std::numeric_limits<double>::infinity();
    std::vector<double> values;
    for (std::uint32_t i = 0; i < program_.aggregators.size(); ++i) {
      const Fold fold = program_.aggregators[i].second;
      values.push_back(fold == Fold::sum   ? context.aggregated(pregel::SumAggregator<double>{i}).value_or(0)
                       : fold == Fold::min ? context.aggregated(pregel::MinAggregator<double>{i}).value_or(kInfinity)
                                           : context.aggregated(pregel::MaxAggregator<double>{i}).value_or(-kInfinity));
    }
    return values;
  }

  /// Communicates, as all ranks call it: a function of the user's may fail, or decide differently, on one of them.
  void master(pregel::MasterContext& context) override {
    if (context.aggregated(least_layout_) != context.aggregated(greatest_layout_))
      pregel::refuse_on_all_ranks("the values or the messages of the ranks differ in type or in width");
    if (context.aggregated(changed_) != true) return context.halt();
    if (!program_.has_end) return;
    const bool ends =
        core::agree(*graph_.comm, [&] { return program_.ends(context.superstep(), aggregates(context)); });
    const int votes = core::all_reduce_value(*graph_.comm, ends ? 1 : 0, core::Reduce::sum);
    if (votes != 0 && votes != graph_.comm->size())
      pregel::refuse_on_all_ranks("until() is true on some ranks only: it may read aggregates and the superstep alone");
    if (ends) context.halt();
  }

  [[nodiscard]] static pregel::ElementArray opaque_rows(std::vector<std::byte>& rows, std::size_t bytes) {
    return {rows.data(), bytes, {core::checkpoint::ElementKind::opaque, static_cast<std::uint32_t>(bytes)}, {}, {}};
  }
  [[nodiscard]] core::checkpoint::Part save() override {
    const std::size_t bytes = program_.row_bytes(layout_);
    std::vector<std::byte> rows(graph_.local_count * bytes);
    reorder<true>(graph_, program_.save().data(), rows.data(), bytes);
    return pregel::save_values(graph_, opaque_rows(rows, bytes));
  }
  void restore(pregel::GraphPart& /*part*/, const core::checkpoint::Part& tables) override {
    const std::size_t bytes = program_.row_bytes(layout_);
    std::vector<std::byte> rows(graph_.local_count * bytes), ascending(rows.size());
    pregel::load_values(tables, graph_, opaque_rows(rows, bytes));
    reorder<false>(graph_, rows.data(), ascending.data(), bytes);
    publish(program_.restore(layout_, ascending));
  }

  [[nodiscard]] std::size_t message_bytes() const noexcept { return messages_.width * sizeof(std::uint64_t); }

  ArrayProgram& program_;
  const pregel::DistributedGraph& graph_;
  std::string layout_;
  Messages messages_;                              // in slots_
  core::HugeVector<std::uint64_t> slots_, folded_; // by slot; by LocalId
  pregel::OrAggregator changed_;
  pregel::MinAggregator<std::uint64_t> least_layout_;
  pregel::MaxAggregator<std::uint64_t> greatest_layout_;
};

} // namespace

void add_array_programs_to_table() {
  pregel::Algorithm entry{.name = kArrayProgram, .summary = "a vertex program on arrays", .reads = {.weights = true}};
  entry.needs = pregel::always(pregel::GraphNeeds{.push = false});
  entry.state_version = 2; // a row may end with a hash that includes the start function
  pregel::add_algorithms({entry});
}

pregel::AlgorithmRun run_array_program(ArrayProgram& program, const pregel::LoadedGraph& loaded,
                                       const std::shared_ptr<LocalNames>& names, core::ThreadTeam& team,
                                       const pregel::RunOptions& options) {
  const pregel::DistributedGraph& graph = loaded.graph;
  pregel::AlgorithmRun run;
  run.result.ids = pregel::ids_ascending(graph);
  core::agree(*graph.comm, [&] { program.begin(graph, run.result.ids, names); });
  ArrayPart part(program, graph);
  run.report = pregel::run_part_program(part, graph, team, options);
  return run;
}

} // namespace python
