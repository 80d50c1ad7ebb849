// Every element by itself: unchanged, or rounded to 16 bits. f16 has 11 significant bits and ends at 65504; bf16 has 8,
// and the range of a float.
#include <type_traits>

#include "collectives/detail/element.hpp"
#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

template <class T, class Stored>
class Rounded final : public Compressor<T> {
 public:
  explicit Rounded(const CompressorOptions& options) : count_(options.count()) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return count_ * sizeof(Stored); }

  void encode(std::span<const T> block, Sender<T> /*sender*/, std::span<std::byte> message) const override {
    std::byte* next = message.data();
    for (const T x : block) write_next(next, Stored(x));
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    using Exact = std::conditional_t<std::is_same_v<Stored, T>, T, float>;
    const std::byte* next = message.data();
    for (T& x : block) x = static_cast<T>(static_cast<Exact>(read_next<Stored>(next)));
    return true;
  }

 private:
  std::size_t count_;
};

template <class T>
using Unchanged = Rounded<T, T>;
template <class T>
using AsHalf = Rounded<T, collectives::Half>;
template <class T>
using AsBFloat16 = Rounded<T, collectives::BFloat16>;

} // namespace

CompressorInfo none_compressor() {
  return {.name = "none",
          .summary = "no compression",
          .make_float = make_scheme<Unchanged, float>,
          .make_double = make_scheme<Unchanged, double>};
}

CompressorInfo f16_compressor() {
  return {.name = "f16",
          .summary = "IEEE half precision",
          .make_float = make_scheme<AsHalf, float>,
          .make_double = make_scheme<AsHalf, double>};
}

CompressorInfo bf16_compressor() {
  return {.name = "bf16",
          .summary = "bfloat16: the upper 16 bits of a float",
          .make_float = make_scheme<AsBFloat16, float>,
          .make_double = make_scheme<AsBFloat16, double>};
}

} // namespace ps
