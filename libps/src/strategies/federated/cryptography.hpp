// The primitives of secure aggregation and of privacy, all of them libsodium's: X25519 for key agreement,
// XSalsa20-Poly1305 for messages between two workers, BLAKE2b to derive keys, ChaCha20 for masks and noise, and the
// operating system's random numbers. All functions are local.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace ps::cryptography {

/// A secret or a public key, or a seed.
using Key = std::array<unsigned char, 32>;

/// A sealed message is so many bytes longer: its nonce and its authenticator.
inline constexpr std::size_t kSealBytes = 40;

void fill_randomly(std::span<unsigned char> bytes);
/// Uniform in [0, bound).
[[nodiscard]] std::uint32_t random_below(std::uint32_t bound);
[[nodiscard]] Key public_key_of(const Key& secret);
/// The seed that two parties share. PsError for a public key that is none.
[[nodiscard]] Key agree_on_seed(const Key& my_secret, const Key& their_public);

/// Encrypts and authenticates with a shared seed.
void seal(std::span<const unsigned char> message, const Key& seed, std::span<unsigned char> sealed);
/// The inverse. PsError if the message has been changed, or is for another one.
void unseal(std::span<const unsigned char> sealed, const Key& seed, std::span<unsigned char> message);

/// One of many independent seeds from one secret.
[[nodiscard]] Key derive_seed(const Key& secret, std::uint64_t purpose, std::uint64_t number);
/// Pseudorandom words; those of different `nonce`s are independent.
void fill_from_seed(const Key& seed, std::uint64_t nonce, std::span<std::uint64_t> words);
/// Adds the pseudorandom words of `seed` to `words`, or subtracts them, modulo 2^64.
void apply_mask(const Key& seed, bool subtract, std::span<std::uint64_t> words);

} // namespace ps::cryptography
