// The C++ vertex programs that call one in Python. Each is compiled for a size of messages and a kind of combiner.
#include <array>

#include "batch_call.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/engine/serialization.hpp"
#include "program_run.hpp"

namespace python {
namespace {

using TwoWords = std::array<std::uint64_t, 2>;
using FourWords = std::array<std::uint64_t, 4>;

/// The base of program P.
template <class P, class M>
struct Host {
  using Value = char;
  using Message = M;
  using Batch = python::Batch<M>;

  // NOLINTNEXTLINE(bugprone-crtp-constructor-accessibility): P inherits it, and nothing is cast to P
  explicit Host(ProgramRun& of) : run(&of), combiner(&of.program.combiner) {
    if constexpr (std::is_same_v<M, double>)
      is_inlined = combiner->operation == Combiner::Operation::sum && combiner->words == "d";
    if constexpr (std::is_same_v<M, std::int64_t>) {
      is_inlined = combiner->picks() || combiner->operation == Combiner::Operation::sum;
      picks = combiner->picks();
      order = combiner->order_of(0);
    }
  }

  [[nodiscard]] Message combine(const Message& a, const Message& b) const {
    if constexpr (std::is_same_v<M, double>) {
      if (is_inlined) [[likely]]
        return a + b;
    }
    if constexpr (std::is_same_v<M, std::int64_t>) {
      if (picks) return order.key(b) < order.key(a) ? b : a;
      if (std::int64_t sum = 0; is_inlined && !__builtin_add_overflow(a, b, &sum)) return sum;
    }
    return combine_by_call(a, b);
  }
  /// Calls body(combine) with a function that has no test.
  void with_combiner(const auto& body) const {
    if constexpr (std::is_same_v<M, double>) {
      if (is_inlined) return body(std::plus<double>());
    }
    if constexpr (std::is_same_v<M, std::int64_t>) {
      if (picks) return body([by = order](M a, M b) { return by.key(b) < by.key(a) ? b : a; });
    }
    body([this](const M& a, const M& b) { return combine(a, b); });
  }
  [[nodiscard, gnu::noinline]] Message combine_by_call(Message total,
                                                       std::conditional_t<kIsShort<M>, M, const M&> message) const {
    if constexpr (kIsShort<M>) {
      combiner->add(&total, &message);
      return total;
    } else {
      return (*combiner)(std::move(total), message);
    }
  }

  /// The engine calls the next four instead.
  static void compute(pregel::Vertex<P>& /*vertex*/, std::span<const Message> /*messages*/,
                      pregel::Context& /*context*/) {}
  void add_to_batch(pregel::RankRun<P>& engine, pregel::WorkerState<P>& worker, std::uint32_t v,
                    std::span<const M> messages) const {
    BatchCall<P>{*run, engine, worker}.add(v, messages);
  }
  void end_batch(pregel::RankRun<P>& engine, pregel::WorkerState<P>& worker) const {
    BatchCall<P>{*run, engine, worker}.end();
  }
  void compute_inboxes(pregel::RankRun<P>& engine, pregel::WorkerState<P>& worker,
                       std::span<const pregel::detail::Inbox> inboxes, M* messages) const {
    BatchCall<P>{*run, engine, worker}.compute_inboxes(inboxes, messages);
  }
  void pull_all(pregel::RankRun<P>& engine, pregel::WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end,
                bool far) const {
    BatchCall<P>{*run, engine, worker}.pull_all(begin, end, far);
  }
  [[nodiscard]] pregel::ElementArray stored_form_of_values() const { return run->values.stored_form(); }

  ProgramRun* run;
  const Combiner* combiner;
  bool is_inlined = false, picks = false; // the combiner is among the commonest for this type
  WordOrder order;
};

template <class M, bool kInAnyOrder = false>
struct InSupersteps : Host<InSupersteps<M, kInAnyOrder>, M> {
  using Host<InSupersteps, M>::Host;
  static constexpr bool combine_in_any_order = kInAnyOrder;

  void declare(pregel::AggregatorRegistry& registry) { this->run->declare(registry); }
  void begin_superstep(const pregel::Context& context) { this->run->begin_superstep(context); }
  void master(pregel::MasterContext& context) { this->run->master(context); }
  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    archive& this->run->state;
  }
};

template <class M>
struct ByPriority : Host<ByPriority<M>, M> {
  using Host<ByPriority, M>::Host;
  static constexpr bool only_improves = true; // NOLINT(*-naming)

  [[nodiscard]] double priority(M message) const { return this->run->priority(&message); }
};

template <class P>
class HostEngine final : public pregel::Engine<P> {
 public:
  using pregel::Engine<P>::Engine;
  [[nodiscard]] const pregel::detail::EdgeLists& edges() const {
    return this->run_->edges; // NOLINT(bugprone-unchecked-optional-access): the constructor has made it
  }
};

template <class P>
[[gnu::cold]] pregel::RunReport run_as(ProgramRun& run, core::ThreadTeam& team, const pregel::RunOptions& options) {
  HostEngine<P> engine(run.graph, P(run), team, options);
  engine.use_cells(run.cells);
  if (run.program.needs.out_edges) {
    run.frame.out_edges = engine.edges().out;
    run.frame.in_edges = engine.edges().in;
  }
  run.values.of_engine = engine.values().data();
  pregel::RunReport report = engine.run();
  core::agree(*run.graph.comm, [&] { run.collect_rows(); });
  return report;
}

} // namespace

pregel::RunReport run_on_engine(ProgramRun& run, core::ThreadTeam& team, const pregel::RunOptions& options) {
  const VertexProgram& program = run.program;
  const std::size_t words = program.combiner.words.size();
  if (words == 0 || words > std::tuple_size_v<FourWords>) {
    pregel::RunReport report = run_as<InSupersteps<std::string>>(run, team, options);
    if (program.only_improves) report.slower_method = "plain supersteps, because of the size of the messages";
    return report;
  }
  // The engine may combine a message of one word with a placeholder, which a user's function must not see.
  if (program.only_improves && words == 1 && program.combiner.picks())
    return run_as<ByPriority<std::int64_t>>(run, team, options);
  if (program.only_improves) return run_as<ByPriority<FourWords>>(run, team, options);
  if (words == 2 && !program.pads_messages) return run_as<InSupersteps<TwoWords>>(run, team, options);
  if (words > 1) return run_as<InSupersteps<FourWords>>(run, team, options);
  if (program.combines_in_any_order) return run_as<InSupersteps<std::int64_t, true>>(run, team, options);
  return run_as<InSupersteps<double>>(run, team, options);
}

} // namespace python
