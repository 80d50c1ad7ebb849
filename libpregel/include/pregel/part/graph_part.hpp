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
#include "pregel/detail/engine/context.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/detail/graph/vertex_set.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

class PartLoop; // src/engine/part/part_loop.hpp

/// The direction of GraphPart::send_values().
enum class Towards {
  mirrors, ///< from a local vertex to all of its mirrors
  owners   ///< from a mirror to its vertex
};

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
  template <class Body>
  void for_blocks(std::size_t count, std::size_t block, const Body& body) const {
    team().for_blocks(count, detail::batch_size(detail::Threshold::part_blocks, count, block), body);
  }

  /// Adds to this superstep's metrics. If any rank counts a message, another superstep follows. Local.
  void count(std::uint64_t vertices, std::uint64_t messages) noexcept;
  /// Counts a message along every arc into this part. Local.
  void count_all_arcs() noexcept;
  /// Another superstep follows, even without messages. Local.
  void stay_active() noexcept;
  /// This superstep is the last, whatever was counted. To be called on all ranks or none.
  void halt() noexcept;
  /// stay_active() if `goes_on`, else halt(). It must be the same on all ranks.
  void continue_if(bool goes_on) noexcept;
  /// Sets an aggregate of the report, which must be the same on all ranks. Local.
  void report(const std::string& name, double value);

  /// `slots` has `width` values per slot. Copies those of this rank's vertices to their mirrors. With a `frontier` of local
  /// vertices, sends only theirs, and adds the mirrors that were updated to it. Collective.
  template <core::Transferable T, class Allocator>
  void update_mirrors(std::vector<T, Allocator>& slots, VertexSet* frontier = nullptr, std::size_t width = 1) {
    update_mirror_bytes(std::as_writable_bytes(std::span(slots)), width * sizeof(T), frontier);
  }

  /// Sends the `values`, by slot, of the local vertices or the mirrors in `changed`, for the receiver to combine with its
  /// own. It calls take(thread, span of slots, span of their values), on several threads at a time if many arrive; a
  /// vertex may get a value from each of its mirrors. Returns the smallest `key` of all ranks. Costs one all-reduce and a
  /// message to each rank that gets a value. Collective.
  template <core::Transferable T, class Allocator, class Take>
  std::uint64_t send_values(Towards direction, const std::vector<T, Allocator>& values, const VertexSet& changed,
                            const Take& take, std::uint64_t key = 0) {
    static_assert(alignof(T) <= 8);
    const auto take_bytes = [&](int thread, std::span<const std::uint32_t> slots, const std::byte* arrived) {
      take(thread, slots, std::span<const T>(reinterpret_cast<const T*>(arrived), slots.size()));
    };
    return send_value_bytes(direction, std::as_bytes(std::span(values)), sizeof(T), changed, take_bytes, key);
  }
  /// The same without values: calls take(thread, span of slots). Collective.
  template <class Take>
  std::uint64_t send_marks(Towards direction, const VertexSet& marked, const Take& take, std::uint64_t key = 0) {
    const auto take_slots = [&](int thread, std::span<const std::uint32_t> slots, const std::byte*) {
      take(thread, slots);
    };
    return send_value_bytes(direction, {}, 0, marked, take_slots, key);
  }

  /// For Requests, whose items are addressed to ranks. Local.
  [[nodiscard]] ItemExchange& items() noexcept;

  /// Sends each item to the owner of the vertex vertex_of(item), where take(span of items) receives it. The order of
  /// arrival depends on the partition. Collective.
  template <core::Transferable Item, class Allocator, class VertexOf, class Take>
  void deliver(const std::vector<Item, Allocator>& items, const VertexOf& vertex_of, const Take& take) {
    Requests requests(this->items());
    in_rounds(items.size(), [&](std::size_t begin, std::size_t end) {
      take(send_to_owners(requests, items.data() + begin, end - begin, vertex_of));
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
    std::vector<std::decay_t<std::invoke_result_t<Answer, Question, std::uint32_t>>> all(questions.size()), given;
    Requests requests(items());
    in_rounds(questions.size(), [&](std::size_t begin, std::size_t end) {
      const std::span<const Question> arrived =
          send_to_owners(requests, questions.data() + begin, end - begin, vertex_of);
      given.clear();
      for_each_local(graph(), arrived, vertex_of,
                     [&](const Question& question, std::uint32_t v) { given.push_back(answer(question, v)); });
      requests.reply([&](std::size_t j) { return given[j]; },
                     [&](std::size_t i, const auto& reply) { all[begin + i] = reply; });
    });
    return all;
  }

  /// The reduction of the ranks' values. Sum reals with an aggregator, which is exact. Collective.
  template <class T>
  [[nodiscard]] T reduce(T value, core::Reduce operation) {
    if constexpr (std::is_integral_v<T> && sizeof(T) <= sizeof(std::uint64_t) && !std::is_same_v<T, bool>) {
      if (operation == core::Reduce::sum) return static_cast<T>(sum_of(static_cast<std::uint64_t>(value)));
      // These bits turn the wanted end of the order into the smallest unsigned number.
      const std::uint64_t flipped = (std::is_signed_v<T> ? std::uint64_t{1} << 63U : 0) ^
                                    (operation == core::Reduce::max ? ~std::uint64_t{0} : 0);
      if (operation == core::Reduce::min || operation == core::Reduce::max)
        return static_cast<T>(least_of(static_cast<std::uint64_t>(value) ^ flipped) ^ flipped);
    }
    run_operation([&] { value = core::all_reduce_value(*graph().comm, value, operation); });
    return value;
  }

  /// Sends the first counts[0] items to rank 0, the next counts[1] to rank 1, and so on. `received` gets the items for
  /// this rank in the same form; returns their counts. A `least`, given on all ranks, becomes the smallest of the ranks' values without a
  /// further collective call. Collective.
  template <core::Transferable Item, class Allocator>
  std::vector<std::size_t> exchange(const std::vector<Item, Allocator>& items, std::span<const std::size_t> counts,
                                    std::vector<Item, Allocator>& received, std::uint64_t* least = nullptr) {
    return exchange_bytes(std::as_bytes(std::span(items)), sizeof(Item), counts, least, [&](std::size_t total) {
      received.resize(total);
      return reinterpret_cast<std::byte*>(received.data());
    });
  }

  /// Runs code that calls other collectives, such as those of core/mpi/collectives.hpp. These are measured, but not
  /// compressed, and `work` must throw on all ranks or none (core::agree). Collective.
  void together(const std::function<void()>& work);

 private:
  template <class Item, class VertexOf>
  std::span<const Item> send_to_owners(Requests& requests, const Item* first, std::size_t count,
                                       const VertexOf& vertex_of) {
    const DistributedGraph& whole = graph();
    requests.address(count, [&](std::size_t i) { return whole.owner(std::invoke(vertex_of, first[i])); });
    return requests.send([first](std::size_t i) { return first[i]; });
  }

  /// These travel with the agreement on failures.
  [[nodiscard]] std::uint64_t sum_of(std::uint64_t value);
  [[nodiscard]] std::uint64_t least_of(std::uint64_t value);
  void run_operation(core::FunctionRef<void()> work);
  /// Calls round(begin, end) equally often on all ranks, which bounds the buffers.
  void in_rounds(std::size_t count, core::FunctionRef<void(std::size_t, std::size_t)> round);
  void update_mirror_bytes(std::span<std::byte> slots, std::size_t value_bytes, VertexSet* frontier);
  std::uint64_t send_value_bytes(Towards direction, std::span<const std::byte> values, std::size_t value_bytes,
                                 const VertexSet& changed,
                                 core::FunctionRef<void(int, std::span<const std::uint32_t>, const std::byte*)> take,
                                 std::uint64_t key);
  std::vector<std::size_t> exchange_bytes(std::span<const std::byte> items, std::size_t item_bytes,
                                          std::span<const std::size_t> counts, std::uint64_t* least,
                                          ItemExchange::MakeRoom make_room);

  PartLoop& loop_;
};

} // namespace pregel
