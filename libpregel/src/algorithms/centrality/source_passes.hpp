// What the kernels that search from many sources share. A pass searches from as many sources as it has lanes. Threads take
// whole lanes, and all lanes share each exchange. Checkpoints lie between passes, so they hold no search.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/part/mailbox.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

inline constexpr double kEndless = std::numeric_limits<double>::infinity();

/// The sources of a run; each rank knows its own.
struct Sources {
  /// `chosen` is the same on all ranks; none stands for all vertices. Collective.
  Sources(const DistributedGraph& graph, std::span<const GlobalId> chosen);
  /// Keeps so many of them, drawn without replacement by the seed. Collective.
  void draw(const DistributedGraph& graph, std::uint64_t samples, std::uint64_t seed);

  std::vector<GlobalId> own;           ///< ascending
  std::vector<std::uint8_t> is_source; ///< by local vertex
  std::uint64_t count = 0;             ///< of all ranks
};

/// Gives all sources to pass(), those of a weakly connected component in ascending order. If they are many, those of one
/// component follow each other, so that their searches overlap.
class SourcePasses : public PartProgram {
 protected:
  explicit SourcePasses(const Sources& sources) : sources_(sources) {}
  void declare(PartState& state) override {
    state.keep(next_.component);
    state.keep(next_.id);
  }
  /// Returns the number of lanes, the same on all ranks. Collective.
  virtual std::size_t prepare(GraphPart& part) = 0;
  /// Returns the number of arcs that this rank has looked at. Collective.
  virtual std::uint64_t pass(GraphPart& part, std::span<const GlobalId> sources) = 0;

  const Sources& sources_;

 private:
  struct Turn {
    std::uint64_t component = 0, id = 0;
    friend auto operator<=>(const Turn&, const Turn&) = default;
  };

  void step(GraphPart& part) final;
  void order_sources(GraphPart& part);

  std::size_t lanes_ = 0;
  std::vector<Turn> turns_; // of this rank's sources, ascending
  Turn next_;
};

/// How the lanes of a pass are grouped.
struct LanePlan {
  std::size_t groups, width;
  bool is_shared = false; ///< all threads work on the one group
};
/// What limits them.
struct LaneLimits {
  std::size_t width;  ///< of a group
  std::size_t groups; ///< of a thread, where they share exchanges; else at most 4
  std::uint64_t room; ///< for the lanes times the slots of all ranks, so that more ranks need less memory each
  std::size_t least_width = 1;
  double lane_bytes = 0;   ///< for each slot
  double group_bytes = 68; ///< likewise
  double arc_bytes = 0;    ///< of a group, for each arc
  bool can_share = false;  ///< threads can work on one group together
};
/// LaneLimits::room for `lanes` on one rank, and for more in a small graph. Local.
[[nodiscard]] inline std::uint64_t room_for_lanes(std::uint64_t vertices, std::uint64_t least, std::uint64_t lanes) {
  return std::max(least, lanes * (vertices + 1));
}
/// There is at least a group for each thread, if the sources and the memory suffice. Where that takes much more memory than
/// one thread would, the threads share a group if they can. Collective.
[[nodiscard]] LanePlan plan_lanes(GraphPart& part, std::uint64_t sources, const LaneLimits& limits);
/// What the lanes of that plan take where memory is ample. Local.
[[nodiscard]] double bytes_of_lanes(const GraphShare& share, std::uint64_t sources, const LaneLimits& limits);

/// Calls advance(group, lowest) for all groups, with an exchange of `mail` between two rounds. It returns the lowest key
/// of the work that it has left or sent, or kEndless. `lowest` is the least of these in the last round, at first 0. A
/// graph without mirrors needs one round. Collective.
template <class Mail, class Advance>
void run_rounds(GraphPart& part, std::size_t groups, Mail& mail, const Advance& advance) {
  const bool is_alone = part.graph().plan.mirrors_everywhere == 0;
  std::vector<double> keys(groups);
  const auto advance_all = [&](double lowest) {
    part.for_blocks(groups, 1, [&](int, std::size_t group, std::size_t) {
      double key = advance(group, lowest);
      while (is_alone && key != kEndless) key = advance(group, key);
      keys[group] = key;
    });
    return std::bit_cast<std::uint64_t>(std::ranges::min(keys) + 0.0); // in the order of keys, which are not negative
  };
  if (is_alone) {
    (void)advance_all(0);
    return;
  }
  part.together([&] {
    for (double lowest = 0; lowest != kEndless;)
      lowest = std::bit_cast<double>(mail.exchange_after(part, [&] { return advance_all(lowest); }));
  });
}

/// The arcs that searches follow. A directed graph that was built with GraphNeeds::directions is taken apart.
class SearchArcs {
 public:
  /// Local.
  SearchArcs(const DistributedGraph& graph, bool has_directions);
  SearchArcs(const SearchArcs&) = delete;
  SearchArcs& operator=(const SearchArcs&) = delete;

 private:
  Rows<Slot> own_in_, own_out_;
  Rows<LocalId> own_onward_;

 public:
  const DistributedGraph& graph;
  const Rows<Slot>& in;        ///< by local vertex, ascending by id
  const Rows<Slot>& out;       ///< the same; of a directed graph only with `has_directions`
  const Rows<LocalId>& onward; ///< by slot: the local vertices that it leads to
};

} // namespace pregel
