// Which rank computes what in model-parallel training.
//
// The run has W workers x P stages x T parts. The ranks form a grid of data x stages x tensor, no side longer than its
// logical one; rank = (stage · tensor + place among the tensor ranks) · data + place among the data ranks. The ranks
// that carry workers by Roles are thus those of the first stage and first part. Ranks outside the grid are spare.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/detail/strategies/training/parallel_options.hpp"

namespace ps {

/// All functions are local.
struct Grid {
  /// The coordinates of a rank.
  struct Place {
    std::size_t data, stage, tensor;
  };

  /// Workers first; then the stages and parts that use most of the ranks, with as many stages as possible.
  [[nodiscard]] static Grid fit(std::size_t workers, const ParallelOptions& options, int ranks);

  [[nodiscard]] int ranks() const noexcept { return static_cast<int>(data * stages * tensor); }
  [[nodiscard]] Place place_of(int rank) const noexcept {
    const auto r = static_cast<std::size_t>(rank);
    return {r % data, r / data / tensor, r / data % tensor};
  }
  [[nodiscard]] int rank_at(Place place) const noexcept {
    return static_cast<int>((place.stage * tensor + place.tensor) * data + place.data);
  }

  std::size_t data = 1, stages = 1, tensor = 1;
};

/// A forward or a backward pass of a micro-batch.
struct Turn {
  bool forward;
  std::size_t micro_batch;
  friend bool operator==(const Turn&, const Turn&) = default;
};

/// What a stage does with a batch, in order. Backward passes are in ascending order in every schedule. Local.
[[nodiscard]] std::vector<Turn> turns_of(PipelineSchedule schedule, std::size_t stage, std::size_t stages,
                                         std::size_t micro_batches);

/// Cuts consecutive blocks with these `costs` into so many non-empty stages that the most expensive is as cheap as
/// possible. Returns the first block of each, and the number of blocks. Local.
[[nodiscard]] std::vector<std::size_t> balance_stages(std::span<const double> costs, std::size_t stages);

/// Waits without keeping a core from the rank that is waited for. Local.
void wait_politely(core::Request& request);

/// Receives all of `data`. Local.
template <class T>
void receive_politely(const core::Communicator& comm, std::span<T> data, int source) {
  core::Request request = core::start_receive(comm, data, source, 0);
  wait_politely(request);
}

} // namespace ps
