// Large arrays whose pages all threads have asked for.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"

namespace pregel {

/// core::lookup_table(). Most of its time goes into the kernel's clearing of new pages, which the threads share. Local.
template <class T>
[[nodiscard]] std::vector<T> touched_table(std::size_t count, core::ThreadTeam& team) {
  std::vector<T> table = core::reserved_on_huge_pages<T>(count);
  const std::vector<std::size_t> bounds = core::even_bounds(count, team.size());
  core::first_touch(team, table.data(), std::span(bounds));
  table.resize(count);
  return table;
}

} // namespace pregel
