// One bit an element (Seide, Fu, Droppo, Li, Yu, "1-bit stochastic gradient descent and its application to
// data-parallel distributed training of speech DNNs", Interspeech 2014, section 3): its sign. It is decoded as the mean
// of the elements of its group that have this sign, which is the value with the least squared error.
#include <array>
#include <cmath>

#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

template <class T>
class OneBit final : public Compressor<T> {
 public:
  explicit OneBit(const CompressorOptions& options) : count_(options.count()) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return quantized_bytes(count_, 1, 2); }

  void encode(std::span<const T> block, Sender<T> /*sender*/, std::span<std::byte> message) const override {
    std::byte* next = message.data();
    for_each_group(block, kGroup, [&](std::span<const T> group) {
      for (const float mean : means_of(group)) write_next(next, mean);
      for_each_group(group, 8, [&](std::span<const T> eight) {
        unsigned signs = 0;
        for (std::size_t i = 0; i < eight.size(); ++i) signs |= static_cast<unsigned>(eight[i] < 0) << i;
        write_next(next, static_cast<std::uint8_t>(signs));
      });
    });
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    const std::byte* next = message.data();
    for_each_group(block, kGroup, [&](std::span<T> group) {
      const auto means = read_next<std::array<float, 2>>(next);
      for_each_group(group, 8, [&](std::span<T> eight) {
        const unsigned signs = read_next<std::uint8_t>(next);
        for (std::size_t i = 0; i < eight.size(); ++i) eight[i] = static_cast<T>(means[signs >> i & 1]);
      });
    });
    return true;
  }

 private:
  /// Of the elements that are not negative, and of those that are. Without a branch: signs are unpredictable.
  static std::array<float, 2> means_of(std::span<const T> group) {
    T sum = 0, magnitudes = 0;
    std::size_t negative = 0;
    for (const T x : group) {
      sum += x;
      magnitudes += std::abs(x);
      negative += static_cast<std::size_t>(x < 0);
    }
    const auto mean = [](T twice, std::size_t count) {
      return count == 0 ? 0.0F : static_cast<float>(twice / static_cast<T>(2 * count));
    };
    return {mean(sum + magnitudes, group.size() - negative), mean(sum - magnitudes, negative)};
  }

  std::size_t count_;
};

} // namespace

CompressorInfo sign_compressor() {
  return {.name = "sign",
          .summary = "one sign bit per element, plus the positive and negative mean of each block of 512",
          .make_float = make_scheme<OneBit, float>,
          .make_double = make_scheme<OneBit, double>};
}

} // namespace ps
