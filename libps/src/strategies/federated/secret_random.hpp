// Random numbers that nobody can predict from earlier ones, for differential privacy: the key stream of ChaCha20. The
// generator of libcore is no substitute, as a few of its numbers reveal all others.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "strategies/federated/cryptography.hpp"

namespace ps {

/// A uniform random bit generator for the distributions of <random>. Members are local.
class SecretRandom {
 public:
  using result_type = std::uint64_t;
  /// What the numbers are for.
  enum class Purpose : std::uint64_t { members, noise, drop_outs };

  /// Equal arguments give equal numbers.
  SecretRandom(const cryptography::Key& secret, Purpose purpose, std::uint64_t round)
      : seed_(cryptography::derive_seed(secret, static_cast<std::uint64_t>(purpose), round)) {}

  static constexpr result_type min() noexcept { return 0; }
  static constexpr result_type max() noexcept { return std::numeric_limits<result_type>::max(); }
  result_type operator()() {
    if (drawn_ % words_.size() == 0) cryptography::fill_from_seed(seed_, drawn_, words_);
    return words_[drawn_++ % words_.size()];
  }

 private:
  cryptography::Key seed_;
  std::array<std::uint64_t, 256> words_{};
  std::uint64_t drawn_ = 0;
};

} // namespace ps
