// The messages of a process group between two ranks: started, and then looked after by their numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include <mpi.h>

#include "core/mpi/communicator.hpp"

namespace python {

/// All functions are local. Memory must stay in place until test() has reported the end, or cancel() has succeeded.
class Transfers {
 public:
  /// `comm` must outlive it, and carry no other messages.
  explicit Transfers(const core::Communicator& comm) : comm_(comm) {}
  Transfers(const Transfers&) = delete;
  Transfers& operator=(const Transfers&) = delete;
  /// Cancels what is being received.
  ~Transfers();

  /// Returns the transfer's number. A receive takes `peer` -1 for any rank. InputError for a rank or tag that cannot be.
  [[nodiscard]] std::uint64_t start(bool sends, void* data, std::size_t bytes, int peer, std::int64_t tag);
  /// The other rank if the transfer has ended, which is then forgotten. InputError for a message that was too long.
  [[nodiscard]] std::optional<int> test(std::uint64_t number);
  /// The rank that start() was given.
  [[nodiscard]] int peer_of(std::uint64_t number) const { return started_.at(number).peer; }
  /// Asks MPI to give up a receive; test() tells when it has. It cannot take back a send.
  void cancel(std::uint64_t number);

 private:
  struct Started {
    MPI_Request request;
    bool sends;
    int peer;
  };

  const core::Communicator& comm_;
  std::map<std::uint64_t, Started> started_;
  std::uint64_t count_ = 0;
};

} // namespace python
