// Gradient coding (Tandon, Lei, Dimakis, Karampatziakis, "Gradient coding: avoiding stragglers in distributed
// learning", ICML 2017): each of W workers computes the gradients of s + 1 shares and sends one combination of them,
// such that the sum over all shares is a combination of what any W - s workers have sent.
//
// - repetition (section 3.1): groups of s + 1 workers compute the same sum. One of each group is enough, and the bits
//   do not depend on which.
// - cyclic (section 3.2): worker i has the shares i .. i + s. The paper draws its coefficients at random, which leaves
//   some sets of workers ill-conditioned. Here worker i has an angle t_i, and share j the trigonometric polynomial
//   p_j(t) that is 1 at t = 0 and 0 at the angles of the W - s - 1 workers without it. Worker i sends the value of
//   Σ_j p_j(t) g_j at t_i; any W - s values determine that polynomial, and its value at 0 is the sum.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace ps {

/// All functions are local.
class GradientCode {
 public:
  /// Throws InputError for an unknown scheme, unless 0 < tolerated < workers, when the groups of a repetition code do
  /// not come out even, and when a cyclic code would magnify rounding errors too much.
  GradientCode(const std::string& scheme, std::size_t workers, std::size_t tolerated);

  struct Term {
    std::size_t share;
    double coefficient;
  };
  /// What a worker sends is the sum over these terms.
  [[nodiscard]] std::vector<Term> terms_of(std::size_t worker) const;
  /// As few of the workers `present`, which are ascending, as give the sum; none if they are not enough.
  [[nodiscard]] std::vector<std::size_t> sufficient(std::span<const std::size_t> present) const;
  /// The factor of each of the workers that sufficient() has `chosen`.
  [[nodiscard]] std::vector<double> decoding(std::span<const std::size_t> chosen) const;

 private:
  /// At the angle of `worker`, the polynomial that is 1 at 0 and 0 at the angles of the other workers in `roots`.
  [[nodiscard]] long double value_at(std::size_t worker, std::span<const std::size_t> roots) const;
  /// By how much decoding magnifies errors when the workers are missing whose angles are closest to 0.
  [[nodiscard]] double magnification() const;

  std::size_t workers_, tolerated_;
  std::vector<long double> half_angles_; // by worker; empty for a repetition code
};

} // namespace ps
