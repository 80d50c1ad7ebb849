// From columns of names in memory to a list of the distinct ones and positions in it, as the reader of a file numbers them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "columns/names/id_collector.hpp"

namespace python {

/// Ascending, each once.
using SortedNames = std::shared_ptr<const pregel::detail::NameList>;

/// What Python has of them.
struct HeldNames {
  SortedNames names;
};

/// Takes the chunks of some columns one after the other, on all threads. Members are local.
class NameColumns {
 public:
  /// `positions` has room for all names, and must outlive this.
  NameColumns(std::span<std::uint32_t> positions, pregel::NameOrder order, int threads);

  [[nodiscard]] core::ThreadTeam& team() noexcept { return team_; }

  void add_signed(std::span<const std::int64_t> ids);
  /// An array of Arrow: name i has the bytes from offsets[i] to offsets[i + 1].
  void add_strings(std::span<const std::int64_t> offsets, const char* bytes);
  /// Each has 16 bytes.
  void add_uuids(std::span<const unsigned char> bytes);
  void add_names(std::span<const std::string_view> names);

  /// Sets the positions.
  [[nodiscard]] SortedNames finish();

 private:
  /// Calls add(thread, begin, end, their numbers) for the next `count` names, in batches.
  template <class Add>
  void in_batches(std::size_t count, const Add& add);

  std::span<std::uint32_t> positions_;
  std::size_t count_ = 0;
  pregel::NameOrder order_;
  core::ThreadTeam team_;
  pregel::IdCollector collector_;
};

/// Equal for equal names. Local.
[[nodiscard]] std::uint64_t checksum_of(const pregel::detail::NameList& names);

/// The directory of the ranks' names. `ids` gets the id of each of this rank's, or stays empty if its position is its id, as
/// where all ranks have `the_same` names. Collective.
[[nodiscard]] pregel::NameDirectory directory_of(const core::Communicator& comm, const pregel::detail::NameList& names,
                                                 pregel::NameOrder order, bool the_same, core::ThreadTeam& team,
                                                 std::vector<pregel::GlobalId>& ids);

} // namespace python
