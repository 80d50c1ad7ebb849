// The way of a gradient from a worker to the servers that apply it: slots, and before them a codec where the
// options ask for compression or checksums. A server gets the number of the round, and the blocks that overlap its
// shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "strategies/compression/gradient_codec.hpp"
#include "strategies/consistency/exchange.hpp"
#include "strategies/gradient_slots.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
template <class T>
class GradientChannel {
 public:
  using Letter = GradientSlots::Letter;

  /// `shard`: the one that this rank holds, if it is a server.
  GradientChannel(const TrainingSite<T>& site, std::size_t shard);

  /// Into the free slots of the worker; counted as a message.
  void send(const Runner<T>& runner, std::span<const T> gradient, std::int64_t version_read);
  /// As GradientSlots::is_free().
  [[nodiscard]] bool is_free(const Runner<T>& runner) { return slots_.is_free(runner.worker->number()); }

  /// As GradientSlots::full().
  [[nodiscard]] std::vector<Letter> full() { return slots_.full(); }
  /// This server's part of the gradient; valid until release().
  [[nodiscard]] std::span<const T> open(const Letter& letter);
  /// The round of its worker.
  [[nodiscard]] static std::uint64_t round_of(const Letter& letter);
  /// As GradientSlots::release().
  void release(std::span<const std::size_t> workers) { slots_.release(workers); }
  [[nodiscard]] core::detail::SignalWindow& signals() noexcept { return slots_.signals(); }

  /// Null where gradients travel as they are.
  [[nodiscard]] GradientCodec<T>* codec() noexcept { return codec_.get(); }

 private:
  using Block = typename GradientCodec<T>::Block;
  static constexpr std::size_t kRoundBytes = sizeof(std::uint64_t);
  /// What one server gets of a message.
  struct Piece {
    std::size_t offset = 0, bytes = 0;
    std::span<const Block> blocks{};
  };

  [[nodiscard]] std::vector<Piece> cut_message() const;

  TrainingSite<T> site_;
  ShardMap shards_;
  std::size_t shard_;
  std::unique_ptr<GradientCodec<T>> codec_;
  std::vector<Piece> pieces_; // by server
  GradientSlots slots_;
  std::vector<std::byte> message_;
  std::vector<std::vector<T>> decoded_; // by worker
};

extern template class GradientChannel<float>;
extern template class GradientChannel<double>;

} // namespace ps
