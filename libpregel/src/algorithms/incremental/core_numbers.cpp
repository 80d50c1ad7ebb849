// Core numbers after a batch. Two conditions together prove numbers right, and each is restored where it is violated:
//
// - None is too large if every vertex of number k has k neighbours of at least k. Else it falls to the h-index of its
//   neighbours (Montresor, De Pellegrini, Miorandi, "Distributed k-core decomposition", TPDS 24, 2013).
// - None is too small if the vertices of each number k have an order in which each has at most k neighbours that are not
//   before it (Zhang, Yu, Zhang, Qin, "A fast order-based approach for core maintenance", ICDE 2017). One with more is a
//   candidate: it goes to the end of the order, which may make others candidates. Candidates are peeled; those that
//   stay rise by one.
#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <unordered_map>

#include "incremental_algorithm.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

class IncrementalCores final : public IncrementalAlgorithm {
 public:
  using IncrementalAlgorithm::IncrementalAlgorithm;

  void begin(Words result) override {
    if (graph_.on_any_rank(
            std::ranges::any_of(result, [&](std::uint64_t core) { return core >= graph_.vertex_count(); })))
      refuse_on_all_ranks("the earlier result does not hold core numbers");
    cores_.assign(result.begin(), result.end());
    positions_.clear();
    for (std::uint32_t v = graph_.size(); v-- > 0;) note_core(v);
    grow();
    graph_.in_parallel(graph_.owned().size(), [this](std::size_t i) { recount(graph_.owned()[i]); });
    for (const std::uint32_t v : graph_.owned()) check(v);
    update({}); // finds an order
  }

  void update(std::span<const ArcChange> changes) override {
    grow();
    const auto take_place = [this](std::uint32_t v, const std::array<std::int64_t, 2>& place) {
      cores_[v] = static_cast<std::uint32_t>(place.front());
      positions_[v] = place.back();
      note_core(v);
    };
    graph_.known().fill_new_mirrors(
        [this](std::uint32_t v) {
          return std::array<std::int64_t, 2>{cores_[v], positions_[v]};
        },
        take_place);
    for (const auto& [u, v, weight, count] : changes) {
      count_neighbour(v, place_of(u), static_cast<std::uint32_t>(count));
      check(v);
    }
    while (fall()) {
    }
    while (rise()) {
    }
  }

  [[nodiscard]] Words result() const override {
    return for_owned([&](std::uint32_t v) { return cores_[v]; });
  }

 private:
  /// Of a vertex of this rank: its neighbours, by their place beside its own.
  struct Neighbours {
    std::uint32_t above = 0, not_before = 0, at_least = 0;
  };
  struct NewCore {
    std::uint32_t vertex, core;
  };
  using Place = std::pair<std::uint32_t, std::int64_t>; // number, and position among those of that number
  using Vertices = std::vector<std::uint32_t>;
  /// For each candidate that this rank knows: its neighbours here that have its number.
  using Peers = std::unordered_map<std::uint32_t, Vertices>;

  void grow() {
    cores_.resize(graph_.size());
    positions_.resize(graph_.size());
    neighbours_.resize(graph_.size());
    for (Worklist* list : {&may_fall_, &may_rise_, &candidates_}) list->resize(graph_.size());
  }
  void note_core(std::uint32_t v) {
    if (last_with_.size() <= cores_[v]) last_with_.resize(cores_[v] + std::size_t{1});
    for (std::uint32_t k = cores_[v]; k > 0 && last_with_[k] < v; --k) last_with_[k] = v;
  }
  /// The beginning of a list, with all its vertices of at least this number: they come early, as they have many edges.
  [[nodiscard]] std::span<const std::uint32_t> head_of(std::span<const std::uint32_t> list, std::uint32_t core) const {
    return {list.begin(), core == 0 ? list.end() : std::ranges::upper_bound(list, last_with_[core])};
  }
  [[nodiscard]] Place place_of(std::uint32_t v) const { return {cores_[v], positions_[v]}; }
  [[nodiscard]] bool has_too_few(std::uint32_t v) const { return neighbours_[v].at_least < cores_[v]; }
  [[nodiscard]] bool has_too_many(std::uint32_t v) const { return neighbours_[v].not_before > cores_[v]; }
  void check(std::uint32_t v) {
    if (has_too_few(v)) may_fall_.add(v);
    if (has_too_many(v)) may_rise_.add(v);
  }
  /// `count` is modulo 2^32.
  void count_neighbour(std::uint32_t v, const Place& place, std::uint32_t count) {
    if (place.first > cores_[v]) neighbours_[v].above += count;
    if (place >= place_of(v)) neighbours_[v].not_before += count;
    if (place.first >= cores_[v]) neighbours_[v].at_least += count;
  }
  void recount(std::uint32_t v) {
    std::uint32_t above = 0, equal = 0, before = 0;
    for (const std::uint32_t core = cores_[v]; const std::uint32_t u : head_of(graph_.in()[v], core)) {
      above += cores_[u] > core;
      if (cores_[u] != core) continue;
      ++equal;
      before += positions_[u] < positions_[v];
    }
    neighbours_[v] = {above, above + equal - before, above + equal};
  }

  /// Tells the mirrors new numbers, with one position for all; false if there are none.
  bool publish(const std::vector<NewCore>& mine, std::int64_t position) {
    const auto news = graph_.known().tell(mine);
    for (const auto& [u, core] : news.items) {
      const Place old{std::exchange(cores_[u], core), std::exchange(positions_[u], position)};
      note_core(u);
      const std::uint32_t low = std::min(old.first, core), range = std::max(old.first, core) - low;
      for (const std::uint32_t v : head_of(graph_.out()[u], low)) {
        if (cores_[v] - low > range) continue;
        count_neighbour(v, old, ~0U);
        count_neighbour(v, place_of(u), 1);
        check(v);
      }
    }
    graph_.in_parallel(mine.size(), [&](std::size_t i) { recount(mine[i].vertex); });
    for (const NewCore& changed : mine) check(changed.vertex);
    return news.any;
  }

  bool fall() {
    std::vector<NewCore> lower;
    for (const std::uint32_t v : may_fall_.take())
      if (has_too_few(v)) lower.push_back({v, 0});
    graph_.in_parallel(lower.size(), [&](std::size_t i) { lower[i].core = h_index(lower[i].vertex); });
    return publish(lower, ++clock_);
  }
  /// The largest k below the vertex's number such that k neighbours have at least k.
  [[nodiscard]] std::uint32_t h_index(std::uint32_t v) const {
    std::uint32_t k = neighbours_[v].at_least;
    if (k + 1 == cores_[v]) return k;
    std::vector<std::uint32_t> between;
    for (const std::uint32_t u : head_of(graph_.in()[v], k))
      if (cores_[u] > k && cores_[u] < cores_[v]) between.push_back(cores_[u]);
    std::ranges::sort(between, std::greater());
    for (const std::uint32_t core : between) k += core > k;
    return k;
  }

  bool rise() {
    const Peers peers = find_candidates();
    const Vertices candidates = candidates_.take();
    for (const auto& entry : peers) positions_[entry.first] = kLast;
    for (const std::uint32_t v : candidates) neighbours_[v].not_before = neighbours_[v].above;
    for (const auto& entry : peers)
      for (const std::uint32_t v : entry.second) neighbours_[v].not_before += positions_[v] == kLast;
    peel(candidates, peers);
    std::vector<NewCore> risen;
    for (const std::uint32_t v : candidates)
      if (has_too_many(v)) risen.push_back({v, cores_[v] + 1});
    return publish(risen, -++clock_);
  }
  /// Fills candidates_. The counts of the others become those that they have when all candidates are behind them.
  Peers find_candidates() {
    Vertices reached;
    const auto admit = [&](std::uint32_t v) {
      if (!has_too_many(v) || candidates_.contains(v)) return;
      candidates_.add(v);
      reached.push_back(v);
    };
    for (const std::uint32_t v : may_rise_.take()) admit(v);
    Peers peers;
    for (auto news = mention(reached); news.any; news = mention(reached)) {
      reached.clear();
      for (const auto [u] : news.items) {
        Vertices& list = peers[u];
        for (const std::uint32_t core = cores_[u]; const std::uint32_t v : head_of(graph_.out()[u], core))
          if (cores_[v] == core) list.push_back(v);
        for (const std::uint32_t v : list) {
          neighbours_[v].not_before += positions_[u] < positions_[v];
          admit(v);
        }
      }
    }
    return peers;
  }
  /// Gives positions to the candidates that cannot rise, in the order in which that shows.
  void peel(Vertices leaving, const Peers& peers) {
    std::erase_if(leaving, [this](std::uint32_t v) { return has_too_many(v); });
    struct NewPosition {
      std::uint32_t vertex;
      std::int64_t position;
    };
    for (;;) {
      std::int64_t next = clock_ + core::exclusive_scan_sum<std::int64_t>(graph_.comm(), std::ssize(leaving));
      clock_ += core::all_reduce_value<std::int64_t>(graph_.comm(), std::ssize(leaving), core::Reduce::sum);
      std::vector<NewPosition> placed;
      for (const std::uint32_t u : std::exchange(leaving, {})) placed.push_back({u, ++next});
      const auto news = graph_.known().tell(std::move(placed));
      if (!news.any) return;
      for (const auto& [u, position] : news.items) {
        positions_[u] = position;
        for (const std::uint32_t v : peers.at(u))
          if (positions_[v] == kLast && --neighbours_[v].not_before == cores_[v]) leaving.push_back(v);
      }
    }
  }

  static constexpr std::int64_t kLast = std::numeric_limits<std::int64_t>::max();

  std::vector<std::uint32_t> cores_;     // of the known vertices
  std::vector<std::int64_t> positions_;  // of the known vertices; between -clock_ and clock_
  std::vector<std::uint32_t> last_with_; // by k: no later vertex has a number of at least k
  std::int64_t clock_ = 0;
  std::vector<Neighbours> neighbours_;
  Worklist may_fall_, may_rise_, candidates_;
};

} // namespace

static std::unique_ptr<IncrementalAlgorithm> make_kcore(const DynamicGraph& graph,
                                                        const AlgorithmOptions& /*options*/) {
  return std::make_unique<IncrementalCores>(graph);
}
extern const IncrementalForm kIncrementalKcore{
    GraphView::neighbours, {"core", std::vector<std::uint64_t>()}, make_kcore};

} // namespace pregel
