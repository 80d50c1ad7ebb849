#include "walks.hpp"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "core/error.hpp"
#include "core/random.hpp"

namespace learn {

using pregel::GlobalId, pregel::kNoVertex;

Walker::Walker(pregel::GraphPart& part, std::size_t length, double p, double q)
    : graph_(part.graph()),
      length_(length),
      bias_{1 / p, 1 / q},
      offsets_(graph_.out_edges.built() ? graph_.out_edges.offsets : graph_.in_arcs.offsets) {
  const pregel::ArcWeights& weights = graph_.out_edges.built() ? graph_.out_edges.weights : graph_.in_arcs.weights;
  bool is_valid = true;
  sums_.resize(weights.size());
  for (std::uint32_t v = 0; v < graph_.local_count && !weights.empty(); ++v) {
    double sum = 0;
    for (std::uint64_t arc = offsets_[v]; arc < offsets_[v + 1]; ++arc) {
      sums_[arc] = sum += weights[arc];
      is_valid = is_valid && weights[arc] >= 0 && std::isfinite(sum);
    }
  }
  if (part.reduce(is_valid ? 1 : 0, core::Reduce::min) == 0)
    throw core::InputError("walks need weights that are finite and not negative");
}

GlobalId Walker::neighbour(std::uint64_t arc) const noexcept {
  return graph_.out_edges.built() ? graph_.out_edges.entries[arc] : graph_.slot_ids[index(graph_.in_arcs.entries[arc])];
}

GlobalId Walker::answer(const Question& question, std::uint32_t v) const {
  const std::uint64_t begin = offsets_[v], end = offsets_[v + 1];
  const auto arcs = std::views::iota(begin, end);
  if (question.is_test != 0) {
    const GlobalId wanted{question.number};
    const std::uint64_t arc =
        *std::ranges::partition_point(arcs, [&](std::uint64_t a) { return neighbour(a) < wanted; });
    return arc != end && neighbour(arc) == wanted ? wanted : kNoVertex;
  }
  if (begin == end) return kNoVertex;
  if (sums_.empty())
    return neighbour(begin + static_cast<std::uint64_t>((core::Uint128{question.number} * (end - begin)) >> 64U));
  const double level = static_cast<double>(question.number >> 11U) * 0x1p-53 * sums_[end - 1];
  const std::uint64_t arc = *std::ranges::partition_point(arcs, [&](std::uint64_t a) { return sums_[a] <= level; });
  return arc != end ? neighbour(arc) : kNoVertex;
}

std::vector<GlobalId> Walker::walk(pregel::GraphPart& part, std::span<const WalkStart> starts) const {
  struct Walk {
    GlobalId* at;
    std::uint64_t seed;
    std::uint32_t step = 0, trial = 0;
    GlobalId candidate = kNoVertex; // that the vertex before is asked about
  };
  std::vector<GlobalId> vertices(starts.size() * length_, kNoVertex);
  std::vector<Walk> walks;
  for (const WalkStart& start : starts)
    *walks.emplace_back(Walk{&vertices[walks.size() * length_], start.seed}).at = start.vertex;
  const auto draw = [](const Walk& walk, std::uint64_t which) {
    return core::mix64(walk.seed +
                       core::mix64(std::uint64_t{walk.step} << 33U | std::uint64_t{walk.trial} << 1U | which));
  };
  // Returns whether the walk goes on.
  const auto take = [&](Walk& walk, GlobalId answer) {
    const GlobalId asked = std::exchange(walk.candidate, kNoVertex), next = asked != kNoVertex ? asked : answer;
    if (next == kNoVertex) return false;
    if (walk.step > 0 && !bias_.is_uniform()) {
      using Verdict = pregel::detail::WalkBias::Verdict;
      const double level = bias_.level(static_cast<double>(draw(walk, 1) >> 11U) * 0x1p-53);
      Verdict verdict = bias_.judge(level, next == walk.at[-1]);
      if (asked != kNoVertex) verdict = bias_.accepts(level, answer != kNoVertex) ? Verdict::accept : Verdict::reject;
      if (verdict == Verdict::ask_previous) {
        walk.candidate = next;
        return true;
      }
      if (verdict == Verdict::reject) {
        ++walk.trial;
        return true;
      }
    }
    *++walk.at = next;
    walk.trial = 0;
    return ++walk.step + std::size_t{1} < length_;
  };
  std::vector<Question> questions;
  while (part.reduce(walks.size(), core::Reduce::max) > 0) {
    questions.clear();
    for (const Walk& walk : walks) {
      questions.push_back(walk.candidate == kNoVertex ? Question{*walk.at, draw(walk, 0), 0}
                                                      : Question{walk.at[-1], number(walk.candidate), 1});
    }
    const std::vector<GlobalId> answers = part.ask(
        std::span<const Question>(questions), [](const Question& question) { return question.vertex; },
        [this](const Question& question, std::uint32_t v) { return answer(question, v); });
    std::size_t going = 0;
    for (std::size_t i = 0; i < walks.size(); ++i)
      if (take(walks[i], answers[i])) walks[going++] = walks[i];
    walks.resize(going);
  }
  return vertices;
}

} // namespace learn
