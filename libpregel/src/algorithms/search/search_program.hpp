// A search from one source that looks ahead. Between two exchanges, a rank follows the arcs of the lowest pending
// bucket, and of further ones while that takes less time than an exchange. What it finds on the way may be corrected by
// other ranks later, so a long graph takes about as many exchanges as its shortest paths change ranks. Every distance is that of
// some path and only falls, so the result is the minimum whatever the order.
//
// A checkpoint has the distances. Those in buckets below the lowest pending one are final; the others are pending again
// after a recovery.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "pregel/part/mailbox.hpp"
#include "pregel/part/part_program.hpp"
#include "relaxer.hpp"
#include "search.hpp"

namespace pregel {

template <class Measure>
class SearchProgram : public PartProgram {
 public:
  using Distance = typename Measure::Distance;

  /// Local.
  SearchProgram(const DistributedGraph& graph, GlobalId source, int threads)
      : graph_(graph), distances_(graph.slot_count(), Measure::kUnreached), source_(source), mail_(graph) {
    for (int thread = 0; thread < threads; ++thread) relaxers_.emplace_back(graph, measure_, distances_.data());
  }

  /// Begins with those of the local vertices.
  [[nodiscard]] core::HugeVector<Distance> take_distances() { return std::move(distances_); }

 protected:
  using Chunk = typename Relaxer<Measure>::Chunk;

  void declare(PartState& state) override {
    lowest_ = state.aggregators.min<std::uint64_t>("");
    state.keep(mark_);
    state.keep_values(distances_);
  }

  void step(GraphPart& part) override {
    if (part.superstep() == 0) {
      if (const std::optional<LocalId> v = graph_.find(source_)) relaxers_.front().offer(index(*v), 0);
    } else {
      const std::uint64_t floor = part.context().aggregated(lowest_).value_or(0);
      raise_floor(floor);
      advance(part, floor);
    }
    if (graph_.plan.mirrors_everywhere != 0) exchange_and_go_on(part);
    visits_before_ += total(&Relaxer<Measure>::vertices);
    for (Relaxer<Measure>& relaxer : relaxers_)
      part.count(std::exchange(relaxer.vertices, 0), std::exchange(relaxer.arcs_followed, 0));
    if (const std::uint64_t bucket = lowest(); bucket != kNoPendingBucket) {
      part.context().aggregate(lowest_, bucket);
      part.stay_active();
    }
  }

  /// The first round of a superstep. `floor` is the lowest pending bucket of all ranks. Collective.
  virtual void advance(GraphPart& part, std::uint64_t floor) { search_here(part, floor); }

  [[nodiscard]] std::uint64_t lowest() const {
    std::uint64_t bucket = kNoPendingBucket;
    for (const Relaxer<Measure>& relaxer : relaxers_) bucket = std::min(bucket, relaxer.pending.lowest());
    return bucket;
  }

  /// Valid until the next call.
  [[nodiscard]] std::span<Chunk* const> take(std::uint64_t bucket) {
    chunks_.clear();
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.pending.take(bucket, chunks_);
    return chunks_;
  }

  void release(std::span<Chunk* const> chunks) {
    for (std::size_t i = 0; i < chunks.size(); ++i) relaxers_[i % relaxers_.size()].pending.release(chunks[i]);
  }

  void set_concurrent(bool is_concurrent) {
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.is_concurrent = is_concurrent;
  }

  const DistributedGraph& graph_;
  Measure measure_;
  core::HugeVector<Distance> distances_;  // by slot
  std::deque<Relaxer<Measure>> relaxers_; // by thread

 private:
  void master(MasterContext& context) final {
    if (!context.aggregated(lowest_)) context.halt();
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) final {
    const std::uint64_t floor = part.context().aggregated(lowest_).value_or(0);
    raise_floor(floor);
    part.update_mirrors(distances_);
    for (std::uint32_t slot = 0; slot < (graph_.directed ? graph_.slot_count() : graph_.local_count); ++slot) {
      const Distance distance = distances_[slot];
      if (distance == Measure::kUnreached) continue;
      if constexpr (std::is_floating_point_v<Distance>)
        if (!(distance >= 0)) throw GraphError("the checkpoint has a distance that no path has");
      const std::uint64_t bucket = measure_.bucket_of(distance);
      if (bucket < floor) continue;
      relaxers_.front().pending.push(bucket, Measure::entry_for(slot, distance));
      ++relaxers_.front().reached;
    }
  }

  void raise_floor(std::uint64_t floor) {
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.pending.raise_floor(floor);
  }

  /// A graph of small diameter has no barriers to spare.
  [[nodiscard]] static bool looks_ahead(const GraphPart& part) {
    constexpr std::uint64_t kPlainSupersteps = 16;
    return part.superstep() >= kPlainSupersteps;
  }

  /// The arcs that a rank may follow in a round beyond those that are due.
  [[nodiscard]] std::uint64_t lookahead(const GraphPart& part) const {
    constexpr std::uint64_t kAlone = 1 << 20, kInSharedMemory = 1536, kOverMpi = 4096;
    if (!looks_ahead(part)) return 0;
    if (graph_.plan.mirrors_everywhere == 0) return kAlone;
    return graph_.comm->node_slots() != nullptr ? kInSharedMemory : kOverMpi;
  }

  /// The local work of a round. No rank has anything pending below `floor`.
  void search_here(GraphPart& part, std::uint64_t floor) {
    const std::uint64_t allowed = arcs_followed() + lookahead(part);
    bool is_due = lowest() == floor;
    for (std::uint64_t bucket = lowest(); bucket != kNoPendingBucket; bucket = lowest()) {
      if (graph_.plan.mirrors_everywhere == 0) raise_floor(bucket);
      const std::uint64_t arcs = expected_arcs(bucket);
      if (!std::exchange(is_due, false) && (arcs_followed() + arcs >= allowed || has_wasted_much())) return;
      relax(part, bucket, arcs);
    }
  }

  /// Several rounds share a superstep while their buckets are small.
  void exchange_and_go_on(GraphPart& part) {
    constexpr std::uint64_t kRoundsOfSuperstep = 16, kLargeShare = 16, kEndOfSuperstep = 0;
    const std::uint64_t large = graph_.in_arcs.entries.size() / kLargeShare + lookahead(part);
    const auto post = [&] {
      const std::uint64_t least_posted = post_outgoing(), bucket = lowest();
      return bucket != kNoPendingBucket && expected_arcs(bucket) > large ? kEndOfSuperstep
                                                                         : std::min(bucket, least_posted);
    };
    part.together([&] {
      std::uint64_t floor = mail_.exchange_after(part, post);
      for (std::uint64_t round = 1; looks_ahead(part) && round < kRoundsOfSuperstep; ++round) {
        if (floor == kEndOfSuperstep || floor == kNoPendingBucket) return;
        floor = mail_.exchange_after(part, [&] {
          raise_floor(floor);
          take_arrived();
          search_here(part, floor);
          return post();
        });
      }
    });
    take_arrived();
  }

  [[nodiscard]] std::uint64_t total(std::uint64_t Relaxer<Measure>::*count) const {
    std::uint64_t sum = 0;
    for (const Relaxer<Measure>& relaxer : relaxers_) sum += relaxer.*count;
    return sum;
  }
  [[nodiscard]] std::uint64_t arcs_followed() const { return total(&Relaxer<Measure>::arcs_followed); }

  /// Where paths change ranks at every other step, nearly all that is found ahead is corrected. This bounds the waste.
  [[nodiscard]] bool has_wasted_much() const {
    constexpr std::uint64_t kMostVisits = 3; // of a vertex, in the mean
    if (graph_.plan.mirrors_everywhere == 0) return false;
    return visits_before_ + total(&Relaxer<Measure>::vertices) > kMostVisits * total(&Relaxer<Measure>::reached);
  }

  [[nodiscard]] std::uint64_t expected_arcs(std::uint64_t bucket) const {
    std::uint64_t entries = 0;
    for (const Relaxer<Measure>& relaxer : relaxers_)
      relaxer.pending.for_each_chunk(bucket, [&](const Chunk& chunk) { entries += chunk.count; });
    return entries * (graph_.in_arcs.entries.size() / (graph_.local_count + std::uint64_t{1}) + 1);
  }

  /// Follows the arcs of the slots that a bucket has now; it may get others by that.
  void relax(GraphPart& part, std::uint64_t bucket, std::uint64_t expected) {
    const std::uint64_t worth_threads = part.team().spins() ? 1024 : 32768;
    const std::span<Chunk* const> chunks = take(bucket);
    const bool is_concurrent = relaxers_.size() > 1 && chunks.size() > 1 && expected >= worth_threads;
    set_concurrent(is_concurrent);
    const auto share = [&](std::size_t count, const auto& work) {
      const auto on_thread = [&](int thread, std::size_t begin, std::size_t end) {
        Relaxer<Measure>& relaxer = relaxers_[static_cast<std::size_t>(thread)];
        work(relaxer, begin, end);
        relaxer.flush();
      };
      if (is_concurrent)
        part.for_blocks(count, count / (16 * relaxers_.size()) + 1, on_thread);
      else
        on_thread(0, 0, count);
    };
    constexpr std::size_t kSortedShare = 64;
    if (chunks.size() > 1 && chunks.size() * Chunk::kEntries * kSortedShare >= graph_.local_count) {
      mark(chunks); // in ascending order, rows are read from front to back
      share(marks_.size(), [&](Relaxer<Measure>& relaxer, std::size_t begin, std::size_t end) {
        relaxer.relax_marked(std::span(marks_).first(end).subspan(begin), begin, bucket);
      });
      return;
    }
    share(chunks.size(), [&](Relaxer<Measure>& relaxer, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) {
        relaxer.relax(*chunks[i], bucket);
        relaxer.pending.release(chunks[i]);
      }
    });
  }

  /// Moves the slots of `chunks` to marks_.
  void mark(std::span<Chunk* const> chunks) {
    marks_.resize(graph_.slot_count() / 64 + 1);
    for (Chunk* const chunk : chunks) {
      for (const auto entry : std::span(chunk->entries).first(chunk->count))
        marks_[entry.slot / 64] |= std::uint64_t{1} << entry.slot % 64;
    }
    release(chunks);
  }

  /// Owners learn what was found for their mirrors; in a directed graph, mirrors what was found for their owners.
  /// Returns the lowest bucket of these messages.
  std::uint64_t post_outgoing() {
    Distance least = Measure::kUnreached;
    chunks_.clear();
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.pending.take_outgoing(chunks_);
    for (const Chunk* const chunk : chunks_) {
      for (const auto entry : std::span(chunk->entries).first(chunk->count)) {
        const Distance distance = distances_[entry.slot];
        if (!Measure::is_current(entry, distance, measure_.bucket_of(distance))) continue;
        least = std::min(least, distance);
        if (graph_.directed)
          mail_.to_mirrors(0, entry.slot, distance);
        else
          mail_.to_owner(0, entry.slot, distance);
      }
    }
    release(chunks_);
    return least == Measure::kUnreached ? kNoPendingBucket : measure_.bucket_of(least);
  }

  void take_arrived() {
    set_concurrent(false);
    relaxers_.front().offer_all(mail_.arrived());
  }

  GlobalId source_;
  std::uint64_t visits_before_ = 0; // of vertices, in earlier supersteps
  std::uint64_t mark_ = kMarkOfSearch;
  MinAggregator<std::uint64_t> lowest_{};
  std::vector<Chunk*> chunks_;
  std::vector<std::uint64_t> marks_; // a bit per slot; all clear between two buckets
  Mailbox<Distance> mail_;
};

} // namespace pregel
