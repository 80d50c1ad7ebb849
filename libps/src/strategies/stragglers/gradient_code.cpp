#include "strategies/stragglers/gradient_code.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"

namespace ps {
namespace {

constexpr std::size_t kMostCyclicWorkers = 128; // decoding takes W² sines a round
constexpr double kMostMagnification = 1000;     // leaves 1e-12 of a double

} // namespace

GradientCode::GradientCode(const std::string& scheme, std::size_t workers, std::size_t tolerated)
    : workers_(workers), tolerated_(tolerated) {
  const auto refusal = [&](const std::string& reason) {
    return core::InputError(fmt::format("{} {} {} {}: {}", core::option_name("coding"), scheme,
                                        core::option_name("tolerate"), tolerated, reason));
  };
  if (tolerated == 0 || tolerated >= workers)
    throw refusal(fmt::format("must be at least 1, and fewer than the workers, of which there are {}", workers));
  if (scheme == "repetition") {
    if (workers % (tolerated + 1) == 0) return;
    throw refusal(fmt::format("{} workers do not form groups of {}; take cyclic", workers, tolerated + 1));
  }
  if (scheme != "cyclic") throw refusal("the code is repetition or cyclic");
  if (workers > kMostCyclicWorkers)
    throw refusal(fmt::format("for at most {} workers; take repetition", kMostCyclicWorkers));
  // Equidistant angles, dealt by the golden ratio: the workers of a share lie far apart, which keeps p_j small.
  auto stride = static_cast<std::size_t>(std::lround(static_cast<double>(workers) / std::numbers::phi));
  while (std::gcd(stride, workers) != 1) --stride;
  const long double spacing = std::numbers::pi_v<long double> / static_cast<long double>(workers);
  for (std::size_t worker = 0; worker < workers; ++worker)
    half_angles_.push_back(spacing * (static_cast<long double>(worker * stride % workers) + 0.5L));
  if (const double times = magnification(); times > kMostMagnification)
    throw refusal(
        fmt::format("with {} workers rounding errors would grow {:.0f} times; take repetition", workers, times));
}

long double GradientCode::value_at(std::size_t worker, std::span<const std::size_t> roots) const {
  long double product = 1;
  for (const std::size_t root : roots) {
    if (root != worker) product *= std::sin(half_angles_[root] - half_angles_[worker]) / std::sin(half_angles_[root]);
  }
  return product;
}

std::vector<GradientCode::Term> GradientCode::terms_of(std::size_t worker) const {
  std::vector<Term> terms;
  for (std::size_t k = 0; k <= tolerated_; ++k) {
    if (half_angles_.empty()) {
      terms.push_back({worker - worker % (tolerated_ + 1) + k, 1});
      continue;
    }
    const std::size_t share = (worker + k) % workers_;
    std::vector<std::size_t> without_it;
    for (std::size_t after = 1; after < workers_ - tolerated_; ++after)
      without_it.push_back((share + after) % workers_);
    terms.push_back({share, static_cast<double>(value_at(worker, without_it))});
  }
  return terms;
}

std::vector<std::size_t> GradientCode::sufficient(std::span<const std::size_t> present) const {
  std::vector<std::size_t> chosen(present.begin(), present.end());
  std::size_t needed = workers_ - tolerated_;
  if (half_angles_.empty()) {
    const auto group_of = [this](std::size_t worker) { return worker / (tolerated_ + 1); };
    chosen.erase(std::ranges::unique(chosen, {}, group_of).begin(), chosen.end());
    needed = group_of(workers_);
  }
  chosen.resize(chosen.size() < needed ? 0 : needed);
  return chosen;
}

/// Lagrange's interpolation at 0.
std::vector<double> GradientCode::decoding(std::span<const std::size_t> chosen) const {
  std::vector<double> factors;
  for (const std::size_t worker : chosen)
    factors.push_back(half_angles_.empty() ? 1 : static_cast<double>(1 / value_at(worker, chosen)));
  return factors;
}

double GradientCode::magnification() const {
  std::vector<std::size_t> chosen(workers_);
  std::iota(chosen.begin(), chosen.end(), std::size_t{0});
  std::ranges::sort(chosen, {}, [this](std::size_t worker) { return -std::sin(half_angles_[worker]); });
  chosen.resize(workers_ - tolerated_);
  const std::vector<double> factors = decoding(chosen);
  double sum = 0;
  for (std::size_t i = 0; i < chosen.size(); ++i)
    for (const Term& term : terms_of(chosen[i])) sum += std::abs(factors[i] * term.coefficient);
  return sum / static_cast<double>(workers_);
}

} // namespace ps
