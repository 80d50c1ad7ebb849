#include "skip_gram.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>

#include "core/avx2_dispatch.hpp"

namespace learn {
namespace {

constexpr std::size_t kOutputs = 6; // the true one, and five negatives
constexpr std::size_t kLanes = SkipGramBlock::kLanes;
/// Sums are formed lane by lane, so that they have the same bits with any instructions.
using Lanes [[gnu::vector_size(kLanes * sizeof(float)), gnu::aligned(alignof(float)), gnu::may_alias]] = float;

constexpr float kLargestScore = 8;
constexpr std::size_t kSigmoidSteps = 1024;
const std::array<float, kSigmoidSteps + 1> kSigmoid = [] {
  std::array<float, kSigmoidSteps + 1> table{};
  for (std::size_t i = 0; i < table.size(); ++i)
    table[i] = static_cast<float>(
        1 / (1 + std::exp(kLargestScore * (1 - (2.0 * static_cast<double>(i) + 1) / kSigmoidSteps))));
  return table;
}();

/// One step for a vertex's vector and the context vectors of the outputs, each with its own rate.
inline void learn_pair(float* input, const std::array<float*, kOutputs>& outputs,
                       const std::array<float, kOutputs>& rates, std::size_t length) {
  Lanes sums[kOutputs] = {};
  for (std::size_t at = 0; at < length; at += kLanes) {
    const Lanes x = *reinterpret_cast<const Lanes*>(input + at);
#pragma GCC unroll 6
    for (std::size_t k = 0; k < kOutputs; ++k) sums[k] += x * *reinterpret_cast<const Lanes*>(outputs[k] + at);
  }
  std::array<float, kOutputs> steps{};
#pragma GCC unroll 6
  for (std::size_t k = 0; k < kOutputs; ++k) {
    const Lanes halves = sums[k] + __builtin_shufflevector(sums[k], sums[k], 4, 5, 6, 7, 0, 1, 2, 3);
    const float score = (halves[0] + halves[2]) + (halves[1] + halves[3]);
    const float place = (std::min(kLargestScore, std::max(-kLargestScore, score)) + kLargestScore) *
                        (kSigmoidSteps / (2 * kLargestScore));
    steps[k] = rates[k] * ((k == 0 ? 1.0F : 0.0F) - kSigmoid[static_cast<unsigned>(place)]);
  }
  for (std::size_t at = 0; at < length; at += kLanes) {
    const Lanes x = *reinterpret_cast<const Lanes*>(input + at);
    Lanes moved = x;
#pragma GCC unroll 6
    for (std::size_t k = 0; k < kOutputs; ++k) {
      const Lanes output = *reinterpret_cast<const Lanes*>(outputs[k] + at);
      moved += steps[k] * output;
      *reinterpret_cast<Lanes*>(outputs[k] + at) = output + steps[k] * x;
    }
    *reinterpret_cast<Lanes*>(input + at) = moved;
  }
}

/// Each number about as often as its count to the power of 3/4.
std::vector<std::uint32_t> negatives_of(std::span<const std::uint32_t> tokens, std::size_t keys) {
  constexpr double kPlacesOfOne = 4;
  std::vector<std::uint32_t> counts(keys), negatives;
  for (const std::uint32_t token : tokens) ++counts[token];
  for (std::uint32_t key = 0; key < keys; ++key) {
    const double root = std::sqrt(counts[key]);
    negatives.insert(negatives.end(), static_cast<std::size_t>(std::lround(kPlacesOfOne * root * std::sqrt(root))),
                     key);
  }
  return negatives;
}

} // namespace

void SkipGramBlock::take(std::span<const pregel::GlobalId> walks, std::size_t length, std::size_t width) {
  width_ = width;
  numbering_.reset(walks.size());
  tokens_.clear();
  ends_.clear();
  for (std::size_t first = 0; first < walks.size(); first += length) {
    for (const pregel::GlobalId vertex : walks.subspan(first, length))
      if (vertex != pregel::kNoVertex) tokens_.push_back(numbering_.number_of(number(vertex)));
    ends_.push_back(tokens_.size());
  }
  rows.resize(keys().size() * width);
}

void SkipGramBlock::request(core::detail::KeyNumbering& pulled_keys) {
  places_.resize(keys().size());
  pulled_keys.number(keys(), places_.data());
}

std::uint64_t SkipGramBlock::train(std::span<const float> pulled, std::size_t context, float rate,
                                   core::CounterRandom random, std::vector<float>& scratch) {
  constexpr std::size_t kLine = 64 / sizeof(float);
  scratch.resize(rows.size() + kLine);
  float* const copy = scratch.data() + -(reinterpret_cast<std::uintptr_t>(scratch.data()) / sizeof(float)) % kLine;
  for (std::size_t k = 0; k < places_.size(); ++k) std::copy_n(&pulled[places_[k] * width_], width_, copy + k * width_);
  const std::vector<std::uint32_t> negatives = negatives_of(tokens_, keys().size());
  return core::dispatch([&, copy, width = width_] {
    std::uint64_t pairs = 0;
    std::array<float*, kOutputs> outputs{};
    std::array<float, kOutputs> rates{};
    for (std::size_t begin = 0, walk = 0; walk < ends_.size(); begin = ends_[walk++]) {
      for (std::size_t at = begin; at < ends_[walk]; ++at) {
        for (std::size_t k = 0; k < kOutputs; ++k) {
          const std::uint32_t output = k == 0 ? tokens_[at] : negatives[random.below(negatives.size())];
          outputs[k] = copy + output * width + width / 2;
          rates[k] = k > 0 && output == tokens_[at] ? 0 : rate;
        }
        const std::size_t reach = 1 + random.below(context); // so that near contexts count more
        const std::size_t first = at - std::min(reach, at - begin), end = std::min(ends_[walk], at + reach + 1);
        for (std::size_t other = first; other < end; ++other)
          if (other != at) learn_pair(copy + tokens_[other] * width, outputs, rates, width / 2);
        pairs += end - first - 1;
      }
    }
    for (std::size_t k = 0; k < places_.size(); ++k) {
      const float* const before = &pulled[places_[k] * width];
      std::transform(before, before + width, copy + k * width, &rows[k * width], std::minus());
    }
    return pairs;
  });
}

} // namespace learn
