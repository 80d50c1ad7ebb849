// Who watches a training live (the monitor of the programs), and how rank 0 comes to know what the others do.
//
// Workers meet as seldom as their strategy lets them, and watching must not make them meet more often. So each rank
// leaves its numbers in a window at rank 0, a few times a second, and rank 0 looks at what is there: one-sided, as all
// of libps. The numbers of one rank may be of slightly different moments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/detail/mpi/window.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/detail/strategies/training/loss_monitor.hpp"
#include "ps/detail/strategies/training/measurements.hpp"
#include "ps/detail/strategies/training/roles.hpp"

namespace ps {

/// Progress of one rank.
struct RankProgress {
  std::uint64_t gradients = 0;      ///< that its workers have computed since the beginning of the training
  double wait_seconds = 0;          ///< of its workers together, since this launch began to train
  std::uint64_t messages = 0,       ///< as in Measurements
      bytes_pushed = 0,             ///< sent
      bytes_pulled = 0,             ///< received
      resident_bytes = 0;           ///< memory of the process
  std::uint64_t leads = 0,          ///< clock leads recorded
      lead_max = 0;                 ///< largest clock lead, in rounds
  double lead_mean = 0;             ///< mean clock lead, in rounds
  std::uint64_t staleness_seen = 0, ///< gradients whose version staleness was recorded
      staleness_max = 0;            ///< largest version staleness, in updates
  double staleness_mean = 0;        ///< mean version staleness, in updates
  std::uint64_t losses = 0;         ///< points of the curve; only the rank that evaluates the loss has any
  LossPoint loss{};                 ///< the last of them
};

/// Receives the progress of a training run while it goes on. All functions are local.
class TrainingObserver {
 public:
  virtual ~TrainingObserver() = default;
  /// Training begins, or goes on behind a checkpoint, with the curve so far. On every rank.
  virtual void begin(const std::vector<LossPoint>& curve, std::optional<std::uint64_t> resumed_from) = 0;
  /// What the ranks have done. On rank 0, a few times a second.
  virtual void progress(std::span<const RankProgress> ranks) = 0;
  /// A checkpoint has been written. On every rank.
  virtual void checkpoint(std::uint64_t step, std::uint64_t bytes, double seconds) = 0;
  /// Ranks have died, and the survivors go on from `step`; `line` describes it. On every rank.
  virtual void recovered([[maybe_unused]] std::uint64_t step, [[maybe_unused]] const std::string& line) {}
  /// Training is over; the whole curve. On every rank.
  virtual void trained(const std::vector<LossPoint>& curve) = 0;
};

/// The window at rank 0 in which all ranks leave their progress. Construction and destruction are collective, all else
/// is local.
class ProgressBoard {
 public:
  /// Reports from `measured` and `curve`, which must outlive it, to `observer`.
  ProgressBoard(const core::Communicator& comm, const Roles& roles, const Measurements& measured,
                const std::vector<LossPoint>& curve, TrainingObserver& observer, core::WindowUse use);

  /// Training begins. Each worker has `done` gradients from before; of what `measured` counts now, nothing is this
  /// rank's own.
  void begin(std::uint64_t done);
  /// To be called often: costs a look at the clock, except a few times a second.
  void pulse() {
    if (since_post_.seconds() > kBetweenPosts) post_and_tell();
  }
  /// Writes this rank's progress to the window at once; rank 0 also passes that of all ranks to the observer.
  void post_and_tell();
  /// The same, but returns only when rank 0 has it.
  void post_last();

 private:
  static constexpr double kBetweenPosts = 0.2;

  [[nodiscard]] RankProgress mine() const;
  [[nodiscard]] double waited() const;

  int rank_;
  std::size_t ranks_;
  std::vector<std::size_t> workers_; // this rank's
  const Measurements& measured_;
  const std::vector<LossPoint>& curve_;
  TrainingObserver& observer_;
  core::Window<std::int64_t> window_;
  core::Stopwatch since_post_;
  std::uint64_t done_before_ = 0, counted_before_ = 0;
  double waited_before_ = 0;
};

} // namespace ps
