// Observing the communication of a thread: the calls of collectives.hpp, and the sends and waits of request.hpp.
#pragma once

#include <cstdint>

namespace core {

/// Sees the calls of the thread that made it, as long as it lives. Observers may be nested. All members are local.
class TrafficObserver {
 public:
  TrafficObserver() noexcept;
  virtual ~TrafficObserver();
  TrafficObserver(const TrafficObserver&) = delete;
  TrafficObserver& operator=(const TrafficObserver&) = delete;

  /// A call begins that has `bytes` for other ranks, counted once per receiver and once for a reduction. Must not communicate.
  virtual void call_begins(std::uint64_t bytes) noexcept = 0;
  /// It has returned or thrown.
  virtual void call_ends() noexcept = 0;

 private:
  friend class ObservedCall;
  TrafficObserver* outer_;
};

/// Observers see its lifetime as one call, and do not see the calls within it. All members are local.
class ObservedCall {
 public:
  /// Without `bytes` it marks a wait.
  explicit ObservedCall(std::uint64_t bytes = 0) noexcept;
  ~ObservedCall();
  ObservedCall(const ObservedCall&) = delete;
  ObservedCall& operator=(const ObservedCall&) = delete;

  /// Whether anybody would see a call now.
  [[nodiscard]] static bool wanted() noexcept;

 private:
  TrafficObserver* observers_;
};

} // namespace core
