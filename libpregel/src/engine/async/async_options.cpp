#include "pregel/detail/engine/async/async_options.hpp"

#include <algorithm>
#include <numeric>
#include <span>

#include <nlohmann/json.hpp>

#include "core/mpi/collectives.hpp"

namespace pregel {

const char* name_of(Mode mode) {
  return mode == Mode::async ? "async" : mode == Mode::adaptive ? "adaptive" : "block";
}

const char* name_of(Schedule schedule) {
  return schedule == Schedule::fifo ? "fifo" : schedule == Schedule::lifo ? "lifo" : "priority";
}

void CountHistogram::add(std::uint64_t value) noexcept {
  ++counts_[std::min<std::size_t>(value, counts_.size() - 1)];
  sum_ += value;
  max_ = std::max(max_, value);
}

void CountHistogram::reduce(const core::Communicator& comm) {
  core::all_reduce(comm, std::span(counts_), core::Reduce::sum);
  sum_ = core::all_reduce_value(comm, sum_, core::Reduce::sum);
  max_ = core::all_reduce_value(comm, max_, core::Reduce::max);
}

nlohmann::json CountHistogram::to_json() const {
  const std::uint64_t count = std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
  std::vector<std::uint64_t> used = counts_;
  while (!used.empty() && used.back() == 0) used.pop_back();
  const double mean = count == 0 ? 0.0 : static_cast<double>(sum_) / static_cast<double>(count);
  return {{"mean", mean}, {"max", max_}, {"histogram", used}};
}

void AsyncReport::reduce(const core::Communicator& comm) {
  clock_lead.reduce(comm);
  version_staleness.reduce(comm);
  core::all_reduce(comm, std::span(wait_seconds), core::Reduce::sum);
  for (std::uint64_t* largest : {&rounds, &most_in_flight})
    *largest = core::all_reduce_value(comm, *largest, core::Reduce::max);
  for (std::uint64_t* sum : {&packets, &recorded_packets}) *sum = core::all_reduce_value(comm, *sum, core::Reduce::sum);
}

nlohmann::json AsyncReport::to_json() const {
  return {{"mode", name_of(mode)},
          {"schedule", name_of(schedule)},
          {"rounds", rounds},
          {"clock_lead", clock_lead.to_json()},
          {"version_staleness", version_staleness.to_json()},
          {"wait_seconds", std::accumulate(wait_seconds.begin(), wait_seconds.end(), 0.0)},
          {"wait_seconds_by_worker", wait_seconds},
          {"packets", packets},
          {"most_in_flight", most_in_flight},
          {"deceptive_waves", deceptive_waves},
          {"recorded_packets", recorded_packets}};
}

} // namespace pregel
