// The line about a recovery, for the log and for the event.
#pragma once

#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "pregel/detail/job/recovery_log.hpp"

namespace pregel::detail {

inline std::string describe_recovery(const Recovery& r) {
  return fmt::format(
      "recovery: {} {} of {} died in superstep {}; {}{} {} on from {}, {} superstep{} to do again "
      "(noticed after {:.3f} s, restored in {:.3f} s)",
      r.lost.size() == 1 ? "rank" : "ranks", fmt::join(r.lost, ", "), r.launched, r.superstep,
      core::words_of_spares(r.spares), r.ranks_after, r.ranks_after == 1 ? "goes" : "go",
      r.restored_from ? fmt::format("the checkpoint of superstep {}", *r.restored_from) : std::string("the start"),
      r.recomputed_supersteps(), r.recomputed_supersteps() == 1 ? "" : "s", r.detect_seconds, r.restore_seconds);
}

} // namespace pregel::detail
