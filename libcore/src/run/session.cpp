#include "core/run/session.hpp"

#include <numeric>
#include <utility>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "run/early_stop.hpp"
#include "run/transport.hpp"

namespace core {
namespace {

// What ranks tell each other at the end of an attempt; the AND over all of them counts.
constexpr int kCompleted = 1;
constexpr int kNotInterrupted = 2;

} // namespace

Session::Session() {
  handle_early_stop_requests(false); // where the program has started MPI itself
  closings_.push_back(Communicator::world().duplicate());
  worlds_.push_back(Communicator::world().duplicate());
  launcher_ranks_.resize(static_cast<std::size_t>(world().size()));
  std::iota(launcher_ranks_.begin(), launcher_ranks_.end(), 0);
  if (first_rank() == 0) show_transport_if_asked();
  if (!survives_failures()) return;
  closings_.back().leave_unfreed();
  detail::revoke_on_failure(worlds_.back());
}

void Session::until_completed(const std::function<void()>& attempt,
                              const std::function<void(const RankFailure&)>& lost) {
  completed_ = false;
  if (!survives_failures()) return attempt();
  for (;;) {
    int flags = kNotInterrupted;
    std::optional<LocalFailure> error; // unless it only reports the failure of another rank
    try {
      attempt();
      flags |= kCompleted;
    } catch (const MpiError& failure) {
      flags = 0;
      if (!failure.is_process_failure()) error = describe_current_exception();
    } catch (...) {
      error = describe_current_exception();
      if (!error->rank) flags = 0; // this rank's alone, so others may be waiting for it
    }
    if (flags == 0) detail::revoke_all();
    flags = agree_flags(world(), flags);
    if ((flags & kCompleted) != 0) {
      completed_ = true;
      return;
    }
    if ((flags & kNotInterrupted) == 0) {
      const RankFailure failure = shrink_world();
      if (!failure.ranks.empty()) {
        lost(failure);
        continue;
      }
    }
    agree_on_failure(world(), error);
    throw Error("another rank failed");
  }
}

RankFailure Session::shrink_world() {
  Communicator survivors = shrink(world());
  Communicator closing = shrink(this->closing());
  detail::revoke_on_failure(survivors);
  closing.leave_unfreed();
  RankFailure failure{lost_ranks(world(), survivors), {}, world().size(), worlds_.front().size()};
  for (auto rank = failure.ranks.rbegin(); rank != failure.ranks.rend(); ++rank) {
    const auto position = launcher_ranks_.begin() + *rank;
    failure.launcher_ranks.insert(failure.launcher_ranks.begin(), *position);
    launcher_ranks_.erase(position);
  }
  worlds_.push_back(std::move(survivors));
  closings_.push_back(std::move(closing));
  return failure;
}

} // namespace core
