// The sampling step of node2vec (Grover, Leskovec, KDD 2016), by rejection (Yang et al., "KnightKing", SOSP 2019): a
// neighbour is drawn without bias, and taken if a random level lies below its weight.
#pragma once

#include <algorithm>

namespace pregel::detail {

/// The weight of a candidate is 1 if it is a neighbour of the previous vertex.
struct WalkBias {
  enum class Verdict { accept, reject, ask_previous };

  double back = 1; ///< 1/p: the weight of the previous vertex itself
  double away = 1; ///< 1/q: that of any other

  [[nodiscard]] bool is_uniform() const noexcept { return back == 1 && away == 1; }
  /// From a number that is uniform in [0, 1).
  [[nodiscard]] double level(double uniform) const noexcept { return uniform * std::max({1.0, back, away}); }

  /// As far as it can be told without the edges of the previous vertex, which may be on another rank.
  [[nodiscard]] Verdict judge(double level, bool returns) const noexcept {
    if (returns) return level < back ? Verdict::accept : Verdict::reject;
    if (level < std::min(1.0, away)) return Verdict::accept;
    return level < std::max(1.0, away) ? Verdict::ask_previous : Verdict::reject;
  }
  /// After ask_previous. `is_near`: the candidate is a neighbour of the previous vertex.
  [[nodiscard]] bool accepts(double level, bool is_near) const noexcept { return level < (is_near ? 1.0 : away); }
};

} // namespace pregel::detail
