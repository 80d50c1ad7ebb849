#include "combined_delivery.hpp"

#include <algorithm>
#include <cstring>

#include "core/detail/clock.hpp"
#include "core/mpi/traffic.hpp"
#include "message_order.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel::detail {

CombinedDelivery::CombinedDelivery(UntypedRun& run) : DirectDelivery(run, true), arrived_(run.inbox.traits()) {
  const RunCore& core = run.core;
  // Many threads store their messages instead, if an array for each would outgrow a message along every arc.
  const std::size_t further_arrays = (buffers_.size() - 1) * core.edges.address_count() * run.inbox.traits().bytes;
  const std::size_t stored = (core.graph.held_arcs() + core.graph.local_count) * run.direct.elements().traits().bytes;
  if (!core.traits.any_order || further_arrays > stored) return;
  for (SendBuffers& buffers : buffers_) buffers.combinable = core.edges.address_count();
}

bool CombinedDelivery::is_worth_threads(std::uint64_t work) const {
  return buffers_.size() > 1 &&
         reaches(Threshold::engine_threads, work, RunCore::kWorthThreads / (run_.core.team.spins() ? 8 : 1));
}

ExchangeVolume CombinedDelivery::exchange(const Sending& sending) {
  const core::Communicator& comm = *run_.core.graph.comm;
  messages_ = sending.messages / static_cast<std::uint64_t>(comm.size());
  ExchangeVolume volume;
  core::agree(comm, [&] { merge_threads(); });
  if (exchange_combined(volume)) volume += exchange_outboxes(sending);
  has_arrived_ = true;
  core::agree(comm, [&] {
    if (addresses_) run_.combine_addressed(addresses_->arrived(), arrived_);
    if (!sending.must_list || run_.core.traits.any_order) combine_stored();
    if (sending.must_list) list();
  });
  return volume;
}

void CombinedDelivery::merge_threads() {
  arrived_.make_room(run_.core.edges.address_count());
  if (buffers_.front().combined.present.blocks() != 0) std::swap(arrived_, buffers_.front().combined);
  const auto merge = [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t thread = 1; thread < buffers_.size(); ++thread) {
      CombinedMessages& sent = buffers_[thread].combined;
      for (std::size_t block = begin; block < std::min(end, sent.present.blocks()); ++block) {
        if (sent.present.is_used[block] == 0) continue;
        run_.combine_block(sent, block, arrived_);
        sent.present.clear(block);
      }
    }
  };
  constexpr std::size_t kBlocksAtATime = 32; // their flags fill a cache line
  if (run_.core.traits.any_order && is_worth_threads(messages_))
    run_.core.team.for_blocks(arrived_.present.blocks(), kBlocksAtATime, merge);
  else
    merge(0, 0, arrived_.present.blocks());
}

bool CombinedDelivery::exchange_combined(ExchangeVolume& volume) {
  const RunCore& core = run_.core;
  const bool has_none = std::ranges::all_of(core.outboxes, &UntypedVector::empty);
  if (core.graph.comm->size() == 1) return !has_none;
  if (!core.traits.any_order) return true;
  const std::size_t bytes = run_.inbox.traits().bytes;
  if (!items_ || !addresses_) {
    const ::core::ObservedCall set_up; // like the loading of the graph, it is no traffic of a superstep
    addresses_.emplace(core, items_.emplace(core.graph), bytes, run_.addressed.bytes);
  }
  const std::uint64_t items_before = items_->items_sent(), bytes_before = items_->bytes_between_hosts();
  const bool has_any =
      addresses_->exchange(arrived_.present, arrived_.messages.element(0), bytes, has_none ? 1 : 0) == 0;
  volume.values = items_->items_sent() - items_before;
  volume.bytes_between_hosts = items_->bytes_between_hosts() - bytes_before;
  return has_any;
}

void CombinedDelivery::combine_stored() {
  std::vector<UntypedVector*> lists = local_;
  lists.push_back(&run_.direct.unsorted_elements());
  std::size_t count = 0;
  std::vector<MessageRun> runs;
  for (const UntypedVector* const list : lists) {
    count += list->count();
    runs.push_back({list->element(0), list->end_as<std::byte>()});
  }
  if (!run_.core.traits.any_order) runs = runs_by_sender(lists);
  const std::uint32_t vertices = run_.core.graph.local_count;
  if (is_worth_threads(count)) {
    const auto bound = [&](std::uint32_t v) {
      return v == vertices ? v : v / BlockBitmap::kBlock * BlockBitmap::kBlock;
    };
    run_.core.ranges.fixed(run_.core.team, [&](int, std::uint32_t begin, std::uint32_t end) {
      run_.combine_runs(runs, {bound(begin), bound(end)}, arrived_);
    });
  } else {
    run_.combine_runs(runs, {0, vertices}, arrived_);
  }
  for (UntypedVector* const list : local_) list->clear();
  run_.direct.clear();
}

/// What is combined gets the sender 0, and so stays in front of what is not.
void CombinedDelivery::list() {
  if (!std::exchange(has_arrived_, false)) return;
  UntypedVector& listed = run_.direct.unsorted_elements();
  UntypedVector one(listed.traits());
  one.resize(1);
  for (std::size_t block = 0; block < arrived_.present.blocks(); ++block) {
    arrived_.present.for_each_in(block, [&](std::uint32_t v) {
      std::memcpy(one.element(0), &v, sizeof v);
      std::memcpy(one.element(0) + content_offset(one), arrived_.messages.element(v), run_.inbox.traits().bytes);
      listed.append_moved(one.element(0));
    });
    arrived_.present.clear(block);
  }
  run_.direct.sort_with(local_);
}

template <class Visit>
void CombinedDelivery::for_each_due(std::size_t block, const Visit& visit) const {
  const RunCore& core = run_.core;
  const std::span<const std::uint64_t> active = core.active.words();
  const std::size_t end = std::min(active.size(), (block + 1) * BlockBitmap::kWordsOfBlock);
  for (std::size_t w = block * BlockBitmap::kWordsOfBlock; w < end; ++w) {
    std::uint64_t bits = arrived_.present.words[w] | active[w];
    if (core.traits.always_active)
      bits = ~std::uint64_t{0} >> (64 - std::min<std::size_t>(64, core.graph.local_count - 64 * w));
    for (; bits != 0; bits &= bits - 1)
      visit(static_cast<std::uint32_t>(64 * w + static_cast<unsigned>(std::countr_zero(bits))));
  }
}

bool CombinedDelivery::compute() {
  if (!std::exchange(has_arrived_, false)) return false;
  RunCore& core = run_.core;
  const bool in_all_blocks = core.traits.always_active || !core.active.listed();
  for (const std::uint32_t v : core.active.members()) arrived_.present.is_used[v / BlockBitmap::kBlock] = 1;
  due_blocks_.clear();
  for (std::uint32_t block = 0; std::size_t{block} * BlockBitmap::kBlock < core.graph.local_count; ++block)
    if (in_all_blocks || arrived_.present.is_used[block] != 0) due_blocks_.push_back(block);

  core.begin_workers(true);
  const bool on_threads =
      is_worth_threads(messages_ + (core.traits.always_active ? core.graph.local_count : core.active.count()));
  if (core.traits.any_order || core.graph.comm->size() > 1)
    compute_blocks(on_threads);
  else
    compute_in_order(on_threads);
  for (const std::uint32_t block : due_blocks_) arrived_.present.clear(block);
  return true;
}

void CombinedDelivery::compute_blocks(bool on_threads) {
  constexpr std::size_t kTurnsOfAThread = 16, kBatch = 1024;
  const auto compute_some = [&](int thread, std::size_t begin, std::size_t end) {
    WorkerCore& worker = *run_.core.worker_cores[static_cast<std::size_t>(thread)];
    std::array<std::uint32_t, kBatch + BlockBitmap::kBlock> due;
    for (std::size_t i = begin; i < end;) {
      std::size_t count = 0;
      for (; i < end && count < kBatch; ++i) for_each_due(due_blocks_[i], [&](std::uint32_t v) { due[count++] = v; });
      run_.compute_combined(worker, {due.data(), count}, arrived_);
    }
  };
  if (on_threads)
    run_.core.team.for_blocks(due_blocks_.size(), due_blocks_.size() / (kTurnsOfAThread * buffers_.size()) + 1,
                              compute_some);
  else
    compute_some(0, 0, due_blocks_.size());
}

/// Threads must store their messages, which takes longer than a light compute(). So they take over only when one thread
/// has been measured to be slow, and that is measured again now and then.
void CombinedDelivery::compute_in_order(bool may_use_threads) {
  constexpr double kSecondsToStore = 25e-9, kSecondsToSortASender = 60e-9;
  constexpr std::size_t kSuperstepsOfAThread = 8;
  if (may_use_threads && supersteps_on_threads_ != 0) {
    --supersteps_on_threads_;
    return compute_blocks(true);
  }
  const RunCore& core = run_.core;
  if (ascending_.empty()) {
    place_of_.resize(core.graph.local_count);
    core.graph.for_each_ascending([&](LocalId v) {
      place_of_[index(v)] = static_cast<std::uint32_t>(ascending_.size());
      ascending_.push_back(index(v));
    });
    due_places_.resize(ascending_.size());
    buffers_.front().combined.make_room(core.edges.address_count());
  }
  const ::core::Stopwatch watch;
  compute_by_id();
  const SuperstepCounts& counts = run_.core.worker_cores.front()->counts;
  const double saved = watch.seconds() * (1 - 1 / static_cast<double>(buffers_.size()));
  const double added = kSecondsToStore * static_cast<double>(counts.direct) +
                       kSecondsToSortASender * static_cast<double>(counts.computed);
  if (may_use_threads && saved > added) supersteps_on_threads_ = kSuperstepsOfAThread * buffers_.size();
}

void CombinedDelivery::compute_by_id() {
  const RunCore& core = run_.core;
  for (const std::uint32_t block : due_blocks_)
    for_each_due(block, [&](std::uint32_t v) { due_places_.insert(place_of_[v]); });
  WorkerCore& worker = *core.worker_cores.front();
  worker.touched.clear();
  for (std::size_t block = 0; block < due_places_.blocks(); ++block) {
    due_places_.for_each_in(block, [&](std::uint32_t place) { worker.touched.push_back(ascending_[place]); });
    due_places_.clear(block);
  }
  worker.first_combined = core.hubs.end();
  worker.combined_count = core.graph.local_count - core.hubs.end();
  run_.compute_combined(worker, worker.touched, arrived_);
  worker.combined_count = 0;
}

} // namespace pregel::detail
