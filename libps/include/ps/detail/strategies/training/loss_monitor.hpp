// Loss against time, while the workers train: one rank evaluates the loss on a sample of the training rows whenever the
// parameters have changed, but spends at most a twentieth of its time on that, unless loss_every is set.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/clock.hpp"
#include "ps/detail/data/examples.hpp"
#include "ps/detail/models/model.hpp"
#include "ps/detail/strategies/training/training_options.hpp"

namespace ps {

/// A point of the curve of loss against time.
struct LossPoint {
  double seconds = 0;          ///< of training, those of resumed runs included
  std::uint64_t gradients = 0; ///< that have gone into the parameters
  double loss = 0;             ///< mean over the rows of the sample
};

/// What it means that a run has diverged: its loss is not finite, or more than a million times that of the start values
/// on the same rows. Local.
[[nodiscard]] bool has_diverged(double loss, double loss_at_start) noexcept;

/// Evaluates the loss on a sample during training and records the curve. All functions are local.
template <class T>
class LossMonitor {
 public:
  /// Watches only if there is a sample. `model` and `sample` must outlive it.
  LossMonitor(Model<T>& model, const Examples<T>& sample, const TrainingOptions& options);
  LossMonitor(const LossMonitor&) = delete;
  LossMonitor& operator=(const LossMonitor&) = delete;

  /// Begins anew, after the curve of an earlier run.
  void reset(std::vector<LossPoint> curve_before);
  /// Time starts, or goes on, for a resumed run, from where it was.
  void start(double seconds_before);
  /// Since start(), on every rank.
  [[nodiscard]] double seconds() const noexcept { return before_ + watch_.seconds(); }

  /// True if this rank has a sample to evaluate.
  [[nodiscard]] bool watches() const noexcept { return sample_->rows > 0; }
  /// The rows that it looks at.
  [[nodiscard]] const Examples<T>& sample() const noexcept { return *sample_; }
  /// True when the caller should read the version, which may cost a message, and ask due(). At most once in a
  /// millisecond, unless TrainingOptions::loss_every is set.
  [[nodiscard]] bool may_look() noexcept;
  /// True when the parameters after `version` updates should be evaluated.
  [[nodiscard]] bool due(std::uint64_t version) const noexcept;
  /// Evaluates the parameters; `reading` are the seconds that it took to get them.
  void look(std::uint64_t version, std::uint64_t gradients, std::span<const T> parameters, double reading = 0);
  /// The same where the caller has evaluated the sample, in so many seconds.
  void record(std::uint64_t version, std::uint64_t gradients, const Evaluation& found, double cost);

  /// Without a sample, progress is the number of gradients only: true when the next count() is due.
  [[nodiscard]] bool may_count() const noexcept {
    return progress_ && !watches() && since_counted_.seconds() > kBetweenCounts;
  }
  /// Shows the number of gradients computed so far in the status line, if progress was asked for.
  void count(std::uint64_t gradients);

  /// The target has been reached, or the run has diverged.
  [[nodiscard]] bool wants_stop() const noexcept { return reached_.has_value() || diverged_; }
  /// False with differential privacy: losses have no noise, so they must not decide what becomes of the model. Such a
  /// run has diverged only if its parameters are not finite.
  [[nodiscard]] bool judges_divergence() const noexcept { return judges_divergence_; }
  /// True when it judges, and has_diverged() holds for the last evaluated loss.
  [[nodiscard]] bool diverged() const noexcept { return diverged_; }
  /// The point at which the target loss was met; empty before.
  [[nodiscard]] const std::optional<LossPoint>& reached() const noexcept { return reached_; }
  /// All points in order of time, those of resumed runs first.
  [[nodiscard]] const std::vector<LossPoint>& curve() const noexcept { return curve_; }

 private:
  static constexpr double kBetweenCounts = 0.2; // seconds

  Model<T>* model_;
  const Examples<T>* sample_;
  std::optional<double> target_;
  std::uint64_t every_;
  bool progress_;
  bool judges_divergence_;

  core::Stopwatch watch_, since_asked_, since_look_, since_counted_;
  double before_ = 0, last_cost_ = 0;
  std::optional<std::uint64_t> last_version_;
  std::vector<LossPoint> curve_;
  std::optional<LossPoint> reached_;
  bool diverged_ = false;
};

extern template class LossMonitor<float>;
extern template class LossMonitor<double>;

} // namespace ps
