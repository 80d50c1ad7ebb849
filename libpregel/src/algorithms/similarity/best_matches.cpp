// The best matches of each vertex u. The owners of its neighbours w tell their mirrors of u. Each rank then counts, for its own
// vertices v, the paths u - w - v, and sends its best to the owner of u.
//
// The neighbours of a hub would each walk all of its arcs. But of the vertices that share only the hub with u, those of the
// smallest degrees are the best. So the largest neighbour of u contributes just these, and is looked up for the others.
// With weights, it contributes all vertices but those for which enough others have a smaller size and no lighter edge to it.
#include <algorithm>
#include <numeric>
#include <queue>
#include <ranges>
#include <unordered_map>

#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/mailbox.hpp"
#include "similarity.hpp"

namespace pregel {
namespace {

class BestMatches final : public SimilarityProgram {
 public:
  BestMatches(const DistributedGraph& graph, const Comparison& question, std::size_t count,
              std::span<const GlobalId> sources)
      : SimilarityProgram(graph, question), count_(count), sources_(sources) {}

 private:
  static constexpr std::size_t kLookup = 16; // costs about as much as so many arcs

  struct Asker {
    GlobalId id;
    double size;
    double weight; ///< of its edge to the neighbour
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

  void list_askers() {
    if (!sources_.empty()) {
      std::vector<GlobalId> ids(sources_.begin(), sources_.end());
      std::ranges::sort(ids);
      ids.erase(std::ranges::unique(ids).begin(), ids.end());
      for (const GlobalId id : ids)
        if (const auto ordinal = graph_.index.find(number(id))) by_id_.push_back(graph_.slot_of_ordinal[*ordinal]);
      return;
    }
    by_id_.resize(graph_.slot_count());
    std::ranges::transform(graph_.ascending, by_id_.begin(), [](LocalId v) { return index(v); });
    const auto mirrors = by_id_.begin() + graph_.local_count;
    std::iota(mirrors, by_id_.end(), graph_.local_count);
    const auto id_of = [&](std::uint32_t slot) { return graph_.slot_ids[slot]; };
    std::ranges::sort(mirrors, by_id_.end(), {}, id_of);
    std::ranges::inplace_merge(by_id_, mirrors, {}, id_of);
  }

  void prepare(GraphPart& part) override {
    list_askers();
    counts_.assign(
        static_cast<std::size_t>(part.team().size()),
        {std::vector<double>(graph_.local_count), std::vector<std::uint32_t>(graph_.local_count + std::size_t{1})});
    std::vector<std::uint32_t> hubs;
    for (std::uint32_t slot = 0; slot < graph_.slot_count(); ++slot) {
      if (onward_.length(slot) <= kLookup * (count_ + 1)) continue;
      hubs.push_back(slot);
      leading_.try_emplace(slot);
    }
    part.for_blocks(hubs.size(), 1,
                    [&](int, std::size_t i, std::size_t) { leading_.at(hubs[i]) = leading_arcs(hubs[i]); });
  }

  /// The arcs to those neighbours that can be among the best of a vertex with which they share only this hub.
  [[nodiscard]] std::vector<std::uint64_t> leading_arcs(std::uint32_t hub) const {
    const std::size_t enough = count_ + 1; // one may be u itself
    std::vector<std::uint64_t> arcs(onward_.length(hub)), leading;
    std::iota(arcs.begin(), arcs.end(), onward_.start(hub));
    const auto key = [&](std::uint64_t a) {
      return std::pair(size_of(index(onward_.entries[a])), graph_.id_of(onward_.entries[a]));
    };
    if (!question_.is_weighted) {
      leading.resize(enough);
      std::ranges::partial_sort_copy(arcs, leading, {}, key, key);
      return leading;
    }
    std::ranges::sort(arcs, {}, key);
    std::priority_queue<double, std::vector<double>, std::greater<>> heaviest;
    for (const std::uint64_t a : arcs) {
      if (heaviest.size() == enough && onward_.weights[a] <= heaviest.top()) continue;
      leading.push_back(a);
      heaviest.push(onward_.weights[a]);
      if (heaviest.size() > enough) heaviest.pop();
    }
    return leading;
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
    for (const Match& match : found | std::views::join) {
      if (graph_.owner(match.from) == graph_.comm->rank())
        matches.push_back(match);
      else
        away.push_back(match);
    }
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
         last != by_id_.end() && !detail::reaches(detail::Threshold::similarity_batches, items, kItemsOfBatch);
         ++last) {
      std::uint64_t candidates = 0;
      for (const LocalId w : onward_.row(*last)) {
        items += 1 + graph_.plan.mirrors_of.length(index(w));
        candidates += degrees_[index(w)];
      }
      items += std::min<std::uint64_t>(candidates, count_); // its matches
    }
    const GlobalId end{part.reduce(number(last == by_id_.end() ? kNoVertex : id_of(*last)), core::Reduce::min)};

    paths_.clear();
    for (auto u = begin; u != last && id_of(*u) < end; ++u) {
      for (std::uint64_t a = onward_.start(*u); a < onward_.start(*u + std::size_t{1}); ++a) {
        paths_.push_back({{id_of(*u), size_of(*u), onward_.weights[a]}, index(onward_.entries[a])});
        mail_.to_mirrors(0, paths_.back().over, paths_.back().from);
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

  /// Adds term_of(i) to each vertices[i]. Returns how many vertices are touched, of which `size` were before.
  template <class TermOf>
  static std::size_t add_terms(Counts& counts, std::size_t size, std::span<const LocalId> vertices, TermOf term_of) {
    double* const common = counts.common.data();
    std::uint32_t* const touched = counts.touched.data();
    for (std::size_t i = 0; i < vertices.size(); ++i) {
      const std::uint32_t v = index(vertices[i]);
      touched[size] = v;
      size += common[v] == 0 ? 1U : 0U;
      common[v] += term_of(i);
    }
    return size;
  }

  /// Terms are added by ascending degree, so their sum is the same whichever neighbours this rank knows.
  void add_best(std::span<Path> paths, Counts& counts, std::vector<Match>& best) const {
    const auto degree_of = [&](const Path& path) { return degrees_[path.over]; };
    if (question_.is_weighted)
      std::ranges::sort(paths, {}, [&](const Path& path) { return turn_of(path.over); });
    else if (question_.measure == Measure::adamic_adar)
      std::ranges::sort(paths, {}, degree_of);
    else
      std::swap(*std::ranges::max_element(paths, {}, degree_of), paths.back());
    double* const common = counts.common.data();
    const std::uint32_t* const touched = counts.touched.data();
    std::size_t size = 0;
    const LocalId* const targets = onward_.entries.data();
    const auto add = [&](const Path& path, std::uint64_t first, std::uint64_t count) {
      counts.work += count;
      if (question_.is_weighted)
        size = add_terms(counts, size, {targets + first, count},
                         [&](std::size_t i) { return weighted_term(path.from.weight, onward_.weights[first + i]); });
      else
        size = add_terms(counts, size, {targets + first, count},
                         [addend = term(path.over)](std::size_t) { return addend; });
    };
    const auto add_all = [&](const Path& path) {
      if (degree_of(path) > 1) add(path, onward_.start(path.over), onward_.length(path.over));
    };
    for (const Path& path : paths.first(paths.size() - 1)) add_all(path);
    const Path& hub = paths.back();
    if (onward_.length(hub.over) > kLookup * (size + count_ + 1)) {
      for (const std::uint32_t v : std::span(touched, size)) common[v] += term_at(v, hub.over, hub.from.weight);
      for (const std::uint64_t a : leading_.at(hub.over))
        if (common[index(targets[a])] == 0) add(hub, a, 1);
    } else {
      add_all(hub);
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
      const double size = size_of(v), value = score(std::exchange(common[v], 0), from.size, size);
      if (value < worst.score) continue;
      const Match match{from.id, graph_.slot_ids[v], value, size};
      if (match.to == from.id || !is_better(match, worst)) continue;
      best.push_back(match);
      if (std::ssize(best) - begin > 2 * count) cut();
    }
    if (std::ssize(best) - begin > count) cut();
    std::sort(best.begin() + begin, best.end(), better);
  }

  std::size_t count_;
  std::span<const GlobalId> sources_;
  std::vector<std::uint32_t> by_id_;                                      // the slots of the sources
  std::unordered_map<std::uint32_t, std::vector<std::uint64_t>> leading_; // by hub
  std::vector<Counts> counts_;                                            // by thread
  std::vector<Path> paths_;
  Mailbox<Asker> mail_{graph_};
};

} // namespace

std::unique_ptr<SimilarityProgram> best_matches(const DistributedGraph& graph, const Comparison& question,
                                                std::size_t count, std::span<const GlobalId> sources) {
  return std::make_unique<BestMatches>(graph, question, count, sources);
}

} // namespace pregel
