// The names of some vertices, on the rank that needs them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "name_list.hpp"
#include "pregel/detail/graph/input/id_index.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// A rank asks once for each distinct id, so a vertex that many rows name costs no more than another. On a single rank
/// nothing is copied, unless the names are too many for memory: they are then read in ascending order. Members are local, for any thread, but for the constructor.
class FetchedNames {
 public:
  /// Whether this rank can read its names in any order. Local.
  [[nodiscard]] static bool fit_in_memory(const NameDirectory& directory);
  /// About what the constructor takes for each id. Local.
  [[nodiscard]] static std::uint64_t bytes_for_a_name(const NameDirectory& directory);

  /// `lists` have any ids. `directory` must outlive this. Collective.
  FetchedNames(const core::Communicator& comm, const NameDirectory& directory,
               std::span<const std::span<const GlobalId>> lists, core::ThreadTeam& team);

  [[nodiscard]] const detail::NameList& list() const noexcept { return index_ ? fetched_ : directory_.local_list(); }
  /// Where the names of `ids` are in list(), which must have been in the lists; kNoNumber for an id without a name.
  void find(std::span<const GlobalId> ids, std::uint32_t* positions) const noexcept;
  /// Replaces `names` by those of `ids`. An id without a name gets the empty string.
  void copy_names(std::span<const GlobalId> ids, detail::StringPack& names) const;

 private:
  const NameDirectory& directory_;
  std::optional<IdIndex> index_; // of the ids in fetched_
  detail::NameList fetched_;
};

} // namespace pregel
