// What training hands to MPI, whatever its strategy.
#pragma once

#include <cstdint>

#include "core/mpi/traffic.hpp"
#include "core/mpi/window_transport.hpp"
#include "ps/detail/strategies/training/measurements.hpp"

namespace ps {

/// Adds the bytes of this thread and its waits for windows to `measured`, while it lives. All members are local.
class TrafficCount final : public core::TrafficObserver {
 public:
  explicit TrafficCount(Measurements& measured) noexcept : measured_(measured) {}
  ~TrafficCount() override {
    measured_.round_trips += core::detail::window_waits().round_trips - before_.round_trips;
    measured_.flushes += core::detail::window_waits().flushes - before_.flushes;
  }

  void call_begins(std::uint64_t bytes) noexcept override { measured_.bytes_sent += bytes; }
  void call_ends() noexcept override {}

 private:
  Measurements& measured_;
  core::detail::WindowWaits before_ = core::detail::window_waits();
};

} // namespace ps
