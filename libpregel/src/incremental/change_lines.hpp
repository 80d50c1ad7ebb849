// Text with a change of an edge on each line: batches, and temporal graphs.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "pregel/incremental/batches.hpp"

namespace pregel {

/// A time in billionths of its unit: exact for decimal fractions and for nanoseconds since 1970, as no double is.
__extension__ using Ticks = __int128;
inline constexpr Ticks kTicksAUnit = 1'000'000'000;
/// Of a number, which is written as `text`. InputError beyond 1e27. Local.
[[nodiscard]] Ticks ticks_of(std::string_view text, double number);

/// The fields of a line, taken from the left. Each member throws InputError with the reason for a field that is bad or
/// missing. Local.
class ChangeLine {
 public:
  /// `first` is in a block of read_lines(). `form` describes a good line.
  ChangeLine(const char* first, std::string_view form) : next_(first), form_(form) {}

  /// True for +, false for -.
  [[nodiscard]] bool sign();
  [[nodiscard]] Edge edge();
  /// `what` names the column.
  [[nodiscard]] double real(std::string_view what);
  [[nodiscard]] Ticks time();
  /// A comment is no field.
  [[nodiscard]] bool has_more() const;
  void require_end();

 private:
  [[nodiscard]] std::string_view field();
  [[nodiscard]] GlobalId vertex();

  const char* next_;
  std::string_view form_;
};

/// Calls parse(line, its position in bytes) for each line that is no comment, on some rank. An InputError of parse()
/// becomes a FileError on all ranks. Collective.
void read_change_lines(const core::Communicator& comm, const std::string& path, std::string_view form,
                       const std::function<void(ChangeLine, std::uint64_t)>& parse);

/// Throws InputError on all ranks for change `i` of a batch, with its line if it has one. Collective.
[[noreturn]] void refuse_change(const core::Communicator& comm, const Batch& batch, std::size_t i,
                                const std::string& reason);

} // namespace pregel
