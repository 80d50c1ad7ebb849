// A partitioner as JSON, for the indexes of prepared graphs and checkpoints.
#pragma once

#include <optional>

#include <nlohmann/json_fwd.hpp>

#include "pregel/detail/graph/partition/partitioner.hpp"

namespace pregel {

/// All of it but the number of ranks, and the owners of one that is listed. Local.
[[nodiscard]] nlohmann::json describe_partitioner(const Partitioner& partitioner);

/// The reverse, for one of so many living `ranks`; nothing if it was listed. Throws core::Error or
/// nlohmann::json::exception for a description of none. Local.
[[nodiscard]] std::optional<Partitioner> described_partitioner(const nlohmann::json& description, int ranks);

} // namespace pregel
