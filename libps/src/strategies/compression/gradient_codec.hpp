// A whole gradient as a message: its tensors cut into blocks, each encoded by the compressor that the options name.
//
// Blocks depend on the model alone, not on servers or ranks. So compressed training keeps its bits on any number of
// them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ps/detail/strategies/strategy.hpp"
#include "strategies/compression/compressor.hpp"

namespace ps {

/// False where gradients travel as they are, without a GradientCodec. Local.
[[nodiscard]] bool encodes_gradients(const TrainingOptions& options);

/// Encodes for the workers of this rank, and decodes for any. Functions are local unless said otherwise.
template <class T>
class GradientCodec {
 public:
  struct Block {
    std::size_t first, count;  ///< elements of the gradient
    std::size_t offset, bytes; ///< of the message
    std::size_t state_offset;
    bool is_mean;
    std::unique_ptr<Compressor<T>> compressor;
  };

  /// `with_means`: workers also encode means over all workers, with a second state.
  explicit GradientCodec(const TrainingSite<T>& site, bool with_means = false);

  /// In the order of the gradient.
  [[nodiscard]] std::span<const Block> blocks() const noexcept { return blocks_; }
  /// The same elements, for means. Their messages follow those of blocks().
  [[nodiscard]] std::span<const Block> blocks_of_means() const noexcept { return blocks_of_means_; }
  /// Of the messages of all blocks.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

  /// Encodes a block of the whole `gradient` into its part of the whole `message`, and returns that part. `place` is
  /// that of the sender among this rank's workers.
  std::span<std::byte> encode(const Block& block, std::span<const T> gradient, std::size_t place, std::uint64_t round,
                              std::span<std::byte> message);
  /// Decodes the part of a block into its `values`. Damage is reported to the site's checks, naming `worker`.
  void decode(const Block& block, std::span<const std::byte> part, std::size_t worker, std::span<T> values);

  /// True if senders remember something from round to round.
  [[nodiscard]] bool has_state() const noexcept { return state_size_ > 0; }
  /// Adds what this rank's senders remember.
  void save(core::checkpoint::Part& part) const;
  /// Takes that over; a sender of which `parts` have nothing begins anew. Collective.
  void restore(std::span<const core::checkpoint::Part> parts);

 private:
  [[nodiscard]] std::vector<Block> make_blocks(std::size_t addends);
  [[nodiscard]] Block make_block(std::size_t first, CompressorOptions shape);

  TrainingSite<T> site_;
  std::size_t bytes_ = 0, state_size_ = 0;
  std::vector<Block> blocks_, blocks_of_means_;
  std::vector<std::vector<T>> states_; // by place
};

extern template class GradientCodec<float>;
extern template class GradientCodec<double>;

} // namespace ps
