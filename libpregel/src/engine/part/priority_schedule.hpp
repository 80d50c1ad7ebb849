// The order of work for values that only improve: of bfs, sssp, and vertex programs with `only_improves`.
//
// Between two exchanges, a rank follows the arcs of the lowest pending bucket, and of further ones while that takes less
// time than an exchange. What it finds on the way may be corrected by other ranks later, so a long graph takes about as
// many exchanges as its best paths change ranks.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "core/detail/threads/batches.hpp"
#include "engine/part/choice_of_method.hpp"
#include "engine/part/pending_slots.hpp"
#include "engine/part/search_tuning.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel::detail {

/// The buckets for each typical step of the priority along an arc, or 1 / delta in such steps. A sparse graph needs wide
/// buckets to fill them, and a dense one would follow its arcs many times in them. Local.
[[nodiscard]] inline double buckets_per_step(const DistributedGraph& graph) {
  const double degree = static_cast<double>(graph.arc_count) / static_cast<double>(graph.vertex_count);
  return std::clamp(degree * degree / 24, 0.25, 64.0);
}

/// A `Worker` is one thread's state. It has `pending`, which are PendingSlots; the counts `vertices`, `arcs_followed` and
/// `reached`; arcs_of(entry, bucket); and kGoesByLevels, if each arc leads to the next bucket.
template <class Worker>
class PrioritySchedule : public PartProgram {
 protected:
  using Chunk = typename Worker::Chunk;
  static constexpr std::uint64_t kEndOfSuperstep = 0; // in place of a bucket

  /// `is_alone`: no rank has anything to tell another.
  PrioritySchedule(const DistributedGraph& graph, bool is_alone) : graph_(graph), is_alone_(is_alone) {}

  /// The work of superstep 0. Local.
  virtual void start(GraphPart& part) = 0;
  /// Follows the arcs of the slots that a bucket had, and releases the chunks. It may get others by that. Local.
  virtual void relax(GraphPart& part, std::uint64_t bucket, std::span<Chunk* const> chunks, bool is_concurrent) = 0;
  /// Tells other ranks what was found for them. Returns the smallest key_of_exchange() of all ranks. Collective.
  virtual std::uint64_t exchange(GraphPart& part, std::uint64_t floor) = 0;
  /// The first round of a superstep. `floor` is the lowest pending bucket of all ranks. Collective.
  virtual void advance(GraphPart& part, std::uint64_t floor) { search_here(part, floor); }

  void declare(PartState& state) override {
    lowest_ = state.aggregators.min<std::uint64_t>("");
    state.keep(mark_);
  }

  void step(GraphPart& part) override { step_from(part, floor_at_barrier(part)); }

  void step_from(GraphPart& part, std::uint64_t floor) {
    if (part.superstep() == 0) {
      start(part);
    } else {
      raise_floor(floor);
      advance(part, floor);
    }
    if (!is_alone_) exchange_and_go_on(part, floor);
    visits_before_ += total(&Worker::vertices);
    for (Worker& relaxer : relaxers_)
      part.count(std::exchange(relaxer.vertices, 0), std::exchange(relaxer.arcs_followed, 0));
    if (const std::uint64_t bucket = lowest(); bucket != kNoPendingBucket) {
      part.context().aggregate(lowest_, bucket);
      part.stay_active();
    }
  }

  [[nodiscard]] std::uint64_t floor_at_barrier(const GraphPart& part) const {
    return part.context().aggregated(lowest_).value_or(0);
  }

  /// The lowest bucket that this rank has pending or sends to, or kEndOfSuperstep. It sends for about `sent` slots.
  [[nodiscard]] std::uint64_t key_of_exchange(const GraphPart& part, std::uint64_t floor, std::uint64_t least_sent,
                                              std::uint64_t sent = 0) const {
    if (may_reach_a_large_level(sent)) return kEndOfSuperstep;
    const std::uint64_t bucket = lowest();
    if (bucket != kNoPendingBucket && deserves_superstep(part, bucket, floor)) return kEndOfSuperstep;
    return std::min(bucket, least_sent);
  }

  [[nodiscard]] std::uint64_t lowest() const {
    std::uint64_t bucket = kNoPendingBucket;
    for (const Worker& relaxer : relaxers_) bucket = std::min(bucket, relaxer.pending.lowest());
    return bucket;
  }

  /// Valid until the next call.
  [[nodiscard]] std::span<Chunk* const> take(std::uint64_t bucket) {
    chunks_.clear();
    for (Worker& relaxer : relaxers_) relaxer.pending.take(bucket, chunks_);
    return chunks_;
  }

  void release(std::span<Chunk* const> chunks) {
    for (std::size_t i = 0; i < chunks.size(); ++i) relaxers_[i % relaxers_.size()].pending.release(chunks[i]);
  }

  void raise_floor(std::uint64_t floor) {
    for (Worker& relaxer : relaxers_) relaxer.pending.raise_floor(floor);
  }

  /// Whether threads share the marking of so many slots. An atomic operation takes as long as several plain ones, so few
  /// threads gain nothing.
  [[nodiscard]] bool shares_marking(std::size_t slots) const {
    return relaxers_.size() >= kSearchTuning.threads_that_share_marking &&
           reaches(Threshold::search_threads, slots, kSearchTuning.arcs_worth_spinning_threads);
  }

  /// Adds slot_at(i) to marks_ for each i below `count`.
  void mark(std::size_t count, const auto& slot_at, bool is_shared) {
    core::in_batches(0, count, slot_at, [is_shared, words = marks_.data()](std::size_t, std::uint32_t slot) {
      const std::uint64_t bit = std::uint64_t{1} << slot % 64;
      if (is_shared)
        std::atomic_ref(words[slot / 64]).fetch_or(bit, std::memory_order_relaxed);
      else
        words[slot / 64] |= bit;
    });
  }

  /// In the ascending order of marks_, rows are read from front to back. False if the chunks are too few for that.
  bool move_to_marks_if_many(GraphPart& part, std::span<Chunk* const> chunks) {
    constexpr std::size_t kChunksAtATime = 16;
    if (chunks.size() <= 1 || chunks.size() * Chunk::kEntries * kSearchTuning.share_worth_sorting < graph_.local_count)
      return false;
    marks_.resize((graph_.slot_count() + std::size_t{63}) / 64);
    const bool is_shared = shares_marking(chunks.size() * Chunk::kEntries);
    part.for_blocks(chunks.size(), is_shared ? kChunksAtATime : chunks.size(),
                    [&](int, std::size_t begin, std::size_t end) {
                      for (const Chunk* const chunk : chunks.first(end).subspan(begin))
                        mark(
                            chunk->count, [chunk](std::size_t i) { return chunk->entries[i].slot; }, is_shared);
                    });
    release(chunks);
    return true;
  }

  const DistributedGraph& graph_;
  std::deque<Worker> relaxers_;      // by thread
  std::vector<std::uint64_t> marks_; // a bit per slot; all clear between two buckets

 private:
  void master(MasterContext& context) final {
    if (!context.aggregated(lowest_)) context.halt();
  }

  /// Whether a round costs much, and paths seldom change ranks.
  [[nodiscard]] bool is_local_between_hosts() const {
    return graph_.spans_hosts && 2 * graph_.plan.mirrors_everywhere < graph_.vertex_count;
  }

  /// On one host, a graph of small diameter has no barriers to spare.
  [[nodiscard]] bool looks_ahead(const GraphPart& part) const {
    return part.superstep() >= (graph_.spans_hosts ? 1 : kSearchTuning.plain_supersteps);
  }

  /// The arcs that a rank may follow in a round beyond those that are due.
  [[nodiscard]] std::uint64_t lookahead(const GraphPart& part) const {
    if (!looks_ahead(part)) return 0;
    if (is_alone_) return kSearchTuning.lookahead_alone;
    if (graph_.spans_hosts) return lookahead_between_hosts();
    return has_wasted_much() ? 0 : kSearchTuning.lookahead_on_one_host;
  }

  /// Without locality, nearly all that is found ahead is corrected. A search by levels needs a round for each anyway, and
  /// another one fills a round with about as much work as the round takes. With locality, a mesh gains from short rounds,
  /// which hand the wave on sooner. A graph with hubs has short paths, so that few long rounds end its search.
  [[nodiscard]] std::uint64_t lookahead_between_hosts() const {
    if (!is_local_between_hosts()) {
      if (Worker::kGoesByLevels) return 0;
      return has_hubs_ ? kSearchTuning.lookahead_with_hubs : kSearchTuning.lookahead_without_locality;
    }
    if (has_hubs_) return kSearchTuning.lookahead_with_locality_and_hubs;
    const std::uint64_t least = kSearchTuning.lookahead_with_locality;
    return std::clamp<std::uint64_t>(graph_.in_arcs.entries.size() / kSearchTuning.share_with_locality, least,
                                     8 * least);
  }

  /// Without locality, a rank gets about as many slots from the others as it sends to them.
  [[nodiscard]] bool may_reach_a_large_level(std::uint64_t sent) const {
    if (!Worker::kGoesByLevels || !graph_.spans_hosts || is_local_between_hosts()) return false;
    const std::uint64_t degree = has_hubs_ ? kSearchTuning.degree_of_a_hub : mean_degree();
    return sent * degree * kSearchTuning.share_of_a_large_bucket >
           graph_.in_arcs.entries.size() + kSearchTuning.least_large_bucket_between_hosts;
  }

  [[nodiscard]] std::uint64_t mean_degree() const {
    return graph_.in_arcs.entries.size() / (graph_.local_count + std::uint64_t{1}) + 1;
  }

  /// The local work of a round. No rank has anything pending below `floor`.
  void search_here(GraphPart& part, std::uint64_t floor) {
    const std::uint64_t ahead = batch_size(Threshold::search_lookahead, graph_.arc_count, lookahead(part));
    const std::uint64_t allowed = arcs_followed() + ahead;
    bool is_due = lowest() == floor;
    for (std::uint64_t bucket = lowest(); bucket != kNoPendingBucket; bucket = lowest()) {
      if (is_alone_) raise_floor(bucket);
      const std::uint64_t arcs = expected_arcs(bucket);
      if (!std::exchange(is_due, false) && arcs_followed() + arcs >= allowed) return;
      const std::span<Chunk* const> chunks = take(bucket);
      const std::uint64_t worth_threads =
          part.team().spins() ? kSearchTuning.arcs_worth_spinning_threads : kSearchTuning.arcs_worth_sleeping_threads;
      relax(part, bucket, chunks,
            relaxers_.size() > 1 && chunks.size() > 1 && reaches(Threshold::search_threads, arcs, worth_threads));
    }
  }

  /// Several rounds share a superstep while their buckets are small.
  void exchange_and_go_on(GraphPart& part, std::uint64_t floor) {
    floor = exchange(part, floor);
    for (std::uint64_t round = 1; looks_ahead(part) && round < kSearchTuning.rounds_of_a_superstep; ++round) {
      if (floor == kEndOfSuperstep || floor == kNoPendingBucket) return;
      raise_floor(floor);
      search_here(part, floor);
      floor = exchange(part, floor);
    }
  }

  /// Whether this rank's lowest bucket is so large that it should begin a superstep: only that can go bottom-up, or follow
  /// a checkpoint.
  [[nodiscard]] bool deserves_superstep(const GraphPart& part, std::uint64_t bucket, std::uint64_t floor) const {
    if (!Worker::kGoesByLevels && bucket > floor + 1) return false; // it is not due yet
    const std::uint64_t large = graph_.in_arcs.entries.size() / kSearchTuning.share_of_a_large_bucket + lookahead(part);
    return expected_arcs(bucket) >
           std::max(large, graph_.spans_hosts ? kSearchTuning.least_large_bucket_between_hosts : 0);
  }

  [[nodiscard]] std::uint64_t total(std::uint64_t Worker::*count) const {
    std::uint64_t sum = 0;
    for (const Worker& relaxer : relaxers_) sum += relaxer.*count;
    return sum;
  }
  [[nodiscard]] std::uint64_t arcs_followed() const { return total(&Worker::arcs_followed); }

  /// Where paths change ranks at every other step, nearly all that is found ahead is corrected. This bounds the waste by
  /// the visits of a vertex, in the mean.
  [[nodiscard]] bool has_wasted_much() const {
    return visits_before_ + total(&Worker::vertices) > kSearchTuning.most_visits_on_one_host * total(&Worker::reached);
  }

  /// By the mean degree. Between hosts a wrong guess costs a round, so a sample of the bucket's own degrees is taken
  /// where they differ much. It covers all chunks, as a pass over the vertices fills them in the order of the degrees.
  [[nodiscard]] std::uint64_t expected_arcs(std::uint64_t bucket) const {
    constexpr std::size_t kFirstChunks = 2, kSamplesOfAFirstChunk = 8;
    const bool samples = graph_.spans_hosts && has_hubs_;
    const std::uint64_t mean = mean_degree();
    std::uint64_t arcs = 0;
    std::size_t chunks = 0;
    const auto add = [&](const Chunk& chunk) {
      const std::size_t wanted = ++chunks <= kFirstChunks ? kSamplesOfAFirstChunk : 1;
      arcs += chunk.count * (samples ? sampled_degree(chunk, bucket, wanted) : mean);
    };
    for (const Worker& relaxer : relaxers_) relaxer.pending.for_each_chunk(bucket, add);
    return arcs;
  }

  [[nodiscard]] std::uint64_t sampled_degree(const Chunk& chunk, std::uint64_t bucket, std::size_t wanted) const {
    std::uint64_t sampled = 0, arcs = 0;
    for (std::size_t i = 0; i < chunk.count; i += chunk.count / wanted + 1, ++sampled)
      arcs += relaxers_.front().arcs_of(chunk.entries[i], bucket);
    return arcs / std::max<std::uint64_t>(sampled, 1) + 1;
  }

  bool is_alone_;
  // Of this rank, whose first vertex has the most arcs.
  bool has_hubs_ = graph_.local_count != 0 &&
                   std::max<std::uint64_t>(graph_.degree(0), graph_.in_arcs.length(0)) >= kSearchTuning.degree_of_a_hub;
  std::uint64_t visits_before_ = 0; // of vertices, in earlier supersteps
  std::uint64_t mark_ = kMarkOfSearch;
  MinAggregator<std::uint64_t> lowest_{};
  std::vector<Chunk*> chunks_;
};

} // namespace pregel::detail
