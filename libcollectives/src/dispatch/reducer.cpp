// How a call runs: an order becomes a call (order.cpp), the call's algorithm starts as a coroutine (task.hpp), and when
// that has ended the call is concluded. A blocking call ends within begin(). A background call goes on whenever this
// rank tests or waits for any call.
#include "reducer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "algorithms/table.hpp"
#include "call_signature.hpp"
#include "core/error.hpp"
#include "core/mpi/wait_marks.hpp"
#include "core/mpi/waiting.hpp"

namespace collectives::detail {
namespace {

/// The options, once all ranks have the same and they make sense. Collective.
AllReduceOptions agreed(const core::Communicator& comm, AllReduceOptions options) {
  require_equal_options(comm, options);
  if (options.operation == Operation::user)
    throw core::InputError("all-reduce: a user-defined function is given with the call, not in the options");
  if (options.channels < 0 || options.channels > kMostChannels)
    throw core::InputError(
        fmt::format("all-reduce: {} channels, but 1 to {} are possible", options.channels, kMostChannels));
  if (options.simulated_node_size < 0) throw core::InputError("all-reduce: nodes of a negative size");
  return options;
}

/// The coroutine of the call's algorithm.
Task algorithm_of(Call& call, const Group& all_ranks) {
  const Vector vector{call.addends.empty() ? nullptr : call.input(),
                      call.output,
                      call.count,
                      reduces(call.kind),
                      call.kind != Kind::reduce_scatter,
                      call.root};
  return call.algorithm->start_of(collective_of(call.kind))(call, all_ranks, vector);
}

/// With the signatures first.
Task checked(Call& call, const Group& all_ranks) {
  co_await exchange_signatures(call, all_ranks);
  co_await algorithm_of(call, all_ranks);
}
Task checked_on_node(Call& call, const Group& all_ranks) {
  {
    NodeMemory& node = *call.node;
    NodeMemory::Turn turn(node, call.check_ticket);
    co_await until(call, turn);
    node.board().arrive(call.note);
    NodeMemory::Round round(node);
    co_await until(call, round);
    require_equal_notes(call, node);
  }
  co_await algorithm_of(call, all_ranks);
}

} // namespace

void Reducer::run(const Order& order) {
  Call& call = take_call(order);
  begin(call, true);
  conclude(call);
}

Call& Reducer::start(const Order& order) {
  Call& call = take_call(order);
  running_.push_back(&call);
  begin(call, false);
  return call;
}

void Reducer::begin(Call& call, bool blocking) {
  const MemoryNeed need = call.algorithm->traits.memory;
  call.blocking = blocking;
  call.number = record_.start(call.note);
  if (need != MemoryNeed::one_node) call.mark = mark_of(call.note, marks_);
  const bool on_node = nodes_.all_share_memory();
  const bool checks = size() > 1 && (options_.check || may_end_unnoticed(call));
  if (call.node != nullptr) { // in the order in which calls are started, on all ranks alike
    if (checks && on_node) call.check_ticket = call.node->draw_ticket();
    if (need != MemoryNeed::none) call.ticket = call.node->draw_ticket();
  }
  if (!checks)
    call.task = algorithm_of(call, nodes_.all_ranks());
  else
    call.task = on_node ? checked_on_node(call, nodes_.all_ranks()) : checked(call, nodes_.all_ranks());
  call.task.start();
}

void Reducer::conclude(Call& call) {
  bytes_sent_ += call.bytes_sent;
  steps_ += call.steps;
  note_failure(call);
  const std::exception_ptr error = call.task.error();
  give_back(call);
  if (error) std::rethrow_exception(error);
}

/// Would an equal call of this rank end although another rank has called something else? Else the ranks wait for each
/// other, and find out (call_record.hpp). Shared memory finds out at once.
bool Reducer::may_end_unnoticed(const Call& call) const noexcept {
  if (call.algorithm->traits.memory == MemoryNeed::one_node) return false;
  // The root of a broadcast waits for no rank, but a check would cost more than the call: those that receive find out.
  const bool in_chunks = collective_of(call.kind) != Collective::all_reduce && call.kind != Kind::broadcast;
  return marks_ == 0 || call.count < (in_chunks ? static_cast<std::size_t>(size()) : 1);
}

Reducer::Reducer(const core::Communicator& comm, AllReduceOptions options)
    : comm_(comm.duplicate()),
      options_(agreed(comm_, std::move(options))),
      nodes_(comm_, options_),
      marks_(marks_in_tags()),
      record_(comm_) {
  timeout_seconds = options_.timeout_seconds;
  threads_on_node = nodes_.ranks_here();
  polls_in_long_waits = options_.embedded;
}

Reducer::~Reducer() {
  for (Call* const call : running_) call->task.clear();
  if (!record_.has_failed()) return;
  nodes_.leave_behind();
  comm_.leave_unfreed();
}

void* Reducer::allocate(std::size_t bytes) {
  record_.require_usable();
  return nodes_.allocate(bytes);
}

Call& Reducer::take_call(const Order& order) {
  core::detail::note_progress();
  record_.require_usable();
  constexpr std::uint64_t kCallsUnheard = 64; // or a rank that never waits would accumulate what the others announce
  if (record_.started() % kCallsUnheard == 0) record_.let_mpi_progress();
  await_tags_of(record_.started());
  if (idle_.empty()) {
    calls_.push_back(std::make_unique<Call>());
    calls_.back()->around = this;
    calls_.back()->node = nodes_.memory();
    calls_.back()->across = &nodes_.across();
    idle_.reserve(calls_.size()); // so that giving back cannot fail
    idle_.push_back(calls_.back().get());
  }
  Call& call = *idle_.back();
  idle_.pop_back();
  try {
    prepare(call, order, options_, nodes_);
  } catch (...) {
    give_back(call);
    throw;
  }
  return call;
}

void Reducer::give_back(Call& call) noexcept {
  call.task.clear();
  call.suspended = nullptr;
  std::erase(running_, &call);
  idle_.push_back(&call);
}

/// Calls that are under way at the same time have different tags, so one that would have the tags of a background call
/// (a few hundred have been started since) first waits for it, on all ranks alike.
void Reducer::await_tags_of(std::uint64_t number) {
  for (;;) {
    const bool free = std::ranges::none_of(
        running_, [&](const Call* call) { return !call->task.done() && number - call->number >= kCallsInTags; });
    if (free) return;
    advance_others(nullptr);
    record_.require_usable();
    record_.let_mpi_progress();
    if (!core::yield_core()) nap(longest_sleep());
  }
}

bool Reducer::test(Call& call) {
  or_abandon(call, [&] {
    advance_others(nullptr);
    if (call.task.done()) return;
    record_.require_usable();
    record_.let_mpi_progress(); // for messages that others wait for
  });
  if (!call.task.done()) return false;
  conclude(call);
  return true;
}

void Reducer::wait(Call& call) {
  or_abandon(call, [&] {
    core::PoliteWait wait = core::usual_wait(threads_on_node);
    for (;;) {
      advance_others(nullptr);
      if (call.task.done()) return;
      record_.require_usable();
      wait.pause([&] { nap(longest_sleep()); }, [&] { record_.let_mpi_progress(); });
    }
  });
  conclude(call);
}

/// When f throws, because another call or MPI has failed, the call shall not go on with buffers that the caller frees.
template <class F>
void Reducer::or_abandon(Call& call, F&& f) {
  try {
    f();
  } catch (...) {
    abandon(call);
    throw;
  }
}

void Reducer::abandon(Call& call) noexcept {
  // Also when it has ended here: on another rank it may not have, and what follows would wait for that rank.
  record_.fail("a call was abandoned");
  give_back(call);
}

void Reducer::advance_others(const Call* waiting) {
  for (Call* const call : running_) {
    if (call != waiting && !call->task.done() && call->advance()) note_failure(*call);
  }
}

/// After the end of a call: what it threw, if anything, is why the reducer cannot go on.
void Reducer::note_failure(const Call& call) {
  if (!call.task.error() || record_.has_failed()) return;
  try {
    call.task.rethrow();
  } catch (const std::exception& failure) {
    record_.fail(failure.what());
  } catch (...) {
    record_.fail("an earlier call has failed");
  }
}

std::chrono::microseconds Reducer::longest_sleep() const noexcept {
  constexpr std::chrono::microseconds kBesideOthers{50}, kAlone{5000};
  return running_.empty() ? kAlone : kBesideOthers;
}

void Reducer::move_on(Call& waiting) {
  if (options_.while_waiting) options_.while_waiting();
  record_.let_mpi_progress();
  if (running_.empty()) return;
  advance_others(&waiting);
  record_.require_usable();
}

void Reducer::announce(const Call& waiting) {
  if (options_.announce_waits) record_.announce(waiting);
}

void Reducer::give_up(const Call& waiting, std::vector<int> missing) {
  const std::vector<int> silent = record_.silent_in(waiting.number);
  std::vector<int> named;
  std::set_intersection(missing.begin(), missing.end(), silent.begin(), silent.end(), std::back_inserter(named));
  if (named.empty()) named = silent.empty() ? missing : silent;
  throw SilentRankError(
      fmt::format("rank {} has waited {:g} s in collective call {} ({}) for rank{} {}", rank(), timeout_seconds,
                  waiting.number, waiting.algorithm->name, named.size() == 1 ? "" : "s", fmt::join(named, ", ")),
      named);
}

} // namespace collectives::detail
