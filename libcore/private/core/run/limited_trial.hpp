// HDF5 crashes or loops for ever on some files: a wrong size in the heap of its strings is enough. So a helper process
// reads such a file first.
//
// The helper is this program once more, started by posix_spawn(), because RDMA transports do not allow fork() after
// MPI_Init. It never reaches main(), which may be a user's or an interpreter's: the constructor of its ReadingTrial
// does the work and ends the process.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace core {

/// Define it at namespace scope, with [[gnu::init_priority(core::kTrialPriority)]].
class ReadingTrial {
 public:
  using Arguments = std::vector<std::string>;
  /// Runs without MPI, and before any global object of the program is constructed.
  using Read = void (*)(const Arguments&);

  /// `name` is unique in the program. In a helper of this trial, the constructor does not return.
  ReadingTrial(const char* name, Read read) noexcept;

  /// False if reading crashes, or computes far longer than so many `bytes` need. What it throws is no crash. A helper
  /// that fails for another reason gives true, and a warning that names the first argument, which is a path. Local.
  [[nodiscard]] bool survives(const Arguments& arguments, std::uintmax_t bytes = 0) const;

 private:
  const char* name_;
};

/// The earliest that a program may use, so that a helper runs no constructor of the user's.
inline constexpr int kTrialPriority = 101;

} // namespace core
