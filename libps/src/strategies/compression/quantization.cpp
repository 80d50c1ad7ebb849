// Stochastic rounding to a few levels: an element x of a group becomes k norm / L for a whole k from -L to L, rounded
// up or down at random so that its expectation is x.
//
// - TernGrad (Wen et al., NIPS 2017, section 3.1): L = 1, and the norm is the largest magnitude.
// - QSGD (Alistarh, Grubic, Li, Tomioka, Vojnovic, NIPS 2017, section 3.1): the Euclidean norm. Levels have a fixed
//   number of bits here, instead of the paper's Elias code.
//
// The error of either can exceed the group itself, and error feedback would then grow without bound. For it the
// distance between levels is fitted afterwards, by least squares.
#include <array>
#include <cmath>

#include "core/random.hpp"
#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

enum class GroupNorm { maximum, euclidean };

template <class T, GroupNorm kNorm>
class Quantized final : public Compressor<T> {
 public:
  explicit Quantized(const CompressorOptions& options)
      : options_(options), bits_(static_cast<unsigned>(options.amount)), levels_((1 << (bits_ - 1)) - 1) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return quantized_bytes(options_.count(), bits_, 1); }

  void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const override {
    core::CounterRandom random(options_.seed, sender.number, sender.round);
    std::byte* next = message.data();
    std::array<unsigned, kGroup> codes{}; // k + L
    for_each_group(block, kGroup, [&](std::span<const T> group) {
      write_next(next, static_cast<float>(round_at_random(group, random, codes)));
      for_each_group(std::span(codes).first(group.size()), 8 / bits_, [&](std::span<unsigned> of_byte) {
        unsigned byte = 0;
        for (std::size_t i = 0; i < of_byte.size(); ++i) byte |= of_byte[i] << (i * bits_);
        write_next(next, static_cast<std::uint8_t>(byte));
      });
    });
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    const std::byte* next = message.data();
    for_each_group(block, kGroup, [&](std::span<T> group) {
      const auto distance = static_cast<T>(read_next<float>(next));
      for_each_group(group, 8 / bits_, [&](std::span<T> of_byte) {
        int byte = read_next<std::uint8_t>(next);
        for (T& x : of_byte) {
          x = distance * static_cast<T>((byte & (2 * levels_ + 1)) - levels_);
          byte >>= bits_;
        }
      });
    });
    return true;
  }

 private:
  /// Not finite if an element is not.
  static double norm_of(std::span<const T> group) {
    double squares = 0, largest = 0;
    for (const T element : group) {
      const auto x = static_cast<double>(element);
      squares += x * x;
      largest = std::max(largest, std::abs(x));
    }
    return kNorm == GroupNorm::maximum && std::isfinite(squares) ? largest : std::sqrt(squares);
  }

  /// Returns the distance between two levels.
  double round_at_random(std::span<const T> group, core::CounterRandom& random, std::span<unsigned> codes) const {
    const double distance = norm_of(group) / levels_;
    if (!std::isnormal(distance)) return distance; // the same for any codes
    double products = 0, squares = 0;
    for (std::size_t i = 0; i < group.size(); ++i) {
      const auto x = static_cast<double>(group[i]);
      const int code = std::clamp(static_cast<int>(x / distance + levels_ + random.uniform()), 0, 2 * levels_);
      codes[i] = static_cast<unsigned>(code);
      products += x * (code - levels_);
      squares += (code - levels_) * (code - levels_);
    }
    return options_.unbiased || squares == 0 ? distance : products / squares;
  }

  CompressorOptions options_;
  unsigned bits_;
  int levels_; // L
};

template <class T>
using TernGrad = Quantized<T, GroupNorm::maximum>;
template <class T>
using Qsgd = Quantized<T, GroupNorm::euclidean>;

} // namespace

CompressorInfo terngrad_compressor() {
  return {.name = "terngrad",
          .summary = "random rounding to zero or to plus or minus the largest magnitude: two bits per element",
          .usual_amount = 2,
          .make_float = make_scheme<TernGrad, float>,
          .make_double = make_scheme<TernGrad, double>};
}

CompressorInfo qsgd_compressor() {
  return {.name = "qsgd",
          .summary = "random rounding to a few fractions of the norm",
          .amount = "the bits per element: 2, 4 or 8",
          .usual_amount = 4,
          .accepts = [](double bits) { return bits == 2 || bits == 4 || bits == 8; },
          .make_float = make_scheme<Qsgd, float>,
          .make_double = make_scheme<Qsgd, double>};
}

} // namespace ps
