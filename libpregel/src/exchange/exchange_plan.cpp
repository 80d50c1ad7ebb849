#include "exchange_plan.hpp"

#include <cstddef>
#include <numeric>

#include "core/detail/threads/batches.hpp"

namespace pregel {

void take_requests(const core::ExchangeCounts& exchange, ExchangePlan& plan) {
  plan.send_offsets = exchange.receive_offsets;
  plan.send_offsets.push_back(exchange.receive_total);
  plan.fits_int = exchange.fits_int;
  plan.mirrors_everywhere = exchange.grand_total;
}

void fill_mirrors_of(ExchangePlan& plan, std::uint32_t local_count) {
  core::UntouchedVector<std::uint64_t>& offsets = plan.mirrors_of.offsets;
  offsets.assign(local_count + std::size_t{1}, 0);
  plan.mirrors_of.entries.clear();
  if (plan.send_vertices.empty()) return;
  const auto vertex = [&](std::size_t i) { return index(plan.send_vertices[i]); };
  std::uint64_t* const next = offsets.data() + 1; // by vertex: its count, then its next place, at last its end
  core::in_batches(0, plan.send_vertices.size(), vertex, [=](std::size_t, std::size_t v) { ++next[v]; });
  std::exclusive_scan(next, next + local_count, next, std::uint64_t{0});
  plan.mirrors_of.entries.resize(plan.send_vertices.size());
  for (std::size_t p = 0; p + 1 < plan.send_offsets.size(); ++p) {
    core::in_batches(
        plan.send_offsets[p], plan.send_offsets[p + 1], vertex, [=](std::size_t v) { return next[v]++; },
        [&](std::size_t i, std::uint64_t place) {
          plan.mirrors_of.entries[place] = {Rank{static_cast<std::int32_t>(p)},
                                            static_cast<std::uint32_t>(i - plan.send_offsets[p])};
        });
  }
}

} // namespace pregel
