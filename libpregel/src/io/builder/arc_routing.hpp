// First stage of the graph builder: every input edge becomes one or two arcs, and each arc travels to the owner of its
// target. While all ids are below 2^32 an arc is one 64-bit word; else two.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include "collectives/detail/routed_exchange.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/communicator.hpp"
#include "core/phases.hpp"
#include "core/threads/interruption.hpp"
#include "graph/keys/radix_sort.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/graph/graph_builder.hpp"
#include "shortened_arcs.hpp"

namespace pregel {

struct WideArc {
  std::uint64_t target_id, source_id;
};
struct WideWeightedArc {
  std::uint64_t target_id, source_id;
  double weight;
};

template <class Arc>
concept Compact = requires(const Arc& arc) {
  arc.key;
};
template <class Arc>
concept Weighted = requires(const Arc& arc) {
  arc.weight;
};

/// How the two ends of an arc share the key of a compact arc.
struct ArcPacking {
  unsigned bits; ///< of each end; at most 32

  template <class Arc>
  [[nodiscard]] Arc arc(std::uint64_t target, std::uint64_t source, [[maybe_unused]] double weight) const {
    Arc made;
    if constexpr (Compact<Arc>) {
      made.key = target << bits | source;
    } else {
      made.target_id = target;
      made.source_id = source;
    }
    if constexpr (Weighted<Arc>) made.weight = static_cast<decltype(made.weight)>(weight);
    return made;
  }
  template <class Arc>
  [[nodiscard]] std::uint64_t target(const Arc& arc) const {
    if constexpr (Compact<Arc>)
      return arc.key >> bits;
    else
      return arc.target_id;
  }
  template <class Arc>
  [[nodiscard]] std::uint64_t source(const Arc& arc) const {
    if constexpr (Compact<Arc>)
      return arc.key & ((std::uint64_t{1} << bits) - 1);
    else
      return arc.source_id;
  }
};

/// What the weights of arcs tell.
enum class ArcLabel {
  weight,        ///< of the edge
  direction,     ///< marks of ArcDirection
  signed_weight, ///< SignedWeight
};

/// How edges become arcs.
struct ArcRules {
  bool symmetric; ///< an edge makes arcs both ways; a loop makes one
  ArcLabel label;
  SelfLoops loops;
  ArcPacking packing;
};

/// Some edges of the input, a column for each member, so that the compiler can work on several at once.
struct EdgeBatch {
  static constexpr std::size_t kMost = 256;
  std::array<GlobalId, kMost> sources, targets;
  std::array<double, kMost> weights;
  std::size_t count = 0;

  /// Copies up to `most`, from the edge behind the first `skipped` of `edges` on.
  void read(const EdgeBlocks& edges, std::size_t skipped, std::size_t most) {
    if (!edges.weighted() && count == 0) weights.fill(1); // they stay
    count = edges.peek(skipped, std::min(most, kMost), sources.data(), targets.data(), weights.data());
  }

  /// Calls removed(vertex) for each loop. The order of the others changes.
  template <class Removed>
  void remove_loops(const Removed& removed) {
    std::size_t loops = 0;
    for (std::size_t i = 0; i < count; ++i) loops += sources[i] == targets[i] ? 1U : 0U;
    for (std::size_t i = count; loops != 0 && i-- > 0;) {
      if (sources[i] != targets[i]) continue;
      removed(sources[i]);
      --loops;
      --count;
      sources[i] = sources[count];
      targets[i] = targets[count];
      weights[i] = weights[count];
    }
  }

  /// What the weight of an arc tells of edge i: of the arc along the edge, or `against` it.
  [[nodiscard]] double label_of(std::size_t i, ArcLabel label, bool against) const {
    if (label == ArcLabel::weight) return weights[i];
    if (label == ArcLabel::signed_weight)
      return against ? SignedWeight::against(weights[i]) : SignedWeight::along(weights[i]);
    return against ? ArcDirection::kOut : sources[i] == targets[i] ? ArcDirection::kBoth : ArcDirection::kIn;
  }
};

/// Gets arcs of this rank on the thread whose number it is given.
template <class Arc>
using TakeArcs = std::function<void(int thread, std::span<const Arc>)>;

/// Sends each arc of the input to its target's owner, which takes them as they arrive.
template <class Arc>
class ArcRouter {
 public:
  ArcRouter(const core::Communicator& comm, GraphInput& input, const Partitioner& partitioner, const ArcRules& rules,
            core::ThreadTeam& team, TakeArcs<Arc> take)
      : comm_(comm),
        input_(input),
        partitioner_(partitioner),
        rules_(rules),
        team_(team),
        take_(std::move(take)),
        workers_(static_cast<std::size_t>(team.size())) {}

  /// Dropped loops leave their vertex in `input.vertices`. With `shortens_keys`, the bytes of a key that no id needs do
  /// not travel. Collective.
  void run(bool shortens_keys) {
    constexpr std::size_t kLeastBytesPerRound = std::size_t{4} << 20;
    const auto threads = static_cast<std::size_t>(core::all_reduce_value(comm_, team_.size(), core::Reduce::max));
    const std::size_t per_round = std::max(kLeastBytesPerRound / sizeof(Arc), 2 * kEdgesOfAThread * threads);
    const std::size_t key_bytes = std::max(4U, (2 * rules_.packing.bits + 7) / 8);
    if (Compact<Arc> && shortens_keys && key_bytes < sizeof(std::uint64_t)) {
      if constexpr (Compact<Arc>) route_shortened({key_bytes}, per_round);
    } else {
      collectives::routed_exchange<Arc>(
          comm_, [this](auto&& push) { return produce(push); },
          [this](int, std::span<const Arc> arcs) { receive(arcs); }, per_round);
    }
    core::agree(comm_, [this] { take_arrived(); });
    for (const Worker& worker : workers_)
      input_.vertices.insert(input_.vertices.end(), worker.loops.begin(), worker.loops.end());
  }

 private:
  static constexpr std::size_t kEdgesOfAThread = 32768; // between two meetings of the threads

  struct alignas(128) Worker {
    EdgeBatch edges;
    std::vector<std::vector<Arc>> by_owner;
    std::vector<GlobalId> loops;
  };

  /// Returns whether edges are left.
  template <class Push>
  bool produce(const Push& push) {
    core::interruption_point();
    const std::size_t before = input_.edges.size();
    if (workers_.size() == 1 && comm_.size() > 1)
      push_some(push);
    else
      push_on_all_threads(push);
    core::detail::add_work(before - input_.edges.size());
    return input_.edges.size() != 0;
  }

  void route_shortened(ShortenedArcs<Arc> form, std::size_t per_round) {
    const auto expand = [&](int, std::span<const std::byte> bytes) {
      std::array<Arc, 1024> arcs;
      while (!bytes.empty()) {
        const std::size_t count = std::min(arcs.size(), bytes.size() / form.bytes());
        for (std::size_t i = 0; i < count; ++i) arcs[i] = form.read(&bytes[i * form.bytes()]);
        receive(std::span(arcs).first(count));
        bytes = bytes.subspan(count * form.bytes());
      }
    };
    const auto shorten = [&](collectives::detail::RoutedStage& stage) {
      return produce(typename ShortenedArcs<Arc>::Push{form, stage});
    };
    collectives::detail::route_bytes(comm_, {form.bytes(), 1}, shorten, expand, per_round);
  }

  /// Calls emit(arcs, their targets) for the edges that the worker has read.
  template <class Emit>
  void make_arcs(Worker& worker, const Emit& emit) const {
    EdgeBatch& edges = worker.edges;
    const auto make = [&, rules = rules_](bool against) {
      const auto &targets = against ? edges.sources : edges.targets, &sources = against ? edges.targets : edges.sources;
      std::array<Arc, EdgeBatch::kMost> arcs;
      const std::size_t count = edges.count;
      for (std::size_t i = 0; i < count; ++i)
        arcs[i] = rules.packing.template arc<Arc>(number(targets[i]), number(sources[i]),
                                                  edges.label_of(i, rules.label, against));
      emit(std::span<const Arc>(arcs).first(count), std::span(targets).first(count));
    };
    if (rules_.loops == SelfLoops::drop) edges.remove_loops([&](GlobalId vertex) { worker.loops.push_back(vertex); });
    make(false);
    if (!rules_.symmetric) return;
    edges.remove_loops([](GlobalId) {});
    make(true);
  }

  /// Calls push(owner, arc) for each.
  template <class Push>
  void deal(std::span<const Arc> arcs, std::span<const GlobalId> targets, const Push& push) const {
    std::array<int, EdgeBatch::kMost> owners;
    partitioner_.find_owners(targets, owners.data());
    core::in_batches(
        0, arcs.size(), [&](std::size_t i) { return owners[i]; },
        [&](std::size_t i, int owner) { push(owner, arcs[i]); });
  }

  template <class Push>
  void push_some(const Push& push) {
    Worker& worker = workers_.front();
    worker.edges.read(input_.edges, 0, EdgeBatch::kMost);
    input_.edges.drop(worker.edges.count);
    make_arcs(worker, [&](std::span<const Arc> arcs, std::span<const GlobalId> targets) { deal(arcs, targets, push); });
  }

  /// This rank's own arcs are taken by the thread that has made them.
  template <class Push>
  void push_on_all_threads(const Push& push) {
    const std::size_t batch =
        detail::batch_size(detail::Threshold::routing_batches, input_.edges.size(), kEdgesOfAThread * workers_.size());
    const std::vector<std::size_t> bounds = core::even_bounds(std::min(input_.edges.size(), batch), team_.size());
    team_.run([&](int thread) {
      const auto t = static_cast<std::size_t>(thread);
      Worker& worker = workers_[t];
      worker.by_owner.resize(static_cast<std::size_t>(comm_.size()));
      const auto keep = [&](int owner, const Arc& arc) {
        worker.by_owner[static_cast<std::size_t>(owner)].push_back(arc);
      };
      for (std::size_t next = bounds[t]; next < bounds[t + 1];) {
        worker.edges.read(input_.edges, next, bounds[t + 1] - next);
        next += worker.edges.count;
        make_arcs(worker, [&](std::span<const Arc> arcs, std::span<const GlobalId> targets) {
          comm_.size() == 1 ? take_(thread, arcs) : deal(arcs, targets, keep);
        });
      }
      std::vector<Arc>& own = worker.by_owner[static_cast<std::size_t>(comm_.rank())];
      take_(thread, own);
      own.clear();
    });
    input_.edges.drop(bounds.back());
    for (Worker& worker : workers_) {
      for (int owner = 0; std::vector<Arc> & arcs : worker.by_owner) {
        push.all(owner++, arcs);
        arcs.clear();
      }
    }
  }

  void receive(std::span<const Arc> arcs) {
    if (workers_.size() == 1) return take_(0, arcs);
    arrived_.insert(arrived_.end(), arcs.begin(), arcs.end());
    if (detail::reaches(detail::Threshold::routing_batches, arrived_.size(), kEdgesOfAThread * workers_.size()))
      take_arrived();
  }
  void take_arrived() {
    if (arrived_.empty()) return;
    const std::vector<std::size_t> bounds = core::even_bounds(arrived_.size(), team_.size());
    team_.run([&](int thread) {
      const auto t = static_cast<std::size_t>(thread);
      take_(thread, std::span(arrived_).subspan(bounds[t], bounds[t + 1] - bounds[t]));
    });
    arrived_.clear();
  }

  const core::Communicator& comm_;
  GraphInput& input_;
  const Partitioner& partitioner_;
  ArcRules rules_;
  core::ThreadTeam& team_;
  TakeArcs<Arc> take_;
  std::vector<Worker> workers_; // by thread
  std::vector<Arc> arrived_;    // from other ranks, until there are enough for all threads
};

} // namespace pregel
