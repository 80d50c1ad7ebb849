#include "strategies/compression/gradient_codec.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/random.hpp"
#include "strategies/training/state_tables.hpp"
#include "strategies/training/worker.hpp"

namespace ps {

bool encodes_gradients(const TrainingOptions& options) {
  return options.compresses() || options.verify.checksum || std::ranges::any_of(options.flips, &BitFlip::on_wire);
}

template <class T>
GradientCodec<T>::GradientCodec(const TrainingSite<T>& site, bool with_means) : site_(site), blocks_(make_blocks(1)) {
  if (with_means) blocks_of_means_ = make_blocks(site.roles.workers());
  states_.assign(site.workers.size(), std::vector<T>(state_size_));
}

template <class T>
auto GradientCodec<T>::make_blocks(std::size_t addends) -> std::vector<Block> {
  std::vector<Block> blocks;
  for (const Tensor& tensor : site_.model.tensors()) {
    if (tensor.count == 0) continue;
    const bool is_matrix = tensor.shape.size() > 1 && tensor.shape.back() <= kLargestBlock;
    const std::size_t columns = is_matrix ? tensor.shape.back() : 1;
    const std::size_t rows = tensor.count / columns, most_rows = kLargestBlock / columns;
    const std::size_t count = (rows + most_rows - 1) / most_rows;
    const ShardMap parts(rows, count);
    for (std::size_t part = 0; part < count; ++part)
      blocks.push_back(make_block(tensor.first + parts.begin(part) * columns,
                                  {.rows = parts.length(part), .columns = columns, .addends = addends}));
  }
  return blocks;
}

template <class T>
auto GradientCodec<T>::make_block(std::size_t first, CompressorOptions shape) -> Block {
  const TrainingOptions& options = site_.options;
  shape.unbiased = !options.error_feedback;
  shape.seed = core::CounterRandom(options.seed, first).next();
  auto compressor = make_compressor<T>(options.compression, shape);
  if (options.compresses() && options.error_feedback)
    compressor = with_error_feedback(std::move(compressor), shape.count());
  if (options.verify.checksum) compressor = with_checksum(std::move(compressor));
  Block block{first, shape.count(), bytes_, compressor->bytes(), state_size_, shape.addends > 1, std::move(compressor)};
  bytes_ += block.bytes;
  state_size_ += block.compressor->state_size();
  return block;
}

template <class T>
std::span<std::byte> GradientCodec<T>::encode(const Block& block, std::span<const T> gradient, std::size_t place,
                                              std::uint64_t round, std::span<std::byte> message) {
  const std::size_t worker = site_.workers[place].number();
  const Sender<T> sender{block.is_mean ? kMostWorkers : worker, round,
                         std::span(states_[place]).subspan(block.state_offset, block.compressor->state_size())};
  const std::span<std::byte> part = message.subspan(block.offset, block.bytes);
  block.compressor->encode(gradient.subspan(block.first, block.count), sender, part);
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
