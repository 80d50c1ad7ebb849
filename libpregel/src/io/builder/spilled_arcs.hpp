// The sort of arc_sorting.hpp for more arcs than memory holds.
//
//   1. Arcs go to disk as they arrive. A sample of them stays.
//   2. They are read again, get ordinals, and are dealt to parts: ranges of keys whose arcs fit into memory.
//   3. One part after the other is sorted as usual, and its rows go to disk.
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "arc_sorting.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/random.hpp"
#include "graph/keys/dealer.hpp"
#include "graph/keys/per_thread.hpp"

namespace pregel {

/// Members are local.
template <class Routed>
class SpilledArcs {
 public:
  /// The ends of the arcs are inserted into `index`, but their targets only if asked to.
  SpilledArcs(const ArcRules& rules, IdIndex& index, bool with_targets, core::ThreadTeam& team)
      : rules_(rules),
        index_(index),
        with_targets_(with_targets),
        team_(team),
        arcs_of_an_extent_(std::min<std::size_t>(core::detail::bytes_for_a_part() / 8, 1 << 20) / sizeof(Routed) + 1),
        waiting_(team.size()) {}

  /// Threads may call it at once.
  void add(int thread, std::span<const Routed> arcs) {
    for (std::vector<Routed>& waiting = waiting_[thread]; !arcs.empty();) {
      const std::span<const Routed> some = arcs.first(std::min(arcs.size(), arcs_of_an_extent_ - waiting.size()));
      waiting.reserve(arcs_of_an_extent_);
      waiting.insert(waiting.end(), some.begin(), some.end());
      arcs = arcs.subspan(some.size());
      if (waiting.size() == arcs_of_an_extent_) write(waiting);
    }
  }
  /// After the last add().
  void finish() {
    for (int thread = 0; thread < waiting_.size(); ++thread) write(waiting_[thread]);
    waiting_ = PerThread<std::vector<Routed>>(0);
    file_.reset();
  }

  /// As sort_by_ordinals(), once the index is finished too.
  [[nodiscard]] SortedArcs sort(MultiEdges policy, std::span<const std::uint64_t> ids) {
    const ArcPacking packing{ordinal_bits(ids.size())};
    const std::vector<std::size_t> bounds = bounds_of_parts(ids.size(), packing);
    SortedArcs sorted;
    ExtentFile file;
    std::deque<Dealer<Arc>> dealers = deal(bounds, packing, file, sorted);
    begin_rows<Arc>(ids.size(), size_, team_, sorted.rows);
    const auto fingerprint_of_ids = [&](const Arc& arc) {
      return fingerprint_of(ids[packing.target(arc)], ids[packing.source(arc)], arc);
    };
    std::size_t kept = 0;
    for (std::size_t part = 0; part + 1 < bounds.size(); ++part) {
      std::vector<Extent<Arc>> extents;
      for (Dealer<Arc>& dealer : dealers) std::ranges::move(dealer.take(part), std::back_inserter(extents));
      const PartOfRows place{bounds[part], kept};
      const unsigned bits = ordinal_bits(bounds[part + 1] - bounds[part]);
      kept += add_to_rows<false>(sorters_of(extents, place.first_key, bits), place, policy, rules_.label,
                                 fingerprint_of_ids, team_, sorted);
      sorted.rows.finish_entries(kept);
    }
    finish_rows<Arc>(kept, sorted.rows);
    sorted.rows.finish();
    return sorted;
  }

 private:
  using Arc = SortableArc<Routed>;

  void write(std::vector<Routed>& arcs) {
    constexpr std::size_t kSamplesOfAnExtent = 32;
    if (arcs.empty()) return;
    Extent<Routed> extent = file_->write(arcs);
    const bool is_shared = team_.size() > 1 && index_.is_shareable();
    for (std::size_t a = 0; is_shared && a < arcs.size(); ++a) {
      index_.insert_shared(rules_.packing.source(arcs[a]));
      if (with_targets_) index_.insert_shared(rules_.packing.target(arcs[a]));
    }
    const std::scoped_lock lock(mutex_);
    if (!is_shared) index_ends<Routed>(arcs, rules_.packing, with_targets_, index_);
    // At random: arcs along and against their edges come in turns, so even gaps could meet only one kind.
    const std::size_t gap = arcs_of_an_extent_ / kSamplesOfAnExtent + 1;
    for (std::size_t first = 0; first < arcs.size(); first += gap)
      sample_.push_back(arcs[first + random_.below(std::min(gap, arcs.size() - first))]);
    size_ += arcs.size();
    extents_.push_back(std::move(extent));
    arcs.clear();
  }

  /// The first key of each part, and a last one above all keys of `count` ordinals. The row of a hub may lie in several
  /// parts, and its arcs are held three times while they are sorted.
  [[nodiscard]] std::vector<std::size_t> bounds_of_parts(std::size_t count, ArcPacking packing) const {
    const std::uint64_t room = core::detail::bytes_for_a_part();
    const std::uint64_t beside_offsets = room - std::min(count * sizeof(std::uint64_t), room / 4 * 3);
    const std::size_t parts = 3 * size_ * sizeof(Arc) / beside_offsets + 1;
    std::vector<std::uint64_t> keys;
    for (const Routed& arc : sample_) {
      const std::uint32_t target = index_.ordinal(rules_.packing.target(arc));
      keys.push_back(packing.arc<PlainArc>(target, index_.ordinal(rules_.packing.source(arc)), 0).key);
    }
    std::ranges::sort(keys);
    std::vector<std::size_t> bounds{0};
    for (std::size_t part = 1; part < parts; ++part)
      if (const std::uint64_t first = keys[keys.size() * part / parts]; first > bounds.back()) bounds.push_back(first);
    bounds.push_back(count << packing.bits);
    return bounds;
  }

  /// Sets the fingerprint of `sorted`, and the type of its weights.
  [[nodiscard]] std::deque<Dealer<Arc>> deal(std::span<const std::size_t> bounds, ArcPacking packing, ExtentFile& file,
                                             SortedArcs& sorted) {
    const core::detail::FewerThreads fewer(team_, 4 * bounds.size() * Dealer<Arc>::kLeastBytes);
    std::deque<Dealer<Arc>> dealers;
    for (int thread = 0; thread < team_.size(); ++thread)
      dealers.emplace_back(bounds, file, static_cast<std::size_t>(team_.size()));
    std::atomic<std::uint64_t> fingerprint{0};
    std::atomic<bool> is_narrow{true};
    team_.for_blocks(extents_.size(), 1, [&](int thread, std::size_t e, std::size_t) {
      std::uint64_t sum = 0;
      const core::UntouchedVector<Arc> arcs =
          to_ordinals(std::exchange(extents_[e], {}).read(), index_, rules_.packing, packing, sum);
      fingerprint += sum;
      if (!weights_fit_floats<Arc>(arcs)) is_narrow = false;
      Dealer<Arc>& dealer = dealers[static_cast<std::size_t>(thread)];
      for (const Arc& arc : arcs) dealer.add(arc.key, arc);
    });
    for (Dealer<Arc>& dealer : dealers) dealer.finish();
    sorted.fingerprint = fingerprint;
    sorted.rows.weights.choose(Weighted<Arc> && is_narrow);
    return dealers;
  }

  /// One for each thread, which takes the extents in turn with the others.
  [[nodiscard]] std::vector<PieceSorter<Arc>> sorters_of(std::span<const Extent<Arc>> extents, std::uint64_t first_key,
                                                         unsigned bits) const {
    const auto threads = static_cast<std::size_t>(team_.size());
    std::vector<std::size_t> counts(threads);
    for (std::size_t e = 0; e < extents.size(); ++e) counts[e % threads] += extents[e].size();
    const std::size_t all = std::reduce(counts.begin(), counts.end());
    std::vector<std::optional<PieceSorter<Arc>>> filled(threads);
    team_.run([&](int thread) {
      const auto t = static_cast<std::size_t>(thread);
      core::UntouchedVector<Arc> arcs;
      arcs.reserve(counts[t] + PieceSorter<Arc>::room());
      for (std::size_t e = t; e < extents.size(); e += threads) {
        const std::size_t before = arcs.size();
        arcs.resize(before + extents[e].size());
        extents[e].read_into(arcs.data() + before);
        for (Arc& arc : std::span(arcs).subspan(before)) arc.key -= first_key;
      }
      filled[t].emplace(std::move(arcs), all, bits);
    });
    std::vector<PieceSorter<Arc>> sorters;
    for (std::optional<PieceSorter<Arc>>& sorter : filled)
      if (sorter) sorters.push_back(std::move(*sorter));
    return sorters;
  }

  ArcRules rules_;
  IdIndex& index_;
  bool with_targets_;
  core::ThreadTeam& team_;
  std::size_t arcs_of_an_extent_;
  PerThread<std::vector<Routed>> waiting_;
  std::unique_ptr<ExtentFile> file_ = std::make_unique<ExtentFile>();
  std::mutex mutex_; // for the index, and for what follows
  std::vector<Extent<Routed>> extents_;
  std::vector<Routed> sample_;
  core::CounterRandom random_{0};
  std::size_t size_ = 0;
};

} // namespace pregel
