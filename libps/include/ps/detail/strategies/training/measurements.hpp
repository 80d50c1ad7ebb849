// What a run measures of itself while it trains: how stale gradients were, who waited, what was sent.
//
// Staleness is taken twice. The clock lead c_i - min c of a worker when it pulls is what stale synchronous parallel
// bounds. The version staleness of a gradient is the number of updates between the pull of the parameters that it was
// computed from and its own application; it is what a convergence proof sees, and is larger.
//
// A message is a pull, a push, or what goes to one neighbour, however many servers it touches: synchronous training
// sends two for each gradient.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/mpi/communicator.hpp"

namespace ps {

/// How often each small number was seen. What is beyond the last slot is counted in it. All functions are local.
class Histogram {
 public:
  /// Counts `value`, `times` times.
  void add(std::uint64_t value, std::uint64_t times = 1);
  /// Numbers added in all.
  [[nodiscard]] std::uint64_t count() const noexcept;
  /// The largest number added, at most 65535; 0 if there is none.
  [[nodiscard]] std::uint64_t max() const noexcept { return slots_.empty() ? 0 : slots_.size() - 1; }
  /// 0 if nothing was added.
  [[nodiscard]] double mean() const noexcept;
  /// Element v counts how often v was added.
  [[nodiscard]] const std::vector<std::uint64_t>& slots() const noexcept { return slots_; }
  /// Adds all numbers of `other`.
  void merge(const Histogram& other);
  /// {mean, max, histogram: [times of 0, of 1, …]}.
  [[nodiscard]] nlohmann::json to_json() const;
  /// The inverse of to_json(). Throws nlohmann::json::exception when `json` has another structure.
  [[nodiscard]] static Histogram from_json(const nlohmann::json& json);

 private:
  std::vector<std::uint64_t> slots_; // the last one is not zero
};

/// Counts, times and staleness of one rank, or of several together. All functions are local.
struct Measurements {
  /// All zero. `workers`: of all ranks.
  explicit Measurements(std::size_t workers) : wait_seconds(workers) {}

  Histogram clock_lead,               ///< rounds by which a worker was ahead of the slowest when it pulled
      version_staleness;              ///< updates between the pull for a gradient and its application
  std::vector<double> wait_seconds;   ///< of each worker, for other workers, a server, or a neighbour
  std::uint64_t gradients = 0,        ///< computed
      messages = 0,                   ///< pulls, pushes and exchanges with a neighbour
      bytes_pushed = 0,               ///< sent
      bytes_pulled = 0;               ///< received
  std::uint64_t bytes_replicated = 0, ///< sent by servers to replicas
      bytes_overlapped = 0,           ///< of a compressed all-reduce: sent before the backward pass had ended
      dropped_gradients = 0,          ///< pushes that came too late for their round
      evictions = 0;                  ///< times that a silent worker has left the clock set
  std::uint64_t round_trips = 0, ///< waits for the answers of servers on other ranks; those of one request count once
      flushes = 0,               ///< waits for one-sided calls to other ranks
      bytes_sent = 0;            ///< all that MPI was asked to move between ranks, with keys, clocks and evaluations

  /// Adds those of another rank or run with the same number of workers.
  void add(const Measurements& other);
  /// An object with a key for each member, and the sum of `wait_seconds`.
  [[nodiscard]] nlohmann::json to_json() const;
  /// The inverse of to_json(). Throws nlohmann::json::exception when `json` has another structure.
  [[nodiscard]] static Measurements from_json(const nlohmann::json& json);
};

/// The measurements of all ranks together, on every rank. Collective.
[[nodiscard]] Measurements gather(const core::Communicator& comm, const Measurements& mine);

} // namespace ps
