#include "ps/detail/strategies/training/roles.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/parse_integer.hpp"
#include "core/run/option_name.hpp"

namespace ps {
namespace {

std::vector<int> consecutive(int first, int count) {
  std::vector<int> ranks(static_cast<std::size_t>(count));
  std::iota(ranks.begin(), ranks.end(), first);
  return ranks;
}

} // namespace

Roles::Roles(std::size_t workers, int worker_ranks, std::vector<int> servers)
    : placement_(workers == 0 ? static_cast<std::size_t>(worker_ranks) : workers,
                 static_cast<std::size_t>(worker_ranks)),
      worker_ranks_(worker_ranks),
      servers_(std::move(servers)) {
  if (workers > kMostWorkers)
    throw core::InputError(
        fmt::format("{} {}: at most {} are possible", core::option_name("workers"), workers, kMostWorkers));
}

Roles Roles::dedicated(int ranks, std::size_t workers, std::size_t servers) {
  if (servers >= static_cast<std::size_t>(ranks)) {
    throw core::InputError(fmt::format("{} {} leaves no rank for workers: there {} {} rank{}",
                                       core::option_name("servers"), servers, ranks == 1 ? "is" : "are", ranks,
                                       ranks == 1 ? "" : "s"));
  }
  const int server_ranks = static_cast<int>(servers);
  return {workers, ranks - server_ranks, consecutive(ranks - server_ranks, server_ranks)};
}

Roles Roles::colocated(int ranks, std::size_t workers) {
  return {workers, ranks, consecutive(0, ranks)};
}

Roles Roles::on_first_ranks(int ranks, std::size_t workers) {
  Roles roles =
      colocated(static_cast<int>(std::clamp<std::size_t>(workers, 1, static_cast<std::size_t>(ranks))), workers);
  roles.idle_ranks_ = ranks - roles.worker_ranks_;
  return roles;
}

Roles Roles::parse(const std::string& servers, int ranks, std::size_t workers) {
  if (servers == "all") return colocated(ranks, workers);
  const auto count = core::parse_integer<std::size_t>(servers);
  if (!count)
    throw core::InputError(fmt::format("{} {}: a number of ranks, or all", core::option_name("servers"), servers));
  return dedicated(ranks, workers, *count);
}

Roles Roles::without(const std::vector<int>& lost, std::size_t least_servers) const {
  const int ranks = (servers_.empty() ? worker_ranks_ : servers_.back() + 1) - static_cast<int>(lost.size());
  if (idle_ranks_ != 0) return on_first_ranks(ranks + idle_ranks_, workers());
  if (servers_.empty()) return dedicated(ranks, workers(), 0);
  const auto dead = static_cast<std::size_t>(std::ranges::count_if(lost, [this](int rank) { return is_server(rank); }));
  const std::size_t servers = std::max(servers_.size() - dead, least_servers);
  return servers < static_cast<std::size_t>(ranks) ? dedicated(ranks, workers(), servers) : colocated(ranks, workers());
}

std::vector<std::size_t> Roles::workers_of(int rank) const {
  if (rank >= worker_ranks_) return {};
  const auto place = static_cast<std::size_t>(rank);
  std::vector<std::size_t> workers(placement_.length(place));
  std::iota(workers.begin(), workers.end(), placement_.begin(place));
  return workers;
}

bool Roles::is_server(int rank) const noexcept {
  return std::ranges::binary_search(servers_, rank);
}

int Roles::monitor_rank() const noexcept {
  return servers_.empty() || servers_.front() == 0 ? 0 : servers_.back();
}

} // namespace ps
