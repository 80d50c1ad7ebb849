// Clocks and their minimum, as the header describes.
//
// Why the stored minimum is exact when all have returned from advance(): whoever has named the current witness has seen
// afterwards that its clock is still the minimum. So the witness's next advance comes later, and finds its name.
#include "ps/table/clock_table.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "ps/error.hpp"

namespace ps {

ClockTable::ClockTable(const core::Communicator& comm, std::size_t workers, int home)
    : counters_(comm, 2 * workers + 2, home) {}

std::int64_t ClockTable::advance(std::size_t worker, std::int64_t rounds) {
  require_worker(worker);
  const std::int64_t clock = counters_.add(worker, rounds) + rounds;
  if (std::cmp_equal(counters_.read(counters_.size() - 1), worker)) raise_minimum();
  return clock;
}

void ClockTable::set_all(std::int64_t clock) {
  for (std::size_t i = 0; i <= workers(); ++i) counters_.write(i, clock);
}

std::int64_t ClockTable::minimum() {
  return counters_.read(workers());
}

std::vector<std::int64_t> ClockTable::all() {
  std::vector<std::int64_t> clocks(workers());
  counters_.read_all(clocks);
  return clocks;
}

void ClockTable::evict(std::size_t worker) {
  require_worker(worker);
  counters_.write(workers() + 1 + worker, 1);
  raise_minimum();
}

void ClockTable::readmit(std::size_t worker) {
  require_worker(worker);
  counters_.write(workers() + 1 + worker, 0);
}

std::vector<ClockTable::Member> ClockTable::members() {
  std::vector<std::int64_t> counters(counters_.size());
  counters_.read_all(counters);
  std::vector<Member> found;
  found.reserve(workers());
  for (std::size_t worker = 0; worker < workers(); ++worker)
    if (counters[workers() + 1 + worker] == 0) found.push_back({worker, counters[worker]});
  return found;
}

void ClockTable::raise_minimum() {
  for (;;) {
    const std::vector<Member> set = members(); // not read at one moment
    if (set.empty()) return;
    // Of equals the last, because the workers of a rank advance in ascending order.
    const Member slowest = std::ranges::min(std::views::reverse(set), {}, &Member::clock);
    counters_.raise(workers(), slowest.clock);
    counters_.write(counters_.size() - 1, static_cast<std::int64_t>(slowest.worker));
    if (counters_.read(slowest.worker) == slowest.clock && counters_.read(workers() + 1 + slowest.worker) == 0) return;
  }
}

void ClockTable::require_worker(std::size_t worker) const {
  if (worker >= workers())
    throw PsError(fmt::format("there are clocks for {} workers: worker {} does not exist", workers(), worker));
}

} // namespace ps
