#include "runtime.hpp"

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <span>
#include <string_view>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/mpi_lifetime.hpp"
#include "core/run/started_alike.hpp"

namespace python {
namespace {

/// As long as a program waits for the others after an error of its own (libcore/src/run/runtime.cpp).
constexpr std::chrono::seconds kGraceAfterError{3};

/// Returns whether MPI was started here. Calls come from any thread, one at a time.
bool start_unless_started() {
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

} // namespace

Runtime::Runtime() : owns_mpi_(start_unless_started()) {
  core::configure_logging(world().rank(), core::LogLevel::normal);
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  if (const auto warning = core::warning_of_separate_jobs(world().size(), variable)) core::log_warning(*warning);
  session_.use_node_memory();
}

void Runtime::guarded(const std::function<void()>& work) {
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
    guarded([&] { core::require_same_settings(world(), {{"the next call", call}}); });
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
    found = std::make_unique<collectives::AllReducer>(world(), options);
  }
  return *found;
}

void Runtime::leave(int exit_code) {
  if (mpi_has_ended() || world().size() == 1) return;
  static std::atomic<bool> all_have_come{false};
  if (exit_code != 0) {
    std::thread([exit_code] {
      std::this_thread::sleep_for(kGraceAfterError);
      if (!all_have_come) _exit(exit_code);
    }).detach();
  }
  while (!all_have_come) {
    try {
      meet("the end of the script");
      all_have_come = true;
    } catch (const core::MpiError&) {
      throw;
    } catch (const core::Error&) { // it is the others' exception; they come again when their script ends
      continue;
    }
  }
}

void Runtime::end(int exit_code) {
  if (mpi_has_ended()) return;
  if (!session_.has_lost_ranks()) reducers_.clear();
  if (owns_mpi_) core::end_mpi(exit_code, session_.has_lost_ranks());
}

} // namespace python
