#include "core/mpi/window_trial.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/mpi/window.hpp"
#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/signal_window.hpp"

namespace core::detail {
namespace {

class WindowTrial {
 public:
  WindowTrial(const Communicator& comm, WindowUse use)
      : comm_(comm),
        next_((comm.rank() + 1) % comm.size()),
        previous_((comm.rank() + comm.size() - 1) % comm.size()),
        floats_(comm, 2 * kLength, use),
        counter_(comm, 1, use),
        signals_(comm, kWords, use) {}

  /// Throws on all ranks. Each agreement is also a barrier.
  void run() {
    agree(comm_, [&] { write(); });
    agree(comm_, [&] { read(); });
  }

 private:
  /// 128 KiB, which networks send without a copy.
  static constexpr std::size_t kLength = 32768;
  static constexpr std::size_t kPutAt = 0, kSumsAt = kLength;
  static constexpr std::size_t kSumWord = 0, kMaxWord = 1, kReplacedWord = 2, kWords = 3;

  static void require(bool is_right, const std::string& call) {
    if (!is_right) throw Error(call + " has given a wrong result");
  }
  static bool all_are(std::span<const float> values, float wanted) {
    return std::ranges::all_of(values, [wanted](float value) { return value == wanted; });
  }

  void write() {
    floats_.put(ones_, next_, kPutAt);
    floats_.accumulate(ones_, next_, kSumsAt, RmaOperation::sum);
    floats_.flush_all();
    std::vector<Request> requests = floats_.start_accumulate(ones_, previous_, kSumsAt, RmaOperation::sum);
    wait_all(requests);
    floats_.flush(previous_);
    for (const int neighbour : {next_, previous_}) {
      (void)counter_.fetch_and_op(1, neighbour, 0, RmaOperation::sum);
      signals_.signal(1, neighbour, kSumWord, RmaOperation::sum);
      signals_.signal(comm_.rank() + 1, neighbour, kMaxWord, RmaOperation::max);
    }
    signals_.signal(comm_.rank() + 1, next_, kReplacedWord, RmaOperation::replace);
    signals_.flush();
  }

  void read() {
    floats_.get(found_, next_, kPutAt);
    floats_.flush(next_);
    require(all_are(found_, 1), "MPI_Put or MPI_Get");
    floats_.atomic_get(found_, next_, kSumsAt);
    floats_.flush(next_);
    require(all_are(found_, 2), "MPI_Accumulate or MPI_Get_accumulate");
    require(counter_.fetch_and_op(0, next_, 0, RmaOperation::keep) == 2, "MPI_Fetch_and_op");
    std::array<std::int64_t, kWords> words{};
    signals_.read_own(words, 0);
    const std::array<std::int64_t, kWords> wanted{2, std::max(next_, previous_) + 1, previous_ + 1};
    require(words == wanted, "MPI_Rget_accumulate");
  }

  const Communicator& comm_;
  int next_, previous_;
  std::vector<float> ones_ = std::vector<float>(kLength, 1), found_ = std::vector<float>(kLength);
  Window<float> floats_;
  Window<std::int64_t> counter_;
  SignalWindow signals_;
};

} // namespace

std::optional<std::string> try_window_calls(const Communicator& comm, WindowUse use) {
  WindowTrial trial(comm, use); // outside the try block, as an exception would abandon its windows
  try {
    trial.run();
  } catch (const MpiError&) { // of the agreement, and so not on all ranks
    throw;
  } catch (const Error& error) {
    return error.what();
  }
  return std::nullopt;
}

} // namespace core::detail
