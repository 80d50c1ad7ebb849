// A header path of 0.1.
#pragma once

#include <cstdio>

#include <fmt/format.h>

#include "core/clock.hpp"
#include "core/detail/deprecated_header.hpp"
#include "core/run/status.hpp"
#include "core/run/timeline.hpp"
#include "pregel/engine/run_report.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/run/status.hpp")

namespace pregel {

/// Rewrites one line of standard error, at most ten times a second; the destructor ends it.
class ProgressLine {
 public:
  ProgressLine() = default;
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(const SuperstepReport& row);
  /// Shows the last state even if the line was refreshed a moment ago.
  void finish();

 private:
  void print();

  core::Stopwatch since_start_, since_shown_;
  SuperstepReport last_;
  std::uint64_t messages_ = 0;
  bool shown_ = false;
  bool fresh_ = false; // last_ has not been printed
};

inline void ProgressLine::show(const SuperstepReport& row) {
  last_ = row;
  messages_ += row.sent;
  fresh_ = true;
  if (!shown_ || since_shown_.seconds() > 0.1) print();
}

inline void ProgressLine::print() {
  const double seconds = since_start_.seconds();
  fmt::print(stderr, "\rsuperstep {}  active {}  messages {}  {:.2f} s  {:.1f} M edges/s\x1b[K", last_.superstep,
             last_.active, last_.sent, seconds, seconds > 0 ? static_cast<double>(messages_) / seconds / 1e6 : 0.0);
  std::fflush(stderr);
  since_shown_.lap();
  shown_ = true;
  fresh_ = false;
}

inline void ProgressLine::finish() {
  if (fresh_) print();
}

inline ProgressLine::~ProgressLine() {
  if (shown_) fmt::print(stderr, "\n");
}

} // namespace pregel
