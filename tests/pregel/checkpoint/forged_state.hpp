// States of a run that no run has left: one of a run, with some of what it says changed. What the store checks is right
// (lists add up, columns have an element a row), because a forged checkpoint has right checksums too.
#pragma once

#include "core/detail/checkpoint/table.hpp"
#include "core/random.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {

/// A copy of `state` with one to three changes. Local.
[[nodiscard]] KeptState forge(const KeptState& state, core::CounterRandom& random);

/// A copy of `table` with another element, column or kind of column. Local.
[[nodiscard]] core::checkpoint::Table forge(const core::checkpoint::Table& table, core::CounterRandom& random);

/// Some number or text in `json` becomes another one. Local.
void change_one_leaf(nlohmann::json& json, core::CounterRandom& random);

} // namespace pregel::testing_support
