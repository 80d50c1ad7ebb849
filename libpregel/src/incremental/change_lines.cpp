#include "change_lines.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "pregel/error.hpp"
#include "pregel/text/text_lines.hpp"

namespace pregel {

Ticks ticks_of(std::string_view text, double number) {
  if (!(std::abs(number) <= 1e27)) throw core::InputError(fmt::format("the time {} is beyond 1e27", text));
  if (text.find_first_not_of("+-.0123456789") != text.npos) return ticks_of(fmt::format("{:.9f}", number), number);
  const std::size_t point = std::min(text.find('.'), text.size());
  Ticks ticks = 0;
  for (std::size_t i = text.find_first_not_of("+-"); i <= point + 9; ++i)
    if (i != point) ticks = 10 * ticks + (i < text.size() ? text[i] - '0' : 0);
  return number < 0 ? -ticks : ticks;
}

Ticks ChangeLine::time() {
  const std::string_view text(next_, end_of_field(next_));
  return ticks_of(text, real("time"));
}

bool ChangeLine::has_more() const {
  return !ends_field(*next_) && *next_ != '#' && *next_ != '%';
}

void ChangeLine::require_end() {
  if (has_more())
    throw core::InputError(fmt::format("{} is a column too many: a line is {}", in_quotes(field()), form_));
}

std::string_view ChangeLine::field() {
  if (!has_more()) throw core::InputError(fmt::format("a column is missing: a line is {}", form_));
  const std::string_view text(next_, end_of_field(next_));
  next_ = skip_blanks(next_ + text.size());
  return text;
}

bool ChangeLine::sign() {
  const std::string_view text = field();
  if (text != "+" && text != "-")
    throw core::InputError(fmt::format("{} is neither + nor -: a line is {}", in_quotes(text), form_));
  return text == "+";
}

GlobalId ChangeLine::vertex() {
  const std::string_view text = field();
  std::uint64_t id = 0;
  if (parse_field(text.data(), id) == nullptr)
    throw core::InputError(fmt::format("vertex {} is not a number from 0 to 2^64-2", in_quotes(text)));
  return GlobalId{id};
}

Edge ChangeLine::edge() {
  return {vertex(), vertex()};
}

double ChangeLine::real(std::string_view what) {
  const std::string_view text = field();
  double value = 0;
  if (parse_weight(text.data(), value) == nullptr) throw core::InputError(why_not_a_weight(text, what));
  return value;
}

void read_change_lines(const core::Communicator& comm, const std::string& path, std::string_view form,
                       const std::function<void(ChangeLine, std::uint64_t)>& parse) {
  core::ThreadTeam team(1);
  const TextLimits limits{.block_bytes = std::size_t{1} << 16};
  read_placed_lines(comm, path, team, limits, 0, [&](int, std::uint64_t position, std::string_view lines) {
    std::string reason;
    const auto parse_line = [&](const char* first) -> const char* {
      try {
        parse(ChangeLine(first, form), position + static_cast<std::uint64_t>(first - lines.data()));
        return finish_line(first);
      } catch (const core::InputError& error) {
        reason = error.what();
        return nullptr;
      }
    };
    return for_each_line(lines, parse_line, [&](std::string_view) { return reason; });
  });
}

void refuse_change(const core::Communicator& comm, const Batch& batch, std::size_t i, const std::string& reason) {
  if (!batch.file.empty()) {
    read_change_lines(comm, batch.file, "", [&](ChangeLine, std::uint64_t position) {
      if (position == batch.changes[i].position) throw core::InputError(reason);
    });
  }
  refuse_on_all_ranks(fmt::format("{}: change {}: {}", batch.name, i + 1, reason));
}

} // namespace pregel
