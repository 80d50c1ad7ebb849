#include "pregel/detail/engine/waiting_vertices.hpp"

namespace pregel::detail {

WaitingVertices::WaitingVertices(int threads, std::span<std::uint32_t> last_computed, VertexSet& active)
    : queues_(2 * static_cast<std::size_t>(threads)), last_computed_(last_computed), active_(&active) {}

TypedVector<WaitingVertices::Entry>& WaitingVertices::Queue::list_for(Awaited awaited) {
  return lists[awaited];
}

WaitingVertices::Queue::Lists::iterator WaitingVertices::Queue::erase(Lists::iterator list) {
  size -= list->second.size();
  recent_for(list->first) = {};
  return lists.erase(list);
}

std::optional<Awaited> WaitingVertices::lowest(std::size_t kind) {
  std::optional<Awaited> found;
  for (std::size_t q = kind; q < queues_.size(); q += 2) {
    Queue& queue = queues_[q];
    for (auto list = queue.lists.begin(); list != queue.lists.end(); list = queue.erase(list)) {
      TypedVector<Entry>& entries = list->second;
      for (; !entries.empty() && is_void(entries.back()); --queue.size) entries.pop_back();
      if (entries.empty()) continue;
      found = std::min(found.value_or(list->first), list->first);
      break;
    }
  }
  return found;
}

std::optional<std::uint64_t> WaitingVertices::lowest_bucket() {
  const std::optional<Awaited> awaited = lowest(1);
  return awaited ? std::optional(*awaited / 2) : std::nullopt;
}

bool WaitingVertices::any_for_superstep() {
  return lowest(0).has_value();
}

void WaitingVertices::wake(std::uint64_t superstep, std::optional<std::uint64_t> bucket) {
  const std::array<Awaited, 2> last{2 * (superstep + 1) + 2, bucket ? 2 * *bucket + 1 : 0};
  for (std::size_t q = 0; q < queues_.size(); ++q) {
    Queue& queue = queues_[q];
    for (auto list = queue.lists.begin(); list != queue.lists.end() && list->first <= last[q % 2];) {
      TypedVector<Entry>& entries = list->second;
      std::size_t due = 0;
      for (const Entry entry : entries) { // without a branch, so that the cache misses overlap
        entries[due] = entry;
        due += is_void(entry) ? 0 : 1;
      }
      for (const Entry entry : std::span(entries).first(due)) {
        active_->insert(entry.vertex);
        last_computed_[entry.vertex] = static_cast<std::uint32_t>(superstep); // no message has woken it
      }
      list = queue.erase(list);
    }
    if (queue.size > 2 * last_computed_.size()) drop_void_entries(queue);
  }
}

/// Bounds the memory by the number of vertices.
void WaitingVertices::drop_void_entries(Queue& queue) {
  for (auto list = queue.lists.begin(); list != queue.lists.end();) {
    TypedVector<Entry> kept;
    for (const Entry entry : list->second)
      if (!is_void(entry)) kept.push_back(entry);
    queue.size -= list->second.size() - kept.size();
    list->second = std::move(kept);
    list = list->second.empty() ? queue.erase(list) : std::next(list);
  }
}

void WaitingVertices::clear() {
  for (Queue& queue : queues_) {
    while (!queue.lists.empty()) queue.erase(queue.lists.begin());
  }
}

std::vector<Awaited> WaitingVertices::by_vertex() const {
  std::vector<Awaited> all(last_computed_.size());
  for (const Queue& queue : queues_) {
    for (const auto& [awaited, entries] : queue.lists) {
      for (const Entry entry : entries)
        if (!is_void(entry)) all[entry.vertex] = awaited;
    }
  }
  return all;
}

} // namespace pregel::detail
