// One running collective: what it works on, where it waits, and how long it has been waiting.
#pragma once

#include <algorithm>
#include <chrono>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "core/mpi/shared_board.hpp"
#include "core/mpi/waiting.hpp"
#include "reduction.hpp"
#include "task.hpp"

namespace collectives::detail {

using core::Note;

class NodeMemory;    // node_memory.hpp
struct AcrossNodes;  // nodes.hpp
struct AlgorithmRow; // algorithms/table.hpp

/// The collectives in their order, and one more.
enum class Kind : std::uint8_t { all_reduce, reduce_scatter, all_gather, broadcast, all_to_all, all_reduce_many };
static_assert(static_cast<std::size_t>(Kind::all_reduce_many) == kCollectives.size());

[[nodiscard]] constexpr Collective collective_of(Kind kind) noexcept {
  return kind == Kind::all_reduce_many ? Collective::all_reduce : static_cast<Collective>(kind);
}
/// False for calls that only copy.
[[nodiscard]] constexpr bool reduces(Kind kind) noexcept {
  return traits_of(collective_of(kind)).reduces;
}

/// What a waiting call needs from its reducer.
class Surroundings {
 public:
  virtual ~Surroundings() = default;
  /// Lets MPI and the reducer's other calls advance.
  virtual void move_on(Call& waiting) = 0;
  /// Whether other calls need move_on().
  [[nodiscard]] virtual bool has_background_calls() const noexcept = 0;
  /// After how long move_on() is due again.
  [[nodiscard]] virtual std::chrono::microseconds longest_sleep() const noexcept = 0;
  /// The wait takes long: informs the others that this rank is there, and what it has called.
  virtual void announce(const Call& waiting) = 0;
  /// The time-out is over, and these ranks (numbers in the reducer) have not been heard of: throws SilentRankError.
  [[noreturn]] virtual void give_up(const Call& waiting, std::vector<int> missing) = 0;

  double timeout_seconds = 0; ///< 0: none
  int threads_on_node = 1;    ///< ranks that wait for each other on this machine
  /// Whether the program may have long messages under way. MPI advances them by a few fragments each time it is polled.
  bool polls_in_long_waits = false;
};

/// For conditions whose end wakes no thread, as messages of MPI: a sleep of at most 50 microseconds. Local.
inline void nap(std::chrono::microseconds longest) noexcept {
  constexpr std::chrono::microseconds kNap{50};
  std::this_thread::sleep_for(std::min(longest, kNap));
}

/// Waits politely (core/mpi/waiting.hpp) and watches the clock, which it looks at only when the core was given
/// away. What counts is time spent looking: of a pause between two looks (the process was stopped, or the owner of a
/// background call did something else) at most a second.
class TimedWait {
 public:
  /// `looks_are_free`: a look only reads memory, and no other rank of the node has been seen on this core.
  void begin(bool looks_are_free) noexcept {
    // Free looks go on for several times as long as a yield takes in a virtual machine, 1 to 2 microseconds. With fewer,
    // a rank that has yielded comes late to the next meeting, at which the other one yields, and so on.
    constexpr unsigned kLooksBeforeYield = 10, kFreeLooksBeforeYield = 400, kFreeLooksBeforeSleep = 1000;
    wait_ = looks_are_free ? core::PoliteWait(kFreeLooksBeforeYield, kFreeLooksBeforeSleep)
                           : core::PoliteWait(kLooksBeforeYield, 0);
    waited_ = {};
    timing_ = false;
    announced_ = false;
  }
  /// After a look in vain of a blocking call.
  template <class Condition>
  void look_again(Call& call, Surroundings& around, Condition& condition) {
    // A rank may wait for a message that this rank has promised: now and then MPI must be let in.
    const auto progress = [&] {
      around.move_on(call);
      check_time(call, around, condition);
    };
    if (polls(around)) return progress();
    const auto sleep = [&] {
      if (around.polls_in_long_waits && !timing_) check_time(call, around, condition); // the first sleep counts
      if (!polls(around)) condition.sleep(around.longest_sleep());
    };
    wait_.pause(sleep, progress);
  }
  /// After a look in vain of a background call.
  template <class Condition>
  void looked(Call& call, Surroundings& around, Condition& condition) {
    check_time(call, around, condition);
  }

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] bool polls(const Surroundings& around) const noexcept {
    constexpr std::chrono::milliseconds kLongWait{5}; // more than a time slice of a rank that shares the core
    return around.polls_in_long_waits && waited_ >= kLongWait;
  }

  template <class Condition>
  void check_time(Call& call, Surroundings& around, Condition& condition) {
    constexpr std::chrono::duration<double> kLongestPause{1};
    const Clock::time_point now = Clock::now();
    if (timing_) waited_ += std::min<std::chrono::duration<double>>(now - last_, kLongestPause);
    timing_ = true;
    last_ = now;
    const bool gives_up = around.timeout_seconds > 0;
    if (gives_up && waited_.count() > around.timeout_seconds) around.give_up(call, condition.missing());
    constexpr double kSecondsBeforeAnnouncing = 1; // longer than the ranks of a healthy job usually wait for each other
    if (!announced_ && waited_.count() > (gives_up ? std::min(kSecondsBeforeAnnouncing, around.timeout_seconds / 2)
                                                   : kSecondsBeforeAnnouncing)) {
      announced_ = true;
      around.announce(call);
    }
  }

  core::PoliteWait wait_{0, 0};
  bool timing_ = false, announced_ = false;
  Clock::time_point last_;
  std::chrono::duration<double> waited_{0};
};

/// Memory of a call that grows and is kept for the next.
class Scratch {
 public:
  [[nodiscard]] std::byte* reserve(std::size_t bytes) {
    if (bytes > bytes_) {
      memory_.reset(); // before the new one is asked for
      memory_ = std::make_unique_for_overwrite<std::byte[]>(bytes);
      bytes_ = bytes;
    }
    return memory_.get();
  }

 private:
  std::unique_ptr<std::byte[]> memory_;
  std::size_t bytes_ = 0;
};

struct Call {
  // What to do.
  Kind kind = Kind::all_reduce;
  const AlgorithmRow* algorithm = nullptr;
  Reduction reduction;
  std::vector<const std::byte*> addends; ///< this rank's vectors: one, unless there are logical workers
  std::byte* output = nullptr;
  std::size_t count = 0; ///< elements of the whole vector
  const WorkerLayout* layout = nullptr;
  int root = 0; ///< of a broadcast
  std::size_t segment_bytes = 0;
  int channels = 1;
  Note note;                                  ///< what all ranks must agree on
  int mark = 0;                               ///< of the note, in the tags of the call's messages
  std::uint64_t number = 0;                   ///< of the calls of this reducer
  std::uint64_t ticket = 0, check_ticket = 0; ///< for the memory of the node, where the call uses it (node_memory.hpp)
  std::vector<std::byte*> window; ///< where the node's ranks have the vector, if this rank's is in shared memory
  bool asks_for_window = false;   ///< some vectors may be: the ranks tell each other
  UserFunction function;          ///< kept for background calls

  // Where its reducer has ranks that share memory.
  NodeMemory* node = nullptr;          ///< of this rank's node; null where there is none
  const AcrossNodes* across = nullptr; ///< between the nodes

  // What it has done.
  std::size_t bytes_sent = 0, steps = 0;

  // Where it is.
  Surroundings* around = nullptr;
  bool blocking = true;
  std::coroutine_handle<> suspended;
  void* condition = nullptr; ///< an Until, while suspended
  bool (*is_ready)(void*) = nullptr;
  std::vector<int> (*missing_ranks)(void*) = nullptr;
  std::exception_ptr interruption; ///< to be thrown where the coroutine waits
  TimedWait wait;
  Scratch scratch, scaled;
  std::vector<const std::byte*> sources; ///< to be folded
  FrameStack frames;
  Task task; ///< after everything it uses

  [[nodiscard]] std::size_t bytes(std::size_t elements) const noexcept { return reduction.bytes(elements); }
  [[nodiscard]] const std::byte* input() const noexcept { return addends.front(); }
  /// The most addends that any rank brings.
  [[nodiscard]] std::size_t most_addends() const noexcept { return layout != nullptr ? layout->most_workers() : 1; }

  /// Advances a background call as far as it comes. True when it has ended, well or not.
  bool advance();
};

inline FrameStack& frames_of(Call& call) noexcept {
  return call.frames;
}

inline bool Call::advance() {
  struct Suspended {
    const Call& call;
    [[nodiscard]] std::vector<int> missing() const { return call.missing_ranks(call.condition); }
  };
  while (!task.done()) {
    try {
      if (!is_ready(condition)) {
        Suspended waiting{*this};
        wait.looked(*this, *around, waiting);
        return false;
      }
    } catch (...) {
      interruption = std::current_exception(); // the coroutine shall see it, and clean up
    }
    std::exchange(suspended, nullptr).resume();
  }
  return true;
}

/// co_await Until(call, condition): goes on when condition.ready(); condition.missing() indicates for whom it waits.
template <class Condition>
class Until {
 public:
  Until(Call& call, Condition& condition) : call_(call), condition_(condition) {}

  bool await_ready() {
    if constexpr (core::kSimulated && requires { condition_.wait(); }) { // one event of the simulator instead of many
      if (call_.blocking && !call_.around->has_background_calls()) condition_.wait();
    }
    if (condition_.ready()) return true;
    if (!call_.blocking) return false;
    call_.wait.begin(condition_.looks_are_free());
    do {
      call_.wait.look_again(call_, *call_.around, condition_);
    } while (!condition_.ready());
    return true;
  }
  void await_suspend(std::coroutine_handle<> coroutine) noexcept {
    call_.suspended = coroutine;
    call_.condition = &condition_;
    call_.is_ready = [](void* condition) { return static_cast<Condition*>(condition)->ready(); };
    call_.missing_ranks = [](void* condition) { return static_cast<Condition*>(condition)->missing(); };
    call_.wait.begin(condition_.looks_are_free());
  }
  void await_resume() const {
    if (call_.interruption) std::rethrow_exception(std::exchange(call_.interruption, nullptr));
  }

 private:
  Call& call_;
  Condition& condition_;
};

} // namespace collectives::detail
