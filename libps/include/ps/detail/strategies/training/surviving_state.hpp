// What the survivors of a death still have in their memory, and how they make a checkpoint of it after the fact.
//
// Each shard comes from the survivor with its newest copy. Each worker goes on after its last round that is in any
// shard: no push is applied twice, and only one that had not been acknowledged can be missing in some shards. Where
// workers have parameters of their own, those of the dead start from a survivor's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/communicator.hpp"

namespace ps {

/// A copy of one shard of the parameters.
struct SurvivingShard {
  std::size_t index = 0;               ///< which shard
  std::uint64_t version = 0;           ///< grows by one with each update of it
  std::uint64_t rule_steps = 0;        ///< gradients that its update rule has applied
  std::vector<std::uint64_t> rounds{}; ///< of each worker that are in it; empty if they are not counted
  core::checkpoint::Table table{};     ///< as in a checkpoint
  /// If set, gives `table` when it is needed.
  std::function<core::checkpoint::Table()> make_table{};
};

/// One rank's part. The first four members are the same on all ranks.
struct SurvivingState {
  bool usable = false;            ///< false: only a checkpoint will do
  std::size_t shard_count = 0;    ///< shards that make up the parameters
  bool in_lockstep = false;       ///< all shards must be of one version, and all workers go on in the same round
  bool has_worker_copies = false; ///< workers have parameters of their own

  std::vector<SurvivingShard> shards{};                ///< all copies that this rank holds
  core::checkpoint::Part of_workers{};                 ///< tables with a row for each of this rank's workers
  std::uint64_t rule_steps = 0;                        ///< of the update rules of these workers
  std::map<std::size_t, std::uint64_t> acknowledged{}; ///< rounds that each of them knows to have been applied
};

/// What all survivors have together. The same on all ranks, except for the parts.
struct AssembledState {
  std::vector<core::checkpoint::Part> parts; ///< for Strategy::restore()
  std::vector<std::uint64_t> rounds;         ///< that each worker has done
  std::vector<std::uint64_t> in_all_shards;  ///< rounds of each worker that no shard lacks
  std::uint64_t rule_steps = 0;              ///< of the update rules
};

/// Nothing if some rank's part is not usable, or some parameters have died with all their copies. Collective.
[[nodiscard]] std::optional<AssembledState> assemble(const core::Communicator& comm, const SurvivingState& mine,
                                                     std::size_t workers);

} // namespace ps
