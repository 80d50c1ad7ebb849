#include "strategies/training/roc_area.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/detail/exact_sum.hpp"
#include "core/mpi/collectives.hpp"

namespace ps::detail {
namespace {

using Group = RocArea::Group;

/// Its highest bits tell apart probabilities near 1 as well as those near 0.
std::uint64_t rank_of(double probability) {
  constexpr std::uint64_t kZero = std::uint64_t{1} << 63U;
  const auto ascending = [](double x) {
    const auto magnitude = std::bit_cast<std::uint64_t>(std::abs(x));
    return x < 0 ? kZero - magnitude : kZero + magnitude;
  };
  if (probability <= 0.5) return ascending(probability);
  return ascending(0.5) + (ascending(0.5) - ascending(std::max(0.0, 1 - probability)));
}

/// A sample sort: each rank gets a range of the probabilities. `groups` are sorted. Collective.
std::vector<Group> spread_by_probability(const core::Communicator& comm, const std::vector<Group>& groups) {
  constexpr std::size_t kSamples = 64;
  const auto ranks = static_cast<std::size_t>(comm.size()), rank = static_cast<std::size_t>(comm.rank());
  std::vector<std::uint64_t> samples;
  for (std::size_t i = 0; i < kSamples && !groups.empty(); ++i)
    samples.push_back(groups[(i * ranks + rank) * groups.size() / (kSamples * ranks)].rank_of_probability);
  samples = core::all_gather_varying<std::uint64_t>(comm, samples);
  std::ranges::sort(samples);
  std::vector<std::size_t> counts(ranks);
  std::size_t to = 0;
  for (const Group& group : groups) {
    while (to + 1 < ranks && group.rank_of_probability >= samples[(to + 1) * samples.size() / ranks]) ++to;
    ++counts[to];
  }
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  std::vector<Group> mine(exchange.receive_total);
  core::all_to_all_varying(comm, groups.data(), mine.data(), exchange);
  return mine;
}

} // namespace

void RocArea::add(double probability, bool is_of_class_one) {
  const std::uint64_t label = is_of_class_one ? 1 : 0;
  ++totals_[std::isnan(probability) ? 2 : label];
  groups_.push_back({rank_of(probability) >> dropped_bits_, {1 - label, label}});
  if (groups_.size() < 2 * kMostGroups) return;
  merge(0);
  while (groups_.size() > kMostGroups) merge(1);
}

void RocArea::merge(unsigned more_bits) {
  const auto unsorted = groups_.begin() + static_cast<std::ptrdiff_t>(merged_);
  std::ranges::sort(unsorted, groups_.end(), {}, &Group::rank_of_probability);
  std::ranges::inplace_merge(groups_, unsorted, {}, &Group::rank_of_probability);
  dropped_bits_ += more_bits;
  merged_ = 0;
  for (Group group : groups_) {
    group.rank_of_probability >>= more_bits;
    if (merged_ == 0 || groups_[merged_ - 1].rank_of_probability != group.rank_of_probability) {
      groups_[merged_++] = group;
    } else {
      groups_[merged_ - 1].rows[0] += group.rows[0];
      groups_[merged_ - 1].rows[1] += group.rows[1];
    }
  }
  groups_.resize(merged_);
}

double RocArea::finish(const core::Communicator& comm) {
  core::all_reduce(comm, std::span<std::uint64_t>(totals_), core::Reduce::sum);
  if (totals_[0] == 0 || totals_[1] == 0 || totals_[2] != 0) return std::nan("");
  merge(core::all_reduce_value(comm, dropped_bits_, core::Reduce::max) - dropped_bits_);
  for (;; merge(1)) {
    groups_ = spread_by_probability(comm, groups_);
    merged_ = 0;
    merge(0);
    if (core::all_reduce_value(comm, groups_.size(), core::Reduce::sum) <= kMostGroups) break;
  }
  std::uint64_t below = 0; // rows of class 0
  for (const Group& group : groups_) below += group.rows[0];
  below = core::exclusive_scan_sum(comm, below);
  core::ExactSum pairs;
  for (const Group& group : groups_) {
    pairs.add(static_cast<double>(group.rows[1]) *
              (static_cast<double>(below) + static_cast<double>(group.rows[0]) / 2));
    below += group.rows[0];
  }
  return core::sum_over_ranks(comm, pairs) / (static_cast<double>(totals_[0]) * static_cast<double>(totals_[1]));
}

} // namespace ps::detail
