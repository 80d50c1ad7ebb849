// Runs a vertex program with `only_improves` in the order of priority_schedule.hpp.
//
// Threads first compute, and only read the best offers meanwhile. Then each makes the offers for its share of the
// addresses. A checkpoint has the values and the unread messages.
#include <array>
#include <limits>
#include <optional>

#include "bucket_scale.hpp"
#include "engine/delivery/address_exchange.hpp"
#include "engine/part/priority_schedule.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/engine/priority_run.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel::detail {
namespace {

struct alignas(128) PriorityWorker {
  struct Entry {
    std::uint32_t slot;
  };
  using Chunk = PendingSlots<Entry>::Chunk;
  static constexpr bool kGoesByLevels = false;

  PriorityWorker(const UntypedRun& run, WorkerCore& of_thread)
      : graph(run.core.graph), core(of_thread), offers(run.addressed) {
    core.offers = &offers;
  }
  PriorityWorker(const PriorityWorker&) = delete;
  ~PriorityWorker() { core.offers = nullptr; }

  [[nodiscard]] std::uint64_t arcs_of(Entry entry, std::uint64_t /*bucket*/) const { return graph.degree(entry.slot); }

  const DistributedGraph& graph;
  WorkerCore& core;
  PendingSlots<Entry> pending;
  std::uint64_t vertices = 0, arcs_followed = 0, reached = 0;
  UntypedVector offers;           // of the vertices at hand
  TypedVector<std::byte> waiting; // offers that may succeed, while other threads compute
  TypedVector<Improvement> improved;
  std::uint64_t least_sent = kNoPendingBucket;
  std::uint64_t samples = 0, since_sample = 0;
  PrioritySteps steps; // of the whole run
};

class PriorityProgram final : public PrioritySchedule<PriorityWorker> {
 public:
  PriorityProgram(UntypedRun& run, UntypedPriorityRun& typed, UnknownTarget unknown_target)
      : PrioritySchedule(run.core.graph, run.core.graph.comm->size() == 1),
        run_(run),
        typed_(typed),
        unknown_target_(unknown_target),
        message_bytes_(run.inbox.traits().bytes) {
    run.core.place(typed.best, run.core.edges.address_count() - graph_.local_count);
    leaving_.resize(run.core.edges.address_count());
    for (WorkerCore* const worker : run.core.worker_cores) relaxers_.emplace_back(run, *worker);
  }

 private:
  using Batch = std::array<std::uint32_t, 256>;
  static constexpr std::array kCountsOfSteps{&PrioritySteps::level, &PrioritySteps::rising, &PrioritySteps::logarithms};

  void declare(PartState& state) override {
    PrioritySchedule::declare(state);
    for (SumAggregator<std::int64_t>& sum : step_sums_) sum = state.aggregators.sum<std::int64_t>("");
  }

  void step(GraphPart& part) override {
    for (PriorityWorker& worker : relaxers_) worker.core.context.enter_superstep(part.superstep());
    const bool has_new_buckets = part.superstep() != 0 && renew_scale(part);
    step_from(part, has_new_buckets ? BucketScale::kFirstBucket : floor_at_barrier(part));
    if (graph_.comm->size() == 1 && has_other_ids()) send_to_other_ids(part); // which do not exist
    for (const PriorityWorker& worker : relaxers_)
      for (std::size_t i = 0; i < step_sums_.size(); ++i)
        part.context().aggregate(step_sums_[i], worker.steps.*kCountsOfSteps[i]);
  }

  /// Deals the pending vertices into new buckets, if the sampled steps ask for much wider or narrower ones. Collective.
  bool renew_scale(GraphPart& part) {
    PrioritySteps steps;
    for (std::size_t i = 0; i < step_sums_.size(); ++i)
      steps.*kCountsOfSteps[i] = part.context().aggregated(step_sums_[i]).value_or(0);
    const double density = steps.density(buckets_per_step(graph_));
    const bool fits = !scale_.grows && density <= 2 * scale_.density && scale_.density <= 2 * density;
    if (scale_.density != 0 && (density == 0 || fits)) return false;

    std::vector<Improvement> unread;
    for (std::uint64_t bucket = lowest(); bucket != kNoPendingBucket; bucket = lowest()) {
      const std::span<Chunk* const> chunks = take(bucket);
      for (const Chunk* const chunk : chunks)
        for (const auto [v] : std::span(chunk->entries).first(chunk->count))
          if (is_unread(v)) unread.push_back({v, false, typed_.priority_of(typed_.best.element(v))});
      release(chunks);
    }
    constexpr double kLargest = std::numeric_limits<double>::max();
    std::array<double, 2> bounds{kLargest, kLargest}; // the least priority, and minus the greatest
    for (const Improvement& vertex : unread)
      if (std::isfinite(vertex.priority))
        bounds = {std::min(bounds[0], vertex.priority), std::min(bounds[1], -vertex.priority)};
    part.together([&] { core::all_reduce(*graph_.comm, std::span<double>(bounds), core::Reduce::min); });
    const double spread = -bounds[1] - bounds[0];
    scale_ = {bounds[0], density, density == 0};
    if (scale_.grows) scale_.density = spread > 0 ? static_cast<double>(graph_.vertex_count) / spread : 1;
    raise_floor(BucketScale::kFirstBucket);
    schedule(relaxers_.front(), unread);
    return true;
  }

  void start(GraphPart& part) override {
    constexpr std::size_t kVertices = 256;
    const bool is_concurrent =
        relaxers_.size() > 1 && reaches(Threshold::search_threads, graph_.local_count, RunCore::kWorthThreads);
    in_turns(part, (graph_.local_count + kVertices - 1) / kVertices, is_concurrent,
             [&](PriorityWorker& worker, std::size_t i) {
               const std::size_t end = std::min<std::size_t>(graph_.local_count, (i + 1) * kVertices);
               run_.compute_range(worker.core, static_cast<std::uint32_t>(i * kVertices),
                                  static_cast<std::uint32_t>(end));
             });
    part.count(graph_.local_count, 0);
  }

  void relax(GraphPart& part, std::uint64_t /*bucket*/, std::span<Chunk* const> chunks, bool is_concurrent) override {
    if (!move_to_marks_if_many(part, chunks)) {
      in_turns(part, chunks.size(), is_concurrent, [&](PriorityWorker& worker, std::size_t i) {
        Batch batch;
        for (std::size_t e = 0; e < chunks[i]->count; ++e) batch[e] = chunks[i]->entries[e].slot;
        compute(worker, {batch.data(), chunks[i]->count}, is_concurrent);
      });
      return release(chunks);
    }
    const std::size_t words = marks_.size() / chunks.size() + 1;
    in_turns(part, (marks_.size() + words - 1) / words, is_concurrent, [&](PriorityWorker& worker, std::size_t i) {
      Batch batch;
      for (std::size_t w = i * words, end = std::min(marks_.size(), w + words); w < end;) {
        std::size_t count = 0;
        for (; w < end && count + 64 <= batch.size(); ++w)
          for (std::uint64_t bits = std::exchange(marks_[w], 0); bits != 0; bits &= bits - 1)
            batch[count++] = static_cast<std::uint32_t>(64 * w + static_cast<unsigned>(std::countr_zero(bits)));
        compute(worker, {batch.data(), count}, is_concurrent);
      }
    });
  }

  /// Samples the steps of a vertex now and then, at growing intervals.
  void compute(PriorityWorker& worker, std::span<const std::uint32_t> vertices, bool is_concurrent) {
    constexpr std::size_t kMostSteps = 16;
    worker.since_sample += vertices.size();
    if (!vertices.empty() && worker.since_sample > worker.samples) {
      worker.since_sample = 0;
      ++worker.samples;
      const double received = typed_.priority_of(typed_.best.element(vertices.front()));
      const std::size_t first = worker.offers.count();
      worker.vertices += typed_.compute_unread(worker.core, vertices.first(1), is_concurrent);
      for (std::size_t i = first; i < std::min(worker.offers.count(), first + kMostSteps); ++i)
        worker.steps.add(typed_.priority_of(worker.offers.element(i) + sizeof(std::uint32_t)) - received);
    }
    worker.vertices += typed_.compute_unread(worker.core, vertices, is_concurrent);
  }

  /// Calls work(worker, i) for each i below `count`, and makes the offers that it leaves.
  template <class Work>
  void in_turns(GraphPart& part, std::size_t count, bool is_concurrent, const Work& work) {
    const auto take_turn = [&](PriorityWorker& worker, std::size_t i) {
      work(worker, i);
      worker.arcs_followed += worker.offers.count();
      const std::span<std::byte> all(worker.offers.element(0), worker.offers.end_as<std::byte>());
      const std::span<const std::byte> better = all.first(typed_.keep_better(all));
      if (is_concurrent)
        worker.waiting.append_bytes(better);
      else
        make_offers(better);
      worker.offers.clear();
    };
    if (!is_concurrent) {
      for (std::size_t i = 0; i < count; ++i) take_turn(relaxers_.front(), i);
      return;
    }
    const std::size_t at_a_time = 64 * relaxers_.size();
    const ReceivingThread thread_of{std::countr_zero(BlockBitmap::kBlock),
                                    static_cast<std::uint32_t>(relaxers_.size())};
    for (std::size_t first = 0; first < count; first += at_a_time) {
      part.for_blocks(std::min(at_a_time, count - first), 1, [&](int thread, std::size_t i, std::size_t) {
        take_turn(relaxers_[static_cast<std::size_t>(thread)], first + i);
      });
      part.team().run([&](int thread) {
        for (const PriorityWorker& sender : relaxers_)
          make_offers(sender.waiting, thread_of, static_cast<std::size_t>(thread));
      });
      for (PriorityWorker& worker : relaxers_) worker.waiting.clear();
    }
  }

  void make_offers(std::span<const std::byte> offers, ReceivingThread thread_of = {}, std::size_t thread = 0) {
    PriorityWorker& worker = relaxers_[thread];
    worker.improved.clear();
    typed_.make_offers(offers, thread_of, thread, worker.improved);
    schedule(worker, worker.improved);
  }

  void offer(std::uint32_t v, const void* message) {
    single_offer_.resize(run_.addressed.bytes);
    std::memcpy(single_offer_.data(), &v, sizeof v);
    std::memcpy(single_offer_.data() + sizeof v, message, message_bytes_);
    make_offers(single_offer_);
  }

  /// A priority may also fall along an edge. It then counts as the lowest that is left.
  void schedule(PriorityWorker& worker, std::span<const Improvement> improved) {
    const BucketScale scale = scale_;
    for (const auto& [address, is_first, priority] : improved) {
      const std::uint64_t bucket = std::max(scale.bucket_of(priority), worker.pending.floor());
      if (address < graph_.local_count) {
        worker.pending.push(bucket, {address});
        worker.reached += is_first ? 1 : 0;
      } else {
        leaving_.insert(address);
        worker.least_sent = std::min(worker.least_sent, bucket);
      }
    }
  }

  std::uint64_t exchange(GraphPart& part, std::uint64_t floor) override {
    if (!addresses_) addresses_.emplace(run_.core, part.items(), message_bytes_, run_.addressed.bytes);
    std::uint64_t least_sent = kNoPendingBucket;
    for (PriorityWorker& worker : relaxers_)
      least_sent = std::min(least_sent, std::exchange(worker.least_sent, kNoPendingBucket));
    // No bucket has these keys. Messages to ids take a further exchange, and so end the superstep.
    constexpr std::uint64_t kAsksForIds = 0, kOnlyEnds = 1;
    const std::uint64_t key =
        has_other_ids() ? kAsksForIds : std::max(kOnlyEnds, key_of_exchange(part, floor, least_sent));
    const std::uint64_t least = addresses_->exchange(leaving_, typed_.best.element(0), typed_.best.traits().bytes, key);
    make_offers(addresses_->arrived());
    if (least == kAsksForIds) send_to_other_ids(part);
    return least <= kOnlyEnds ? kEndOfSuperstep : least;
  }

  /// Whether there are messages to vertices that have no address.
  [[nodiscard]] bool has_other_ids() const { return !std::ranges::all_of(run_.core.outboxes, &UntypedVector::empty); }

  /// Collective.
  void send_to_other_ids(GraphPart& part) {
    UntypedVector& outbox = run_.core.merged_outbox();
    part.count(0, outbox.count());
    part.together([&] { run_.exchange_direct(unknown_target_, part.superstep()); });
    outbox.clear();
    for (std::size_t i = 0; i < run_.direct.size(); ++i) offer(run_.direct.target(i), run_.direct.content(i));
    run_.direct.clear();
  }

  [[nodiscard]] bool is_unread(std::uint32_t v) const {
    return static_cast<Offered>(typed_.best.element(v)[message_bytes_]) == Offered::unread;
  }

  [[nodiscard]] ElementArray values() const {
    ElementArray array = run_.stored_form(UntypedRun::Stored::value);
    array.first = run_.values.element(0);
    return array;
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    std::vector<GlobalId> targets;
    core::checkpoint::Column messages{"message", run_.stored_form(UntypedRun::Stored::received).type, false, {}, {}};
    for (std::uint32_t v = 0; v < graph_.local_count; ++v) {
      if (!is_unread(v)) continue;
      targets.push_back(graph_.id_at(v));
      messages.data.insert(messages.data.end(), typed_.best.element(v), typed_.best.element(v) + message_bytes_);
    }
    core::checkpoint::Part tables;
    tables.push_back(std::move(save_values(graph_, values()).front()));
    tables.emplace_back("direct", targets.size()).add<GlobalId>("target", targets);
    tables.back().add_column(std::move(messages));
    return tables;
  }

  void restore(GraphPart& /*part*/, const core::checkpoint::Part& tables) override {
    load_values(tables, graph_, values());
    const core::checkpoint::Table& unread = core::checkpoint::require_table(tables, "direct");
    if (unread.rows() == 0) return;
    const std::vector<std::uint32_t> targets = positions_of(graph_, cells_of<GlobalId>(unread, "target"));
    const std::byte* const messages =
        column_of(unread, "message", run_.stored_form(UntypedRun::Stored::received).type).data.data();
    for (std::size_t i = 0; i < targets.size(); ++i) offer(targets[i], messages + i * message_bytes_);
  }

  UntypedRun& run_;
  UntypedPriorityRun& typed_;
  UnknownTarget unknown_target_;
  std::size_t message_bytes_;
  BucketScale scale_;
  std::array<SumAggregator<std::int64_t>, kCountsOfSteps.size()> step_sums_{};
  BlockBitmap leaving_; // the addresses whose owners have yet to learn of an improvement
  std::optional<AddressExchange> addresses_;
  std::vector<std::byte> single_offer_;
};

} // namespace

void UntypedPriorityRun::refuse_combiner() {
  throw GraphError(
      "the program declares only_improves, but combine(m, m) is not m: it must pick the better of two messages");
}

RunReport run_by_priority(UntypedRun& run, UntypedPriorityRun& typed, const RunOptions& options,
                          core::FunctionRef<RunReport(const RunOptions&)> in_supersteps) {
  const DistributedGraph& graph = run.core.graph;
  const auto search = [&](const RunOptions& how) {
    PriorityProgram program(run, typed, how.unknown_target);
    return AlgorithmRun{run_part_loop(program, graph, run.core.team, how), {}};
  };
  const auto plain = [&](const RunOptions& how) { return AlgorithmRun{in_supersteps(how), {}}; };
  const bool has_edges =
      core::all_reduce_value(*graph.comm, run.core.edges.out.offsets != nullptr ? 1 : 0, core::Reduce::min) == 1;
  return run_fastest_method(graph, options, {search, plain, has_edges}).report;
}

} // namespace pregel::detail
