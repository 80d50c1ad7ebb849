#include "runtime.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string_view>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "core/deferred_error.hpp"
#include "core/job_events.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/waiting.hpp"
#include "core/run/log.hpp"
#include "core/run/mpi_lifetime.hpp"
#include "core/run/started_alike.hpp"
#include "core/run/supervision.hpp"

namespace python {
namespace {

/// As long as a program waits for the others after an error of its own (libcore/src/run/runtime.cpp).
constexpr std::chrono::seconds kGraceAfterError{3};

/// Returns whether MPI was started here. Calls come from any thread, one at a time.
bool start_unless_started() {
  core::report_rank_started();
  int started = 0;
  MPI_Initialized(&started);
  if (started != 0) return false;
  if (!core::start_mpi("superstep", nullptr, nullptr, MPI_THREAD_SERIALIZED))
    throw core::Error("cannot initialise MPI");
  return true;
}

bool mpi_has_ended() {
  int ended = 0;
  MPI_Finalized(&ended);
  return ended != 0;
}

std::exception_ptr first_mpi_error; // of the attempt

} // namespace

Runtime::Runtime() : owns_mpi_(start_unless_started()) {
  core::configure_logging(world().rank(), core::LogLevel::normal);
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  if (const auto warning = core::warning_of_separate_jobs(world().size(), variable)) core::log_warning(*warning);
  session_.use_node_memory();
}

void Runtime::guarded(const std::function<void()>& work) {
  if (is_in_attempt_ || has_had_spares_) return work(); // spares have left, and cannot take part in an agreement
  std::vector<int> lost;
  session_.until_completed(
      [&] {
        if (lost.empty()) work();
      },
      [&](const core::RankFailure& failure) { lost = failure.launcher_ranks; });
  if (lost.empty()) return;
  throw core::Error(fmt::format("rank {} died outside of a run on a graph", fmt::join(lost, " and rank ")));
}

void Runtime::meet(const std::string& call) {
  if (mpi_has_ended()) throw core::Error("MPI has been finalised");
  if (world().size() == 1) return;
  try {
    guarded([&] {
      serve_until_all_come(world());
      core::require_same_settings(world(), {{"the next call", call}});
    });
  } catch (const core::InputError& error) {
    const std::string_view line = error.what();
    throw core::InputError(fmt::format("ranks do different things{}", line.substr(line.find(':'))));
  }
}

std::vector<std::string> Runtime::all_gather(const std::string& mine) {
  std::vector<std::size_t> lengths;
  std::vector<char> all;
  guarded([&] { all = core::all_gather_varying(world(), std::span<const char>(mine), &lengths); });
  std::vector<std::string> parts;
  const char* next = all.data();
  for (const std::size_t length : lengths) {
    parts.emplace_back(next, next + length);
    next += length;
  }
  return parts;
}

collectives::AllReducer& Runtime::reducer(const std::string& algorithm, bool reproducible, bool exact) {
  auto& found = reducers_[fmt::format("{} {} {} {}", algorithm, reproducible, exact, world().size())];
  if (!found) {
    collectives::AllReduceOptions options;
    options.algorithm = collectives::algorithm_named(algorithm);
    options.reproducible = reproducible;
    options.exact = exact;
    options.use_shared_memory = !is_in_attempt_ || !core::survives_failures(); // which does not report a death
    found = std::make_unique<collectives::AllReducer>(world(), options);
  }
  return *found;
}

void Runtime::close(const Shared* shared) {
  const auto found = std::ranges::find(open_, shared, &std::shared_ptr<Shared>::get);
  if (found == open_.end()) return;
  const std::shared_ptr<Shared> last = std::move(*found);
  open_.erase(found);
}

bool Runtime::has_servers(const Shared* except) const {
  return std::ranges::any_of(open_, [&](const auto& shared) { return shared.get() != except && shared->is_server(); });
}

void Runtime::serve(const Shared* except) {
  for (const std::shared_ptr<Shared>& shared : open_)
    if (shared.get() != except) shared->serve();
}

void Runtime::serve_until_all_come(const core::Communicator& comm, const std::function<void()>& while_waiting) {
  if (!has_servers()) return;
  core::NonblockingBarrier barrier(comm);
  for (core::Backoff backoff(std::chrono::microseconds{200}); !barrier.test(); backoff.pause()) {
    serve();
    if (while_waiting) while_waiting();
  }
}

void Runtime::note_mpi_error(std::exception_ptr error) {
  if (!first_mpi_error) first_mpi_error = std::move(error);
}

void Runtime::survive(int spares, const std::function<void()>& attempt,
                      const std::function<void(const core::RankFailure&)>& lost) {
  if (is_in_attempt_ || has_had_spares_)
    throw core::InputError("a job can neither run in another nor after one with spares");
  if (spares < 0 || spares >= world().size())
    throw core::InputError(fmt::format("--spares {}: must be fewer than the {} ranks", spares, world().size()));
  if (spares > 0 && !core::survives_failures())
    throw core::InputError("--spares needs an MPI that survives failures: mpirun --with-ft ulfm, from Open MPI 5 on");
  reducers_.clear();
  has_had_spares_ = spares > 0;
  session_.keep_spares(world().size() - spares, lost);
  session_.until_completed(
      [&] {
        core::configure_logging(world().rank(), core::LogLevel::normal);
        first_mpi_error = nullptr;
        if (session_.has_lost_ranks()) departures_ = {}; // a spare knows none of the earlier groups
        std::exception_ptr thrown;
        is_in_attempt_ = true;
        try {
          attempt();
        } catch (...) {
          thrown = std::current_exception();
        }
        is_in_attempt_ = false;
        if (first_mpi_error) thrown = first_mpi_error;
        if (!thrown) return;
        if (!core::survives_failures()) std::rethrow_exception(thrown);
        core::detail::revoke_all();
        // The exception destroys these, so that they do not wait for other ranks.
        const auto open = std::exchange(open_, {});
        const auto reducers = std::exchange(reducers_, {});
        std::rethrow_exception(thrown);
      },
      lost);
}

void Runtime::meet_at_the_end() {
  for (;;) {
    try {
      return meet("the end of the script");
    } catch (const core::InputError&) { // it is the others' exception; they come again when their script ends
      continue;
    }
  }
}

int Runtime::leave(int exit_code) noexcept {
  if (exit_code == 0 && core::has_deferred_error()) exit_code = 1;
  if (mpi_has_ended() || world().size() == 1 || session_.is_spare()) return exit_code;
  static std::atomic<bool> all_have_come{false};
  try {
    if (exit_code != 0) {
      std::thread([exit_code] {
        std::this_thread::sleep_for(kGraceAfterError);
        if (!all_have_come) _exit(exit_code);
      }).detach();
    }
    departures_.announce(world());
    for (const auto& each : std::vector<std::weak_ptr<Shared>>(open_.begin(), open_.end())) {
      Shared* const shared = each.lock().get();
      if (exit_code == 0 && shared->finish()) close(shared);
    }
    meet_at_the_end();
    all_have_come = true;
  } catch (const std::exception& error) { // a rank has not done the rest of its script, such as saving a result
    if (exit_code == 0)
      core::log_error(fmt::format("superstep: error: not all ranks have ended well: {}", error.what()));
    std::fflush(nullptr);
    _exit(exit_code == 0 ? 1 : exit_code);
  }
  return exit_code;
}

void Runtime::end(int exit_code) {
  // The ranks have then not met at their end, so one rank's success says nothing of the others.
  if (mpi_has_ended() && !session_.is_spare()) core::detail::report_event("finalized", {{"ranks", world().size()}});
  if (!session_.is_spare()) core::report_rank_ended(exit_code);
  if (mpi_has_ended()) return;
  if (!core::survives_failures()) departures_.receive(world()); // UCX warns of messages that are left
  if (!session_.has_lost_ranks()) reducers_.clear();
  // What is open stays so: the ranks need not have the same.
  if (owns_mpi_) core::end_mpi(exit_code, session_.has_lost_ranks());
}

} // namespace python
