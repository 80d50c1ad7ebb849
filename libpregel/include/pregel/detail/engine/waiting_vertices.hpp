// The vertices of a rank that wait for a bucket or a superstep (Vertex::wait_for_bucket()). Free of templates.
//
// A vertex that computes again is not searched in its list. Its entry names the superstep in which it was made, and is
// void once that is no longer the vertex's last.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "pregel/detail/engine/untyped_vector.hpp"
#include "pregel/detail/graph/vertex_set.hpp"

namespace pregel::detail {

/// What a vertex waits for, as checkpoints keep it: twice the bucket plus 1, twice the superstep plus 2, or 0.
using Awaited = std::uint64_t;
/// Larger buckets and supersteps count as this one.
inline constexpr std::uint64_t kLastAwaited = std::uint64_t{1} << 62;

/// All members are local.
class WaitingVertices {
 public:
  /// `last_computed` is by vertex, and the woken go into `active`. Both must outlive this.
  WaitingVertices(int threads, std::span<std::uint32_t> last_computed, VertexSet& active);

  /// Holds until `v` computes again. Threads may add at the same time.
  void add(std::size_t thread, std::uint32_t v, Awaited awaited) {
    Queue& queue = queues_[2 * thread + awaited % 2];
    Queue::Recent& recent = queue.recent_for(awaited);
    if (recent.awaited != awaited) recent = {awaited, &queue.list_for(awaited)};
    recent.list->push_back({v, last_computed_[v]});
    ++queue.size;
  }

  /// The lowest bucket that a vertex waits for.
  [[nodiscard]] std::optional<std::uint64_t> lowest_bucket();
  /// Whether a vertex waits for a superstep.
  [[nodiscard]] bool any_for_superstep();
  /// At the end of `superstep`: wakes those that wait for the next one, or for a `bucket` that opens.
  void wake(std::uint64_t superstep, std::optional<std::uint64_t> bucket);
  /// Forgets all.
  void clear();
  /// What each vertex waits for.
  [[nodiscard]] std::vector<Awaited> by_vertex() const;

 private:
  struct Entry {
    std::uint32_t vertex, superstep;
  };
  struct Queue {
    struct Recent {
      Awaited awaited = 0;
      TypedVector<Entry>* list = nullptr;
    };
    using Lists = std::map<Awaited, TypedVector<Entry>>;

    [[nodiscard]] Recent& recent_for(Awaited awaited) noexcept { return recent[awaited / 2 % recent.size()]; }
    [[nodiscard]] TypedVector<Entry>& list_for(Awaited awaited);
    Lists::iterator erase(Lists::iterator list);

    Lists lists;
    std::size_t size = 0;              ///< entries, void ones included
    std::array<Recent, 1024> recent{}; ///< spares most searches in `lists`
  };

  [[nodiscard]] bool is_void(Entry entry) const noexcept { return last_computed_[entry.vertex] != entry.superstep; }
  [[nodiscard]] std::optional<Awaited> lowest(std::size_t kind);
  void drop_void_entries(Queue& queue);

  std::vector<Queue> queues_; // of each thread: one for supersteps, one for buckets
  std::span<std::uint32_t> last_computed_;
  VertexSet* active_;
};

} // namespace pregel::detail
