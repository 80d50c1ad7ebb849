// A part program works on a rank's whole part of the graph, and may communicate several times in a superstep. It gets
// metrics, threads, the watchdog, compression, checkpoints and recovery from the engine.
// See docs/reference/writing_a_part_program.md.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/part/graph_part.hpp"

namespace pregel {

/// What a part program declares before it runs. All members are local.
class PartState {
 public:
  AggregatorRegistry aggregators;    ///< as for a vertex program
  bool accepts_message_logs = false; ///< a job with message logs is not refused; all vertices roll back in it
  bool accepts_cut_hubs = false;     ///< the program reads no arcs itself, so the graph may have a vertex cut

  /// Checkpoints keep the first element of `values` for local vertex 0, and so on; `values` grows if it is too short.
  /// At most one call: use a struct for several values.
  template <class T, class Allocator>
  void keep_values(std::vector<T, Allocator>& values) {
    if (values_) throw GraphError("a part program keeps one vector of values: use a struct for several");
    values_ = [&values](std::size_t count) {
      if (values.size() < count) values.resize(count);
      return elements_at(values.data());
    };
  }
  /// Checkpoints keep `shared`, which is the same on all ranks: a trivially copyable value, or a vector or string of such
  /// values, whose length is restored too. Calls must come in the same order in every run.
  template <class T>
  void keep(T& shared) {
    if constexpr (std::is_arithmetic_v<T> && sizeof(T) == sizeof(std::uint64_t)) {
      numbers_.push_back(&shared);
    } else if constexpr (requires { shared.resize(0); }) {
      static_assert(core::Transferable<typename T::value_type>, "kept elements must be trivially copyable");
      blocks_.push_back({[&shared] { return std::as_writable_bytes(std::span(shared)); },
                         [&shared](std::size_t bytes) { shared.resize(bytes / sizeof(typename T::value_type)); }});
    } else {
      keep(std::span<T>(&shared, 1));
    }
  }
  /// The same for elements that stay where they are. A checkpoint with another number of them is refused.
  template <class T, std::size_t kExtent>
  void keep(std::span<T, kExtent> shared) {
    static_assert(core::Transferable<T> && !std::is_pointer_v<T>,
                  "a kept value must be trivially copyable, and no pointer");
    blocks_.push_back({[shared] { return std::span<std::byte>(std::as_writable_bytes(shared)); }, {}});
  }

 private:
  friend class PartLoop;
  struct Block {
    std::function<std::span<std::byte>()> bytes;
    std::function<void(std::size_t bytes)> resize; // null if the size is fixed
  };

  [[nodiscard]] std::string save_shared() const;
  void load_shared(std::string_view saved) const;

  std::function<ElementArray(std::size_t)> values_;
  std::vector<void*> numbers_; // of 8 bytes
  std::vector<Block> blocks_;
};

/// The base of part programs. Only step() is required.
class PartProgram {
 public:
  virtual ~PartProgram() = default;

  /// Declares aggregators and the state that checkpoints keep. Local.
  virtual void declare(PartState& /*state*/) {}
  /// One superstep. Collective.
  virtual void step(GraphPart& part) = 0;
  /// After the barrier, with this superstep's aggregates; must decide the same on all ranks.
  virtual void master(MasterContext& /*context*/) {}

  /// Further state, before each checkpoint behind superstep 0: a table "direct" whose column "target" names the vertex
  /// that each row moves with, and, without keep_values(), a table "vertices" with such a column "id". Local.
  [[nodiscard]] virtual core::checkpoint::Part save() { return {}; }
  /// Rebuilds what was not declared, when a run resumes behind superstep 0, possibly on other ranks. The declared
  /// state is in place, and `tables` has the rows of this rank's vertices. Collective.
  virtual void restore(GraphPart& /*part*/, const core::checkpoint::Part& /*tables*/) {}
  /// Completes the trace of a superstep, in which all counted messages are delivered. By default, InputError if the
  /// vertices are asked for. Local.
  virtual void trace(TraceDetails& details, bool describe_vertices) const;
};

namespace detail {
/// run_part_program() without RunReport::reduce().
[[nodiscard]] RunReport run_part_loop(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team,
                                      const RunOptions& options);
} // namespace detail

/// Runs supersteps until the program halts, or no rank stays active or counts a message. The report has the totals of
/// all ranks. Collective.
[[nodiscard]] RunReport run_part_program(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team,
                                         const RunOptions& options);

/// A part program without options as an algorithm. Its result is its member `values`, a vector by local number.
template <std::derived_from<PartProgram> P>
[[nodiscard]] Algorithm part_program(std::string_view name, std::string_view summary, GraphNeeds needs = {}) {
  Algorithm entry{.name = name,
                  .summary = summary,
                  .variants = {{.by_part = true}},
                  .reads = {.weights = needs.weights, .seed = true}};
  detail::limit_hub_split(HubSplit::whole, needs, entry);
  entry.needs = always(needs);
  entry.run = [](const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions&,
                 const RunOptions& options) {
    P program;
    AlgorithmRun run{run_part_program(program, graph, team, options), {}};
    program.values.resize(graph.local_count);
    run.result =
        table_of(ids_ascending(graph), NamedColumn{"value", rows(graph, std::span(std::as_const(program.values)))});
    return run;
  };
  return entry;
}

/// The options of the exchange that `graph` was built with, for a graph that is derived from it. Local.
[[nodiscard]] ExchangeOptions exchange_options_of(const DistributedGraph& graph);

} // namespace pregel
