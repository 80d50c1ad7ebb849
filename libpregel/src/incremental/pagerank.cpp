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
#include <bit>
#include <cmath>
#include <numeric>

#include "core/exact_sum.hpp"
#include "core/threads/batches.hpp"
#include "incremental_algorithm.hpp"
#include "pregel/algorithms/detail/shares.hpp"

namespace pregel {
namespace {

class IncrementalRanks final : public IncrementalAlgorithm {
 public:
  IncrementalRanks(const DynamicGraph& graph, const AlgorithmOptions& options)
      : IncrementalAlgorithm(graph), damping_(options.damping), tolerance_(options.tolerance) {}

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
    const double total = jump_ * graph_.size() + damping_ * share_of(linked_mass_);
    return for_owned([&](std::uint32_t v) { return std::bit_cast<std::uint64_t>(wanted(v) / total); });
  }

  void update(std::span<const ArcChange> changes) override {
    const bool was_empty = senders_.empty();
    grow();
    if (senders_.empty()) return;
    if (was_empty) {
      begin(Words(graph_.size(), std::bit_cast<std::uint64_t>(1.0 / graph_.size())));
    } else {
      for (const auto& [u, v, weight, count] : changes) {
        if (graph_.owns(v)) sums_[v] += static_cast<std::uint64_t>(count) * carried(senders_[u].share, weight);
        work_.add(u);
      }
      reweigh(work_.take());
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

  /// What an arc adds to a sum. Sums wrap around, and may be too large until reweigh() is done.
  static std::uint64_t carried(double share, double weight) {
    return static_cast<std::uint64_t>(units_of(std::min(share * weight, 3.0)));
  }
  /// What each vertex must get by jumps for the sum of the ranks to stay.
  [[nodiscard]] double balanced_jump() const {
    return (share_of(mass_) - damping_ * share_of(linked_mass_)) / graph_.size();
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
    const std::vector<double> leaving = leaving_weights_of(all);
    for (const std::uint32_t v : all) senders_[v] = {std::bit_cast<double>(words[v]), leaving[v]};
  }
  /// pull() for shares that come from elsewhere. Local.
  void sum_up() {
    double total = 0;
    for (const Sender& sender : senders_) total += sender.share >= 0 ? sender.rank() : HUGE_VAL;
    if (!senders_.empty() && !(total > 0.01 && total < 2)) refuse_on_all_ranks("the values to go on from are no ranks");
    pull();
  }
  /// All sums and masses anew, from the shares. Local.
  void pull() {
    units_.resize(graph_.size());
    std::int64_t mass = 0, linked_mass = 0;
    for (std::uint64_t* units = units_.data(); const Sender& sender : senders_) {
      *units++ = carried(sender.share, 1);
      mass += units_of(sender.rank());
      linked_mass += sender.leaving > 0 ? units_of(sender.rank()) : 0;
    }
    mass_ = mass;
    linked_mass_ = linked_mass;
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

  /// Summed exactly, over all ranks.
  [[nodiscard]] std::vector<double> leaving_weights_of(std::span<const std::uint32_t> vertices) const {
    std::vector<double> leaving;
    if (!graph_.weighted()) {
      for (const std::uint32_t u : vertices) leaving.push_back(static_cast<double>(graph_.out()[u].size()));
      core::all_reduce(graph_.comm(), std::span(leaving), core::Reduce::sum);
    }
    constexpr std::size_t kWords = core::ExactSum::kWords, kAtATime = 1024;
    while (leaving.size() < vertices.size()) {
      const auto some = vertices.subspan(leaving.size(), std::min(kAtATime, vertices.size() - leaving.size()));
      std::vector<std::int64_t> words(some.size() * kWords);
      const auto words_of = [&](std::size_t i) { return std::span(words).subspan(i * kWords).first<kWords>(); };
      core::ExactSum sum;
      for (std::size_t i = 0; i < some.size(); ++i, sum.clear()) {
        graph_.out().for_each(some[i], [&](std::uint32_t, double weight) { sum.add(weight); });
        sum.store(words_of(i));
      }
      core::all_reduce(graph_.comm(), std::span(words), core::Reduce::sum);
      for (std::size_t i = 0; i < some.size(); ++i) {
        sum.load(words_of(i));
        leaving.push_back(sum.value());
      }
    }
    for (std::size_t i = 0; i < vertices.size(); ++i) {
      if (leaving[i] == 0 || (leaving[i] > 1e-290 && leaving[i] < 1e290)) continue;
      refuse_on_all_ranks("the weights of the edges from vertex " +
                          std::to_string(number(graph_.numbers().id(vertices[i]))) +
                          " are too large or too small to divide its rank by their sum");
    }
    return leaving;
  }

  /// A vertex keeps its share, or its rank if that would change much.
  void reweigh(const std::vector<std::uint32_t>& vertices) {
    const std::vector<double> leaving = leaving_weights_of(vertices);
    for (std::size_t i = 0; i < vertices.size(); ++i) {
      const Sender old = senders_[vertices[i]];
      Sender sender{old.share, leaving[i]};
      if (std::abs(sender.divisor() / old.divisor() - 1) > 0.5) sender.share = old.rank() / sender.divisor();
      publish(vertices[i], sender);
    }
  }

  /// All ranks call it alike. Local.
  void publish(std::uint32_t u, const Sender& sender) {
    const Sender old = std::exchange(senders_[u], sender);
    const std::int64_t before = units_of(old.rank()), after = units_of(sender.rank());
    mass_ += after - before;
    linked_mass_ += (sender.leaving > 0 ? after : 0) - (old.leaving > 0 ? before : 0);
    if (sender.share == old.share) return;
    const auto more = [&](double weight) { return carried(sender.share, weight) - carried(old.share, weight); };
    if (graph_.weighted()) return graph_.out().for_each(u, [&](std::uint32_t v, double w) { sums_[v] += more(w); });
    const std::span<const std::uint32_t> targets = graph_.out()[u];
    core::in_batches(
        0, targets.size(), [targets](std::size_t i) { return targets[i]; },
        [sums = sums_.data(), difference = more(1)](std::size_t, std::uint32_t v) { sums[v] += difference; });
  }

  /// Keeps the sum of the ranks where the integers have room and precision. Returns whether it changed them. Local.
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
    return std::clamp(rank_tolerance(tolerance_, graph_.size()) / largest, 1e-14, 1e-3);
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
      const std::vector<NewShare> news = graph_.share(new_shares(looks_at_all ? graph_.owned() : listed, allowed));
      if (news.empty()) {
        const double earlier = std::exchange(allowed, allowed_residual()); // the largest rank may have grown
        looks_at_all = allowed < 0.99 * earlier;
        if (!looks_at_all) return;
        continue;
      }
      looks_at_all = publish_all(news);
      const bool most_change = 3 * news.size() > graph_.size(); // then new jumps cause no further work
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
  double jump_ = 0;                  // what each vertex gets by jumps
  std::vector<Sender> senders_;      // all vertices
  std::vector<std::uint64_t> sums_;  // of this rank's vertices: what their arcs carry
  std::int64_t mass_ = 0;            // the sum of the ranks
  std::int64_t linked_mass_ = 0;     // of vertices that are not dangling
  std::vector<std::uint64_t> units_; // for pull(): what an arc of weight 1 carries
  Worklist work_;
};

} // namespace

static std::unique_ptr<IncrementalAlgorithm> make_pagerank(const DynamicGraph& graph, const AlgorithmOptions& options) {
  return std::make_unique<IncrementalRanks>(graph, options);
}
extern const IncrementalForm kIncrementalPagerank{GraphView::arcs, {"rank", std::vector<double>()}, make_pagerank};

} // namespace pregel
