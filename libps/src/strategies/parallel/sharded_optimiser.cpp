#include "strategies/parallel/sharded_optimiser.hpp"

#include <algorithm>

#include "models/layers/products.hpp"

namespace ps {
namespace {

/// Three buffers have the size of a chunk: a 64th of the model keeps them below 5 % of a gradient.
constexpr std::size_t kChunksOfModel = 64, kSmallestChunk = 256, kLargestChunk = std::size_t{1} << 18;

} // namespace

template <class T>
ShardedOptimiser<T>::ShardedOptimiser(const TrainingSite<T>& site, const core::Communicator& comm,
                                      const ModelSlice<T>& slice)
    : site_(site),
      comm_(&comm),
      slice_(&slice),
      zero_(site.options.parallel->zero),
      rank_(static_cast<std::size_t>(comm.rank())),
      chunk_(std::clamp(site.model.parameter_count() / kChunksOfModel, kSmallestChunk, kLargestChunk)),
      shards_(slice.parameter_count(), static_cast<std::size_t>(comm.size())),
      workers_(site.roles.workers(), shards_.servers()),
      gradients_(workers_.length(rank_), std::vector<T>(zero_ == 2 ? 0 : slice.parameter_count())),
      shard_gradient_(zero_ == 2 ? shards_.length(rank_) : 0),
      sum_(chunk_),
      incoming_(comm.size() > 1 ? chunk_ : 0),
      rule_(make_update_rule<T>(site.options.update, zero_ == 0 ? slice.parameter_count() : shards_.length(rank_))) {}

template <class T>
std::span<T> ShardedOptimiser<T>::open(std::size_t lane, std::size_t first, std::size_t count) {
  if (zero_ < 2) return std::span(gradients_[lane]).subspan(first, count);
  gradients_[lane].assign(count, T{0});
  return gradients_[lane];
}

template <class T>
void ShardedOptimiser<T>::close(std::size_t first, std::size_t count) {
  if (zero_ == 2) reduce(first, count, 0);
}

template <class T>
void ShardedOptimiser<T>::start_send(std::span<const T> data, std::size_t rank, std::vector<core::Request>& sends) {
  sends.push_back(core::start_send(*comm_, data, static_cast<int>(rank), 0));
  ++site_.measured.messages;
  site_.measured.bytes_pushed += data.size_bytes();
}

template <class T>
void ShardedOptimiser<T>::receive(std::span<T> data, std::size_t rank) {
  receive_politely(*comm_, data, static_cast<int>(rank));
  site_.measured.bytes_pulled += data.size_bytes();
}

template <class T>
void ShardedOptimiser<T>::add_workers(std::size_t offset, std::size_t count) {
  std::fill_n(sum_.begin(), count, T{0});
  for (std::size_t worker = 0; worker < workers_.parameters(); ++worker) {
    const std::size_t rank = workers_.server_of(worker);
    if (rank != rank_) receive(std::span(incoming_).first(count), rank);
    const T* const addend = rank == rank_ ? &gradients_[worker - workers_.begin(rank_)][offset] : incoming_.data();
    add_multiple(count, T{1}, addend, sum_.data());
  }
}

template <class T>
void ShardedOptimiser<T>::reduce(std::size_t first, std::size_t count, std::size_t offset) {
  const auto for_each_chunk = [&](auto&& visit) {
    shards_.for_each_piece(first, count, [&](std::size_t owner, std::size_t in_shard, std::size_t from, std::size_t n) {
      for (std::size_t done = 0; done < n; done += chunk_)
        visit(owner, in_shard + done, offset + from + done, std::min(chunk_, n - done));
    });
  };
  std::vector<core::Request> sends;
  for_each_chunk([&](std::size_t owner, std::size_t, std::size_t at, std::size_t length) {
    if (owner == rank_) return;
    for (const std::vector<T>& gradient : gradients_) start_send(std::span(gradient).subspan(at, length), owner, sends);
  });
  for_each_chunk([&](std::size_t owner, std::size_t in_shard, std::size_t at, std::size_t length) {
    if (owner != rank_) return;
    add_workers(at, length);
    if (zero_ == 2)
      add_multiple(length, T{1}, sum_.data(), &shard_gradient_[in_shard]);
    else
      std::copy_n(sum_.data(), length, &gradients_.front()[at]);
  });
  for (core::Request& send : sends) wait_politely(send);
}

template <class T>
void ShardedOptimiser<T>::gather_shards(std::span<T> all) {
  const auto for_each_chunk = [&](std::size_t owner, auto&& visit) {
    for (std::size_t first = shards_.begin(owner); first < shards_.begin(owner + 1); first += kLargestChunk)
      visit(all.subspan(first, std::min(kLargestChunk, shards_.begin(owner + 1) - first)));
  };
  const std::size_t ranks = shards_.servers();
  std::vector<core::Request> sends;
  for (std::size_t distance = 1; distance < ranks; ++distance)
    for_each_chunk(rank_, [&](std::span<T> chunk) { start_send(chunk, (rank_ + distance) % ranks, sends); });
  for (std::size_t distance = 1; distance < ranks; ++distance) {
    const std::size_t owner = (rank_ + ranks - distance) % ranks;
    for_each_chunk(owner, [&](std::span<T> chunk) { receive(chunk, owner); });
  }
  for (core::Request& send : sends) wait_politely(send);
}

template <class T>
void ShardedOptimiser<T>::step(std::span<T> parameters) {
  const std::size_t begin = shard_begin(), end = shard_end();
  if (zero_ < 2) reduce(0, parameters.size(), 0);
  const std::span<T> mean =
      zero_ == 2 ? std::span(shard_gradient_) : std::span(gradients_.front()).subspan(begin, end - begin);
  for (T& sum : mean) sum /= static_cast<T>(workers_.parameters());
  if (const auto l2 = static_cast<T>(site_.model.l2()); l2 != 0) {
    slice_->for_each_run([&](const auto& run) {
      if (!run.is_weight) return;
      for (std::size_t i = std::max(run.first, begin); i < std::min(run.first + run.count, end); ++i)
        mean[i - begin] += l2 * parameters[i];
    });
  }
  if (zero_ == 0) {
    gather_shards(gradients_.front());
    rule_->apply(parameters, gradients_.front());
  } else {
    rule_->apply(parameters.subspan(begin, end - begin), mean);
    gather_shards(parameters);
  }
  slice_->clear_unreal(parameters);
  std::ranges::fill(shard_gradient_, T{0});
  for (std::vector<T>& gradient : gradients_) std::ranges::fill(gradient, T{0});
}

template <class T>
std::uint64_t ShardedOptimiser<T>::gradient_bytes() const {
  std::uint64_t elements = shard_gradient_.capacity() + sum_.capacity() + incoming_.capacity();
  for (const std::vector<T>& gradient : gradients_) elements += gradient.capacity();
  return elements * sizeof(T);
}

template <class T>
std::uint64_t ShardedOptimiser<T>::state_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& state : rule_->state()) bytes += state.values.size_bytes();
  return bytes;
}

template class ShardedOptimiser<float>;
template class ShardedOptimiser<double>;

} // namespace ps
