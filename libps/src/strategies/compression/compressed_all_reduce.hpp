// The mean of all workers' gradients on every rank, with compressed messages only.
//
// Compressed blocks cannot be added on their way round a ring. So each block has an owner among the workers (Seide et
// al., "1-bit stochastic gradient descent", Interspeech 2014, section 3.1):
//
//   reduce-scatter   every worker sends the block to its owner, which decodes and averages in worker order
//   all-gather       the owner compresses the mean, with error feedback of its own, and sends it to all ranks
//
// As many elements cross as in a ring, however many ranks there are. Blocks leave as soon as the backward pass has
// finished them, from the last to the first; messages between two ranks therefore have a known order and need no
// labels.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "strategies/compression/gradient_codec.hpp"

namespace ps {

/// A round is begin(), then contribute() for each of this rank's workers in turn, then finish(), on all ranks.
template <class T>
class CompressedAllReduce {
 public:
  /// Collective.
  explicit CompressedAllReduce(const TrainingSite<T>& site);

  /// Starts all receives of the round.
  void begin(std::uint64_t round);
  /// The gradient of this rank's worker `place` is final from element `first` on; the last call has 0. Never waits.
  void contribute(std::size_t place, std::span<const T> gradient, std::size_t first);
  /// Waits for the mean, which is valid until the next round begins.
  [[nodiscard]] std::span<const T> finish();

  /// For checkpoints.
  [[nodiscard]] GradientCodec<T>& codec() noexcept { return codec_; }

 private:
  using Block = typename GradientCodec<T>::Block;
  struct Incoming {
    std::vector<std::byte> bytes;
    core::Request request;
  };

  void send(std::span<const std::byte> part, int rank, int tag);
  void receive(Incoming& incoming, const Block& block, std::size_t worker, int tag);
  void average(std::size_t b);
  /// Goes on with the blocks whose messages have arrived. True if there were any.
  bool advance();

  TrainingSite<T> site_;
  core::Communicator comm_;
  GradientCodec<T> codec_;
  std::vector<std::size_t> owners_; // by block
  std::vector<T> mean_, decoded_;
  std::vector<std::vector<std::byte>> messages_; // of each of this rank's workers
  std::vector<std::vector<Incoming>> addends_;   // by block and worker; empty for blocks of other ranks
  std::vector<Incoming> means_;                  // by block
  std::vector<core::Request> sends_;

  // Of the round. Blocks are done from the back: these count what is left.
  std::uint64_t round_ = 0;
  std::vector<std::size_t> to_send_; // by place
  std::size_t to_average_ = 0, to_decode_ = 0;
};

extern template class CompressedAllReduce<float>;
extern template class CompressedAllReduce<double>;

} // namespace ps
