#include "strategies/dense_parameters.hpp"

#include <algorithm>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/window_transport.hpp"
#include "strategies/training/state_tables.hpp"

namespace ps {
namespace {

bool keeps_copies(const TrainingOptions& options) {
  return options.replicas > 0 || core::survives_failures();
}

} // namespace

bool servers_apply_pushes(const TrainingOptions& options) {
  return keeps_copies(options) || encodes_gradients(options);
}

template <class T>
DenseParameters<T>::DenseParameters(const TrainingSite<T>& site, bool with_rule)
    : site_(site), table_(site.comm, site.model.parameter_count(), site.roles.servers(), site.windows) {
  if (site.is_server()) {
    std::vector<T> start(table_.size());
    site.model.initialise(start, site.options.seed);
    const auto first = start.begin() + static_cast<std::ptrdiff_t>(table_.shards().begin(table_.shard_index()));
    std::copy_n(first, shard_size(), table_.shard().begin());
    table_.sync();
    if (with_rule) rule_ = make_update_rule<T>(site.options.update, shard_size());
  }
  if (with_rule || servers_apply_pushes(site.options))
    channel_ = std::make_unique<GradientChannel<T>>(site, table_.shard_index());
  if (keeps_copies(site.options))
    replicas_ = std::make_unique<ShardReplicas<T>>(site, table_.shard(), rule_.get(), with_rule);
  core::quiet_barrier(site.comm);
}

template <class T>
void DenseParameters<T>::prepare(Runner<T>& runner) const {
  runner.parameters.resize(table_.size());
  runner.gradient.resize(table_.size());
}

template <class T>
void DenseParameters<T>::pull(std::span<T> copy, bool racy) {
  if (racy || channel_) // with a channel nobody accumulates, so an atomic read would exclude nothing
    table_.pull_racy(0, copy);
  else
    table_.pull(0, copy);
  if (channel_) channel_->signals().release_targets();
  count_pull();
}

template <class T>
void DenseParameters<T>::answer_with_shards() {
  if (channel_->signals().is_one_sided()) return;
  answers_ = std::make_unique<core::Window<T>>(site_.comm, site_.workers.empty() ? 0 : table_.size(), site_.windows);
}

template <class T>
bool DenseParameters<T>::has_answer(const Runner<T>& runner) {
  return channel_->is_free(runner) && !(answers_ && site_.is_server() && core::detail::windows_are_sending());
}

template <class T>
void DenseParameters<T>::take_answer(std::span<T> copy) {
  if (!answers_) return pull(copy);
  std::ranges::copy(answers_->local(), copy.begin());
  count_pull();
}

template <class T>
void DenseParameters<T>::count_pull() {
  ++site_.measured.messages;
  site_.measured.bytes_pulled += table_.size() * sizeof(T);
}

template <class T>
void DenseParameters<T>::push(const Runner<T>& runner, std::span<const T> vector, RunStatus& status) {
  if (channel_) return channel_->send(runner, vector, runner.version_read);
  table_.push(0, vector);
  ++site_.measured.messages;
  site_.measured.bytes_pushed += vector.size_bytes();
  status.count_update_from(runner.version_read);
}

template <class T>
bool DenseParameters<T>::apply_pushes(RunStatus& status) {
  if (!channel_) {
    core::progress();
    return false;
  }
  const auto letters = channel_->full();
  for (const auto& letter : letters) {
    apply(channel_->open(letter));
    if (replicas_) {
      replicas_->note_round(letter.worker, channel_->round_of(letter));
      replicas_->commit();
    }
    // The first server counts for all, and before the worker can know that its gradient has been applied.
    if (site_.is_first_server()) status.count_update_from(letter.version_read);
    channel_->release({&letter.worker, 1});
  }
  return !letters.empty();
}

template <class T>
void DenseParameters<T>::apply_round(std::uint64_t round, std::span<const T> gradient) {
  apply(gradient);
  if (replicas_) {
    for (std::size_t worker = 0; worker < site_.roles.workers(); ++worker) replicas_->note_round(worker, round);
    replicas_->commit();
  }
  if (!answers_) return;
  const int ranks = site_.roles.rank_of(site_.roles.workers() - 1) + 1;
  for (int turn = 1; turn <= ranks; ++turn) { // servers begin with different ranks
    const int rank = (site_.comm.rank() + turn) % ranks;
    answers_->put(table_.shard(), rank, table_.shards().begin(table_.shard_index()));
    answers_->flush_local(rank);
  }
}

template <class T>
void DenseParameters<T>::apply(std::span<const T> vector) {
  if (rule_)
    rule_->apply(table_.shard(), vector);
  else
    std::ranges::transform(table_.shard(), vector, table_.shard().begin(), std::plus());
  table_.sync();
}

template <class T>
void DenseParameters<T>::read_on_all(std::span<T> parameters) {
  read(parameters);
  core::quiet_barrier(site_.comm);
}

template <class T>
core::checkpoint::Part DenseParameters<T>::save() {
  core::checkpoint::Part part;
  if (codec() != nullptr) codec()->save(part);
  if (!site_.is_server()) return part;
  table_.sync();
  part.push_back(parameter_table<T>(table_.shards().begin(table_.shard_index()), table_.shard(), rule_.get()));
  return part;
}

template <class T>
void DenseParameters<T>::restore(std::span<const core::checkpoint::Part> parts, std::uint64_t rule_steps,
                                 std::span<const std::uint64_t> rounds) {
  const std::vector<int>& servers = site_.roles.servers();
  take_parameters<T>(
      site_.comm, parts, [&](std::size_t index) { return servers[table_.shards().server_of(index)]; }, table_.shard(),
      rule_.get());
  table_.sync();
  if (rule_ != nullptr) rule_->set_steps(rule_steps);
  if (codec() != nullptr) codec()->restore(parts);
  if (replicas_) replicas_->begin(rounds);
}

template <class T>
SurvivingState DenseParameters<T>::surviving_state() {
  if (!replicas_) return {};
  SurvivingState state{.usable = true, .shard_count = table_.shards().servers(), .shards = replicas_->copies()};
  if (codec() != nullptr) codec()->save(state.of_workers);
  return state;
}

template class DenseParameters<float>;
template class DenseParameters<double>;

} // namespace ps
