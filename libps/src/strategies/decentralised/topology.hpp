// Who talks to whom in decentralised training, and with what weight.
//
// Metropolis weights (Xiao, Boyd, "Fast linear iterations for distributed averaging", 2004):
//
//   w_ij = 1 / (1 + max(d_i, d_j)) for neighbours,   w_ii = 1 - Σ_j w_ij
//
// need only the degrees d and make rows and columns sum to one, so that averaging neither creates nor loses anything:
// repeated, it brings all copies to their mean, faster the better the graph is connected.
//
// On a directed graph a worker knows only whom it hears, or whom it tells. Equal weights for all that it hears make
// rows sum to one; equal parts for all that it tells (push-sum) make columns do so; in general neither does both.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace ps {

/// A graph of workers. All functions are local unless said otherwise.
class Topology {
 public:
  /// An entry of neighbourhood().
  struct Neighbour {
    std::size_t worker; ///< number of the neighbour, from 0
    double weight;      ///< of its copy in the average
  };

  /// Worker i is joined to i - 1 and i + 1, modulo `workers`.
  [[nodiscard]] static Topology ring(std::size_t workers);
  /// A grid whose sides are as equal as possible and whose borders are joined; a ring when `workers` is a prime.
  [[nodiscard]] static Topology torus(std::size_t workers);
  /// Every worker is joined to all others.
  [[nodiscard]] static Topology complete(std::size_t workers);
  /// Worker i hears worker i - hop, modulo `workers`.
  [[nodiscard]] static Topology one_peer(std::size_t workers, std::size_t hop);
  /// Lines `A B` for an edge and `A -> B` for an arc, on which A tells B; `#` begins a comment. InputError
  /// "NAME:LINE: reason" for anything else.
  [[nodiscard]] static Topology parse(const std::string& text, const std::string& name, std::size_t workers);
  /// The one that `word` names: ring, torus, complete, or a file, which rank 0 reads. InputError on all ranks when it
  /// cannot be read or is not connected. Collective.
  [[nodiscard]] static Topology named(const core::Communicator& comm, const std::string& word, std::size_t workers);

  /// The same graph, in which a worker gives equal parts to itself and to all that hear it.
  [[nodiscard]] Topology for_push_sum() const;

  /// It was read from lines of which one is an arc.
  [[nodiscard]] bool has_arcs_of_file() const noexcept { return has_arcs_of_file_; }
  /// Every worker's weights in all neighbourhoods sum to 1: mixing keeps the sum of the copies.
  [[nodiscard]] bool keeps_sum() const;
  /// Vertices of the graph, numbered from 0.
  [[nodiscard]] std::size_t workers() const noexcept { return neighbours_.size(); }
  /// Those whom a worker hears and the worker itself, ascending, with their weights.
  [[nodiscard]] std::span<const Neighbour> neighbourhood(std::size_t worker) const noexcept {
    return neighbours_[worker];
  }
  /// Without the worker itself.
  [[nodiscard]] std::size_t degree(std::size_t worker) const noexcept { return neighbours_[worker].size() - 1; }
  /// The others that hear a worker.
  [[nodiscard]] std::size_t listeners(std::size_t worker) const noexcept { return listeners_[worker]; }
  /// InputError unless every worker can be reached from every other. `name` is for the message.
  void require_connected(const std::string& name) const;

 private:
  /// `adjacent`: for each worker the others that it hears, in any order, also several times. The weights are
  /// Metropolis' unless the graph is `directed`.
  explicit Topology(std::vector<std::vector<std::size_t>> adjacent, bool directed = false);

  std::vector<std::vector<Neighbour>> neighbours_;
  std::vector<std::size_t> listeners_;
  bool has_arcs_of_file_ = false;
};

} // namespace ps
