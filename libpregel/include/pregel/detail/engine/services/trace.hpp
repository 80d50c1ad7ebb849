// What happened in each superstep, as CSV: --trace (a row a superstep) and --trace-vertices (a row a vertex a
// superstep).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/files/atomic_file.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/engine/aggregators.hpp"

namespace pregel {

/// One vertex at the end of a superstep, after the exchange.
struct VertexTrace {
  GlobalId id{};               ///< of the vertex
  bool active = false;         ///< ran compute
  std::uint64_t delivered = 0; ///< messages that reached it at this barrier
  std::string value;           ///< as text
  std::string woken_by;        ///< the message, or messages joined by ';', that woke it; empty if it was not woken
};

/// This rank's share of what --trace needs to know of a barrier.
struct TraceDetails {
  std::uint64_t delivered = 0;       ///< messages, after combining per sending rank
  std::uint64_t wakeups = 0;         ///< halted vertices that a message woke
  std::vector<VertexTrace> vertices; ///< ascending by id; only if asked for
};

/// Number of different ranks among `senders`, which are sorted by it: with a combiner, what one rank has sent to one
/// target counts once. Local.
[[nodiscard]] std::uint64_t count_distinct(std::vector<int>& senders);

/// Observer of a run on all ranks, whose calls are collective: rank 0 writes.
class TraceWriter final : public RunObserver {
 public:
  /// Opens the files that `options` names. `board` and `traced`, what this rank knows of the superstep that is done,
  /// must outlive it. Collective.
  TraceWriter(const core::Communicator& comm, const RunOptions& options, const AggregatorBoard& board,
              const TraceDetails& traced);
  ~TraceWriter() override;

  void superstep_done(const SuperstepReport& row, const RunReport& report) override;
  /// Renames the files into place.
  void run_ends(const RunReport& report) override;

 private:
  const core::Communicator& comm_;
  const AggregatorBoard& board_;
  const TraceDetails& traced_;
  bool wants_vertices_;
  std::unique_ptr<core::AtomicFile> supersteps_, vertices_; // rank 0
  bool header_written_ = false;
};

/// The shortest form that reads back to the same number; "infinity" for infinities.
[[nodiscard]] std::string trace_text(double x);
[[nodiscard]] std::string trace_text(std::int64_t x);
[[nodiscard]] std::string trace_text(std::uint64_t x);
[[nodiscard]] inline std::string trace_text(GlobalId id) {
  return trace_text(number(id));
}

} // namespace pregel
