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
//
// On a directed graph these sums give some workers more say than others, and the copies agree on the optimum of another
// loss. Push-sum mends that (SGP: Assran, Loizou, Ballas, Rabbat, ICML 2019, algorithm 1; Nedić, Olshevsky 2016). Worker
// j has a mass m_j, at first 1, and gives equal parts p_ij of m_j and of m_j x_j to itself and to all that hear it:
//
//   m_i' = Σ_j p_ij m_j;   x_i = Σ_j p_ij m_j x_j / m_i';   x_i += (the rule's step along g_i) / m_i'
//
// The masses depend on the graphs alone, so every rank follows all of them, and they need no message.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/waiting.hpp"
#include "core/run/log.hpp"
#include "strategies/compression/gradient_codec.hpp"
#include "strategies/consistency/lockstep_loop.hpp"
#include "strategies/decentralised/worker_copies.hpp"

namespace ps {
namespace {

/// Rounds between two questions to all ranks whether to stop. Asked more often, neighbours would wait for all ranks.
constexpr std::uint64_t kRoundsBetweenQuestions = 8;

/// Push-sum divides a worker's step by its mass, which tends to a value that only the graph decides.
void warn_of_small_masses(const Mixing& mixing, std::vector<double> masses) {
  constexpr double kSmallMass = 0.05;
  constexpr std::uint64_t kRounds = 100;
  if (mixing.period() > 1) return; // every worker of the exponential graph keeps its mass
  for (std::uint64_t round = 0; round < kRounds; ++round) mixing.mix(round, masses);
  const auto smallest = std::ranges::min_element(masses);
  if (*smallest >= kSmallMass) return;
  core::log_warning(
      fmt::format("warning: on this graph the steps of worker {} are {:.3g} times the learning rate, as "
                  "little mass flows to it; pushsum may diverge",
                  smallest - masses.begin(), 1 / *smallest));
}

/// Each worker averages its copy of the parameters with those of its neighbours in a Topology.
template <class T>
class Gossip final : public Strategy<T> {
 public:
  /// Throws InputError on all ranks for a topology that cannot be read or is not connected. Collective.
  Gossip(const TrainingSite<T>& site, bool pushes);

  void train(std::uint64_t rounds, StopAsked stop_asked) override {
    loop_.run(rounds, stop_asked, replicas_.empty() ? nullptr : &replicas_.front().parameters,
              [this] { train_round(); });
  }
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override { return loop_.round(); }
  [[nodiscard]] bool stopped() const noexcept override { return loop_.stopped(); }
  [[nodiscard]] const std::vector<T>* next_parameters() override { return &replicas_.front().parameters; }
  void read_parameters(std::span<T> parameters) override { copies_.read_mean(parameters); }
  void add_findings(nlohmann::json& findings) override { copies_.add_findings(findings); }
  [[nodiscard]] core::checkpoint::Part save() override { return copies_.save(); }
  [[nodiscard]] nlohmann::json describe() override { return copies_.describe(loop_.round()); }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override;
  [[nodiscard]] SurvivingState surviving_state() override {
    SurvivingState state = loop_.surviving_state();
    state.has_worker_copies = true;
    state.of_workers = save();
    return state;
  }

 private:
  using Replica = typename WorkerCopies<T>::Replica;

  /// What goes between this rank and another one in a round: copies of these workers, ascending.
  struct Link {
    int rank;
    std::vector<std::size_t> outgoing, incoming;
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
  [[nodiscard]] const Topology& graph() const noexcept { return mixing_.of_round(loop_.round()); }

  TrainingSite<T> site_;
  LockstepLoop<T> loop_;
  core::Communicator comm_; // its own: messages need no tags
  Mixing mixing_;
  WorkerCopies<T> copies_;
  std::span<Replica> replicas_;
  std::vector<std::vector<T>> mixed_;                      // by replica
  std::vector<double> masses_;                             // of all workers; push-sum only
  std::vector<Link> links_;                                // of this round
  std::vector<std::vector<T>> received_;                   // copies from other ranks
  std::vector<std::vector<T>*> copy_of_;                   // by worker: where its copy is on this rank, if it is needed
  std::optional<GradientCodec<T>> codec_;                  // for checksums
  std::map<std::size_t, std::vector<std::byte>> messages_; // with a codec: by worker
};

template <class T>
Gossip<T>::Gossip(const TrainingSite<T>& site, bool pushes)
    : site_(site),
      loop_(site, kRoundsBetweenQuestions),
      comm_(site.comm.duplicate()),
      mixing_(site.comm, site.options.topology, site.roles.workers(), pushes),
      copies_(site, mixing_),
      replicas_(copies_.replicas()),
      mixed_(replicas_.size(), std::vector<T>(site.model.parameter_count())),
      masses_(pushes ? site.roles.workers() : 0, 1.0),
      copy_of_(site.roles.workers()) {
  for (Replica& replica : replicas_) copy_of_[replica.worker->number()] = &replica.parameters;
  plan_links();
  if (encodes_gradients(site.options)) codec_.emplace(site);
  if (comm_.rank() == 0 && !graph().keeps_sum())
    core::log_warning("warning: on this directed graph gossip weights some workers more than others; pushsum does not");
  if (comm_.rank() == 0 && pushes) warn_of_small_masses(mixing_, masses_);
}

/// Both ends of a link find the same lists in the same order, so messages need no labels.
template <class T>
void Gossip<T>::plan_links() {
  std::map<int, std::pair<std::set<std::size_t>, std::set<std::size_t>>> ends; // by rank: outgoing, incoming
  const Roles& roles = site_.roles;
  for (std::size_t worker = 0; worker < roles.workers(); ++worker) {
    for (const Topology::Neighbour& neighbour : graph().neighbourhood(worker)) {
      const int from = roles.rank_of(neighbour.worker), to = roles.rank_of(worker);
      if (from == to) continue;
      if (from == comm_.rank()) ends[to].first.insert(neighbour.worker);
      if (to == comm_.rank()) ends[from].second.insert(neighbour.worker);
    }
  }
  links_.clear();
  messages_.clear();
  std::size_t copies = 0;
  for (const auto& [rank, workers] : ends) {
    const auto& [outgoing, incoming] = workers;
    links_.push_back({rank, {outgoing.begin(), outgoing.end()}, {incoming.begin(), incoming.end()}});
    copies += incoming.size();
  }
  if (received_.size() < copies) received_.resize(copies, std::vector<T>(site_.model.parameter_count()));
  auto next = received_.begin();
  for (const Link& link : links_)
    for (const std::size_t worker : link.incoming) copy_of_[worker] = &*next++;
}

template <class T>
void Gossip<T>::train_round() {
  if (mixing_.period() > 1) plan_links();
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
    for (const std::size_t worker : link.outgoing) {
      const std::span<const std::byte> bytes = wire_form(worker);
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
    const std::size_t number = replica.worker->number(), listeners = graph().listeners(number);
    measured.wait_seconds[number] += waiting.seconds();
    measured.messages += listeners;
    measured.bytes_pushed += listeners * wire_form(number).size();
    measured.bytes_pulled += graph().degree(number) * wire_form(number).size();
    measured.version_staleness.add(0); // neighbours are in the same round
  }
}

template <class T>
void Gossip<T>::mix_and_update() {
  const std::vector<double> masses_before = masses_;
  if (!masses_.empty()) mixing_.mix(loop_.round(), masses_);
  // All mix before any changes: workers of one rank read each other's copies where they are.
  for (std::size_t place = 0; place < replicas_.size(); ++place) {
    const std::size_t number = replicas_[place].worker->number();
    std::vector<T>& mixed = mixed_[place];
    std::ranges::fill(mixed, T{0});
    for (const auto& [neighbour, part] : graph().neighbourhood(number)) {
      const auto weight = static_cast<T>(masses_.empty() ? part : part * masses_before[neighbour] / masses_[number]);
      const std::vector<T>& copy = *copy_of_[neighbour];
      for (std::size_t i = 0; i < copy.size(); ++i) mixed[i] += weight * copy[i];
    }
  }
  for (std::size_t place = 0; place < replicas_.size(); ++place) {
    Replica& replica = replicas_[place];
    replica.parameters.swap(mixed_[place]);
    copies_.take_step(replica, static_cast<T>(masses_.empty() ? 1 : 1 / masses_[replica.worker->number()]));
  }
}

template <class T>
void Gossip<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                        const nlohmann::json& meta) {
  copies_.restore(parts, meta);
  loop_.restore(rounds.front());
  std::ranges::fill(masses_, 1.0);
  for (std::uint64_t round = 0; round < loop_.round() && !masses_.empty(); ++round) mixing_.mix(round, masses_);
}

template <class T, bool kPushes>
std::unique_ptr<Strategy<T>> make_gossip(const TrainingSite<T>& site) {
  return std::make_unique<Gossip<T>>(site, kPushes);
}

} // namespace

StrategyInfo gossip_strategy() {
  return {.name = "gossip",
          .summary = "no server: each worker averages its copy with its neighbours in a topology",
          .needs_servers = false,
          .options = {"topology"},
          .make_float = make_gossip<float, false>,
          .make_double = make_gossip<double, false>};
}

StrategyInfo pushsum_strategy() {
  return {.name = "pushsum",
          .summary = "gossip that is unbiased on directed graphs too (stochastic gradient push)",
          .needs_servers = false,
          .options = {"topology"},
          .make_float = make_gossip<float, true>,
          .make_double = make_gossip<double, true>};
}

} // namespace ps
