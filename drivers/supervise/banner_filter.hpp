// Open MPI's launcher explains the end of a job in banners of up to ten lines between two rules of dashes. supervise
// reports the same in one line, so those banners need not reach the screen; all else of the job's standard error does,
// unchanged.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace supervise {

class BannerFilter {
 public:
  /// More of the job's standard error, cut anywhere; returns what is to be passed on now. Only a rule of dashes, and a
  /// banner that may be one of those, are held back until it is clear what they are.
  [[nodiscard]] std::string pass(std::string_view text);
  /// The job has ended: what was held back and is no banner.
  [[nodiscard]] std::string finish();

 private:
  /// How much of held_ is decided: passed on (appended to `out`) or dropped. 0: more text is needed.
  [[nodiscard]] std::size_t decide(std::string& out);

  std::string held_;
  bool within_line_ = false; // the beginning of held_ continues a line that was passed on
};

} // namespace supervise
