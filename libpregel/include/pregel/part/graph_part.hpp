// What a part program (part_program.hpp) can do in a superstep.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/engine/context.hpp"
#include "pregel/exchange/deliver.hpp"
#include "pregel/graph/distributed_graph.hpp"
#include "pregel/graph/vertex_set.hpp"

namespace pregel {

class PartLoop; // src/part/part_loop.hpp

/// This rank's part of the graph, and the operations between parts. All ranks call the collective members in the same
/// order, outside of for_blocks(). An exception between two of them is thrown on all ranks.
class GraphPart {
 public:
  /// Made by the engine.
  explicit GraphPart(PartLoop& loop) noexcept : loop_(loop) {}

  /// The arcs into this rank's vertices, and who mirrors what. Local.
  [[nodiscard]] const DistributedGraph& graph() const noexcept;
  /// This rank's threads. Local.
  [[nodiscard]] core::ThreadTeam& team() const noexcept;
  /// The superstep that is running, from 0. Local.
  [[nodiscard]] std::uint64_t superstep() const noexcept;
  /// Aggregators and random numbers, for one thread. Local.
  [[nodiscard]] Context context(int thread = 0) const;
  /// Calls body(thread, begin, end) for blocks of at most `block` of the numbers below `count`, on all threads. Local.
  void for_blocks(std::size_t count, std::size_t block,
                  const std::function<void(int, std::size_t, std::size_t)>& body) const {
    team().for_blocks(count, block, body);
  }

  /// Adds to this superstep's metrics. If any rank counts a message, another superstep follows. Local.
  void count(std::uint64_t vertices, std::uint64_t messages) noexcept;
  /// Counts a message along every arc into this part. Local.
  void count_all_arcs() noexcept;
  /// Another superstep follows, even without messages. Local.
  void stay_active() noexcept;
  /// This superstep is the last, whatever was counted. To be called on all ranks or none.
  void halt() noexcept;
  /// Sets an aggregate of the report, which must be the same on all ranks. Local.
  void report(const std::string& name, double value);

  /// `slots` has `width` values per slot. Copies those of this rank's vertices to their mirrors. With a `frontier` of local
  /// vertices, sends only theirs, and adds the mirrors that were updated to it. Collective.
  template <core::Transferable T, class Allocator>
  void update_mirrors(std::vector<T, Allocator>& slots, VertexSet* frontier = nullptr, std::size_t width = 1) {
    update_mirror_bytes(std::as_writable_bytes(std::span(slots)), width * sizeof(T), frontier);
  }

  /// Sends each item to the owner of the vertex vertex_of(item), where take(span of items) receives it. The order of
  /// arrival depends on the partition. Collective.
  template <core::Transferable Item, class Allocator, class VertexOf, class Take>
  void deliver(const std::vector<Item, Allocator>& items, const VertexOf& vertex_of, const Take& take) {
    Routing<Item> routing;
    in_rounds(items.size(), [&](std::size_t begin, std::size_t end) {
      route(std::span(items).subspan(begin, end - begin), vertex_of, routing);
      take(std::span<const Item>(routing.arrived));
    });
  }

  /// answer(v) for each of `vertices`, computed by its owner, where v is its local number. GraphError for a vertex that
  /// the graph lacks. Collective.
  template <class Answer>
  [[nodiscard]] auto ask(std::span<const GlobalId> vertices, const Answer& answer) {
    return ask(vertices, std::identity(), [&](GlobalId, std::uint32_t v) { return answer(v); });
  }

  /// The same for questions with content: answer(question, v), by the owner of vertex_of(question). Collective.
  template <core::Transferable Question, class VertexOf, class Answer>
  [[nodiscard]] auto ask(std::span<const Question> questions, const VertexOf& vertex_of, const Answer& answer) {
    std::vector<std::decay_t<std::invoke_result_t<Answer, Question, std::uint32_t>>> all(questions.size()), given,
        returned;
    Routing<Question> routing;
    in_rounds(questions.size(), [&](std::size_t begin, std::size_t end) {
      route(questions.subspan(begin, end - begin), vertex_of, routing);
      given.clear();
      for_each_local(graph(), std::span<const Question>(routing.arrived), vertex_of,
                     [&](const Question& question, std::uint32_t v) { given.push_back(answer(question, v)); });
      exchange(given, routing.counts, returned);
      for (std::size_t i = begin; i < end; ++i) all[i] = returned[routing.places[i - begin]];
    });
    return all;
  }

  /// The reduction of the ranks' values. Sum reals with an aggregator, which is exact. Collective.
  template <class T>
  [[nodiscard]] T reduce(T value, core::Reduce operation) {
    together([&] { value = core::all_reduce_value(*graph().comm, value, operation); });
    return value;
  }

  /// Sends the first counts[0] items to rank 0, the next counts[1] to rank 1, and so on. `received` gets the items for
  /// this rank in the same form; returns their counts. Collective.
  template <core::Transferable Item, class Allocator>
  std::vector<std::size_t> exchange(const std::vector<Item, Allocator>& items, std::span<const std::size_t> counts,
                                    std::vector<Item, Allocator>& received) {
    return exchange_bytes(std::as_bytes(std::span(items)), sizeof(Item), counts, [&](std::size_t total) {
      received.resize(total);
      return reinterpret_cast<std::byte*>(received.data());
    });
  }

  /// Runs code that calls other collectives, such as those of core/mpi/collectives.hpp. These are measured, but not
  /// compressed, and `work` must throw on all ranks or none (core::agree). Collective.
  void together(const std::function<void()>& work);

 private:
  template <class Item>
  struct Routing {
    std::vector<std::uint32_t> places; // of each item in `by_rank`
    std::vector<Item> by_rank, arrived;
    std::vector<std::size_t> counts; // of `arrived`
  };

  template <class Item, class VertexOf>
  void route(std::span<const Item> items, const VertexOf& vertex_of, Routing<Item>& routing) {
    const DistributedGraph& whole = graph();
    routing.places.resize(items.size());
    for (std::size_t i = 0; i < items.size(); ++i)
      routing.places[i] = static_cast<std::uint32_t>(whole.owner(std::invoke(vertex_of, items[i])));
    const std::vector<std::size_t> counts = ranks_to_places(routing.places);
    routing.by_rank.resize(items.size());
    for (std::size_t i = 0; i < items.size(); ++i) routing.by_rank[routing.places[i]] = items[i];
    routing.counts = exchange(routing.by_rank, counts, routing.arrived);
  }

  /// A counting sort; returns how often each rank occurs.
  [[nodiscard]] std::vector<std::size_t> ranks_to_places(std::span<std::uint32_t> ranks) const;
  /// Calls round(begin, end) equally often on all ranks, which bounds the buffers.
  void in_rounds(std::size_t count, const std::function<void(std::size_t, std::size_t)>& round);
  void update_mirror_bytes(std::span<std::byte> slots, std::size_t value_bytes, VertexSet* frontier);
  std::vector<std::size_t> exchange_bytes(std::span<const std::byte> items, std::size_t item_bytes,
                                          std::span<const std::size_t> counts,
                                          const std::function<std::byte*(std::size_t)>& make_room);

  PartLoop& loop_;
};

} // namespace pregel
