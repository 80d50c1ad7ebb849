// Strongly connected components: the largest sets in which every vertex reaches every other. Each superstep finds whole
// components and takes them out (after the multistep method: Slota, Rajamanickam, Madduri, "BFS and coloring-based
// parallel algorithms for strongly connected components", IPDPS 2014):
//   0  trim    a vertex without an arc in, or without one out, is a component of its own
//   1  pivot   what the vertex with most arcs reaches and what reaches it meet in its component, which in most graphs
//              is the giant one (Fleischer, Hendrickson, Pinar, 2000); if it is not, random pivots get a few tries
//   2  local   each rank runs Tarjan's algorithm on its part (tarjan.cpp); on one rank this ends the run
//   3+ colour  after trimming to the end, every vertex learns the largest random key among those that reach it. One
//              whose own key that is, a root, is a pivot among the vertices of its colour (Orzan, 2004)
//
// Arcs between two colours are in no component, and later rounds ignore them. So the colours divide the graph as the
// pivots of quicksort divide a list, and a chain of n components takes O(log n) rounds.
#include <algorithm>
#include <bit>
#include <memory>
#include <optional>

#include "algorithms/kernel_support.hpp"
#include "core/random.hpp"
#include "pregel/part/part_program.hpp"
#include "remainder.hpp"

namespace pregel {
namespace {

class StrongComponents final : public PartProgram {
 public:
  explicit StrongComponents(const DistributedGraph& graph) : graph_(graph), components_(graph.local_count, kNoVertex) {}

  /// A run that was cut short leaves each undecided vertex a component of its own.
  [[nodiscard]] GlobalId component_of(std::size_t v) const { return std::min(components_[v], graph_.slot_ids[v]); }

 private:
  void declare(PartState& state) override {
    leaving_ = state.aggregators.count("leaving");
    largest_arcs_ = state.aggregators.max<std::uint64_t>("largest_arcs");
    smallest_pivot_ = state.aggregators.min<std::uint64_t>("smallest_pivot");
    state.accepts_message_logs = true;
  }

  void step(GraphPart& part) override {
    if (!rest_) rest_ = std::make_unique<Remainder>(part, components_);
    const std::size_t before = rest_->live.size();
    switch (part.superstep()) {
      case 0: trim_while_it_pays(); break;
      case 1: take_pivots(part); break;
      case 2: search_while_it_pays(part); break;
      default: colour(part);
    }
    if (before != rest_->live.size()) part.context().aggregate(leaving_, before - rest_->live.size());
    bool has_work = true;
    if (part.superstep() != 0) has_work = part.reduce(rest_->live.size(), core::Reduce::max) != 0;
    part.continue_if(has_work);
  }

  /// kNoVertex for a live vertex.
  [[nodiscard]] GlobalId known_component_of(std::size_t v) const {
    return rest_->states[v] == 0 ? component_of(v) : kNoVertex;
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    for (std::size_t v = 0; v < components_.size(); ++v) components_[v] = known_component_of(v);
    return save_values(graph_, elements_at(components_.data()));
  }

  void restore(GraphPart& part, const core::checkpoint::Part& tables) override {
    const bool is_old = core::checkpoint::require_table(tables, "vertices").has("last_computed");
    if (part.reduce(is_old ? 1 : 0, core::Reduce::max) != 0)
      restore_version_1(part, tables);
    else
      load_values(tables, graph_, elements_at(components_.data()));
    rest_ = std::make_unique<Remainder>(part, components_);
  }

  /// That vertex program named a component by a key, which it had made from the id of any member.
  void restore_version_1(GraphPart& part, const core::checkpoint::Part& tables) {
    struct Value {
      std::uint64_t key;
      std::uint32_t in, out, marks;
    };
    constexpr std::uint32_t kDecided = 4;
    std::vector<Value> values(graph_.local_count);
    load_values(tables, graph_, elements_at(values.data()));
    std::vector<std::uint32_t> decided;
    for (std::uint32_t v = 0; v < graph_.local_count; ++v) {
      if ((values[v].marks & kDecided) == 0) continue;
      components_[v] = GlobalId{core::unmix64(values[v].key + core::mix64(number(kNoVertex)) + 1)};
      decided.push_back(v);
    }
    name_by_smallest_ids(part, decided);
  }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending) {
      const GlobalId component = known_component_of(index(v));
      details.vertices.push_back({graph_.id_of(v), true, 0, component == kNoVertex ? "?" : trace_text(component), ""});
    }
  }

  void trim_while_it_pays() {
    constexpr std::uint64_t kWorthAnother = 6;                 // a sweep has removed one in so many vertices
    const auto next = [](std::uint8_t state, unsigned heard) { // without a branch, which could not be predicted
      return state & -unsigned{heard == Remainder::kLive};
    };
    for (std::uint64_t left = graph_.vertex_count; left != 0;) {
      const std::uint64_t removed = rest_->sweep(Remainder::kLive, next).changed;
      rest_->drop_decided();
      if (removed * kWorthAnother < std::exchange(left, left - removed)) return;
    }
  }

  /// A component that one rank decides is no longer outside for the others.
  void search_while_it_pays(GraphPart& part) {
    for (std::size_t before = 0, left = part.reduce(rest_->live.size(), core::Reduce::sum);
         left != 0 && (before == 0 || 3 * left < 2 * before);) {
      take_local_components(*rest_);
      part.update_mirrors(rest_->states);
      before = std::exchange(left, part.reduce(rest_->live.size(), core::Reduce::sum));
    }
  }

  /// kNoVertex if no vertex is live.
  GlobalId choose_pivot(GraphPart& part) {
    std::uint64_t most = 0, smallest = number(kNoVertex);
    for (const std::uint32_t v : rest_->live) most = std::max(most, graph_.in_arcs.length(v));
    most = part.reduce(most, core::Reduce::max);
    for (const std::uint32_t v : rest_->live)
      if (graph_.in_arcs.length(v) == most) smallest = std::min(smallest, number(graph_.slot_ids[v]));
    part.context().aggregate(largest_arcs_, most);
    if (smallest != number(kNoVertex)) part.context().aggregate(smallest_pivot_, smallest);
    return GlobalId{part.reduce(smallest, core::Reduce::min)};
  }

  /// A live vertex at the end of a random arc. Collective.
  GlobalId draw_pivot(GraphPart& part, std::uint64_t draw) {
    const auto key_of = [&](std::uint32_t v) { // the smallest is at each vertex about as often as that has arcs
      return core::mix64(number(graph_.slot_ids[v]) + core::mix64(draw)) / (graph_.in_arcs.length(v) + 1);
    };
    std::pair<std::uint64_t, GlobalId> least{~std::uint64_t{0}, kNoVertex};
    for (const std::uint32_t v : rest_->live) least = std::min(least, {key_of(v), graph_.slot_ids[v]});
    const bool is_here = part.reduce(least.first, core::Reduce::min) == least.first;
    return GlobalId{part.reduce(number(is_here ? least.second : kNoVertex), core::Reduce::min)};
  }

  /// Collective.
  std::uint64_t live_arcs(GraphPart& part) {
    std::uint64_t arcs = 0;
    for (const std::uint32_t v : rest_->live) arcs += graph_.in_arcs.length(v);
    return part.reduce(arcs, core::Reduce::sum);
  }

  /// While most arcs are left, a giant component may be.
  void take_pivots(GraphPart& part) {
    constexpr std::uint64_t kMostDraws = 2;
    take_component_of(part, choose_pivot(part));
    for (std::uint64_t draw = 0; draw < kMostDraws && 2 * live_arcs(part) > graph_.arc_count; ++draw)
      take_component_of(part, draw_pivot(part, draw));
  }

  void take_component_of(GraphPart& part, GlobalId pivot) {
    Remainder& rest = *rest_;
    mark_from_pivot(rest, pivot);
    const std::uint8_t* const states = rest.states.data();
    const auto is_found = [=](std::uint32_t slot) { return (states[slot] & Remainder::kFound) == Remainder::kFound; };
    GlobalId smallest = kNoVertex;
    for (const std::uint32_t v : rest.live)
      if (is_found(v)) smallest = std::min(smallest, graph_.slot_ids[v]);
    smallest = GlobalId{part.reduce(number(smallest), core::Reduce::min)};
    for (const std::uint32_t v : rest.live)
      if (is_found(v)) components_[v] = smallest;
    take_found();
  }

  /// Mirrors know their marks, and need no message.
  void take_found() {
    for (std::uint8_t& state : rest_->states)
      state = (state & Remainder::kFound) == Remainder::kFound ? 0 : state & Remainder::kLive;
    rest_->drop_decided();
  }

  /// Whether two slots had the same colour in the round before.
  [[nodiscard]] bool are_grouped(std::uint32_t a, std::uint32_t b) const {
    return groups_.empty() || groups_[a] == groups_[b];
  }

  /// Trims within each colour, by counting the arcs that are left.
  void trim_to_the_end(GraphPart& part) {
    Remainder& rest = *rest_;
    std::uint8_t* const states = rest.states.data();
    part.for_blocks(rest.live.size(), Remainder::kBlock, [&](int, std::size_t begin, std::size_t end) {
      const ArcMarks marks(graph_.in_arcs.weights);
      for (const std::uint32_t v : std::span(rest.live).subspan(begin, end - begin)) {
        Degrees degrees{};
        for (std::uint64_t a = graph_.in_arcs.offsets[v]; a < graph_.in_arcs.offsets[v + std::size_t{1}]; ++a) {
          const std::uint32_t other = index(graph_.in_arcs.entries[a]);
          const unsigned mark = marks[a] & states[other] >> 2 & (are_grouped(other, v) ? ArcMarks::kBoth : 0);
          degrees = {degrees.in + (mark & ArcMarks::kIn), degrees.out + mark / ArcMarks::kOut};
        }
        degrees_[v] = degrees;
      }
    });
    const auto leaves = [&](std::uint32_t v) {
      if (degrees_[v].in == 0 || degrees_[v].out == 0) states[v] = 0;
      return states[v] == 0;
    };
    std::vector<std::uint32_t> gone;
    std::ranges::copy_if(rest.live, std::back_inserter(gone), leaves);
    rest.spread(std::move(gone), ArcMarks::kBoth, rest.states, [&](std::uint32_t from, std::uint32_t v, unsigned mark) {
      if (states[v] == 0 || !are_grouped(from, v)) return false;
      degrees_[v] = {degrees_[v].in - (mark & ArcMarks::kIn), degrees_[v].out - mark / ArcMarks::kOut};
      return leaves(v);
    });
    rest.drop_decided();
  }

  /// Gives each vertex the largest key that reaches it, and returns the local roots. Large keys start first, four times
  /// as many in each wave, so a vertex changes its colour O(1) times and not O(log n) times.
  std::vector<std::uint32_t> spread_colours(const auto& key_of) {
    std::vector<std::vector<std::uint32_t>> waves(std::bit_width(graph_.vertex_count) / 2 + 1);
    const auto enrol = [&](std::uint32_t slot) {
      colours_[slot] = key_of(slot);
      waves[std::min(static_cast<std::size_t>(std::countl_one(colours_[slot])) / 2, waves.size() - 1)].push_back(slot);
    };
    std::ranges::for_each(rest_->live, enrol);
    for (std::uint32_t mirror = graph_.local_count; mirror < graph_.slot_count(); ++mirror)
      if (rest_->states[mirror] != 0) enrol(mirror);
    std::vector<std::uint32_t> roots;
    for (; !waves.empty(); waves.pop_back()) {
      std::vector<std::uint32_t>& wave = waves.back();
      const auto is_no_root = [&](std::uint32_t slot) {
        return slot >= graph_.local_count || colours_[slot] != key_of(slot);
      };
      std::erase_if(wave, [&](std::uint32_t slot) { return colours_[slot] != key_of(slot); });
      rest_->spread(wave, ArcMarks::kIn, colours_, [this](std::uint32_t from, std::uint32_t v, unsigned) {
        if (colours_[from] <= colours_[v] || !are_grouped(from, v)) return false;
        colours_[v] = colours_[from];
        return true;
      });
      std::ranges::remove_copy_if(wave, std::back_inserter(roots), is_no_root);
    }
    return roots;
  }

  void colour(GraphPart& part) {
    Remainder& rest = *rest_;
    std::uint8_t* const states = rest.states.data();
    colours_.resize(graph_.slot_count());
    degrees_.resize(graph_.local_count);
    trim_to_the_end(part);

    const std::uint64_t salt = core::mix64(part.superstep());
    const auto key_of = [&](std::uint32_t slot) { return core::mix64(number(graph_.slot_ids[slot]) + salt); };
    std::vector<std::uint32_t> changed = spread_colours(key_of);
    for (const std::uint32_t root : changed) states[root] |= Remainder::kFound;
    rest.spread(changed, ArcMarks::kOut, rest.states, [&](std::uint32_t from, std::uint32_t v, unsigned) {
      if (states[v] != Remainder::kLive || colours_[from] != colours_[v]) return false;
      states[v] |= Remainder::kFound;
      return true;
    });

    changed.clear();
    std::ranges::copy_if(rest.live, std::back_inserter(changed),
                         [=](std::uint32_t v) { return states[v] != Remainder::kLive; });
    for (const std::uint32_t v : changed) components_[v] = GlobalId{core::unmix64(colours_[v]) - salt};
    name_by_smallest_ids(part, changed);
    take_found();
    groups_.swap(colours_);
  }

  /// The components of `members` are named by one of their vertices, which is a member too on its own rank.
  void name_by_smallest_ids(GraphPart& part, std::span<const std::uint32_t> members) {
    std::vector<GlobalId> roots; // one for each run of members, which spares the owner of a giant component
    std::vector<Edge> offers;    // from a root to a smaller id
    std::vector<std::uint32_t> run_of_member;
    for (const std::uint32_t v : members) {
      if (roots.empty() || roots.back() != components_[v]) {
        roots.push_back(components_[v]);
        offers.push_back({components_[v], components_[v]});
      }
      offers.back().target = std::min(offers.back().target, graph_.slot_ids[v]);
      run_of_member.push_back(static_cast<std::uint32_t>(roots.size() - 1));
    }
    std::erase_if(offers, [](const Edge& offer) { return offer.source == offer.target; });
    part.deliver(offers, &Edge::source, [&](std::span<const Edge> arrived) {
      for_each_local(graph_, arrived, std::mem_fn(&Edge::source), [&](const Edge& offer, std::uint32_t root) {
        components_[root] = std::min(components_[root], offer.target);
      });
    });
    const std::vector<GlobalId> names = part.ask(roots, [this](std::uint32_t root) { return components_[root]; });
    for (std::size_t i = 0; i < members.size(); ++i) components_[members[i]] = names[run_of_member[i]];
  }

  struct Degrees {
    std::uint32_t in, out;
  };

  const DistributedGraph& graph_;
  core::HugeVector<GlobalId> components_; // by local vertex; kNoVertex while it is live, or if it is alone
  std::unique_ptr<Remainder> rest_;
  core::HugeVector<std::uint64_t> colours_, groups_; // by slot: of this round, and of the one before if there was one
  core::UntouchedVector<Degrees> degrees_;           // by local vertex
  CountAggregator leaving_{};
  MaxAggregator<std::uint64_t> largest_arcs_{};
  MinAggregator<std::uint64_t> smallest_pivot_{};
};

} // namespace

static AlgorithmRun run_scc(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& /*options*/,
                            const RunOptions& run_options) {
  require_directions_alone(graph, "scc");
  StrongComponents program(graph);
  RunReport report = run_part_program(program, graph, team, run_options);
  const auto component = [&](LocalId v) { return program.component_of(index(v)); };
  return {std::move(report),
          table_of(ids_on_threads(graph, team), NamedColumn{"component", rows_on_threads(graph, team, component)})};
}

Algorithm scc_algorithm() {
  return {.name = "scc",
          .summary = "strongly connected components, named by their smallest id",
          .variants = {{.by_part = true}},
          .capabilities = {.combines = true, .ignores = {"layout", "log-messages"}},
          .meaning = {.result = ResultKind::groups, .accuracy = Accuracy::exact},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .directions = true, .simple = true}),
          .run = run_scc,
          .state_version = 2};
}

} // namespace pregel
