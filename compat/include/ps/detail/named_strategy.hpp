// Each strategy was a class in 0.1. Today it is a row of strategies(), to which these classes delegate.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "ps/consistency/strategy.hpp"

namespace ps::detail {

/// The strategy `name`, whichever one the options of the site name.
template <class T>
class NamedStrategy : public Strategy<T> {
 public:
  /// Collective.
  NamedStrategy(const TrainingSite<T>& site, const char* name, bool sparse_table = false)
      : options_(site.options), site_{site.comm,     site.roles, options_,    site.model, site.workers, site.monitor,
                                      site.measured, site.data,  site.checks, site.job,   site.board} {
    options_.strategy = name;
    options_.sparse_table = sparse_table;
    strategy_ = make_strategy(site_);
  }

  void train(std::uint64_t rounds, StopAsked stop_asked) override { strategy_->train(rounds, stop_asked); }
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override { return strategy_->rounds_done(); }
  [[nodiscard]] bool stopped() const noexcept override { return strategy_->stopped(); }
  void read_parameters(std::span<T> parameters) override { strategy_->read_parameters(parameters); }
  void add_findings(nlohmann::json& findings) override { strategy_->add_findings(findings); }
  [[nodiscard]] core::checkpoint::Part save() override { return strategy_->save(); }
  [[nodiscard]] nlohmann::json describe() override { return strategy_->describe(); }
  [[nodiscard]] SurvivingState surviving_state() override { return strategy_->surviving_state(); }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override {
    strategy_->restore(rounds, std::move(parts), meta);
  }
  /// The form of 0.1: all workers have done `rounds`. Collective.
  void restore(std::uint64_t rounds, std::vector<core::checkpoint::Part> parts, const nlohmann::json& meta) {
    restore(std::vector<std::uint64_t>(site_.roles.workers(), rounds), std::move(parts), meta);
  }

 private:
  TrainingOptions options_;
  TrainingSite<T> site_;
  std::unique_ptr<Strategy<T>> strategy_;
};

} // namespace ps::detail
