// Errors that users see. Every exception of the project derives from core::Error; a driver turns it into one line on
// rank 0 and an exit code (core/run/runtime.hpp).
#pragma once

#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace core {

/// What a process returns to the shell.
enum class ExitCode : int {
  success = 0,
  failure = 1,   ///< a run failed: MPI error, a rank died, disk full while writing
  bad_input = 2, ///< options, files or values that the user can mend
  requeue = 75,  ///< stopped on request after a checkpoint; run again with --resume
};

/// `text` for a terminal: control characters other than newline and tab are written as \\xNN. Local.
[[nodiscard]] std::string printable(std::string_view text);

/// Base of all errors. `what()` is the line a user reads, without a trailing newline: printable(), and at most 2,000
/// bytes long, as the middle of a longer one is left out.
class Error : public std::runtime_error {
 public:
  /// `message` becomes what(); `code` is the exit code of a driver that ends with this error.
  explicit Error(const std::string& message, ExitCode code = ExitCode::failure);

  /// What a driver that ends with this error returns.
  [[nodiscard]] ExitCode exit_code() const noexcept { return exit_code_; }

  /// The rank on which the error began, once ranks have agreed on it (core/mpi/agreement.hpp).
  [[nodiscard]] std::optional<int> rank() const noexcept { return rank_; }
  /// Marks the error as known to all ranks; `rank` is where it began.
  void set_rank(int rank) noexcept { rank_ = rank; }

 private:
  ExitCode exit_code_;
  std::optional<int> rank_;
};

/// Something in the command line or in a file that the user can mend: exit code 2.
class InputError : public Error {
 public:
  /// `message` names what has to be corrected: an option, a file, a line.
  explicit InputError(const std::string& message);
};

/// The file system did not answer, so nothing is known about the file: it is neither absent nor damaged, and must not
/// be skipped, replaced or removed.
class UnreadableError : public Error {
 public:
  using Error::Error;
};

/// An MPI call returned an error code. `what()` carries the call's name, the error class and MPI's own text.
class MpiError : public Error {
 public:
  /// `call`: name of the MPI function; `mpi_code`: the error code it returned.
  MpiError(const char* call, int mpi_code);
  [[nodiscard]] int mpi_code() const noexcept { return mpi_code_; }   ///< as the call returned it
  [[nodiscard]] int mpi_class() const noexcept { return mpi_class_; } ///< from MPI_Error_class
  /// A peer has died (ULFM's MPIX_ERR_PROC_FAILED or MPIX_ERR_REVOKED); false where the MPI has no ULFM.
  [[nodiscard]] bool is_process_failure() const noexcept;

 private:
  int mpi_code_;
  int mpi_class_;
};

/// Throws MpiError unless `mpi_code` is MPI_SUCCESS. `call` names the MPI function.
void check_mpi(int mpi_code, const char* call);

} // namespace core
