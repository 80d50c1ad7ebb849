#include "core/mpi/traffic.hpp"

#include <utility>

namespace core {
namespace {

thread_local TrafficObserver* innermost_observer = nullptr;

} // namespace

TrafficObserver::TrafficObserver() noexcept : outer_(std::exchange(innermost_observer, this)) {}

TrafficObserver::~TrafficObserver() {
  innermost_observer = outer_;
}

ObservedCall::ObservedCall(std::uint64_t bytes) noexcept : observers_(std::exchange(innermost_observer, nullptr)) {
  for (TrafficObserver* each = observers_; each != nullptr; each = each->outer_) each->call_begins(bytes);
}

ObservedCall::~ObservedCall() {
  for (TrafficObserver* each = observers_; each != nullptr; each = each->outer_) each->call_ends();
  innermost_observer = observers_;
}

bool ObservedCall::wanted() noexcept {
  return innermost_observer != nullptr;
}

} // namespace core
