// What takes part in a comparison: an algorithm of libcollectives, or MPI's own collective.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "collectives/detail/element.hpp"
#include "collectives/detail/operation.hpp"
#include "core/mpi/communicator.hpp"
#include "options.hpp"

namespace ringbench {

/// One call. `count` is that of the whole vector; in place when input and output are the same.
struct Job {
  const std::byte* input;
  std::byte* output;
  std::size_t count;
};

/// What this rank has done so far.
struct SentVolume {
  std::size_t bytes_sent = 0, steps = 0;
};

class Candidate {
 public:
  Candidate() = default;
  virtual ~Candidate() = default;
  Candidate(const Candidate&) = delete;
  Candidate& operator=(const Candidate&) = delete;

  /// Collective.
  virtual void run(const Job& job) = 0;
  /// As in tables. Local, as all that follow.
  [[nodiscard]] virtual const std::string& name() const = 0;
  /// The algorithm that a vector of so many elements really gets.
  [[nodiscard]] virtual std::string runs_as(std::size_t count) const = 0;
  /// Nothing where that is not known.
  [[nodiscard]] virtual std::optional<SentVolume> traffic() const { return std::nullopt; }
  /// Where its calls in place shall have their data; null: anywhere.
  [[nodiscard]] virtual std::byte* memory() const { return nullptr; }
  /// False where the vector is too long for it.
  [[nodiscard]] virtual bool can_take(std::size_t count) const = 0;
};

/// Those that the options ask for, or all that can run here; of these, what cannot is left out with a line in
/// `remarks`. Throws core::InputError for unknown names and impossible requests. Collective.
[[nodiscard]] std::vector<std::unique_ptr<Candidate>> candidates_of(const core::Communicator& world,
                                                                    const Options& options,
                                                                    std::vector<std::string>& remarks);

/// Who shares memory with whom. Collective.
[[nodiscard]] collectives::NodeLayout node_layout_of(const core::Communicator& world, const Options& options);

// MPI's own collectives, which the project's are compared with. The one place outside the libraries that calls MPI
// itself: here the call is what is measured.
//
// Open MPI chooses among its algorithms by size. To compare with each of them in one run, --compare-mpi sets the
// control variable coll_tuned_allreduce_algorithm (MPI's tool interface) and duplicates the communicator: a
// communicator keeps the algorithm that was forced when it was made. Open MPI heeds the variable only where
// coll_tuned_use_dynamic_rules was on when MPI was initialised, which allow_forced_mpi_algorithms() sees to.

/// Before MPI is initialised, where the command line has --compare-mpi. Local.
void allow_forced_mpi_algorithms(int argc, char** argv);

/// False for averages, and for types of 16 bits that MPI does not know. Local.
[[nodiscard]] bool mpi_has(Collective collective, collectives::ElementType type, collectives::Operation operation);

/// Collective.
[[nodiscard]] std::unique_ptr<Candidate> make_mpi_candidate(const core::Communicator& world, const Options& options);
/// Open MPI's recursive doubling, ring, segmented ring and Rabenseifner's. Throws core::InputError where the MPI is
/// another one. Collective.
[[nodiscard]] std::vector<std::unique_ptr<Candidate>> make_forced_mpi_candidates(const core::Communicator& world,
                                                                                 const Options& options);

} // namespace ringbench
