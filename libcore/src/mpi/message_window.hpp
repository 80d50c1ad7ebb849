// One-sided operations carried by point-to-point messages, for networks without RDMA and for jobs that survive the
// death of a rank.
//
// The windows of Open MPI do not: a rank that dies in an accumulate keeps the lock of its target, and all others spin
// inside MPI for ever. Messages report a death as an error. So the origin collects its operations for a target, a flush
// sends them as one request, and the target executes the request when it next calls progress() or waits in a function
// of this library. Its reply carries what was read and completes the flush.
//
// A request is executed as a whole, and those of one origin in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

class WindowServer;

/// Construction and close() are collective, all else is local.
class MessageWindow {
 public:
  /// With `bytes` of this rank's memory, zero at first.
  MessageWindow(const Communicator& comm, std::size_t bytes, std::size_t element_bytes);
  ~MessageWindow();
  MessageWindow(const MessageWindow&) = delete;
  MessageWindow& operator=(const MessageWindow&) = delete;

  [[nodiscard]] void* base() noexcept { return memory_.data(); }

  /// Starts to copy `count` elements of the target to `previous`, unless that is null, and then to combine `data` into
  /// them, unless `operation` is `keep`. `data` may be reused at once.
  void start(const void* data, void* previous, std::size_t count, MPI_Datatype type, int target, std::size_t offset,
             RmaOperation operation);
  /// Sends the operations that have been started, and does not wait.
  void dispatch();
  /// Completes the operations at the ranks [first, end): at this end, and with `remotely` at theirs.
  void flush(int first, int end, bool remotely);
  /// The same for all ranks.
  void flush_all(bool remotely) { flush(0, static_cast<int>(targets_.size()), remotely); }
  /// Serves until all ranks have come.
  void close();

  /// Executes the operations of a request on this rank's memory and returns what they have read.
  [[nodiscard]] std::vector<std::byte> execute(std::span<const std::byte> operations);

 private:
  struct Operation;
  struct Reply {
    std::vector<std::span<std::byte>> destinations;
    std::vector<std::byte> bytes;
    Request received;
  };
  struct Target {
    std::vector<std::byte> request;                 // being collected
    std::vector<std::span<std::byte>> destinations; // of its reads
    std::size_t read_bytes = 0;
    bool unconfirmed = false; // a request has left that no reply will follow
    std::deque<Reply> replies;
  };

  void execute(const Operation& operation, const std::byte* data, std::byte* previous);
  void send(int target, bool confirm);

  std::shared_ptr<WindowServer> server_;
  std::size_t element_bytes_;
  std::vector<std::byte> memory_;
  std::vector<Target> targets_; // by rank
  std::uint32_t number_;        // the same on all ranks
};

/// The reduction of MPI for a one-sided operation. Local.
[[nodiscard]] MPI_Op native_operation(RmaOperation operation);

/// Executes the requests that have arrived. False if this process has no such windows. Local.
bool serve_windows();
/// Waits until done(), sleeping more than polling, and serves meanwhile. Local.
void wait_serving_windows(const std::function<bool()>& done);
/// Before a call that blocks inside MPI, where no request is served. Does nothing if `comm` has no such windows.
/// Collective.
void serve_windows_until_all_arrive(const Communicator& comm);

} // namespace core::detail
