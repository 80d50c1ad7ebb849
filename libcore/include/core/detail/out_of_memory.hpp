// What is said when memory runs out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <stdexcept>
#include <string>

namespace core {

/// "350 MB", "12.5 GB". Local.
[[nodiscard]] std::string bytes_text(std::uint64_t bytes);

/// std::bad_alloc that knows how many bytes were asked for.
class OutOfMemory : public std::bad_alloc {
 public:
  static constexpr std::size_t kAbsurd = static_cast<std::size_t>(-1); ///< more than a container can have
  /// `bytes`: size of the request that failed, or kAbsurd.
  explicit OutOfMemory(std::size_t bytes) noexcept : bytes_(bytes) {}
  /// A fixed text; describe_out_of_memory() gives the details.
  [[nodiscard]] const char* what() const noexcept override { return "out of memory"; }
  /// Size of the request that failed, or kAbsurd.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  std::size_t bytes_;
};

/// The job cannot keep its memory limit. It ends with exit code 2.
class OverLimit : public std::bad_alloc {
 public:
  /// `message` names a limit that would do.
  explicit OverLimit(const std::string& message) : message_(message) {}
  /// The line that a user reads.
  [[nodiscard]] const char* what() const noexcept override { return message_.what(); }

 private:
  std::runtime_error message_; // copied without an allocation
};

/// "out of memory (loading web.el): 12.5 GB were asked for"; the phase is that of core/run/status.hpp, and what is not
/// known is left out. Local.
[[nodiscard]] std::string describe_out_of_memory(const std::bad_alloc& error);

namespace detail {
/// Makes describe_out_of_memory() name the phase that `phase` returns. Local.
void set_phase_source(std::string (*phase)()) noexcept;
/// What that function returns: "loading web.el", or nothing. Local.
[[nodiscard]] std::string present_phase();
} // namespace detail

} // namespace core
