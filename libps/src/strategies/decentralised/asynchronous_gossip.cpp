// Gossip without rounds in common (AD-PSGD: Lian, Zhang, Zhang, Liu, "Asynchronous decentralized parallel stochastic
// gradient descent", ICML 2018, algorithm 1). Each worker repeats, at its own pace:
//
//   g = gradient(x_i);   x_i = x_j = (x_i + x_j) / 2 for a random neighbour j;   x_i = rule(x_i, g)
//
// The worker offers its copy before it computes, and the neighbour's rank answers with the mean between its own
// gradients, or while it is slowed down. Until the answer has come, no other averaging may change the copy. The paper
// avoids deadlock by a bipartite graph; here a worker that waits defers the offers of workers with smaller numbers and
// declines the others (wait-die: Rosenkrantz, Stearns, Lewis 1978), which works on any graph. A worker whose offer
// was declined takes its step without averaging.
#include <algorithm>
#include <chrono>
#include <cstring>
#include <deque>
#include <list>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/detail/mpi/request.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/failure_watch.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/waiting.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "strategies/decentralised/worker_copies.hpp"

namespace ps {
namespace {

/// A message is the sender, the receiver, and for an offer or a mean the parameters. Numbers of workers are exact in T.
/// Behind that it has the bytes of what its rank knows of each rank's count of gradients.
enum MessageTag : int { kOffer, kAnswer, kStop };
constexpr std::size_t kAddress = 2;
constexpr std::uint64_t kStreamOfPartners = std::uint64_t{1} << 59;

template <class T>
class AsynchronousGossip final : public Strategy<T> {
 public:
  /// Throws InputError on all ranks for a topology that cannot be read, or has arcs. Collective.
  explicit AsynchronousGossip(const TrainingSite<T>& site);

  void train(std::uint64_t rounds, StopAsked stop_asked) override;
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override {
    return states_.empty() ? 0 : std::ranges::max_element(states_, {}, &State::rounds)->rounds;
  }
  [[nodiscard]] bool stopped() const noexcept override { return stopped_; }
  void read_parameters(std::span<T> parameters) override { copies_.read_mean(parameters); }
  void add_findings(nlohmann::json& findings) override { copies_.add_findings(findings); }
  [[nodiscard]] core::checkpoint::Part save() override { return copies_.save(); }
  [[nodiscard]] nlohmann::json describe() override {
    return copies_.describe(core::all_reduce_value(comm_, rounds_done(), core::Reduce::max));
  }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override {
    copies_.restore(parts, meta);
    for (State& state : states_) state.rounds = rounds.front();
    for (std::size_t worker = 0; worker < rounds.size(); ++worker)
      gradients_[static_cast<std::size_t>(site_.roles.rank_of(worker))] += rounds.front();
  }
  [[nodiscard]] SurvivingState surviving_state() override;

 private:
  using Message = std::vector<T>;

  /// Where one of this rank's workers is.
  struct State {
    std::uint64_t rounds = 0;
    bool has_gradient = false, awaits_answer = false;
    Pace::Time ready_at{};
    std::uint64_t averagings = 0; ///< with others' offers, since the gradient was begun
    std::deque<Message> deferred{};
  };
  struct Sending {
    Message message;
    core::Request request;
  };

  /// These return true if they have done something.
  bool advance(std::size_t place, std::uint64_t rounds);
  bool serve();

  void begin_round(std::size_t place);
  void take_offer(Message offer);
  void take_answer(const Message& answer);
  void send(MessageTag tag, int rank, Message message);
  [[nodiscard]] bool receive(MessageTag tag, Message& message);
  void watch_loss();
  /// Answers offers until no rank makes any. Collective.
  void finish(bool has_called_stop);
  [[nodiscard]] std::size_t count_elements() const { return gradients_.size() * sizeof(std::uint64_t) / sizeof(T); }
  [[nodiscard]] std::size_t place_of(T worker) const {
    return static_cast<std::size_t>(worker) - site_.workers.front().number();
  }

  TrainingSite<T> site_;
  core::Communicator comm_;
  core::Request failures_;
  Mixing mixing_;
  WorkerCopies<T> copies_;
  std::vector<State> states_;
  std::vector<std::uint64_t> gradients_; // by rank, as far as this one has heard
  std::list<Sending> sending_;
  int stops_heard_ = 0;
  bool stopped_ = false;
};

template <class T>
AsynchronousGossip<T>::AsynchronousGossip(const TrainingSite<T>& site)
    : site_(site),
      comm_(site.comm.duplicate()),
      failures_(core::watch_for_failures(comm_)),
      mixing_(site.comm, site.options.topology, site.roles.workers(), false),
      copies_(site, mixing_),
      states_(site.workers.size()),
      gradients_(static_cast<std::size_t>(comm_.size())) {
  if (mixing_.of_round(0).has_arcs_of_file()) {
    throw core::InputError(fmt::format("{} {} is directed, and the partners of adpsgd send both ways: take pushsum",
                                       core::option_name("topology"), site.options.topology));
  }
}

template <class T>
void AsynchronousGossip<T>::send(MessageTag tag, int rank, Message message) {
  const std::size_t length = message.size();
  message.resize(length + count_elements());
  std::memcpy(&message[length], gradients_.data(), count_elements() * sizeof(T));
  Sending& sending = sending_.emplace_back(Sending{std::move(message), {}});
  sending.request = core::start_send<T>(comm_, sending.message, rank, tag);
  if (tag == kStop) return;
  ++site_.measured.messages;
  site_.measured.bytes_pushed += sending.message.size() * sizeof(T);
}

template <class T>
bool AsynchronousGossip<T>::receive(MessageTag tag, Message& message) {
  const auto arrival = core::probe<T>(comm_, tag);
  if (!arrival) return false;
  message.resize(arrival->count);
  core::start_receive<T>(comm_, message, arrival->source, tag).wait();
  if (tag != kStop) site_.measured.bytes_pulled += message.size() * sizeof(T);
  const std::size_t length = message.size() - count_elements();
  std::vector<std::uint64_t> heard(gradients_.size());
  std::memcpy(heard.data(), &message[length], count_elements() * sizeof(T));
  for (std::size_t rank = 0; rank < heard.size(); ++rank) gradients_[rank] = std::max(gradients_[rank], heard[rank]);
  message.resize(length);
  return true;
}

template <class T>
void AsynchronousGossip<T>::take_offer(Message offer) {
  State& state = states_[place_of(offer[1])];
  if (state.awaits_answer && offer[0] < offer[1]) return state.deferred.push_back(std::move(offer));
  if (state.awaits_answer) {
    offer.resize(kAddress);
  } else {
    std::vector<T>& x = copies_.replicas()[place_of(offer[1])].parameters;
    for (std::size_t i = 0; i < x.size(); ++i) offer[kAddress + i] = x[i] = (x[i] + offer[kAddress + i]) / 2;
    ++state.averagings;
  }
  std::swap(offer[0], offer[1]);
  const int rank = site_.roles.rank_of(static_cast<std::size_t>(offer[1]));
  send(kAnswer, rank, std::move(offer));
}

template <class T>
void AsynchronousGossip<T>::take_answer(const Message& answer) {
  const std::size_t place = place_of(answer[1]);
  std::copy(answer.begin() + kAddress, answer.end(), copies_.replicas()[place].parameters.begin());
  states_[place].awaits_answer = false;
  for (Message& offer : std::exchange(states_[place].deferred, {})) take_offer(std::move(offer));
}

template <class T>
bool AsynchronousGossip<T>::serve() {
  site_.pulse();
  (void)failures_.test();
  bool served = false;
  for (Message message;; served = true) {
    if (receive(kAnswer, message))
      take_answer(message);
    else if (receive(kOffer, message))
      take_offer(std::exchange(message, {}));
    else if (receive(kStop, message))
      ++stops_heard_;
    else
      break;
  }
  sending_.remove_if([](Sending& sending) { return sending.request.test(); });
  return served;
}

template <class T>
void AsynchronousGossip<T>::begin_round(std::size_t place) {
  State& state = states_[place];
  auto& replica = copies_.replicas()[place];
  const std::size_t number = replica.worker->number();
  const Topology& graph = mixing_.of_round(state.rounds);
  if (graph.degree(number) > 0) {
    const auto neighbours = graph.neighbourhood(number); // ascending, with the worker itself
    std::size_t choice =
        core::CounterRandom(site_.options.seed, kStreamOfPartners + number, state.rounds).below(graph.degree(number));
    if (neighbours[choice].worker >= number) ++choice;
    Message offer(kAddress + replica.parameters.size());
    offer[0] = static_cast<T>(number);
    offer[1] = static_cast<T>(neighbours[choice].worker);
    std::ranges::copy(replica.parameters, offer.begin() + kAddress);
    send(kOffer, site_.roles.rank_of(neighbours[choice].worker), std::move(offer));
    state.awaits_answer = true;
  }
  const auto start = std::chrono::steady_clock::now();
  (void)replica.worker->gradient(site_.model, replica.parameters, state.rounds, replica.gradient);
  state.ready_at = replica.worker->pace().ready_at(start, std::chrono::steady_clock::now() - start);
  state.has_gradient = true;
  state.averagings = 0;
}

template <class T>
bool AsynchronousGossip<T>::advance(std::size_t place, std::uint64_t rounds) {
  State& state = states_[place];
  if (!state.has_gradient) {
    if (state.rounds < rounds) begin_round(place);
    return state.has_gradient;
  }
  const auto now = std::chrono::steady_clock::now();
  if (state.awaits_answer || now < state.ready_at) return false;
  copies_.take_step(copies_.replicas()[place]);
  state.has_gradient = false;
  ++state.rounds;
  Measurements& measured = site_.measured;
  ++measured.gradients;
  ++gradients_[static_cast<std::size_t>(comm_.rank())];
  measured.version_staleness.add(state.averagings);
  measured.wait_seconds[site_.workers[place].number()] += std::chrono::duration<double>(now - state.ready_at).count();
  if (place == 0) watch_loss();
  return true;
}

/// The curve follows worker 0's copy, and counts the gradients that its rank has heard of.
template <class T>
void AsynchronousGossip<T>::watch_loss() {
  LossMonitor<T>& monitor = site_.monitor;
  const std::uint64_t rounds = states_.front().rounds, gradients = std::reduce(gradients_.begin(), gradients_.end());
  if (monitor.may_count()) monitor.count(gradients);
  if (monitor.may_look() && monitor.due(rounds)) monitor.look(rounds, gradients, copies_.replicas().front().parameters);
}

template <class T>
void AsynchronousGossip<T>::train(std::uint64_t rounds, StopAsked stop_asked) {
  bool has_called_stop = false;
  stops_heard_ = 0;
  for (core::Backoff backoff;;) {
    if (!has_called_stop && stops_heard_ == 0 && site_.should_stop(stop_asked)) {
      has_called_stop = true;
      for (int rank = 0; rank < comm_.size(); ++rank) send(kStop, rank, {});
    }
    const std::uint64_t last = has_called_stop || stops_heard_ > 0 ? 0 : rounds;
    if (std::ranges::none_of(states_, [&](const State& state) { return state.has_gradient || state.rounds < last; }))
      break;
    bool moved = false;
    for (std::size_t place = 0; place < states_.size(); ++place) {
      moved = advance(place, last) || moved;
      moved = serve() || moved;
    }
    if (moved)
      backoff.reset();
    else
      backoff.pause();
  }
  finish(has_called_stop);
}

template <class T>
void AsynchronousGossip<T>::finish(bool has_called_stop) {
  const auto serve_until = [this](auto&& is_done) {
    for (core::Backoff backoff; !is_done();) {
      if (serve())
        backoff.reset();
      else
        backoff.pause();
    }
  };
  core::NonblockingBarrier all_have_ended(comm_);
  serve_until([&] { return all_have_ended.test(); });
  const int stops = core::all_reduce_value(comm_, has_called_stop ? 1 : 0, core::Reduce::sum);
  serve_until([&] { return stops_heard_ == stops && sending_.empty(); });
  core::barrier(comm_); // or a message of the next train() might be taken for one of this
  stopped_ = stops > 0;
}

template <class T>
SurvivingState AsynchronousGossip<T>::surviving_state() {
  SurvivingState state{.usable = true, .has_worker_copies = true, .of_workers = save(), .rule_steps = rounds_done()};
  for (std::size_t place = 0; place < states_.size(); ++place)
    state.acknowledged[site_.workers[place].number()] = states_[place].rounds;
  return state;
}

template <class T>
std::unique_ptr<Strategy<T>> make_asynchronous_gossip(const TrainingSite<T>& site) {
  return std::make_unique<AsynchronousGossip<T>>(site);
}

} // namespace

StrategyInfo adpsgd_strategy() {
  return {.name = "adpsgd",
          .summary = "asynchronous gossip: each worker averages with one random neighbour, at its own pace",
          .needs_servers = false,
          .options = {"topology"},
          .make_float = make_asynchronous_gossip<float>,
          .make_double = make_asynchronous_gossip<double>,
          .lacks = {"checksum"}};
}

} // namespace ps
