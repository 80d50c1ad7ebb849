// The ranks of a Python job: one session of MPI for the life of the interpreter.
//
// A script may raise an exception, or end, on one rank while the others wait in a collective call. So every collective
// call of the package begins with meet(), and so does the end of the script: ranks that do different things get an
// error instead of waiting for ever.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "core/run/session.hpp"

namespace python {

/// Throws if the user has asked to stop. Called often, without the interpreter's lock. Local.
using InterruptCheck = std::function<void()>;

/// MPI, and what all calls of the package share. Functions are collective unless marked Local.
class Runtime {
 public:
  /// Starts MPI, unless mpi4py has.
  Runtime();

  /// Local.
  [[nodiscard]] core::Session& session() noexcept { return session_; }
  /// The living ranks. Local.
  [[nodiscard]] const core::Communicator& world() const noexcept { return session_.world(); }

  /// InputError on all ranks unless all name the same `call`; Error if a rank has died since the last call.
  void meet(const std::string& call);
  /// The bytes of each rank.
  [[nodiscard]] std::vector<std::string> all_gather(const std::string& mine);
  /// The reducer with these options, made at its first use.
  [[nodiscard]] collectives::AllReducer& reducer(const std::string& algorithm, bool reproducible, bool exact);
  /// Runs `work`. Where MPI survives the death of a rank, that becomes an Error on all survivors.
  void guarded(const std::function<void()>& work);

  /// Waits until all ranks have come to the end of their script. With an `exit_code` other than 0 it waits for some
  /// seconds only and then ends the process, which makes the launcher end the job.
  void leave(int exit_code);
  /// Ends MPI if it was started here. The object must not be used or destroyed afterwards.
  void end(int exit_code);

 private:
  bool owns_mpi_;
  core::Session session_;
  std::map<std::string, std::unique_ptr<collectives::AllReducer>> reducers_;
};

} // namespace python
