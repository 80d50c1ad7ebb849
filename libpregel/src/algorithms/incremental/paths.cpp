// Shortest paths, depths and components after a batch (Vora, Gupta, Xu, "KickStarter", ASPLOS 2017). In all three the
// value of a vertex is the smallest of its own and of what its arcs bring. Insertions only lower values. A deletion may
// take away the reason for one, and then for others: these are reset, and computed again from their neighbours.
//
// A value has a reason if it is the vertex's own, or if an arc brings it from a vertex with a smaller label. A label is
// the value and, against reasons that go in a circle, the length of the path by which it came. No tree is kept, and a
// vertex that has any reason left keeps its value.
#include <bit>
#include <compare>
#include <limits>

#include "incremental_algorithm.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

// Values are words, which order doubles that are not negative as these order themselves.

struct Distances {
  static constexpr auto kNone = std::bit_cast<std::uint64_t>(std::numeric_limits<double>::infinity());
  GlobalId source;
  [[nodiscard]] std::uint64_t own(GlobalId id) const { return id == source ? 0 : kNone; }
  static std::uint64_t along(std::uint64_t value, double weight) {
    return std::bit_cast<std::uint64_t>(std::bit_cast<double>(value) + weight);
  }
};

struct Depths {
  static constexpr std::uint64_t kNone = std::numeric_limits<std::int64_t>::max();
  GlobalId source;
  [[nodiscard]] std::uint64_t own(GlobalId id) const { return id == source ? 0 : kNone; }
  static std::uint64_t along(std::uint64_t value, double /*weight*/) { return value + 1; }
};

struct SmallestIds {
  static constexpr std::uint64_t kNone = number(kNoVertex);
  static std::uint64_t own(GlobalId id) { return number(id); }
  static std::uint64_t along(std::uint64_t value, double /*weight*/) { return value; }
};

template <class Rule>
class IncrementalPaths final : public IncrementalAlgorithm {
 public:
  IncrementalPaths(const DynamicGraph& graph, Rule rule) : IncrementalAlgorithm(graph), rule_(rule) {}

  /// Finds the lengths, by a wave along the arcs that bring the values.
  void begin(Words result) override {
    constexpr std::uint64_t kUnknown = ~std::uint64_t{0};
    labels_.clear();
    work_.resize(graph_.size());
    for (std::uint32_t v = 0; v < graph_.size(); ++v) {
      labels_.push_back({result[v], result[v] == own(v).value ? 0 : kUnknown});
      if (graph_.owns(v) && labels_[v].length == 0 && result[v] != Rule::kNone) work_.add(v);
    }
    spread([&](const Label& from, std::uint32_t v, double weight) {
      if (labels_[v].length == kUnknown && is_reason(from, v, weight)) set(v, {labels_[v].value, from.length + 1});
    });
    if (graph_.on_any_rank(std::ranges::count(labels_, kUnknown, &Label::length) != 0))
      refuse_on_all_ranks("the earlier result is not valid for this graph");
  }

  void update(std::span<const ArcChange> changes) override {
    while (labels_.size() < graph_.size()) labels_.push_back(own(static_cast<std::uint32_t>(labels_.size())));
    graph_.known().fill_new_mirrors([this](std::uint32_t v) { return labels_[v]; },
                                    [this](std::uint32_t v, const Label& label) { labels_[v] = label; });
    work_.resize(graph_.size());
    for (const auto& [u, v, weight, count] : changes)
      if (count < 0 && is_reason(labels_[u], v, weight)) work_.add(v);
    for (const std::uint32_t v : reset_without_reason()) {
      if (own(v).value != Rule::kNone) set(v, own(v));
      graph_.in().for_each(v, [&](std::uint32_t u, double weight) { relax(labels_[u], v, weight); });
    }
    for (const auto& [u, v, weight, count] : changes)
      if (count > 0) relax(labels_[u], v, weight);
    spread([&](const Label& from, std::uint32_t v, double weight) { relax(from, v, weight); });
    core::agree(graph_.comm(), [&] {
      for (const std::uint32_t v : std::exchange(overflowed_, {}))
        if (labels_[v].value == Rule::kNone) throw GraphError("a distance is larger than the largest double");
    });
  }

  [[nodiscard]] Words result() const override {
    return for_owned([&](std::uint32_t v) { return labels_[v].value; });
  }

 private:
  struct Label {
    std::uint64_t value, length;
    friend auto operator<=>(const Label&, const Label&) = default;
  };
  struct Labelled {
    std::uint32_t vertex;
    Label label;
  };

  [[nodiscard]] Label own(std::uint32_t v) const { return {rule_.own(graph_.known().id(v)), 0}; }
  [[nodiscard]] bool is_reason(const Label& from, std::uint32_t v, double weight) const {
    return Rule::along(from.value, weight) == labels_[v].value && from < labels_[v];
  }
  [[nodiscard]] bool has_reason(std::uint32_t v) const {
    if (labels_[v].value == Rule::kNone || labels_[v].value == own(v).value) return true;
    const std::span<const std::uint32_t> sources = graph_.in()[v];
    for (std::size_t i = 0; i < sources.size(); ++i)
      if (is_reason(labels_[sources[i]], v, graph_.in().weight(v, i))) return true;
    return false;
  }
  void set(std::uint32_t v, const Label& label) {
    labels_[v] = label;
    work_.add(v);
  }
  void relax(const Label& from, std::uint32_t v, double weight) {
    if (from.value == Rule::kNone) return;
    const std::uint64_t value = Rule::along(from.value, weight);
    if (value < labels_[v].value) set(v, {value, from.length + 1});
    if (value == Rule::kNone) overflowed_.push_back(v);
  }

  /// From the worklist on. Returns the vertices of this rank that were reset.
  std::vector<std::uint32_t> reset_without_reason() {
    constexpr std::uint32_t kKept = std::numeric_limits<std::uint32_t>::max();
    for (std::vector<std::uint32_t> reset;;) {
      std::vector<std::uint32_t> lost = work_.take();
      graph_.in_parallel(lost.size(), [&](std::size_t i) { lost[i] = has_reason(lost[i]) ? kKept : lost[i]; });
      std::erase(lost, kKept);
      reset.insert(reset.end(), lost.begin(), lost.end());
      const auto news = mention(lost);
      if (!news.any) return reset;
      for (const auto [u] : news.items) {
        const Label from = std::exchange(labels_[u], {Rule::kNone, 0});
        graph_.out().for_each(u, [&](std::uint32_t v, double weight) {
          if (is_reason(from, v, weight)) work_.add(v);
        });
      }
    }
  }

  /// Tells the mirrors the labels on the worklist, and calls visit(label, target, weight) for their arcs, until the lists
  /// stay empty.
  template <class Visit>
  void spread(Visit visit) {
    for (;;) {
      std::vector<Labelled> changed;
      for (const std::uint32_t v : work_.take()) changed.push_back({v, labels_[v]});
      const auto news = graph_.known().tell(std::move(changed));
      if (!news.any) return;
      for (const Labelled& u : news.items) labels_[u.vertex] = u.label;
      for (const Labelled& u : news.items)
        graph_.out().for_each(u.vertex, [&](std::uint32_t v, double weight) { visit(u.label, v, weight); });
    }
  }

  Rule rule_;
  std::vector<Label> labels_; // of the known vertices
  Worklist work_;
  std::vector<std::uint32_t> overflowed_; // vertices to which an arc has brought a sum that is too large
};

} // namespace

static std::unique_ptr<IncrementalAlgorithm> make_sssp(const DynamicGraph& graph, const AlgorithmOptions& options) {
  return std::make_unique<IncrementalPaths<Distances>>(graph, Distances{options.source.value()});
}

static std::unique_ptr<IncrementalAlgorithm> make_bfs(const DynamicGraph& graph, const AlgorithmOptions& options) {
  return std::make_unique<IncrementalPaths<Depths>>(graph, Depths{options.source.value()});
}

static std::unique_ptr<IncrementalAlgorithm> make_wcc(const DynamicGraph& graph, const AlgorithmOptions& /*options*/) {
  return std::make_unique<IncrementalPaths<SmallestIds>>(graph, SmallestIds{});
}
extern const IncrementalForm kIncrementalSssp{GraphView::arcs, {"distance", std::vector<double>()}, make_sssp};
extern const IncrementalForm kIncrementalBfs{GraphView::arcs, {"depth", std::vector<std::int64_t>()}, make_bfs};
extern const IncrementalForm kIncrementalWcc{GraphView::neighbours, {"component", std::vector<GlobalId>()}, make_wcc};

} // namespace pregel
