// Temporary files of this process, removed also when a signal ends it: Ctrl-C, a scheduler's time limit, or the
// launcher that ends the other ranks after one has failed (mpirun sends SIGTERM, then SIGKILL). What SIGKILL ends keeps
// its temporary files.
#pragma once

#include <cstddef>
#include <string>

namespace core {

/// From now on these signals remove what is marked, unless they are handled or ignored already. The first TemporaryName
/// does it at the latest. Local.
void remove_temporary_files_on_signals();

/// Marks `path` for removal by SIGINT, SIGTERM and SIGHUP while the object lives; the signal then ends the process as
/// it would have. A signal that is handled or ignored already is left alone. Local.
class TemporaryName {
 public:
  TemporaryName() = default;
  /// Marks `path`, unless it is too long or too many are marked: such a file stays when a signal ends the process.
  explicit TemporaryName(const std::string& path);
  ~TemporaryName();
  /// Takes over the mark of `other`.
  TemporaryName(TemporaryName&& other) noexcept;
  /// Exchanges the marks.
  TemporaryName& operator=(TemporaryName&& other) noexcept;
  TemporaryName(const TemporaryName&) = delete;
  TemporaryName& operator=(const TemporaryName&) = delete;

 private:
  static constexpr std::size_t kUnmarked = ~std::size_t{0};

  std::size_t slot_ = kUnmarked;
};

/// Removes the marked files, for a process that ends without its destructors. Safe in a signal handler. Local.
void remove_temporary_files() noexcept;

} // namespace core
