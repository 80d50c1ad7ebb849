// Whose gradients go into a synchronous update: those of all workers; or of the first W - b, with b backup workers
// (Chen, Pan, Monga, Bengio, Jozefowicz, "Revisiting distributed synchronous SGD", arXiv 1604.00981, section 3); or of
// all but the evicted; or of enough to decode a gradient code.
//
// The first server chooses, and the others follow. A late worker may pull while servers update, and compute from
// parameters of two rounds; but then the choice has been made without it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "ps/detail/strategies/training/roles.hpp"
#include "ps/detail/strategies/training/training_options.hpp"
#include "ps/table/counters.hpp"
#include "strategies/stragglers/gradient_code.hpp"

namespace ps {

class Quorum {
 public:
  /// `code` may be null, else it must outlive this. Collective, as is the destructor.
  Quorum(const core::Communicator& comm, const Roles& roles, const TrainingOptions& options, const GradientCode* code,
         core::WindowUse use);

  /// The workers of the update of `round`, ascending; none if this server has to wait. `present`: those whose gradients
  /// of that round it has, ascending. `evicted`: how many are, known to the first server. Local.
  [[nodiscard]] std::vector<std::size_t> choose(std::uint64_t round, const std::vector<std::size_t>& present,
                                                std::size_t evicted);

 private:
  [[nodiscard]] std::vector<std::size_t> decide(std::uint64_t round, std::vector<std::size_t> present,
                                                std::size_t evicted) const;
  [[nodiscard]] std::vector<std::size_t> read_choice(std::int64_t update);

  std::size_t workers_, backups_;
  const GradientCode* code_;
  bool is_first_server_;
  // Where other servers follow: the last update that each worker was chosen for, then the last that has been decided.
  std::optional<Counters> choices_;
};

} // namespace ps
