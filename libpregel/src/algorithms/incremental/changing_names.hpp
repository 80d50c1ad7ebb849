// The names of a graph to which batches add vertices. Ids follow the order of the names, so a new name moves those
// behind it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "algorithms/incremental/batches.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// From the ids before a batch to those after it. Local.
struct Renumbering {
  std::vector<std::uint64_t> before; ///< for each new name, ascending: how many of the old ones precede it

  [[nodiscard]] GlobalId operator()(GlobalId id) const noexcept {
    return GlobalId{number(id) +
                    static_cast<std::uint64_t>(std::ranges::upper_bound(before, number(id)) - before.begin())};
  }
};

class ChangingNames {
 public:
  /// `first` may be null, and must outlive this.
  explicit ChangingNames(const NameDirectory* first) : current_(first) {}

  /// Null for a graph with numbers. Local.
  [[nodiscard]] const NameDirectory* current() const noexcept { return current_; }
  /// Null until a name has been added. Local.
  [[nodiscard]] const std::shared_ptr<const NameDirectory>& grown() const noexcept { return grown_; }

  /// Adds the names of the batch's insertions, and sets the ends of its changes. Collective.
  [[nodiscard]] Renumbering resolve(const core::Communicator& comm, core::ThreadTeam& team, Batch& batch);

 private:
  const NameDirectory* current_;
  std::shared_ptr<const NameDirectory> grown_;
};

} // namespace pregel
