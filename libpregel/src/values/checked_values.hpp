// Values that must be of some kind.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "pregel/graph/name_directory.hpp"

namespace pregel {

struct ValueCheck {
  bool (*accepts)(double value) = nullptr; ///< null: any value
  std::string reason{};                    ///< for a row without such a value
};

/// read_values(), which also refuses the first row that fails the check. Collective.
[[nodiscard]] std::vector<std::pair<GlobalId, double>> read_checked_values(const core::Communicator& comm,
                                                                           const std::string& path,
                                                                           const NameDirectory* names,
                                                                           const ValueCheck& check);

} // namespace pregel
