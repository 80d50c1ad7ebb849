// Selects the instruction set of the libraries' vector code, for tests and benchmarks that compare them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/avx2_dispatch.hpp"
#include "graph/highway_targets.hpp"

namespace testing_support {

/// An instruction set that both the build and the processor have.
struct InstructionSet {
  std::string name;
  std::function<void()> select; ///< for the whole process
};

/// Those of the code that is written with Highway, from scalar to the default.
inline std::vector<InstructionSet> highway_sets() {
  hwy::SetSupportedTargetsForTest(0);
  std::vector<InstructionSet> sets;
  for (const std::int64_t target : hwy::SupportedAndGeneratedTargets())
    sets.insert(sets.begin(), {hwy::TargetName(target), [target] { hwy::SetSupportedTargetsForTest(target); }});
  sets.front().name = "scalar";
  return sets;
}

/// Those of core::dispatch(), from the baseline to the default.
inline std::vector<InstructionSet> compiler_sets() {
#ifdef SUPERSTEP_DISPATCHES_AVX2
  static const bool has_avx2 = core::use_avx2;
  if (has_avx2) return {{"SSE2", [] { core::use_avx2 = false; }}, {"AVX2", [] { core::use_avx2 = true; }}};
#endif
  return {{"baseline", [] {}}};
}

} // namespace testing_support
