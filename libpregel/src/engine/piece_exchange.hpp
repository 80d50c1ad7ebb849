// Brings the results of the pieces of a vertex cut (graph/vertex_cut.hpp) to the owners of their hubs. They travel while
// the other vertices compute.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "exchange/route_exchange.hpp"
#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel::detail {

/// Members are called in their order, once in each superstep.
class PieceExchange {
 public:
  /// `run` must outlive this. Collective.
  explicit PieceExchange(UntypedRun& run);

  /// Folds the pieces that this rank holds, on all threads, and starts to send the results. Waits for no other rank.
  void fold_and_send();
  /// Waits for the results for this rank's hubs, also if fold_and_send() has thrown. Returns what was sent. Collective.
  [[nodiscard]] ExchangeVolume wait();
  /// Folds them into UntypedRun::partials. Local.
  void deliver();

 private:
  UntypedRun& run_;
  std::vector<LocalId> blocks_;         // by awaited piece: its place among the partials
  UntypedVector results_;               // by held piece
  std::vector<std::uint8_t> has_value_; // likewise
  VertexSet with_value_;                // the same as a set, unless all have one
  std::optional<ExchangeVolume> sent_;  // in this superstep
  std::vector<std::atomic_flag> locks_; // by block, if there are threads: where no order matters, pieces share one
  RouteExchange hop_;
};

} // namespace pregel::detail
