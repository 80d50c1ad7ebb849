// From the arcs that a rank has received to rows: sorted by target and source, and counted. The rows grow while the
// received arcs are freed, so that sorting takes no more memory than routing.
//
// Rows and entries are ordinals. But where a rank has many arcs for each id up to the largest, ids serve as they are,
// and no arc is looked up in the index.
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "arc_routing.hpp"
#include "core/avx2_dispatch.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/interruption.hpp"
#include "graph/fingerprint.hpp"
#include "graph/keys/radix_sort.hpp"
#include "io/builder/build_steps.hpp"

namespace pregel {

template <class Routed>
using SortableArc =
    std::conditional_t<Compact<Routed>, Routed, std::conditional_t<Weighted<Routed>, WeightedArc, PlainArc>>;

template <class Routed>
using ShortFormOf =
    std::conditional_t<std::same_as<Routed, PlainArc>, ShortArc,
                       std::conditional_t<std::same_as<Routed, NarrowWeightedArc>, ShortWeightedArc, Routed>>;

/// What an arc between these ids adds to the graph's fingerprint.
template <class Arc>
[[nodiscard]] std::uint64_t fingerprint_of(std::uint64_t target, std::uint64_t source, const Arc& arc) {
  std::uint64_t weight = 0;
  if constexpr (Weighted<Arc>) weight = std::bit_cast<std::uint64_t>(double{arc.weight});
  return fingerprint_of_arc(fingerprint_of_vertex(target), source, weight);
}

/// Inserts the sources of the arcs into `index`, and their targets if asked to. Local.
template <class Routed>
void index_ends(std::span<const Routed> arcs, ArcPacking packing, bool with_targets, IdIndex& index) {
  index.insert_each(arcs.size(), [=](std::size_t a) { return packing.source(arcs[a]); });
  if (!with_targets) return;
  for (const Routed& arc : arcs) index.insert(packing.target(arc)); // few are new
}

/// The same for the arcs that each thread has.
template <class Routed>
void index_ends(const std::vector<core::UntouchedVector<Routed>>& by_thread, ArcPacking packing, bool with_targets,
                core::ThreadTeam& team, IdIndex& index) {
  if (!index.is_shareable()) {
    for (const std::span<const Routed> arcs : by_thread) {
      const auto copy_ends = [&](std::size_t begin, std::size_t end, std::uint64_t* ids) {
        for (std::size_t i = begin; i < end; ++i)
          ids[i - begin] = i < arcs.size() ? packing.source(arcs[i]) : packing.target(arcs[i - arcs.size()]);
      };
      index.insert_on_threads(arcs.size() * (with_targets ? 2 : 1), copy_ends, team);
    }
    return;
  }
  team.run([&](int thread) {
    for (const Routed& arc : by_thread[static_cast<std::size_t>(thread)]) {
      index.insert_shared(packing.source(arc));
      if (with_targets) index.insert_shared(packing.target(arc));
    }
  });
}

/// Arcs with ordinals, packed by `to`, in place of the ids packed by `from`; compact arcs are rewritten in place. Adds
/// to `fingerprint`. Local.
template <class Routed>
[[nodiscard]] core::UntouchedVector<SortableArc<Routed>> to_ordinals(core::UntouchedVector<Routed> arcs,
                                                                     const IdIndex& index, ArcPacking from,
                                                                     ArcPacking to, std::uint64_t& fingerprint) {
  constexpr std::size_t kAtATime = 512;
  const std::size_t count = arcs.size();
  core::UntouchedVector<SortableArc<Routed>> packed;
  const Routed* const given = arcs.data();
  if constexpr (Compact<Routed>) {
    packed = std::move(arcs);
  } else {
    packed.reserve(count + PieceSorter<SortableArc<Routed>>::room());
    packed.resize(count);
  }
  std::array<std::uint64_t, 2 * kAtATime> ids; // targets, then sources
  std::array<std::uint32_t, 2 * kAtATime> ordinals;
  for (std::size_t first = 0; first < count; first += kAtATime) {
    const std::span<const Routed> some(given + first, std::min(kAtATime, count - first));
    fingerprint += core::dispatch([some, from, targets = ids.data(), sources = ids.data() + some.size()] {
      std::uint64_t sum = 0;
      for (std::size_t a = 0; a < some.size(); ++a) {
        const std::uint64_t target = from.target(some[a]), source = from.source(some[a]);
        sum += fingerprint_of(target, source, some[a]);
        targets[a] = target;
        sources[a] = source;
      }
      return sum;
    });
    index.ordinals_of(std::span(ids).first(2 * some.size()), ordinals.data());
    for (std::size_t a = 0; a < some.size(); ++a) {
      double weight = 0;
      if constexpr (Weighted<Routed>) weight = some[a].weight;
      packed[first + a] = to.arc<SortableArc<Routed>>(ordinals[a], ordinals[some.size() + a], weight);
    }
    if constexpr (!Compact<Routed>) core::release_front(arcs, first, first + some.size());
  }
  return packed;
}

/// Whether the edges of two arcs between the same vertices point the same way, as far as arcs tell.
inline bool same_way(ArcLabel label, double a, double b) {
  switch (label) {
    case ArcLabel::direction: return a == b;
    case ArcLabel::signed_weight: return SignedWeight::is_against(a) == SignedWeight::is_against(b);
    case ArcLabel::weight: break;
  }
  return true;
}

/// Brings repeated arcs into ascending order of weight, so that their order is a property of the graph. Local.
template <Weighted Arc>
void order_repeats(std::span<Arc> arcs, ArcLabel label) {
  const auto before = [label](const Arc& a, const Arc& b) {
    if (!same_way(label, a.weight, b.weight)) return std::signbit(a.weight) || a.weight < b.weight;
    if (label == ArcLabel::signed_weight) return std::abs(a.weight) < std::abs(b.weight);
    return a.weight != b.weight ? a.weight < b.weight : std::signbit(a.weight) && !std::signbit(b.weight); // -0, +0
  };
  const auto repeats = [](const Arc& a, const Arc& b) { return a.key == b.key; };
  for (auto begin = arcs.begin(); (begin = std::adjacent_find(begin, arcs.end(), repeats)) != arcs.end();) {
    const auto end = std::find_if(begin, arcs.end(), [&](const Arc& arc) { return !repeats(arc, *begin); });
    std::sort(begin, end, before);
    begin = end;
  }
}

/// Of repeated arcs that point the same way keeps the first, and calls dropped(arc) for the others. `arcs` are sorted
/// and not empty. Returns those that stay. Local.
template <class Arc, class Dropped>
[[nodiscard]] std::span<Arc> drop_repeats(std::span<Arc> arcs, ArcLabel label, Dropped&& dropped) {
  std::size_t last = 0;
  for (const Arc& arc : arcs.subspan(1)) {
    bool repeats = arc.key == arcs[last].key;
    if constexpr (Weighted<Arc>) repeats = repeats && same_way(label, arcs[last].weight, arc.weight);
    if (repeats)
      dropped(arc);
    else
      arcs[++last] = arc;
  }
  return arcs.first(last + 1);
}

/// What one thread adds to SortedArcs.
struct alignas(128) ArcTotals {
  std::uint64_t loops = 0, fingerprint = 0;
};

/// Writes sorted arcs, whose keys `high_bits` complete, into the rows from `first` on, and adds to the length of their
/// rows in offsets[1..]. If `kOfIds` it adds to the fingerprint. Local; for several threads at once.
template <bool kOfIds, class Arc>
void write_arcs(std::span<const Arc> arcs, std::uint64_t high_bits, std::size_t first, ArcPacking packing,
                Rows<std::uint32_t>& rows, ArcTotals& totals) {
  std::uint32_t* const entries = rows.entries.data() + first;
  const auto whole = [=](std::size_t a) { return PlainArc{high_bits | arcs[a].key}; };
  std::uint64_t loops = 0, fingerprint = 0;
  for (std::size_t a = 0; a < arcs.size();) {
    const std::uint64_t target = packing.target(whole(a)), begin = a, next_row = (target + 1) << packing.bits;
    constexpr std::size_t kAtATime = 16; // a loop whose end is known works on several arcs at once
    const auto append = [&](std::size_t i) {
      const std::uint64_t source = packing.source(whole(i));
      entries[i] = static_cast<std::uint32_t>(source);
      loops += source == target;
      if constexpr (kOfIds) fingerprint += fingerprint_of(target, source, arcs[i]);
    };
    std::size_t end = a;
    while (arcs.size() - end >= kAtATime && whole(end + kAtATime - 1).key < next_row) end += kAtATime;
    for (; a < end; ++a) append(a);
    for (; a < arcs.size() && whole(a).key < next_row; ++a) append(a);
    if (begin == 0 || a == arcs.size()) // the row may go on in another piece
      std::atomic_ref(rows.offsets[target + 1]).fetch_add(a - begin, std::memory_order_relaxed);
    else
      rows.offsets[target + 1] = a - begin;
  }
  if constexpr (Weighted<Arc>) {
    const auto copy = [&]<class Real>(Real* weights) {
      std::ranges::transform(arcs, weights + first, [](const Arc& arc) { return static_cast<Real>(arc.weight); });
    };
    rows.weights.narrow() ? copy(rows.weights.data<float>()) : copy(rows.weights.data<double>());
  }
  totals.loops += loops;
  totals.fingerprint += fingerprint;
}

/// Room for rows of so many `arcs`, whose ends are below `count`. Until finish_rows(), offsets[1..] are lengths. Local.
template <class Arc>
void begin_rows(std::size_t count, std::size_t arcs, core::ThreadTeam& team, Rows<std::uint32_t>& rows) {
  rows.offsets.resize(count + 1);
  on_shares(team, count + 1,
            [&](std::size_t begin, std::size_t end) { std::fill_n(&rows.offsets[begin], end - begin, 0); });
  const core::detail::OnlyReserving reserving; // the rows grow as the arcs are freed
  rows.entries.resize(arcs);
  if constexpr (Weighted<Arc>) rows.weights.resize(arcs);
}

/// After so many `arcs` have stayed. Local.
template <class Arc>
void finish_rows(std::size_t arcs, Rows<std::uint32_t>& rows) {
  rows.entries.resize(arcs);
  if constexpr (Weighted<Arc>) rows.weights.resize(arcs);
  std::partial_sum(rows.offsets.begin(), rows.offsets.end(), rows.offsets.begin());
}

/// Where some arcs belong among all.
struct PartOfRows {
  std::uint64_t first_key = 0; ///< has been subtracted from their keys; 0 for short arcs
  std::size_t first_arc = 0;
};

/// Sorts arcs into sorted.rows, and returns how many stay. Takes dropped(arc) out of the fingerprint for those that
/// `policy` drops. Local.
template <bool kOfIds, class Routed, class Arc, class FingerprintOf>
std::size_t add_to_rows(std::vector<PieceSorter<Routed, Arc>> sorters, PartOfRows part, MultiEdges policy,
                        ArcLabel label, const FingerprintOf& dropped, core::ThreadTeam& team, SortedArcs& sorted) {
  constexpr bool kHasWholeKeys = std::same_as<Routed, Arc>;
  const ArcPacking packing{ordinal_bits(sorted.rows.row_count())};
  std::vector<ArcTotals> totals(sorters.size());
  const auto clean = [&](int thread, std::span<Arc> piece) {
    if constexpr (kHasWholeKeys) {
      for (std::size_t a = 0; part.first_key != 0 && a < piece.size(); ++a) piece[a].key += part.first_key;
    }
    if constexpr (Weighted<Arc>) order_repeats(piece, label);
    if (policy == MultiEdges::keep) return piece;
    return drop_repeats(piece, label,
                        [&](const Arc& arc) { totals[static_cast<std::size_t>(thread)].fingerprint -= dropped(arc); });
  };
  const auto take = [&](int thread, std::span<const Arc> piece, std::uint64_t high_bits, std::size_t first) {
    write_arcs<kOfIds>(piece, kHasWholeKeys ? 0 : high_bits, part.first_arc + first, packing, sorted.rows,
                       totals[static_cast<std::size_t>(thread)]);
  };
  const std::size_t kept = PieceSorter<Routed, Arc>::sort(std::move(sorters), team, clean, take);
  for (const ArcTotals& of_thread : totals) {
    sorted.loops += of_thread.loops;
    sorted.fingerprint += of_thread.fingerprint;
  }
  return kept;
}

/// The three steps above for all arcs at once. Local.
template <bool kOfIds, class Routed, class Arc, class FingerprintOf>
void sort_into_rows(std::vector<PieceSorter<Routed, Arc>> sorters, std::size_t count, MultiEdges policy, ArcLabel label,
                    const FingerprintOf& dropped, core::ThreadTeam& team, SortedArcs& sorted) {
  std::size_t arcs = 0;
  for (const PieceSorter<Routed, Arc>& sorter : sorters) arcs += sorter.size();
  begin_rows<Arc>(count, arcs, team, sorted.rows);
  finish_rows<Arc>(add_to_rows<kOfIds>(std::move(sorters), {}, policy, label, dropped, team, sorted), sorted.rows);
}

/// False if a weight is not exactly a float. Local.
template <class Arc>
[[nodiscard]] bool weights_fit_floats(std::span<const Arc> arcs) {
  if constexpr (std::same_as<Arc, WeightedArc>)
    return std::ranges::all_of(arcs, [](const Arc& arc) { return ArcWeights::fits_float(arc.weight); });
  else
    return true;
}

/// Rows of ordinals from the arcs that the threads have received; `ids` are those of the finished `index`. Local.
template <class Routed>
[[nodiscard]] SortedArcs sort_by_ordinals(std::vector<core::UntouchedVector<Routed>> routed, const ArcRules& rules,
                                          MultiEdges policy, const IdIndex& index, std::span<const std::uint64_t> ids,
                                          core::ThreadTeam& team) {
  using Arc = SortableArc<Routed>;
  const ArcPacking packing{ordinal_bits(ids.size())};
  std::size_t all = 0;
  for (const auto& of_thread : routed) all += of_thread.size();
  std::vector<std::optional<PieceSorter<Arc>>> filled(routed.size());
  std::atomic<std::uint64_t> fingerprint{0};
  std::atomic<bool> is_narrow{true};
  team.run([&](int thread) {
    const auto t = static_cast<std::size_t>(thread);
    std::uint64_t sum = 0;
    core::UntouchedVector<Arc> arcs = to_ordinals(std::move(routed[t]), index, rules.packing, packing, sum);
    fingerprint += sum;
    if (!weights_fit_floats<Arc>(arcs)) is_narrow = false;
    filled[t].emplace(std::move(arcs), all, 2 * packing.bits);
  });
  std::vector<PieceSorter<Arc>> sorters;
  for (std::optional<PieceSorter<Arc>>& sorter : filled)
    if (sorter) sorters.push_back(std::move(*sorter));
  SortedArcs sorted{.fingerprint = fingerprint};
  sorted.rows.weights.choose(Weighted<Arc> && is_narrow);
  const auto fingerprint_of_ids = [&](const Arc& arc) {
    return fingerprint_of(ids[packing.target(arc)], ids[packing.source(arc)], arc);
  };
  sort_into_rows<false>(std::move(sorters), ids.size(), policy, rules.label, fingerprint_of_ids, team, sorted);
  return sorted;
}

/// Rows of ids, one for each id up to `largest_id`. Local.
template <Compact Arc, class Kept>
[[nodiscard]] SortedArcs sort_by_ids(std::vector<PieceSorter<Arc, Kept>> sorters, const ArcRules& rules,
                                     MultiEdges policy, std::uint64_t largest_id, core::ThreadTeam& team) {
  SortedArcs sorted{.entries_are_ids = true};
  sorted.rows.weights.choose(std::is_same_v<Arc, NarrowWeightedArc>);
  const auto not_counted_yet = [](const Kept&) { return std::uint64_t{0}; };
  sort_into_rows<true>(std::move(sorters), largest_id + 1, policy, rules.label, not_counted_yet, team, sorted);
  return sorted;
}

} // namespace pregel
