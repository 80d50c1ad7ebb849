// The ranks of a Python job: one session of MPI for the life of the interpreter.
//
// A script may raise an exception, or end, on one rank while the others wait in a collective call. So every collective
// call of the package begins with meet(), and so does the end of the script: ranks that do different things get an
// error instead of waiting for ever.
#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "core/detail/run/session.hpp"
#include "departures.hpp"

namespace python {

/// Throws if the user has asked to stop. Called often, without the interpreter's lock. Local.
using InterruptCheck = std::function<void()>;

/// Something of all ranks that lives from one call to the next. Its destructor is collective, unless an exception runs it.
class Shared {
 public:
  virtual ~Shared() = default;
  /// Whether other ranks wait for this one's serve(). The same on all of them. Local.
  [[nodiscard]] virtual bool is_server() const noexcept { return false; }
  /// Answers them. Local.
  virtual void serve() {}
  /// The script has ended well without closing it, and other ranks may still need this one. Returns whether it
  /// is to be closed now, as the others close theirs.
  virtual bool finish() { return false; }
};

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

  /// Owns it until close(), or until a death ends the attempt of survive(). Local.
  void open(std::shared_ptr<Shared> shared) { open_.push_back(std::move(shared)); }
  /// Destroys it.
  void close(const Shared* shared);
  /// Whether anything other than `except` serves. Local.
  [[nodiscard]] bool has_servers(const Shared* except = nullptr) const;
  /// Lets all of these serve. Local.
  void serve(const Shared* except = nullptr);
  /// Before a call that waits without serving: serves until all ranks of `comm` have come.
  /// `while_waiting` may throw.
  void serve_until_all_come(const core::Communicator& comm, const std::function<void()>& while_waiting = {});
  /// Local.
  [[nodiscard]] Departures& departures() noexcept { return departures_; }

  /// Repeats `attempt` on the living, with `spares` set aside, until it has completed.
  void survive(int spares, const std::function<void()>& attempt,
               const std::function<void(const core::RankFailure&)>& lost);
  /// An error of MPI is on its way through Python, which may wrap or catch it; survive() needs it as it is. Local.
  static void note_mpi_error(std::exception_ptr error);

  /// Whether MPI was started here, and not by mpi4py. Local.
  [[nodiscard]] bool owns_mpi() const noexcept { return owns_mpi_; }
  /// Waits until all ranks have come to the end of their script. With an `exit_code` other than 0 it waits for some
  /// seconds only and then ends the process, which ends the job. So does the death of a rank before its end. Returns
  /// the exit code.
  [[nodiscard]] int leave(int exit_code) noexcept;
  /// Ends MPI if it was started here. The object must not be used or destroyed afterwards.
  void end(int exit_code);

 private:
  void meet_at_the_end();

  bool owns_mpi_;
  core::Session session_;
  std::map<std::string, std::unique_ptr<collectives::AllReducer>> reducers_;
  std::vector<std::shared_ptr<Shared>> open_;
  Departures departures_;
  bool is_in_attempt_ = false, has_had_spares_ = false;
};

} // namespace python
