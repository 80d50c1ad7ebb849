// Silent data corruption: hardware that computes or transmits a wrong number without an error (Hochschild et al.,
// "Cores that don't count", HotOS 2021). Every gradient is computed through this class, which holds three checks:
//
//   checksum    the receiver of a message finds it damaged, and calls report()
//   norm        a gradient far outside the range of the worker's recent ones is computed again on the spot
//   recompute   parameters and batch go to the next rank, which must get a gradient with the same checksum
//
// A model gives the same bits for the same arguments, so no check raises a false alarm. What is reported stops all
// ranks, and the trainer goes back to its last checkpoint; none is written before all checks have been answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "ps/detail/models/model.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "ps/detail/strategies/training/training_options.hpp"

namespace ps {

class TrainingJob;
template <class T>
class Recomputation;

/// The checks of one rank, and the bit flips that are injected there. Functions are local unless said otherwise.
template <class T>
class GradientChecks {
 public:
  /// `job`, which may be null, hears when this rank computes. The references must outlive it. Collective.
  GradientChecks(const core::Communicator& comm, const Roles& roles, const TrainingOptions& options, Model<T>& model,
                 TrainingJob* job);
  ~GradientChecks();
  GradientChecks(const GradientChecks&) = delete;
  GradientChecks& operator=(const GradientChecks&) = delete;

  /// Model::loss_and_gradient() for a step of a worker. Where the gradient is checked, `ready` hears of all of it at
  /// once, afterwards.
  double compute(std::size_t worker, std::uint64_t step, Model<T>& model, std::span<const T> parameters,
                 const Batch<T>& batch, std::span<T> gradient, const GradientReady& ready);
  /// Flips the bits that are due in `message`, which holds the elements [first, first + count) of a worker's round.
  void inject_on_wire(std::size_t worker, std::uint64_t round, std::size_t first, std::size_t count,
                      std::span<std::byte> message);
  /// Those have struck in an earlier attempt.
  void drop_flips_before(std::uint64_t step) {
    std::erase_if(flips_, [step](const BitFlip& flip) { return flip.step < step; });
  }
  /// Warns of each flip that has not struck: a drill in which nothing has failed must not seem passed.
  void warn_of_unused_flips() const;

  /// Computes again what another rank has asked for. Not while the model is in use.
  void serve();
  /// Records a corruption, unless this rank knows of one already. `finding` begins with the name of the check.
  void report(const std::string& finding);
  /// True if this rank knows of a corruption.
  [[nodiscard]] bool has_finding() const noexcept { return !finding_.empty(); }
  /// Waits for all recomputations. Returns the finding of the first rank that has one, or an empty text. Collective.
  [[nodiscard]] std::string agree_on_finding();
  /// The state that the finding has spoilt is gone.
  void forget_finding() noexcept { finding_.clear(); }

 private:
  struct NormRange {
    double least, most;
  };

  void inject(bool on_wire, std::size_t worker, std::uint64_t step, std::size_t first, std::size_t count,
              std::span<std::byte> bytes);
  /// Also moves the worker's range.
  [[nodiscard]] bool has_usual_norm(std::size_t worker, std::span<const T> gradient);

  const core::Communicator* comm_;
  VerifyOptions verify_;
  std::uint64_t steps_per_round_;
  TrainingJob* job_;
  bool injects_;                            // any rank does
  std::vector<BitFlip> flips_;              // of this rank's workers, with element and bit, until they have struck
  std::map<std::size_t, NormRange> ranges_; // by worker
  std::unique_ptr<Recomputation<T>> recomputation_;
  std::string finding_;
};

extern template class GradientChecks<float>;
extern template class GradientChecks<double>;

} // namespace ps
