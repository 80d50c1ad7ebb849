// A gradient computed a second time, by the next rank. That rank has neither the worker's rows nor, in most strategies,
// its parameters: both travel with the checksum of the first result. The worker does not wait for an answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/mpi/request.hpp"
#include "strategies/training/gradient_checks.hpp"

namespace ps {

/// Functions are local unless said otherwise.
template <class T>
class Recomputation {
 public:
  /// Differences are reported to `checks`. The references must outlive it. Collective.
  Recomputation(const core::Communicator& comm, Model<T>& model, GradientChecks<T>& checks)
      : comm_(comm.duplicate()), model_(&model), checks_(&checks) {}

  /// Sends a step to the next rank; `checksum` is that of its gradient.
  void ask(std::size_t worker, std::uint64_t step, std::span<const T> parameters, const Batch<T>& batch,
           std::uint32_t checksum);
  /// Computes the steps that have arrived.
  void serve();
  /// Returns when this rank has computed all steps that were sent to it. Collective.
  void finish();

 private:
  struct Message {
    core::checkpoint::Bytes bytes;
    core::Request request;
  };

  void compare(std::span<const std::byte> bytes);

  core::Communicator comm_;
  Model<T>* model_;
  GradientChecks<T>* checks_;
  std::deque<Message> outgoing_;
  std::optional<Message> incoming_;
  std::uint64_t asked_ = 0, compared_ = 0;
};

extern template class Recomputation<float>;
extern template class Recomputation<double>;

} // namespace ps
