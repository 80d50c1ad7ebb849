// The best matches of each vertex u. The owners of its neighbours w tell their mirrors of u. Each rank then counts, for its own
// vertices v, the paths u - w - v, and sends its best to the owner of u.
//
// The neighbours of a hub would each walk all of its arcs. But of the vertices that share only the hub with u, those of the
// smallest degrees are the best. So the largest neighbour of u contributes just these, and is looked up for the others.
#include <algorithm>
#include <numeric>
#include <unordered_map>

#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/mailbox.hpp"
#include "similarity.hpp"

namespace pregel {
namespace {

class BestMatches final : public SimilarityProgram {
 public:
  BestMatches(const DistributedGraph& graph, Measure measure, std::size_t count)
      : SimilarityProgram(graph, measure), count_(count) {}

 private:
  static constexpr std::size_t kLookup = 16; // costs about as much as so many arcs

  struct Asker {
    GlobalId id;
    std::uint64_t degree;
  };
  struct Path {
    Asker from;
    std::uint32_t over; ///< a slot
  };
  struct alignas(64) Counts {
    std::vector<double> common; ///< by local vertex
    std::vector<std::uint32_t> touched;
    std::uint64_t work = 0;
  };

  void prepare(GraphPart& part) override {
    by_id_.resize(graph_.slot_count());
    std::ranges::transform(graph_.ascending, by_id_.begin(), [](LocalId v) { return index(v); });
    const auto mirrors = by_id_.begin() + graph_.local_count;
    std::iota(mirrors, by_id_.end(), graph_.local_count);
    const auto id_of = [&](std::uint32_t slot) { return graph_.slot_ids[slot]; };
    std::ranges::sort(mirrors, by_id_.end(), {}, id_of);
    std::ranges::inplace_merge(by_id_, mirrors, {}, id_of);
    counts_.assign(
        static_cast<std::size_t>(part.team().size()),
        {std::vector<double>(graph_.local_count), std::vector<std::uint32_t>(graph_.local_count + std::size_t{1})});
    for (std::uint32_t slot = 0; slot < graph_.slot_count(); ++slot) {
      if (graph_.arcs_from_slot.length(slot) <= kLookup * (count_ + 1)) continue;
      std::vector<LocalId>& first = smallest_[slot];
      first.resize(count_ + 1); // one may be u itself
      const auto key = [&](LocalId v) { return std::pair(degrees_[index(v)], graph_.id_of(v)); };
      std::ranges::partial_sort_copy(graph_.arcs_from_slot.row(slot), first, {}, key, key);
    }
  }

  GlobalId add_batch(GraphPart& part, GlobalId first) override {
    const GlobalId end = gather_paths(part, first);
    std::vector<std::size_t> starts;
    for (std::size_t i = 0; i < paths_.size(); ++i)
      if (i == 0 || paths_[i].from.id != paths_[i - 1].from.id) starts.push_back(i);
    starts.push_back(paths_.size());
    constexpr std::size_t kAskers = 32;
    std::vector<std::vector<Match>> found(starts.size() / kAskers + 1);
    part.for_blocks(starts.size() - 1, kAskers, [&](int thread, std::size_t begin, std::size_t last) {
      std::vector<Match> best;
      for (std::size_t i = begin; i < last; ++i)
        add_best(std::span(paths_).subspan(starts[i], starts[i + 1] - starts[i]),
                 counts_[static_cast<std::size_t>(thread)], best);
      found[begin / kAskers] = std::move(best);
    });
    for (Counts& counts : counts_) part.count(0, std::exchange(counts.work, 0));

    std::vector<Match> away;
    const std::size_t before = matches.size();
    for (const std::vector<Match>& best : found)
      for (const Match& match : best)
        (graph_.owner(match.from) == graph_.comm->rank() ? matches : away).push_back(match);
    const std::size_t own = matches.size();
    part.deliver(away, &Match::from, [&](std::span<const Match> arrived) {
      matches.insert(matches.end(), arrived.begin(), arrived.end());
    });
    if (matches.size() != own) merge_from(before, own);
    return end;
  }

  /// Fills paths_ for the vertices from `first` up to the one that it returns, ascending by these.
  GlobalId gather_paths(GraphPart& part, GlobalId first) {
    const auto id_of = [&](std::uint32_t slot) { return graph_.slot_ids[slot]; };
    const auto begin = std::ranges::lower_bound(by_id_, first, {}, id_of);
    auto last = begin;
    for (std::uint64_t items = 0;
         last != by_id_.end() && !detail::reaches(detail::Threshold::similarity_batches, items, kItemsOfBatch); ++last)
      for (const LocalId w : graph_.arcs_from_slot.row(*last)) items += 1 + graph_.plan.mirrors_of.length(index(w));
    const GlobalId end{part.reduce(number(last == by_id_.end() ? kNoVertex : id_of(*last)), core::Reduce::min)};

    paths_.clear();
    for (auto u = begin; u != last && id_of(*u) < end; ++u) {
      for (const LocalId w : graph_.arcs_from_slot.row(*u)) {
        paths_.push_back({{id_of(*u), degrees_[*u]}, index(w)});
        mail_.to_mirrors(0, index(w), paths_.back().from);
      }
    }
    mail_.exchange(part);
    const auto own = std::ssize(paths_);
    for (const auto& message : mail_.arrived()) paths_.push_back({message.value, message.slot});
    merge_tail(paths_, 0, own, [](const Path& a, const Path& b) { return a.from.id < b.from.id; });
    return end;
  }

  /// Sorts `items` from `begin` on, which are sorted up to `tail`.
  static void merge_tail(auto& items, std::ptrdiff_t begin, std::ptrdiff_t tail, const auto& less) {
    if (!std::is_sorted(items.begin() + tail, items.end(), less)) std::sort(items.begin() + tail, items.end(), less);
    std::inplace_merge(items.begin() + begin, items.begin() + tail, items.end(), less);
  }

  /// Keeps the best of all ranks' matches.
  void merge_from(std::size_t begin, std::size_t arrived) {
    merge_tail(matches, static_cast<std::ptrdiff_t>(begin), static_cast<std::ptrdiff_t>(arrived),
               [](const Match& a, const Match& b) { return a.from != b.from ? a.from < b.from : is_better(a, b); });
    std::size_t kept = begin;
    for (std::size_t i = begin; i < matches.size(); ++i)
      if (kept < begin + count_ || matches[kept - count_].from != matches[i].from) matches[kept++] = matches[i];
    matches.resize(kept);
  }

  /// Terms are added by ascending degree, so their sum is the same whichever neighbours this rank knows.
  void add_best(std::span<Path> paths, Counts& counts, std::vector<Match>& best) const {
    const auto degree_of = [&](const Path& path) { return degrees_[path.over]; };
    if (measure_ == Measure::adamic_adar)
      std::ranges::sort(paths, {}, degree_of);
    else
      std::swap(*std::ranges::max_element(paths, {}, degree_of), paths.back());
    double* const common = counts.common.data();
    std::uint32_t* const touched = counts.touched.data();
    std::size_t size = 0;
    const auto add = [&](std::span<const LocalId> vertices, double addend) {
      counts.work += vertices.size();
      for (const LocalId v : vertices) {
        touched[size] = index(v);
        size += common[index(v)] == 0 ? 1U : 0U;
        common[index(v)] += addend;
      }
    };
    for (const Path& path : paths.first(paths.size() - 1))
      if (degree_of(path) > 1) add(graph_.arcs_from_slot.row(path.over), term(path.over));
    const std::uint32_t hub = paths.back().over;
    if (graph_.arcs_from_slot.length(hub) > kLookup * (size + count_ + 1)) {
      for (const std::uint32_t v : std::span(touched, size)) common[v] += is_neighbour(v, hub) ? term(hub) : 0;
      for (const LocalId& v : smallest_.at(hub))
        if (common[index(v)] == 0) add({&v, 1}, term(hub));
    } else if (degrees_[hub] > 1) {
      add(graph_.arcs_from_slot.row(hub), term(hub));
    }
    select(paths.front().from, std::span(touched, size), common, best);
  }

  /// Appends the best, and clears `common`. Candidates pile up to twice their number, and then the worse half goes.
  void select(const Asker& from, std::span<const std::uint32_t> candidates, double* common,
              std::vector<Match>& best) const {
    const auto begin = std::ssize(best), count = static_cast<std::ptrdiff_t>(count_);
    const auto better = [](const Match& a, const Match& b) { return is_better(a, b); };
    Match worst{from.id, kNoVertex, 0, 0};
    const auto cut = [&] {
      std::nth_element(best.begin() + begin, best.begin() + begin + count - 1, best.end(), better);
      best.erase(best.begin() + begin + count, best.end());
      worst = best.back();
    };
    for (const std::uint32_t v : candidates) {
      const double value = score(std::exchange(common[v], 0), from.degree, degrees_[v]);
      if (value < worst.score) continue;
      const Match match{from.id, graph_.slot_ids[v], value, degrees_[v]};
      if (match.to == from.id || !is_better(match, worst)) continue;
      best.push_back(match);
      if (std::ssize(best) - begin > 2 * count) cut();
    }
    if (std::ssize(best) - begin > count) cut();
    std::sort(best.begin() + begin, best.end(), better);
  }

  std::size_t count_;
  std::vector<std::uint32_t> by_id_;                                 // all slots
  std::unordered_map<std::uint32_t, std::vector<LocalId>> smallest_; // of the local neighbours of each hub
  std::vector<Counts> counts_;                                       // by thread
  std::vector<Path> paths_;
  Mailbox<Asker> mail_{graph_};
};

} // namespace

std::unique_ptr<SimilarityProgram> best_matches(const DistributedGraph& graph, Measure measure, std::size_t count) {
  return std::make_unique<BestMatches>(graph, measure, count);
}

} // namespace pregel
