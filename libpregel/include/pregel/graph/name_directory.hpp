// String ids. Names become numbers 0 .. V-1 in bytewise order, so that "ascending by id" and "ascending by name" agree
// and results do not depend on who read which line. Names stay distributed: rank r holds a contiguous range of them.
// The communicator given later must be the one of build(), or one of as many ranks in the same order.
//
// A graph with negative ids has a directory too. Its names are the ids in decimal, in the order of their values.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/string_pack.hpp"

namespace pregel {

namespace detail {
struct NameList; // src/columns/names/name_list.hpp
}

/// How names are ordered.
enum class NameOrder {
  bytewise,
  signed_numbers ///< they are integers of 64 bits in decimal, as std::to_string() writes them
};

/// The names of a graph's vertices and their ids, distributed over the ranks.
class NameDirectory {
 public:
  NameDirectory() = default;
  /// For the library: of ascending lists that follow each other by rank. Collective.
  NameDirectory(const core::Communicator& comm, detail::NameList mine);

  /// Numbers the distinct names of all ranks. `mine` holds this rank's names (repeats allowed); `ids[i]` becomes the id
  /// of mine[i]. Collective.
  static NameDirectory build(const core::Communicator& comm, std::span<const std::string> mine,
                             std::vector<GlobalId>& ids);
  /// The same for the names of some packs, one pack after the other, on all threads. Collective.
  static NameDirectory from_packs(const core::Communicator& comm, std::vector<detail::StringPack> mine, NameOrder order,
                                  core::ThreadTeam& team, std::vector<GlobalId>& ids);

  /// Number of distinct names on all ranks.
  [[nodiscard]] std::uint64_t size() const noexcept { return first_id_.back(); }
  /// As it was built.
  [[nodiscard]] NameOrder order() const noexcept { return order_; }
  /// The id of `name`, nothing if unknown. Collective: every rank asks for the same name.
  [[nodiscard]] std::optional<GlobalId> find(const core::Communicator& comm, const std::string& name) const;
  /// The ids of this rank's `names`, which may be any; kNoVertex for unknown ones. Collective.
  [[nodiscard]] std::vector<GlobalId> ids_of(const core::Communicator& comm, std::span<const std::string> names) const;
  /// The same for packed names. Collective.
  [[nodiscard]] std::vector<GlobalId> ids_of_pack(const core::Communicator& comm, detail::StringPack names) const;
  /// The names of `ids` (any ids, any order). An id that has no name gets the empty string. Collective.
  [[nodiscard]] std::vector<std::string> names_of(const core::Communicator& comm, std::span<const GlobalId> ids) const;
  /// The same without an object for each name, on all threads. Collective.
  [[nodiscard]] detail::PickedStrings packed_names_of(const core::Communicator& comm, std::span<const GlobalId> ids,
                                                      core::ThreadTeam& team) const;
  /// This rank's names, ascending. Integers and UUIDs are not kept as text, so for them the first call makes a copy, which
  /// the directory keeps. Local.
  [[nodiscard]] const detail::StringPack& local_pack() const noexcept;
  /// The same as strings. The first call makes copies, which the directory keeps. Local.
  [[nodiscard]] std::span<const std::string> local_names() const noexcept;
  /// For the library: the same as they are kept. Local.
  [[nodiscard]] const detail::NameList& local_list() const noexcept;
  /// The id of the first name of each rank, and then size(). Local.
  [[nodiscard]] std::span<const std::uint64_t> first_ids() const noexcept { return first_id_; }

 private:
  std::shared_ptr<const detail::NameList> names_; // this rank's; the id of name i is first_id_[rank] + i
  std::vector<std::uint64_t> first_id_{0};
  NameOrder order_ = NameOrder::bytewise;
  mutable std::shared_ptr<const detail::StringPack> pack_;         // of local_pack()
  mutable std::shared_ptr<const std::vector<std::string>> copies_; // of local_names()
};

} // namespace pregel
