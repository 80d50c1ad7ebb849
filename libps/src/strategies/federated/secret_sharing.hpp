// Shamir's secret sharing ("How to share a secret", CACM 1979). Each 16 bits of a key are the constant term of a random
// polynomial modulo the prime 2^31 - 1; holder h gets its value at h + 1. Any `threshold` shares determine the key, and
// fewer say nothing about it. All functions are local.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "strategies/federated/cryptography.hpp"

namespace ps {

/// What one holder has of a key.
using KeyShare = std::array<std::uint32_t, sizeof(cryptography::Key) / 2>;

/// A share for each holder; `threshold` is at least 1.
[[nodiscard]] std::vector<KeyShare> share_key(const cryptography::Key& key, std::size_t holders, std::size_t threshold);

/// Joins the shares of one set of holders, key after key.
class KeyJoiner {
 public:
  /// `holders` differ, and are at least as many as the threshold.
  explicit KeyJoiner(std::span<const std::size_t> holders);
  /// `shares` are in the order of the holders.
  [[nodiscard]] cryptography::Key join(std::span<const KeyShare> shares) const;

 private:
  std::vector<std::uint64_t> factors_; // Lagrange's polynomials at 0
};

} // namespace ps
