#include "strategies/federated/cryptography.hpp"

#include <algorithm>

#include <sodium.h>

#include "ps/error.hpp"

namespace ps {

namespace cryptography {
namespace {

static_assert(kSealBytes == crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES);
static_assert(sizeof(Key) == crypto_scalarmult_BYTES && sizeof(Key) == crypto_stream_chacha20_KEYBYTES);

void require_success(int result, const char* what) {
  if (result < 0) throw PsError(std::string("secure aggregation: ") + what);
}

void start_library() {
  static const int result = sodium_init();
  require_success(result, "libsodium cannot be started");
}

} // namespace

void fill_randomly(std::span<unsigned char> bytes) {
  start_library();
  randombytes_buf(bytes.data(), bytes.size());
}

std::uint32_t random_below(std::uint32_t bound) {
  start_library();
  return randombytes_uniform(bound);
}

Key public_key_of(const Key& secret) {
  start_library();
  Key key{};
  require_success(crypto_scalarmult_base(key.data(), secret.data()), "a secret key is invalid");
  return key;
}

Key agree_on_seed(const Key& my_secret, const Key& their_public) {
  start_library();
  Key point{}, seed{};
  require_success(crypto_scalarmult(point.data(), my_secret.data(), their_public.data()), "a public key is invalid");
  require_success(crypto_generichash(seed.data(), seed.size(), point.data(), point.size(), nullptr, 0), "no hash");
  return seed;
}

void seal(std::span<const unsigned char> message, const Key& seed, std::span<unsigned char> sealed) {
  fill_randomly(sealed.first(crypto_secretbox_NONCEBYTES));
  require_success(crypto_secretbox_easy(&sealed[crypto_secretbox_NONCEBYTES], message.data(), message.size(),
                                        sealed.data(), seed.data()),
                  "a message cannot be sealed");
}

void unseal(std::span<const unsigned char> sealed, const Key& seed, std::span<unsigned char> message) {
  start_library();
  const std::span<const unsigned char> box = sealed.subspan(crypto_secretbox_NONCEBYTES);
  require_success(crypto_secretbox_open_easy(message.data(), box.data(), box.size(), sealed.data(), seed.data()),
                  "a sealed message has been changed");
}

Key derive_seed(const Key& secret, std::uint64_t purpose, std::uint64_t number) {
  start_library();
  const std::array<std::uint64_t, 2> name{purpose, number};
  Key seed{};
  require_success(crypto_generichash(seed.data(), seed.size(), reinterpret_cast<const unsigned char*>(name.data()),
                                     sizeof name, secret.data(), secret.size()),
                  "no hash");
  return seed;
}

void fill_from_seed(const Key& seed, std::uint64_t nonce, std::span<std::uint64_t> words) {
  start_library();
  require_success(crypto_stream_chacha20(reinterpret_cast<unsigned char*>(words.data()), words.size_bytes(),
                                         reinterpret_cast<const unsigned char*>(&nonce), seed.data()),
                  "no key stream");
}

} // namespace cryptography

void cryptography::apply_mask(const Key& seed, bool subtract, std::span<std::uint64_t> words) {
  std::array<std::uint64_t, 1024> mask{};
  for (std::size_t first = 0; first < words.size(); first += mask.size()) {
    const std::size_t count = std::min(mask.size(), words.size() - first);
    fill_from_seed(seed, first, std::span(mask).first(count));
    for (std::size_t i = 0; i < count; ++i) words[first + i] += subtract ? 0 - mask[i] : mask[i];
  }
}

} // namespace ps
