// Decentralised training: no server, no all-reduce. Each worker has a copy x_i and talks to its neighbours only
// (D-PSGD: Lian, Zhang, Zhang, Hsieh, Zhang, Liu, "Can decentralized algorithms outperform centralized algorithms?",
// NIPS 2017, algorithm 1):
//
//   g_i = gradient(x_i);   send x_i to neighbours;   x_i = rule(Σ_j w_ij x_j, g_i)
//
// with the Metropolis weights of topology.hpp. The sum is in ascending order of workers, itself included, and rounds
// are kept by the messages themselves, so the copies are the same bits in every run and on any number of ranks. What
// a round costs a worker depends on its degree, not on W; the denser the topology, the closer the copies stay
// together. What has been learnt is their mean; the curve of losses follows worker 0's copy.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "collectives/all_reduce.hpp"
#include "compression/gradient_codec.hpp"
#include "consistency/lockstep_loop.hpp"
#include "consistency/state_tables.hpp"
#include "consistency/topology.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/request.hpp"
#include "core/threads/waiting.hpp"
#include "ps/update/update_rule.hpp"

namespace ps {
namespace {

/// Rounds between two questions to all ranks whether to stop. Asked more often, neighbours would wait for all ranks.
constexpr std::uint64_t kRoundsBetweenQuestions = 8;

/// Each worker averages its copy of the parameters with those of its neighbours in a Topology.
template <class T>
class Gossip final : public Strategy<T> {
 public:
  /// Throws InputError on all ranks for a topology that cannot be read or is not connected. Collective.
  explicit Gossip(const TrainingSite<T>& site);

  void train(std::uint64_t rounds, StopAsked stop_asked) override {
    loop_.run(rounds, stop_asked, copy_of_[0], [this] { train_round(); });
  }
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override { return loop_.round(); }
  [[nodiscard]] bool stopped() const noexcept override { return loop_.stopped(); }
  void read_parameters(std::span<T> parameters) override;
  [[nodiscard]] core::checkpoint::Part save() override {
    core::checkpoint::Part part;
    if (!replicas_.empty()) part.push_back(worker_table<T>(copies()));
    return part;
  }
  [[nodiscard]] nlohmann::json describe() override {
    return {{"version", loop_.round()}, {"rule_steps", loop_.round()}};
  }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override;
  [[nodiscard]] SurvivingState surviving_state() override {
    SurvivingState state = loop_.surviving_state();
    state.has_worker_copies = true;
    state.of_workers = save();
    return state;
  }

 private:
  /// A worker's copy, on the rank that carries it.
  struct Replica {
    Worker<T>* worker;
    std::vector<T> parameters, gradient, mixed;
    std::unique_ptr<UpdateRule<T>> rule;
  };

  /// What goes between this rank and another one in every round: copies of these workers, ascending.
  struct Link {
    int rank;
    std::vector<const Replica*> outgoing;
    std::vector<std::size_t> incoming;
  };

  void train_round();
  void plan_links();
  void compute_gradients();
  void exchange();
  /// The bytes in which a worker's copy travels: the copy itself, or its message where there is a codec.
  [[nodiscard]] std::span<std::byte> wire_form(std::size_t worker);
  void encode_copies();
  void decode_copies();
  void mix_and_update();
  [[nodiscard]] std::vector<CopyOfWorker<T>> copies();

  TrainingSite<T> site_;
  LockstepLoop<T> loop_;
  core::Communicator comm_; // its own: messages need no tags
  Topology topology_;
  std::vector<Replica> replicas_;
  std::vector<Link> links_;
  std::vector<std::vector<T>> received_;                   // copies from other ranks
  std::vector<std::vector<T>*> copy_of_;                   // by worker: where its copy is on this rank, if it is needed
  std::optional<GradientCodec<T>> codec_;                  // for checksums
  std::map<std::size_t, std::vector<std::byte>> messages_; // with a codec: by worker
};

template <class T>
Gossip<T>::Gossip(const TrainingSite<T>& site)
    : site_(site),
      loop_(site, kRoundsBetweenQuestions),
      comm_(site.comm.duplicate()),
      topology_(Topology::named(site.comm, site.options.topology, site.roles.workers())),
      copy_of_(site.roles.workers()) {
  const std::size_t parameters = site.model.parameter_count();
  std::vector<T> start(parameters);
  site.model.initialise(start, site.options.seed);
  for (Worker<T>& worker : site.workers) {
    replicas_.push_back({&worker, start, std::vector<T>(parameters), std::vector<T>(parameters),
                         make_update_rule<T>(site.options.update, parameters)});
  }
  for (Replica& replica : replicas_) copy_of_[replica.worker->number()] = &replica.parameters;
  plan_links();
  if (encodes_gradients(site.options)) codec_.emplace(site);
}

/// Both ends of a link find the same lists in the same order, so messages need no labels.
template <class T>
void Gossip<T>::plan_links() {
  std::map<int, std::set<std::size_t>> incoming;
  std::map<int, std::vector<const Replica*>> outgoing;
  const Roles& roles = site_.roles;
  for (const Replica& replica : replicas_) {
    std::set<int> ranks;
    for (const Topology::Neighbour& neighbour : topology_.neighbourhood(replica.worker->number())) {
      const int rank = roles.rank_of(neighbour.worker);
      if (rank == comm_.rank()) continue;
      ranks.insert(rank);
      incoming[rank].insert(neighbour.worker);
    }
    for (const int rank : ranks) outgoing[rank].push_back(&replica);
  }
  std::size_t copies = 0;
  for (const auto& [rank, workers] : incoming) {
    links_.push_back({rank, outgoing[rank], {workers.begin(), workers.end()}});
    copies += workers.size();
  }
  received_.assign(copies, std::vector<T>(site_.model.parameter_count()));
  auto next = received_.begin();
  for (const Link& link : links_)
    for (const std::size_t worker : link.incoming) copy_of_[worker] = &*next++;
}

template <class T>
void Gossip<T>::train_round() {
  compute_gradients();
  if (codec_) encode_copies();
  exchange();
  if (codec_) decode_copies();
  mix_and_update();
}

template <class T>
std::span<std::byte> Gossip<T>::wire_form(std::size_t worker) {
  if (!codec_) return std::as_writable_bytes(std::span(*copy_of_[worker]));
  return messages_.try_emplace(worker, codec_->bytes()).first->second;
}

template <class T>
void Gossip<T>::encode_copies() {
  for (std::size_t place = 0; place < replicas_.size(); ++place) {
    const Replica& replica = replicas_[place];
    for (const auto& block : codec_->blocks())
      codec_->encode(block, replica.parameters, place, loop_.round(), wire_form(replica.worker->number()));
  }
}

template <class T>
void Gossip<T>::decode_copies() {
  for (const auto& [worker, message] : messages_) {
    for (const auto& block : codec_->blocks())
      codec_->decode(block, std::span(message).subspan(block.offset, block.bytes), worker,
                     std::span(*copy_of_[worker]).subspan(block.first, block.count));
  }
}

template <class T>
void Gossip<T>::compute_gradients() {
  auto now = std::chrono::steady_clock::now(), ready_at = now;
  for (Replica& replica : replicas_) {
    (void)replica.worker->gradient(site_.model, replica.parameters, loop_.round(), replica.gradient);
    const auto start = std::exchange(now, std::chrono::steady_clock::now());
    ready_at = std::max(ready_at, replica.worker->pace().ready_at(start, now - start));
  }
  Pace::wait_until(ready_at);
  site_.measured.gradients += replicas_.size();
}

template <class T>
void Gossip<T>::exchange() {
  const core::Stopwatch waiting;
  std::vector<core::Request> requests;
  for (const Link& link : links_) {
    for (const std::size_t worker : link.incoming) {
      const std::span<std::byte> bytes = wire_form(worker);
      core::for_each_piece(bytes.size(), [&](std::size_t first, int length) {
        requests.push_back(
            core::start_receive(comm_, bytes.subspan(first, static_cast<std::size_t>(length)), link.rank, 0));
      });
    }
    for (const Replica* const replica : link.outgoing) {
      const std::span<const std::byte> bytes = wire_form(replica->worker->number());
      core::for_each_piece(bytes.size(), [&](std::size_t first, int length) {
        requests.push_back(
            core::start_send(comm_, bytes.subspan(first, static_cast<std::size_t>(length)), link.rank, 0));
      });
    }
  }
  core::Backoff backoff;
  for (core::Request& request : requests)
    while (!request.test()) backoff.pause();

  Measurements& measured = site_.measured;
  for (const Replica& replica : replicas_) {
    const std::size_t number = replica.worker->number(), degree = topology_.degree(number);
    measured.wait_seconds[number] += waiting.seconds();
    measured.messages += degree;
    measured.bytes_pushed += degree * wire_form(number).size();
    measured.bytes_pulled += degree * wire_form(number).size();
    measured.version_staleness.add(0); // neighbours are in the same round
  }
}

template <class T>
void Gossip<T>::mix_and_update() {
  // All mix before any changes: workers of one rank read each other's copies where they are.
  for (Replica& replica : replicas_) {
    std::ranges::fill(replica.mixed, T{0});
    for (const Topology::Neighbour& neighbour : topology_.neighbourhood(replica.worker->number())) {
      const T weight = static_cast<T>(neighbour.weight);
      const std::vector<T>& copy = *copy_of_[neighbour.worker];
      for (std::size_t i = 0; i < copy.size(); ++i) replica.mixed[i] += weight * copy[i];
    }
  }
  for (Replica& replica : replicas_) {
    std::ranges::copy(replica.mixed, replica.parameters.begin()); // not swapped: copy_of_ points there
    replica.rule->apply(replica.parameters, replica.gradient);
  }
}

template <class T>
void Gossip<T>::read_parameters(std::span<T> parameters) {
  std::vector<std::size_t> numbers;
  std::vector<std::span<const T>> addends;
  for (const Replica& replica : replicas_) {
    numbers.push_back(replica.worker->number());
    addends.emplace_back(replica.parameters);
  }
  collectives::AllReducer reducer(comm_, mean_in_worker_order());
  const collectives::WorkerLayout layout(comm_, numbers);
  reducer.all_reduce_many(layout, std::span<const std::span<const T>>(addends), parameters);
}

template <class T>
std::vector<CopyOfWorker<T>> Gossip<T>::copies() {
  std::vector<CopyOfWorker<T>> all;
  for (Replica& replica : replicas_) all.push_back({replica.worker->number(), replica.parameters, replica.rule.get()});
  return all;
}

template <class T>
void Gossip<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                        const nlohmann::json& meta) {
  take_workers<T>(comm_, parts, site_.roles, copies());
  for (Replica& replica : replicas_) replica.rule->set_steps(meta.at("rule_steps").get<std::uint64_t>());
  loop_.restore(rounds.front());
}

template <class T>
std::unique_ptr<Strategy<T>> make_gossip(const TrainingSite<T>& site) {
  return std::make_unique<Gossip<T>>(site);
}

} // namespace

StrategyInfo gossip_strategy() {
  return {.name = "gossip",
          .summary = "no server: each worker averages its copy with its neighbours in a topology",
          .needs_servers = false,
          .options = {"topology"},
          .make_float = make_gossip<float>,
          .make_double = make_gossip<double>};
}

} // namespace ps
