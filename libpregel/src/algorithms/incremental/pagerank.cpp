// PageRank after a batch, by pushing residuals (Zhang, Lofgren, Goel, "Approximate personalized PageRank on dynamic
// graphs", KDD 2016). A vertex keeps its share, the rank for a weight of 1, and not its rank: so a changed edge changes
// the sum of its target alone. A vertex whose sum asks for another rank than its share stands for publishes a new
// share, and its targets add the difference.
//
// The residual that a vertex may keep is a fixed part of its rank; a fixed amount would add up at hubs. The part is
// such that no further iteration would change any rank by more than the tolerance, which is when a run stops too.
//
// Ranks are of any scale: they follow what a vertex gets by jumps, and the result divides them by their sum. So that
// amount stays as it is while few vertices publish, and a small batch does not touch all vertices. Sums are integers
// (shares.hpp) and a function of the shares alone, so errors do not grow from batch to batch, and no bit depends on
// ranks or failures.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numeric>
#include <tuple>

#include "core/detail/exact_sum.hpp"
#include "core/detail/threads/batches.hpp"
#include "engine/program/shared_options.hpp"
#include "engine/program/shares.hpp"
#include "incremental_algorithm.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

class IncrementalRanks final : public IncrementalAlgorithm {
 public:
  IncrementalRanks(const DynamicGraph& graph, const AlgorithmOptions& options)
      : IncrementalAlgorithm(graph), damping_(options[option::kDamping]), tolerance_(options[option::kTolerance]) {}

  void begin(Words result) override {
    take(result);
    for (Sender& sender : senders_) sender.share /= sender.divisor();
    sum_up();
    jump_ = balanced_jump();
  }
  void restore(Words state) override {
    take(state);
    sum_up();
  }
  [[nodiscard]] Words state() const override {
    return for_owned([&](std::uint32_t v) { return std::bit_cast<std::uint64_t>(senders_[v].share); });
  }
  [[nodiscard]] std::uint64_t common_state() const override { return std::bit_cast<std::uint64_t>(jump_); }
  void restore_common(std::uint64_t word) override { jump_ = std::bit_cast<double>(word); }
  [[nodiscard]] Words result() const override {
    const double total = jump_ * vertices() + damping_ * share_of(linked_mass_);
    return for_owned([&](std::uint32_t v) { return std::bit_cast<std::uint64_t>(wanted(v) / total); });
  }

  void update(std::span<const ArcChange> changes) override {
    if (graph_.vertex_count() == 0) return;
    if (!has_vertices_) {
      begin(Words(graph_.size(), std::bit_cast<std::uint64_t>(1.0 / vertices())));
    } else {
      grow();
      graph_.known().fill_new_mirrors([this](std::uint32_t v) { return senders_[v]; },
                                      [this](std::uint32_t v, const Sender& sender) { senders_[v] = sender; });
      for (const auto& [u, v, weight, count] : changes)
        sums_[v] += static_cast<std::uint64_t>(count) * carried(senders_[u].share, weight);
      reweigh(graph_.touched());
    }
    converge();
  }

 private:
  struct Sender {
    double share = 0;
    double leaving = 0; ///< the weights of its arcs
    [[nodiscard]] double divisor() const { return leaving > 0 ? leaving : 1; }
    [[nodiscard]] double rank() const { return share * divisor(); }
  };
  struct NewShare {
    std::uint32_t vertex;
    double share;
  };

  struct NewSender {
    std::uint32_t vertex;
    Sender sender;
  };
  /// The weights of some arcs from a vertex.
  struct Leaving {
    std::uint32_t vertex;
    double weight;
  };

  [[nodiscard]] double vertices() const { return static_cast<double>(graph_.vertex_count()); }
  /// What an arc adds to a sum. Sums wrap around, and may be too large until reweigh() is done.
  static std::uint64_t carried(double share, double weight) {
    return static_cast<std::uint64_t>(units_of(std::min(share * weight, 3.0)));
  }
  /// What each vertex must get by jumps for the sum of the ranks to stay.
  [[nodiscard]] double balanced_jump() const {
    return (share_of(mass_) - damping_ * share_of(linked_mass_)) / vertices();
  }
  [[nodiscard]] double wanted(std::uint32_t v) const {
    return jump_ + damping_ * share_of(static_cast<std::int64_t>(sums_[v]));
  }

  void grow() {
    senders_.resize(graph_.size());
    sums_.resize(graph_.size());
    work_.resize(graph_.size());
  }
  void take(const Words& words) {
    grow();
    std::vector<std::uint32_t> all(graph_.size());
    std::iota(all.begin(), all.end(), 0U);
    for (const std::uint32_t v : all) senders_[v] = {std::bit_cast<double>(words[v]), 0};
    for (const auto& [u, weight] : graph_.known().tell(leaving_weights_of(all)).items) senders_[u].leaving = weight;
    has_vertices_ = graph_.vertex_count() != 0;
  }
  /// pull() for shares that come from elsewhere.
  void sum_up() {
    double total = 0;
    for (const std::uint32_t v : graph_.owned()) total += senders_[v].share >= 0 ? senders_[v].rank() : HUGE_VAL;
    total = core::all_reduce_value(graph_.comm(), total, core::Reduce::sum);
    if (has_vertices_ && !(total > 0.01 && total < 2))
      refuse_on_all_ranks("the earlier result does not hold PageRank values");
    pull();
    sum_masses();
  }
  void sum_masses() {
    std::array masses{own_mass_, own_linked_mass_};
    core::all_reduce(graph_.comm(), std::span<std::int64_t>(masses), core::Reduce::sum);
    std::tie(mass_, linked_mass_) = std::tuple_cat(masses);
  }
  /// Adds a vertex of this rank to its masses, or takes it out. Local.
  void count_mass(const Sender& sender, std::int64_t sign) {
    const std::int64_t units = sign * units_of(sender.rank());
    own_mass_ += units;
    own_linked_mass_ += sender.leaving > 0 ? units : 0;
  }
  /// This rank's sums and masses anew, from the shares. Local.
  void pull() {
    units_.resize(graph_.size());
    std::ranges::transform(senders_, units_.begin(), [](const Sender& sender) { return carried(sender.share, 1); });
    own_mass_ = own_linked_mass_ = 0;
    for (const std::uint32_t v : graph_.owned()) count_mass(senders_[v], 1);
    graph_.in_parallel(graph_.owned().size(), [this](std::size_t i) {
      const std::uint32_t v = graph_.owned()[i];
      const std::span<const std::uint32_t> sources = graph_.in()[v];
      std::uint64_t sum = 0;
      if (graph_.weighted())
        graph_.in().for_each(v, [&](std::uint32_t u, double weight) { sum += carried(senders_[u].share, weight); });
      else
        sum =
            std::transform_reduce(sources.begin(), sources.end(), sum, std::plus(), [&](auto u) { return units_[u]; });
      sums_[v] = sum;
    });
  }

  /// A few numbers for each of `vertices` that add up to the weights of its arcs here exactly. Local.
  [[nodiscard]] std::vector<Leaving> parts_of_weights(std::span<const std::uint32_t> vertices) const {
    std::vector<Leaving> parts;
    core::ExactSum sum;
    for (const std::uint32_t u : vertices) {
      if (!graph_.weighted()) {
        parts.push_back({u, static_cast<double>(graph_.out()[u].size())});
        continue;
      }
      sum.clear();
      graph_.out().for_each(u, [&](std::uint32_t, double weight) { sum.add(weight); });
      do {
        sum.add(-parts.emplace_back(Leaving{u, sum.value()}).weight);
      } while (std::isfinite(parts.back().weight) && sum.value() != 0);
    }
    return parts;
  }

  /// Of this rank's own among `vertices`, which all ranks that know them give; summed exactly.
  [[nodiscard]] std::vector<Leaving> leaving_weights_of(std::span<const std::uint32_t> vertices) const {
    std::vector<Leaving> parts = graph_.known().to_owners(parts_of_weights(vertices)), leaving;
    std::ranges::stable_sort(parts, {}, &Leaving::vertex);
    core::ExactSum sum;
    for (std::size_t begin = 0, end = 0; begin < parts.size(); begin = end) {
      Leaving& all = leaving.emplace_back(Leaving{parts[begin].vertex, 0});
      for (; end < parts.size() && parts[end].vertex == all.vertex; ++end) all.weight += parts[end].weight;
      if (!graph_.weighted() || end - begin <= 2) continue; // rounded once at most
      sum.clear();
      for (std::size_t i = begin; i < end; ++i) sum.add(parts[i].weight);
      all.weight = sum.value();
    }
    GlobalId refused = kNoVertex;
    for (const auto& [u, weight] : leaving)
      if (weight != 0 && !(weight > 1e-290 && weight < 1e290)) refused = std::min(refused, graph_.known().id(u));
    const std::uint64_t first = core::all_reduce_value(graph_.comm(), number(refused), core::Reduce::min);
    if (first == number(kNoVertex)) return leaving;
    refuse_on_all_ranks("the weights of the edges from vertex " + std::to_string(first) +
                        " are too large or too small to divide its rank by their sum");
  }

  /// A vertex keeps its share, or its rank if that would change much.
  void reweigh(std::span<const std::uint32_t> vertices) {
    std::vector<NewSender> changed;
    for (const auto& [u, weight] : leaving_weights_of(vertices)) {
      const Sender old = senders_[u];
      Sender sender{old.share, weight};
      if (std::abs(sender.divisor() / old.divisor() - 1) > 0.5) sender.share = old.rank() / sender.divisor();
      if (weight != old.leaving) changed.push_back({u, sender});
    }
    for (const auto& [u, sender] : graph_.known().tell(std::move(changed)).items) publish(u, sender);
    sum_masses();
  }

  /// All ranks that know the vertex call it alike. Local.
  void publish(std::uint32_t u, const Sender& sender) {
    const Sender old = std::exchange(senders_[u], sender);
    if (graph_.owns(u)) {
      count_mass(old, -1);
      count_mass(sender, 1);
    }
    if (sender.share == old.share) return;
    const auto more = [&](double weight) { return carried(sender.share, weight) - carried(old.share, weight); };
    if (graph_.weighted()) return graph_.out().for_each(u, [&](std::uint32_t v, double w) { sums_[v] += more(w); });
    const std::span<const std::uint32_t> targets = graph_.out()[u];
    core::in_batches(
        0, targets.size(), [targets](std::size_t i) { return targets[i]; },
        [sums = sums_.data(), difference = more(1)](std::size_t, std::uint32_t v) { sums[v] += difference; });
  }

  /// Keeps the sum of the ranks where the integers have room and precision. Returns whether it changed them.
  bool rescale() {
    const double total = share_of(mass_);
    if (total > 0.5 && total < 1.5) return false;
    for (Sender& sender : senders_) sender.share /= total;
    sum_up();
    jump_ = balanced_jump();
    return true;
  }

  /// The part of its rank that a vertex may keep as its residual.
  [[nodiscard]] double allowed_residual() const {
    std::uint64_t sum = 0;
    for (const std::uint32_t v : graph_.owned()) sum = std::max(sum, sums_[v]);
    sum = core::all_reduce_value(graph_.comm(), sum, core::Reduce::max);
    const double largest = (jump_ + damping_ * share_of(static_cast<std::int64_t>(sum))) / share_of(mass_);
    return std::clamp(rank_tolerance(tolerance_, graph_.vertex_count()) / largest, 1e-14, 1e-3);
  }

  /// If the sum of the ranks is far from what the jumps ask for, vertices would follow in many rounds, each a factor of
  /// the damping nearer; with many new vertices it would overflow. Returns whether it changed the jumps. Local.
  bool adjust_jump(double allowed_lag) {
    if (std::abs(balanced_jump() - jump_) <= allowed_lag * jump_) return false;
    jump_ = balanced_jump();
    return true;
  }

  void converge() {
    (void)rescale();
    double allowed = allowed_residual();
    (void)adjust_jump(kLargestLag * allowed);
    // Only roundings are left after so many rounds.
    const double most_rounds = 100 + std::log(1e-18) / std::log(damping_);
    bool looks_at_all = true;
    for (int round = 0; round < most_rounds; ++round) {
      const std::vector<std::uint32_t> listed = work_.take();
      std::vector<NewShare> mine = new_shares(looks_at_all ? graph_.owned() : listed, allowed);
      const auto changed = core::all_reduce_value<std::uint64_t>(graph_.comm(), mine.size(), core::Reduce::sum);
      if (changed == 0) {
        const double earlier = std::exchange(allowed, allowed_residual()); // the largest rank may have grown
        looks_at_all = allowed < 0.99 * earlier;
        if (!looks_at_all) return;
        continue;
      }
      looks_at_all = publish_all(graph_.known().tell(std::move(mine)).items);
      sum_masses();
      const bool most_change = 3 * changed > graph_.vertex_count(); // then new jumps cause no further work
      if (rescale() || adjust_jump(most_change ? 0 : kLargestLag * allowed)) looks_at_all = true;
    }
    (void)work_.take();
  }
  /// Of those of `vertices` whose residual is too large. Local.
  [[nodiscard]] std::vector<NewShare> new_shares(std::span<const std::uint32_t> vertices, double allowed) const {
    std::vector<NewShare> news;
    for (const std::uint32_t v : vertices) {
      const double rank = wanted(v);
      if (std::abs(rank - senders_[v].rank()) > allowed * rank) news.push_back({v, rank / senders_[v].divisor()});
    }
    return news;
  }
  /// Lists the targets, unless they are many: then it returns true. Local.
  bool publish_all(const std::vector<NewShare>& news) {
    const std::size_t many = graph_.edge_count() / static_cast<std::size_t>(graph_.comm().size());
    std::size_t arcs = 0;
    for (std::size_t i = 0; i < news.size() && arcs <= many; ++i) arcs += graph_.out()[news[i].vertex].size();
    if (arcs > many) {
      for (const auto& [u, share] : news) senders_[u].share = share;
      pull();
      return true;
    }
    for (std::size_t i = 0; i < news.size(); ++i) {
      graph_.out().prefetch(news[std::min(i + kListsAhead, news.size() - 1)].vertex);
      publish(news[i].vertex, {news[i].share, senders_[news[i].vertex].leaving});
    }
    if (arcs > graph_.owned().size() / 4) return true;
    for (const NewShare& sender : news)
      for (const std::uint32_t v : graph_.out()[sender.vertex]) work_.add(v);
    return false;
  }

  static constexpr double kLargestLag = 16; // of jump_, in allowed residuals
  static constexpr std::size_t kListsAhead = 8;

  double damping_, tolerance_;
  double jump_ = 0;                                 // what each vertex gets by jumps
  std::vector<Sender> senders_;                     // of the known vertices
  std::vector<std::uint64_t> sums_;                 // of this rank's vertices: what their arcs carry
  std::int64_t mass_ = 0;                           // the sum of the ranks
  std::int64_t linked_mass_ = 0;                    // of vertices that are not dangling
  std::int64_t own_mass_ = 0, own_linked_mass_ = 0; // this rank's parts of both
  bool has_vertices_ = false;                       // the graph had some when the shares were taken
  std::vector<std::uint64_t> units_;                // for pull(): what an arc of weight 1 carries
  Worklist work_;
};

} // namespace

static std::unique_ptr<IncrementalAlgorithm> make_pagerank(const DynamicGraph& graph, const AlgorithmOptions& options) {
  return std::make_unique<IncrementalRanks>(graph, options);
}
extern const IncrementalForm kIncrementalPagerank{GraphView::arcs, {"rank", std::vector<double>()}, make_pagerank};

} // namespace pregel
