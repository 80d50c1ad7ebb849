// Who carries out a collective call of the program: libcollectives, or MPI. All ranks must choose alike, so the choice
// depends only on the calls that a communicator has had, and on times that its ranks have agreed on.
//
// MPI gets all calls until the communicator has done enough to pay for a reducer. Then the two take turns at each kind
// of call for a short trial (trial.hpp), and the faster one keeps that kind until the next trial.
//
// Times must not decide the bits of a result. Where the two may differ in them, as in a sum of reals, a fixed rule gives
// a kind of call to one side from the first call on; until there is a reducer, ours is rank_order.hpp.
#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include <mpi.h>

#include "collectives/all_reduce.hpp"
#include "core/detail/clock.hpp"
#include "device_drivers.hpp"
#include "predefined.hpp"
#include "trial.hpp"

namespace collectives::drop_in {

/// Calls that share a trial.
struct CallKind {
  Collective collective{};
  Kernel kernel{};
  int size_class = 0; ///< bits of the number of bytes
  friend auto operator<=>(const CallKind&, const CallKind&) = default;
};

/// How the side that carries out a call is chosen.
enum class Rule : std::uint8_t { by_trial, mpi, rank_order };

/// The program's buffers in a call.
struct Buffers {
  const void *input, *output;
};

/// From the environment, which must be the same on all ranks.
struct Settings {
  bool always = false, never = false, in_rank_order = false, in_any_order = false, reports = false;
  /// InputError for a value that means nothing. Local.
  [[nodiscard]] static const Settings& get();
};

/// Changes when MPI starts or ends, and when a communicator is freed, whose handle MPI uses again: what a thread has
/// remembered about a handle holds until then.
inline std::atomic<std::uint64_t> generation = 1;

/// While one lives, this thread's calls are those of libcollectives itself, and go to MPI.
class InsideCall {
 public:
  InsideCall() noexcept { ++depth_; }
  ~InsideCall() { --depth_; }
  InsideCall(const InsideCall&) = delete;
  InsideCall& operator=(const InsideCall&) = delete;
  [[nodiscard]] static bool now() noexcept { return depth_ != 0; }

 private:
  static inline thread_local int depth_ = 0;
};

/// Of one communicator, to which it is attached. MPI allows one collective call at a time there, so it needs no lock.
class Dispatcher {
 public:
  /// After MPI_Init; until then, and from MPI_Finalize on, MPI gets all calls. Local.
  static void start();
  /// Null where MPI gets all calls: one rank, intercommunicators, ULFM. Local.
  [[nodiscard]] static Dispatcher* of(MPI_Comm comm);

  /// `bytes`: of the whole vector, not 0. Collective.
  [[nodiscard]] Rule rule_for(const Kernel& kernel, std::size_t bytes);

  /// Calls ours(reducer) or theirs(), which returns MPI's code. `rule` is not Rule::mpi. The reducer is null only for
  /// Rule::rank_order, where there is none that keeps this order. Collective.
  template <class Ours, class Theirs>
  int run(CallKind kind, Rule rule, std::size_t bytes, Buffers buffers, Ours&& ours, Theirs&& theirs) {
    const InsideCall inside;
    Trial& trial = trial_of(kind, rule, bytes);
    const auto carry_out = [&](bool by_us) -> int {
      if (!by_us || (platform().has_devices && any_rank_on_device(buffers))) return theirs();
      ours(rule == Rule::by_trial || shares_memory_ ? reducer_.get() : nullptr);
      trial.count_taken(bytes);
      return MPI_SUCCESS;
    };
    if (!reducer_ || trial.is_decided()) return carry_out(trial.ours_won());
    const bool by_us = trial.begin_call(comm_);
    const core::Stopwatch watch;
    const int code = carry_out(by_us);
    trial.end_call(comm_, watch.seconds(), bytes);
    return code;
  }
  [[nodiscard]] std::size_t ranks() const noexcept { return ranks_; }
  /// That of the latest call; null while there is no reducer. Local.
  [[nodiscard]] Trial* latest_trial() const noexcept { return reducer_ ? latest_trial_ : nullptr; }

 private:
  friend class Registry;

  /// Where the ranks run.
  struct Platform {
    DeviceDrivers drivers;    ///< of this rank
    bool has_devices = false; ///< some rank has a driver
    bool is_one_node = false; ///< which has shared memory
  };

  Dispatcher(MPI_Comm comm, std::size_t ranks) : comm_(comm), ranks_(ranks) {}
  // All collective.
  const Platform& platform() { return platform_ ? *platform_ : platform_.emplace(find_platform()); }
  [[nodiscard]] Platform find_platform() const;
  [[nodiscard]] bool any_rank_on_device(Buffers buffers);
  Trial& trial_of(CallKind kind, Rule rule, std::size_t bytes);
  void make_reducer();

  MPI_Comm comm_;
  std::size_t ranks_;
  bool always_ = Settings::get().always, in_any_order_ = Settings::get().in_any_order;
  std::optional<Platform> platform_;
  std::uint64_t work_ = 0; // in bytes, until there is a reducer
  std::uint64_t name_ = 0; // of the reducer; equal on its ranks
  std::unique_ptr<AllReducer> reducer_;
  bool shares_memory_ = false; // all ranks of the reducer do
  std::map<CallKind, Trial> trials_;
  CallKind latest_kind_{.size_class = -1}; // mostly that of the next call, too
  Trial* latest_trial_ = nullptr;
};

} // namespace collectives::drop_in
