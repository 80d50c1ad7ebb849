// The sum of the updates of one federated round, on its way from the workers to the server.
//
// Updates are whole numbers modulo 2^64, so their sum has the same bits in any order, with and without masks. A rank
// adds what its own workers send, masked if at all, and sends one vector.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ps/detail/strategies/training/measurements.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "strategies/federated/secure_aggregation.hpp"

namespace ps {

/// Functions are collective unless said otherwise.
class RoundSum {
 public:
  /// `members`: the workers that were asked, ascending, the same on all ranks. `secure`: they agree on masks. The
  /// references must outlive it.
  RoundSum(const core::Communicator& comm, const Roles& roles, Measurements& measured,
           std::span<const std::size_t> members, std::size_t length, bool secure);

  /// A member of this rank sends its words; members do so in ascending order. Local.
  void send(std::size_t worker, std::span<std::uint64_t> words);
  /// Members that have not sent by now have vanished. Returns how many have sent; 0 if they are too few for secure
  /// aggregation.
  [[nodiscard]] std::size_t close();
  /// After close(), on the server: the sum of the words; zeros where that has returned 0. Local.
  [[nodiscard]] std::span<const std::uint64_t> sum() const noexcept { return sum_; }

 private:
  void exchange_keys();
  void add_up_on_server(std::span<const std::size_t> senders_by_rank);
  [[nodiscard]] std::size_t number_of(std::size_t worker) const;
  [[nodiscard]] SecureMember& local_member(std::size_t number) { return mine_[number - mine_.front().number()]; }

  const core::Communicator* comm_;
  const Roles* roles_;
  Measurements* measured_;
  std::span<const std::size_t> members_;
  bool secure_;
  std::vector<SecureMember> mine_;
  std::vector<Advertisement> advertised_;
  std::vector<std::size_t> senders_; // of this rank, by their numbers among the members
  std::vector<std::uint64_t> sum_;
};

} // namespace ps
