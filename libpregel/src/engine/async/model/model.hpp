// The textbook's comparison of synchronous and asynchronous PageRank: as a discrete-event model, and on real ranks.
//
// One recomputation of a vertex takes one unit of time, that of a straggler several. Synchronous: Jacobi supersteps;
// vertex v is on worker v mod P, and a superstep takes as long as the largest load. Asynchronous: P cores serve one
// queue, which at first has all vertices in ascending order. A vertex's new value is computed when it finishes, from the
// values of that moment; if it has changed by more than a threshold, the out-neighbours that are not queued are
// appended. Equal finishing times go by order of starting. Both end when no rank is further from the exact one than a
// target.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace pregel {

/// Source and target of directed edges between vertices 0 .. n-1. Their order is that in which neighbours are queued.
using ModelEdges = std::vector<std::pair<std::uint32_t, std::uint32_t>>;
/// The textbook's small world: a ring of 60 vertices with 40 shortcuts. Local.
[[nodiscard]] ModelEdges textbook_small_world();

/// The inputs; the defaults are the textbook's.
struct ModelOptions {
  ModelEdges edges = textbook_small_world(); ///< at least one
  std::uint32_t workers = 4;                 ///< of the model; real ranks are as many as there are
  double damping = 0.85;                     ///< below 1
  double target = 1e-4;                      ///< largest error of a rank at the end
  double threshold = 1e-7;                   ///< a larger change queues the neighbours
  std::uint64_t check_every = 5;             ///< asynchronous: recomputations between two looks at the error
  double straggler_cost = 6;                 ///< units of time
  std::optional<std::uint32_t> hot{};        ///< a straggler; nothing: the last of the largest in-degree
  std::optional<std::uint32_t> peripheral{}; ///< another; nothing: the first of the smallest in-degree
};

/// One case of the comparison.
struct ModelRow {
  std::string mode;                 ///< "sync", the name of a Mode, or "async, LIFO"
  std::string straggler;            ///< "none", "hot", "peripheral" or "rank 1"
  double time = 0;                  ///< in units
  std::uint64_t recomputations = 0; ///< until then
  std::uint64_t rounds = 0;         ///< of "sync"
  bool reached = false;             ///< false: the run ended, or was given up, before the target
};

/// The seven rows of the model. A case is given up after 10^7 recomputations. InputError for a graph without edges or
/// with ids from 10^6 on, a straggler that is no vertex, and other inputs out of their range. Local.
[[nodiscard]] std::vector<ModelRow> model_table(const ModelOptions& options);

/// The same rows from Engine and AsyncEngine on the ranks of `comm`, with a vertex program that sleeps `unit_seconds`
/// for each unit. Each rank has its own worklist. The error is found afterwards, from the times of all updates. The same
/// errors. Collective.
[[nodiscard]] std::vector<ModelRow> measured_table(const core::Communicator& comm, const ModelOptions& options,
                                                   double unit_seconds);
/// As measured_table(), but a row for each mode, while all vertices of rank 1 take `slowness` times as long. InputError
/// on a single rank. Collective.
[[nodiscard]] std::vector<ModelRow> measured_modes(const core::Communicator& comm, const ModelOptions& options,
                                                   double unit_seconds, double slowness);

} // namespace pregel
