// Ends a training when its model has stopped improving, and keeps the best one (TrainingOptions::stopping).
//
// The best model is rows under keys. All ranks have those of a dense model, whose keys are the parameters' indices. The
// rows of a sparse model are with the servers and replicas of their keys. What is known survives as the training does:
// in its checkpoints, and in the memory of the ranks that are left.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/table.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "ps/detail/strategies/training/trained_model.hpp"

namespace ps {

/// Never changes, so that a death cannot leave half of it.
struct StoppingState {
  std::vector<double> losses;      ///< of each judgement
  std::uint64_t judged_rounds = 0; ///< of the last one
  std::uint64_t best_rounds = 0;
  std::uint64_t best_keys = 0; ///< on all ranks
  /// This rank's rows of the best model: those that it serves, then those of each replica.
  std::shared_ptr<const std::vector<core::checkpoint::Table>> best;
};

/// Functions are collective unless marked Local.
template <class T>
class EarlyStopping {
 public:
  /// The references must outlive it. Local.
  EarlyStopping(const core::Communicator& comm, const Roles& roles, const TrainingOptions& options, Model<T>& model,
                const Dataset<T>& data);

  /// The rounds after which the next judgement is due. Local, as the next two.
  [[nodiscard]] std::uint64_t next_judgement() const noexcept;
  [[nodiscard]] bool has_converged() const;
  [[nodiscard]] const std::shared_ptr<const StoppingState>& state() const noexcept { return state_; }

  /// Of the strategy's parameters after so many rounds, unless that has been done.
  void judge(Strategy<T>& strategy, std::uint64_t rounds);

  /// Adds to a checkpoint. Local.
  void save(core::checkpoint::Part& part, nlohmann::json& meta) const;
  /// Goes on from a checkpoint of so many rounds, whose `meta` may be null. PsError if it is damaged.
  void restore(Strategy<T>& strategy, const nlohmann::json& meta, std::span<const core::checkpoint::Part> parts,
               std::uint64_t rounds);
  /// Goes on from what the survivors have; `mine` may be null. False if a part of the best model has died.
  [[nodiscard]] bool recover(Strategy<T>& strategy, const StoppingState* mine);

  /// Copies the best dense model to `parameters`, or makes a table of the best sparse one. Null if that is the last one.
  [[nodiscard]] std::unique_ptr<SparseTable<T>> take_best(std::span<T> parameters) const;
  /// For TrainingReport::findings. Local.
  [[nodiscard]] nlohmann::json findings() const;

 private:
  using Tables = std::vector<core::checkpoint::Table>;

  [[nodiscard]] double loss_of(const TrainedModel<T>& model) const;
  /// Brings the rows that any ranks have, also twice, to those that keep them. Nothing unless they are `keys` rows.
  [[nodiscard]] std::shared_ptr<const Tables> place(Strategy<T>& strategy, Tables mine, std::uint64_t keys) const;
  [[nodiscard]] std::size_t width() const noexcept { return sparse_ != nullptr ? sparse_->width() : 1; }

  const core::Communicator& comm_;
  const Roles& roles_;
  const TrainingOptions& options_;
  Model<T>& model_;
  SparseModel<T>* sparse_; // the model, if it is one
  const Dataset<T>& data_;
  std::uint64_t rounds_apart_;
  std::shared_ptr<const StoppingState> state_ = std::make_shared<StoppingState>();
};

} // namespace ps
