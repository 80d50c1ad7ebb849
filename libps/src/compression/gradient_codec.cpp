#include "compression/gradient_codec.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "consistency/state_tables.hpp"
#include "core/random.hpp"

namespace ps {

bool encodes_gradients(const TrainingOptions& options) {
  return options.compresses() || options.verify.checksum || std::ranges::any_of(options.flips, &BitFlip::on_wire);
}

template <class T>
GradientCodec<T>::GradientCodec(const TrainingSite<T>& site, std::size_t stages) : site_(site) {
  for (const Tensor& tensor : site.model.tensors()) {
    const bool is_matrix = tensor.shape.size() > 1 && tensor.shape.back() <= kLargestBlock;
    const std::size_t columns = is_matrix ? tensor.shape.back() : 1;
    const std::size_t rows = tensor.count / columns, most_rows = kLargestBlock / columns;
    const ShardMap parts(rows, (rows + most_rows - 1) / most_rows);
    for (std::size_t part = 0; part < parts.servers(); ++part) add_block(parts.length(part), columns);
  }
  states_.assign(site.workers.size(), std::vector<T>(stages * state_size_));
}

template <class T>
void GradientCodec<T>::add_block(std::size_t rows, std::size_t columns) {
  const TrainingOptions& options = site_.options;
  const std::size_t first = blocks_.empty() ? 0 : blocks_.back().first + blocks_.back().count, count = rows * columns;
  const std::uint64_t seed = core::CounterRandom(options.seed, first).next();
  auto compressor = make_compressor<T>(
      options.compression, {.rows = rows, .columns = columns, .unbiased = !options.error_feedback, .seed = seed});
  if (options.compresses() && options.error_feedback) compressor = with_error_feedback(std::move(compressor), count);
  if (options.verify.checksum) compressor = with_checksum(std::move(compressor));
  const std::size_t offset = blocks_.empty() ? 0 : bytes(), length = compressor->bytes();
  blocks_.push_back({first, count, offset, length, state_size_, std::move(compressor)});
  state_size_ += blocks_.back().compressor->state_size();
}

template <class T>
std::span<std::byte> GradientCodec<T>::encode(const Block& block, std::span<const T> gradient, std::size_t place,
                                              std::uint64_t round, std::span<std::byte> message, std::size_t stage) {
  const std::size_t worker = site_.workers[place].number();
  const std::span<T> state =
      std::span(states_[place]).subspan(stage * state_size_ + block.state_offset, block.compressor->state_size());
  const std::span<std::byte> part = message.subspan(block.offset, block.bytes);
  block.compressor->encode(gradient.subspan(block.first, block.count), {stage * kMostWorkers + worker, round, state},
                           part);
  site_.checks.inject_on_wire(worker, round, block.first, block.count, part);
  return part;
}

template <class T>
void GradientCodec<T>::decode(const Block& block, std::span<const std::byte> part, std::size_t worker,
                              std::span<T> values) {
  if (block.compressor->decode(part, values)) return;
  site_.checks.report(fmt::format("checksum: a message of worker {} has arrived damaged", worker));
}

template <class T>
void GradientCodec<T>::save(core::checkpoint::Part& part) const {
  if (has_state() && !states_.empty()) part.push_back(sender_table<T>(site_.workers.front().number(), states_));
}

template <class T>
void GradientCodec<T>::restore(std::span<const core::checkpoint::Part> parts) {
  if (has_state()) take_senders<T>(site_.comm, parts, site_.roles, states_);
}

template class GradientCodec<float>;
template class GradientCodec<double>;

} // namespace ps
