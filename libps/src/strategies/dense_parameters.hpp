// The parameters of a run in a dense table: a worker that needs some pulls the whole vector, and every gradient is as
// long as it. The part that most exchanges have in common.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "core/detail/checkpoint/table.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "ps/table/dense_table.hpp"
#include "ps/update/update_rule.hpp"
#include "strategies/consistency/exchange.hpp"
#include "strategies/gradient_channel.hpp"
#include "strategies/replication/shard_replicas.hpp"

namespace ps {

/// True where servers must see each push, to decode, verify or replicate it. Else workers may add to the table. Local.
[[nodiscard]] bool servers_apply_pushes(const TrainingOptions& options);

/// A DenseTable that begins with the model's start values, the update rule of its servers, what is measured of it,
/// and what a checkpoint stores of it. Functions are local unless said otherwise.
template <class T>
class DenseParameters {
 public:
  /// `with_rule`: servers apply gradients by the rule that the options name; else what is pushed is added. Collective,
  /// as is the destructor.
  DenseParameters(const TrainingSite<T>& site, bool with_rule);

  /// Room for a copy of the parameters and a gradient.
  void prepare(Runner<T>& runner) const;
  /// All parameters into `copy`; counted as a message. `racy`: see DenseTable::pull_racy().
  void pull(std::span<T> copy, bool racy = false);
  /// As Exchange::flush().
  void flush() {
    if (channel_) channel_->signals().flush();
  }

  // Where each push is an update by itself.

  /// As Exchange::deliver(); counted as a message.
  void push(const Runner<T>& runner, std::span<const T> vector, RunStatus& status);
  /// As Exchange::is_delivered().
  [[nodiscard]] bool is_acknowledged(const Runner<T>& runner) { return !channel_ || channel_->is_free(runner); }
  /// As Exchange::serve().
  bool apply_pushes(RunStatus& status);

  // Where servers with a rule make one update of a round of all workers.

  /// Where windows use messages, servers then send their shards with each release, once to each rank. A pull would take
  /// a second round trip, and wait for a server that has begun to compute. All workers must be in every round. Collective.
  void answer_with_shards();
  /// As Exchange::may_begin().
  [[nodiscard]] bool has_answer(const Runner<T>& runner);
  /// As pull(), after a round that the worker has taken part in.
  void take_answer(std::span<T> copy);
  /// To the servers.
  [[nodiscard]] GradientChannel<T>& channel() noexcept { return *channel_; }
  /// Parameters that this server has; 0 on other ranks.
  [[nodiscard]] std::size_t shard_size() const noexcept { return table_.shard().size(); }
  /// On a server: applies its part of the round's gradient to its shard. Returns when the replicas have that too.
  void apply_round(std::uint64_t round, std::span<const T> gradient);

  /// All parameters, not counted.
  void read(std::span<T> parameters) { table_.pull(0, parameters); }
  /// All parameters, on every rank, between two calls of Strategy::train(). Collective.
  void read_on_all(std::span<T> parameters);

  /// This server's shard with the states of the rule, and the states of this rank's compressors.
  [[nodiscard]] core::checkpoint::Part save();
  /// Gradients that this rank's rule has applied; 0 without a rule.
  [[nodiscard]] std::uint64_t rule_steps() const noexcept { return rule_ == nullptr ? 0 : rule_->steps(); }
  /// See Exchange::restore(). Collective.
  void restore(std::span<const core::checkpoint::Part> parts, std::uint64_t rule_steps,
               std::span<const std::uint64_t> rounds);
  /// See Exchange::surviving_state().
  [[nodiscard]] SurvivingState surviving_state();

 private:
  void apply(std::span<const T> vector);
  void count_pull();
  [[nodiscard]] GradientCodec<T>* codec() noexcept { return channel_ ? channel_->codec() : nullptr; }

  TrainingSite<T> site_;
  DenseTable<T> table_;                         // one shard for each server
  std::unique_ptr<UpdateRule<T>> rule_;         // of this server's shard; null on other ranks
  std::unique_ptr<GradientChannel<T>> channel_; // null where workers add to the table
  std::unique_ptr<ShardReplicas<T>> replicas_;  // null unless asked for, or the job survives deaths
  std::unique_ptr<core::Window<T>> answers_;    // all parameters, with answer_with_shards()
};

extern template class DenseParameters<float>;
extern template class DenseParameters<double>;

} // namespace ps
