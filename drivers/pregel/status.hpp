// The status of a pregel job while it runs (core/run/status.hpp): which phase it is in, and how much there is to do.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "core/mpi/communicator.hpp"
#include "core/run/status.hpp"
#include "options.hpp"

namespace drivers {

/// All functions are local.
class JobStatus {
 public:
  explicit JobStatus(const PregelOptions& options) : options_(options) {}

  /// The first rank of `comm` prints it from now on, unless the job is to be quiet. Collective.
  void speak_on(const core::Communicator& comm);

  void loading() const;
  /// Run `number` of `of` of this algorithm.
  void running(const AlgorithmChoice& choice, std::size_t number, std::size_t of) const;
  void writing(const std::string& file) const;

 private:
  const PregelOptions& options_;
  std::unique_ptr<core::StatusReporter> reporter_;
};

} // namespace drivers
