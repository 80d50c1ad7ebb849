#include "strategies/federated/secret_sharing.hpp"

namespace ps {
namespace {

constexpr std::uint32_t kPrime = 0x7fffffff;

/// By Fermat's little theorem.
std::uint64_t inverse_of(std::uint64_t x) {
  std::uint64_t power = 1;
  for (std::uint32_t exponent = kPrime - 2; exponent != 0; exponent /= 2, x = x * x % kPrime)
    if (exponent % 2 != 0) power = power * x % kPrime;
  return power;
}

} // namespace

std::vector<KeyShare> share_key(const cryptography::Key& key, std::size_t holders, std::size_t threshold) {
  std::vector<KeyShare> shares(holders);
  std::vector<std::uint32_t> coefficients(threshold); // the highest first
  for (std::size_t piece = 0; piece < key.size() / 2; ++piece) {
    for (std::uint32_t& coefficient : coefficients) coefficient = cryptography::random_below(kPrime);
    coefficients.back() = key[2 * piece] * 256U + key[2 * piece + 1];
    for (std::size_t holder = 0; holder < holders; ++holder) {
      std::uint64_t value = 0;
      for (const std::uint32_t coefficient : coefficients) value = (value * (holder + 1) + coefficient) % kPrime;
      shares[holder][piece] = static_cast<std::uint32_t>(value);
    }
  }
  return shares;
}

KeyJoiner::KeyJoiner(std::span<const std::size_t> holders) {
  for (const std::size_t holder : holders) {
    std::uint64_t numerator = 1, denominator = 1;
    for (const std::size_t other : holders) {
      if (other == holder) continue;
      numerator = numerator * (other + 1) % kPrime;
      denominator = denominator * ((kPrime + other - holder) % kPrime) % kPrime;
    }
    factors_.push_back(numerator * inverse_of(denominator) % kPrime);
  }
}

cryptography::Key KeyJoiner::join(std::span<const KeyShare> shares) const {
  cryptography::Key key{};
  for (std::size_t piece = 0; piece < key.size() / 2; ++piece) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < factors_.size(); ++i) value = (value + factors_[i] * shares[i][piece]) % kPrime;
    key[2 * piece] = static_cast<unsigned char>(value / 256);
    key[2 * piece + 1] = static_cast<unsigned char>(value % 256);
  }
  return key;
}

} // namespace ps
