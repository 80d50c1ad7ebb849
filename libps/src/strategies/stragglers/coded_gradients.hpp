// A GradientCode at work in synchronous training: workers combine the gradients of several shares, servers decode.
#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "strategies/consistency/exchange.hpp"
#include "strategies/stragglers/gradient_code.hpp"

namespace ps {

/// All functions are local.
template <class T>
class CodedGradients {
 public:
  /// The site's data must have the shares that coded_shares_of() names.
  explicit CodedGradients(const TrainingSite<T>& site)
      : workers_(site.roles.workers()), code_(site.options.coding, workers_, site.options.tolerated) {
    TrainingOptions unpaced = site.options; // a worker is slow, not its share
    unpaced.pace = {};
    for (const Worker<T>& worker : site.workers) {
      for (const GradientCode::Term& term : terms_.emplace_back(code_.terms_of(worker.number()))) {
        const Examples<T>& rows = site.roles.rank_of(term.share) == site.comm.rank()
                                      ? site.workers[term.share - site.workers.front().number()].share()
                                      : site.data.coded_shares.at(term.share);
        shares_.try_emplace(term.share, term.share, rows, unpaced,
                            weight_of_share(rows.rows, site.data.shape.rows, workers_), &site.checks);
      }
    }
  }

  [[nodiscard]] const GradientCode& code() const noexcept { return code_; }

  /// As Exchange::compute().
  void compute(Runner<T>& runner, Model<T>& model, std::uint64_t step, const GradientReady& serving) {
    addend_.resize(runner.gradient.size());
    for (std::size_t repetition = 0; repetition < runner.worker->pace().repetitions(); ++repetition) {
      std::ranges::fill(runner.gradient, T{0});
      for (const GradientCode::Term& term : terms_[runner.place]) {
        (void)shares_.at(term.share).gradient(model, runner.parameters, step, addend_, serving);
        add_multiple(runner.gradient, term.coefficient, addend_);
      }
    }
  }

  /// The mean over all shares, from what the workers `chosen` have `sent`.
  void decode(std::span<const std::size_t> chosen, std::span<const std::span<const T>> sent, std::span<T> mean) const {
    const std::vector<double> factors = code_.decoding(chosen);
    std::ranges::fill(mean, T{0});
    for (std::size_t i = 0; i < sent.size(); ++i) add_multiple(mean, factors[i], sent[i]);
    for (T& x : mean) x /= static_cast<T>(workers_);
  }

 private:
  static void add_multiple(std::span<T> sum, double factor, std::span<const T> addend) {
    for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += static_cast<T>(factor) * addend[i];
  }

  std::size_t workers_;
  GradientCode code_;
  std::vector<std::vector<GradientCode::Term>> terms_; // by place
  std::map<std::size_t, Worker<T>> shares_;            // each with the batches of the worker whose share it is
  std::vector<T> addend_;
};

} // namespace ps
