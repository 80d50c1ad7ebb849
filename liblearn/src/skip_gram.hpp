// Skip-gram with negative sampling (Mikolov et al., NIPS 2013) on one block of walks, with its own copy of their rows.
//
// Negatives are drawn from the block's vertices, by their counts to the power of 3/4, so no further rows travel (Lerer et
// al., "PyTorch-BigGraph", MLSys 2019). The contexts of one position share them, which keeps their rows in the cache (Ji
// et al., "Parallelizing word2vec in shared and distributed memory", 2016).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/key_numbering.hpp"
#include "core/random.hpp"
#include "pregel/detail/graph/input/types.hpp"

namespace learn {

/// All members are local.
class SkipGramBlock {
 public:
  /// A row is a vertex's vector and then its context vector, each padded with zeros to a multiple of this.
  static constexpr std::size_t kLanes = 8;

  /// Takes walks of `length` places each, and makes room for their rows of `width` numbers.
  void take(std::span<const pregel::GlobalId> walks, std::size_t length, std::size_t width);
  /// The vertices of the walks, each once.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return numbering_.keys(); }
  /// Adds keys() to those whose rows the rank pulls.
  void request(core::detail::KeyNumbering& pulled_keys);
  /// Learns on a copy of its rows among the `pulled` ones. Returns the pairs.
  std::uint64_t train(std::span<const float> pulled, std::size_t context, float rate, core::CounterRandom random,
                      std::vector<float>& scratch);

  std::vector<float> rows; ///< by keys(), what train() has taken from them: a gradient for a step of size 1

 private:
  std::size_t width_ = 0;
  core::detail::KeyNumbering numbering_;
  std::vector<std::uint32_t> tokens_; // numbers of keys, walk after walk
  std::vector<std::size_t> ends_;     // of each walk in these
  std::vector<std::uint32_t> places_; // of keys() among the pulled ones
};

} // namespace learn
