// A rank whose script has ended, as by sys.exit(), will not come to further collectives of its process groups. It tells
// the others how many calls it has made in each, so that one which waits in a later call gets an error at once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/communicator.hpp"

namespace python {

/// All members are local.
class Departures {
 public:
  /// The name of a new group, the same on all its members.
  [[nodiscard]] std::string add_group(const std::vector<int>& ranks);
  /// This rank begins a collective of the group.
  void count_call(const std::string& group) { ++calls_[group]; }
  /// Throws core::Error if a member has left before the group's current call.
  void require_members(const core::Communicator& world, const std::string& group);

  /// Such a member, as far as receive() has shown.
  [[nodiscard]] std::optional<int> absent_member(const std::string& group) const;
  /// Whether that rank of the world has left, as far as receive() has shown.
  [[nodiscard]] bool has_left(int rank) const { return departed_.contains(rank); }

  /// This rank leaves.
  void announce(const core::Communicator& world);
  /// Takes the announcements that have arrived.
  void receive(const core::Communicator& world);

 private:
  using Calls = std::map<std::string, std::uint64_t>;

  std::map<std::vector<int>, int> groups_made_;
  Calls calls_;
  std::map<int, Calls> departed_;
  std::string announcement_;
  std::vector<core::Request> sending_;
};

} // namespace python
