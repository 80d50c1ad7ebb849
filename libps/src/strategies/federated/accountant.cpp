// The divergence of order a is log(A) / (a - 1), where A = E[(1 - q + q · exp((2z - 1) / (2 sigma²)))^a] for z from
// N(0, sigma²). For whole orders the binomial theorem gives A as a finite sum; for others it is integrated.
#include "ps/federated/accountant.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"

namespace ps {
namespace {

constexpr double kLogOfZero = -std::numeric_limits<double>::infinity();

/// log(exp(a) + exp(b)); one of them is finite.
double log_add(double a, double b) {
  return std::max(a, b) + std::log1p(std::exp(-std::abs(a - b)));
}

double log_moment_by_sum(double q, double sigma, int order) {
  double sum = kLogOfZero, log_binomial = 0;
  for (int whole = 0; whole <= order; ++whole) {
    const auto k = static_cast<double>(whole);
    if (whole > 0) log_binomial += std::log((order - k + 1) / k);
    sum =
        log_add(sum, log_binomial + k * std::log(q) + (order - k) * std::log1p(-q) + (k * k - k) / (2 * sigma * sigma));
  }
  return sum;
}

/// The trapezoidal rule, whose error falls exponentially for an analytic integrand: the nearest singularity is
/// pi · sigma² from the real axis, and the mass lies around 0 and around the order.
double log_moment_by_integral(double q, double sigma, double order) {
  const double variance = sigma * sigma, step = std::min(sigma / 4, variance / 2), margin = 12 * sigma;
  const auto points = static_cast<long>((order + 2 * margin) / step);
  double sum = kLogOfZero;
  for (long i = 0; i <= points; ++i) {
    const double z = static_cast<double>(i) * step - margin;
    const double log_ratio = log_add(std::log1p(-q), std::log(q) + (2 * z - 1) / (2 * variance));
    sum = log_add(sum, order * log_ratio - z * z / (2 * variance));
  }
  return sum + std::log(step / (sigma * std::sqrt(2 * std::numbers::pi)));
}

/// Small orders are best for large epsilons, and need a fine grid.
std::vector<double> renyi_orders() {
  std::vector<double> orders;
  for (int tenths = 11; tenths < 110; ++tenths) orders.push_back(tenths / 10.0);
  for (int order = 11; order <= 4096; order += 1 + order / 64) orders.push_back(order);
  return orders;
}

} // namespace

double renyi_divergence(double sampling_rate, double noise_multiplier, double order) {
  if (sampling_rate == 1) return order / (2 * noise_multiplier * noise_multiplier);
  const double log_moment = order == std::floor(order)
                                ? log_moment_by_sum(sampling_rate, noise_multiplier, static_cast<int>(order))
                                : log_moment_by_integral(sampling_rate, noise_multiplier, order);
  return std::max(log_moment, 0.0) / (order - 1);
}

double privacy_epsilon(double sampling_rate, double noise_multiplier, std::uint64_t rounds, double delta,
                       RenyiConversion conversion) {
  if (!(sampling_rate > 0 && sampling_rate <= 1 && delta > 0 && delta < 1 &&
        noise_multiplier >= kLeastNoiseMultiplier && std::isfinite(noise_multiplier))) {
    throw core::InputError(fmt::format("no epsilon for the sampling rate {}, the noise multiplier {} and delta {}",
                                       sampling_rate, noise_multiplier, delta));
  }
  if (rounds == 0) return 0;
  double least = std::numeric_limits<double>::infinity();
  for (const double order : renyi_orders()) {
    double epsilon = static_cast<double>(rounds) * renyi_divergence(sampling_rate, noise_multiplier, order) -
                     std::log(delta) / (order - 1);
    if (conversion == RenyiConversion::tight) epsilon += std::log1p(-1 / order) - std::log(order) / (order - 1);
    least = std::min(least, epsilon);
  }
  return std::max(least, 0.0);
}

} // namespace ps
