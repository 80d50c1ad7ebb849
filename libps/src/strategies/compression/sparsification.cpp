// Only k elements of a block travel, as floats (Stich, Cordonnier, Jaggi, "Sparsified SGD with memory", NeurIPS 2018,
// definition 2.2).
//
// - top-k: those of the largest magnitude, each with its position.
// - random-k: the same random positions for all senders of a round. The round travels instead of the positions.
#include <bit>
#include <cmath>
#include <functional>
#include <numeric>
#include <vector>

#include "core/random.hpp"
#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

constexpr std::string_view kFraction = "the fraction that is sent, above 0 and at most 1";

bool is_fraction(double x) {
  return x > 0 && x <= 1;
}

std::size_t kept_of(const CompressorOptions& options, std::size_t times = 1) {
  const double kept = std::ceil(options.amount * static_cast<double>(times * options.count()));
  return std::min(static_cast<std::size_t>(kept), options.count());
}

/// A mean of W sparse blocks has up to W k elements, and keeps so many times k at most. With only k, the digits network
/// reached 0.9707 on 4 workers instead of 0.9775.
constexpr std::size_t kMostFillIn = 3;

template <class T>
class TopK final : public Compressor<T> {
 public:
  explicit TopK(const CompressorOptions& options) : kept_(kept_of(options, std::min(options.addends, kMostFillIn))) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return kept_ * (sizeof(std::uint16_t) + sizeof(float)); }

  void encode(std::span<const T> block, Sender<T> /*sender*/, std::span<std::byte> message) const override {
    std::byte* next = message.data();
    for (const std::uint64_t key : largest_keys(block)) {
      const auto position = static_cast<std::uint16_t>(key);
      write_next(next, position);
      write_next(next, static_cast<float>(block[position]));
    }
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    std::ranges::fill(block, T{0});
    const std::byte* next = message.data();
    for (std::size_t i = 0; i < kept_; ++i) {
      const auto position = read_next<std::uint16_t>(next);
      if (position >= block.size()) return false;
      block[position] = static_cast<T>(read_next<float>(next));
    }
    return true;
  }

 private:
  /// A key is the bits of a magnitude and then the position: a total order, also of ties and NaN. Most elements are
  /// below the k-th largest so far, and cost one comparison.
  [[nodiscard]] std::vector<std::uint64_t> largest_keys(std::span<const T> block) const {
    std::vector<std::uint64_t> keys;
    std::uint64_t threshold = 0;
    const auto keep_largest = [&] {
      std::ranges::nth_element(keys, keys.begin() + static_cast<std::ptrdiff_t>(kept_ - 1), std::greater());
      keys.resize(kept_);
      threshold = keys.back();
    };
    for (std::size_t i = block.size(); i-- > 0;) { // backwards, so that a tie is below the threshold
      const std::uint64_t magnitude = std::bit_cast<std::uint32_t>(std::abs(static_cast<float>(block[i])));
      if ((magnitude << 16 | i) < threshold) continue;
      keys.push_back(magnitude << 16 | i);
      if (keys.size() == 3 * kept_) keep_largest();
    }
    keep_largest();
    return keys;
  }

  std::size_t kept_;
};

template <class T>
class RandomK final : public Compressor<T> {
 public:
  explicit RandomK(const CompressorOptions& options) : options_(options), kept_(kept_of(options)) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return sizeof(std::uint32_t) + kept_ * sizeof(float); }

  void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const override {
    std::byte* next = message.data();
    const auto round = static_cast<std::uint32_t>(sender.round);
    write_next(next, round);
    for (const std::uint16_t position : positions(round)) write_next(next, static_cast<float>(block[position]));
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    std::ranges::fill(block, T{0});
    const std::byte* next = message.data();
    for (const std::uint16_t position : positions(read_next<std::uint32_t>(next)))
      block[position] = static_cast<T>(read_next<float>(next));
    return true;
  }

 private:
  /// The first k steps of a Fisher-Yates shuffle.
  [[nodiscard]] std::vector<std::uint16_t> positions(std::uint32_t round) const {
    core::CounterRandom random(options_.seed, round);
    std::vector<std::uint16_t> all(options_.count());
    std::iota(all.begin(), all.end(), std::uint16_t{0});
    for (std::size_t i = 0; i < kept_; ++i) std::swap(all[i], all[i + random.below(all.size() - i)]);
    all.resize(kept_);
    return all;
  }

  CompressorOptions options_;
  std::size_t kept_;
};

} // namespace

CompressorInfo topk_compressor() {
  return {.name = "topk",
          .summary = "the elements of the largest magnitude",
          .amount = kFraction,
          .usual_amount = 0.01,
          .accepts = is_fraction,
          .make_float = make_scheme<TopK, float>,
          .make_double = make_scheme<TopK, double>};
}

CompressorInfo randomk_compressor() {
  return {.name = "randomk",
          .summary = "elements at random positions",
          .amount = kFraction,
          .usual_amount = 0.1,
          .accepts = is_fraction,
          .make_float = make_scheme<RandomK, float>,
          .make_double = make_scheme<RandomK, double>};
}

} // namespace ps
