// The graphs of all rounds of decentralised training, and how fast they bring the workers' copies together.
//
// Most topologies are one graph. The one-peer exponential graph (Assran, Loizou, Ballas, Rabbat, "Stochastic gradient
// push for distributed deep learning", ICML 2019) has a period of ceil(log2 W) rounds: in round k worker i averages
// with worker i - 2^k alone. Where W is a power of two, a period gives every worker the exact mean (Ying et al.,
// "Exponential graph is provably efficient for decentralized deep training", NeurIPS 2021).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "strategies/decentralised/topology.hpp"

namespace ps {

/// All functions are local unless said otherwise.
class Mixing {
 public:
  /// `exponential`, or what Topology::named() takes, with its errors. `pushes`: with Topology::for_push_sum().
  /// Collective.
  Mixing(const core::Communicator& comm, const std::string& word, std::size_t workers, bool pushes);

  [[nodiscard]] std::size_t period() const noexcept { return graphs_.size(); }
  [[nodiscard]] const Topology& of_round(std::uint64_t round) const noexcept { return graphs_[round % period()]; }
  /// Replaces each worker's number by its weighted sum in a round.
  void mix(std::uint64_t round, std::vector<double>& values) const;
  /// 1 - the second largest modulus of an eigenvalue of a period's mixing matrix: the part of the disagreement that a
  /// period removes in the end. By power iteration, of at most some 1e7 multiplications; that overestimates gaps below
  /// about 1e-3.
  [[nodiscard]] double spectral_gap() const noexcept { return gap_; }

 private:
  [[nodiscard]] double find_spectral_gap() const;

  std::vector<Topology> graphs_;
  double gap_ = 1;
};

} // namespace ps
