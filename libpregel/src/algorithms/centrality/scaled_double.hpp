// Numbers of shortest paths grow exponentially with the distance: across a grid of 520 x 520 they pass the largest double.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace pregel {

/// A finite number that is not negative, with the precision of a double and an exponent of its own. Scaling by powers of
/// two is exact, so each operation has the bits of that on doubles wherever these neither overflow nor underflow.
class ScaledDouble {
 public:
  ScaledDouble() = default; ///< as for a double, ScaledDouble{} is 0
  explicit ScaledDouble(double value) : ScaledDouble(value, 0) {}

  explicit operator double() const {
    constexpr std::int64_t kBeyondDoubles = 8;
    return std::ldexp(mantissa_, kStepBits * static_cast<int>(std::clamp(steps_, -kBeyondDoubles, kBeyondDoubles)));
  }

  ScaledDouble& operator+=(ScaledDouble other) {
    if (other.mantissa_ == 0) return *this;
    if (mantissa_ == 0) return *this = other;
    const std::int64_t steps = std::max(steps_, other.steps_);
    return *this = {mantissa_at(steps) + other.mantissa_at(steps), steps};
  }
  friend ScaledDouble operator*(ScaledDouble a, ScaledDouble b) {
    return {a.mantissa_ * b.mantissa_, a.steps_ + b.steps_};
  }
  /// `b` must not be 0.
  friend ScaledDouble operator/(ScaledDouble a, ScaledDouble b) {
    return {a.mantissa_ / b.mantissa_, a.steps_ - b.steps_};
  }

 private:
  static constexpr int kStepBits = 256;
  static constexpr double kStep = 0x1p256;

  ScaledDouble(double mantissa, std::int64_t steps) : mantissa_(mantissa), steps_(steps) {
    for (; mantissa_ >= kStep; ++steps_) mantissa_ /= kStep;
    for (; mantissa_ < 1 && mantissa_ != 0; --steps_) mantissa_ *= kStep;
  }

  /// As a term of a sum with so many `steps`, in whose rounding a term is lost that has two steps fewer.
  [[nodiscard]] double mantissa_at(std::int64_t steps) const {
    if (steps == steps_) return mantissa_;
    return steps == steps_ + 1 ? mantissa_ / kStep : 0;
  }

  double mantissa_;    // 0, or at least 1 and below kStep
  std::int64_t steps_; // the number is mantissa_ * kStep^steps_
};

} // namespace pregel
