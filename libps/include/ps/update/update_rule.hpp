// How a gradient changes parameters. A rule owns its state (momentum, squared gradients), one entry a parameter, and
// works on any part of the vector on its own: a server has a rule for its shard.
//
//   sgd       w -= e g
//   momentum  v = m v + g;  w -= e v                                       (Polyak 1964)
//   adagrad   a += g²;  w -= e g / (sqrt(a) + eps)                         (Duchi, Hazan, Singer 2011)
//   rmsprop   a = r a + (1-r) g²;  w -= e g / (sqrt(a) + eps)              (Tieleman, Hinton 2012)
//   adam      m = b1 m + (1-b1) g;  v = b2 v + (1-b2) g²;  bias-corrected  (Kingma, Ba 2015, algorithm 1)
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ps {

/// The rule w = g, for callers with an optimizer of their own: what they pull is the mean gradient of the last round.
inline constexpr std::string_view kReplaceRule = "replace";

/// An update rule and its constants; a rule ignores those of the others.
struct UpdateOptions {
  std::string rule = "sgd";   ///< one of update_rule_names()
  double learning_rate = 0.1; ///< factor of each step
  double momentum = 0.9;      ///< momentum: factor of the velocity before
  double decay = 0.9;         ///< rmsprop: factor of the mean square before
  double beta1 = 0.9,         ///< adam: factor of the mean before
      beta2 = 0.999;          ///< adam: factor of the mean square before
  double epsilon = 1e-8;      ///< adagrad, rmsprop, adam: added to the denominator
};

/// Applies gradients to parameters and keeps the state that this needs. All functions are local.
template <class T>
class UpdateRule {
 public:
  virtual ~UpdateRule() = default;
  /// Applies one gradient; both spans have the length given to make_update_rule. Counts a step.
  virtual void apply(std::span<T> parameters, std::span<const T> gradient) = 0;

  /// A named vector that the rule keeps between steps.
  struct State {
    std::string name;    ///< "velocity", "mean", "variance"
    std::span<T> values; ///< one for each parameter
  };
  /// For checkpoints: everything but the step count. Writable. A state's names depend on the rule only.
  [[nodiscard]] virtual std::vector<State> state() = 0;
  /// Gradients applied so far, on which the bias correction of adam depends.
  [[nodiscard]] std::uint64_t steps() const noexcept { return steps_; }
  /// Continues the count of a checkpoint.
  void set_steps(std::uint64_t steps) noexcept { steps_ = steps; }

 protected:
  std::uint64_t steps_ = 0; ///< apply() adds one
};

/// A rule for so many parameters. Throws InputError for an unknown rule or an impossible value, such as a learning rate
/// that is not positive. Local.
template <class T>
[[nodiscard]] std::unique_ptr<UpdateRule<T>> make_update_rule(const UpdateOptions& options, std::size_t parameters);

/// sgd, momentum, adagrad, rmsprop, adam. Local.
[[nodiscard]] std::span<const std::string_view> update_rule_names() noexcept;

} // namespace ps
