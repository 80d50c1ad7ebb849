// Shared counters at one rank: versions, clocks, flags to stop. Every operation on a counter is atomic and complete
// when the function returns, one MPI_Fetch_and_op or MPI_Accumulate: all ranks then read what was written.
//
// MPI promises atomicity only among operations of one kind and reads. So a counter is one that is added to, or one that
// is raised, or one that is written (by one rank at a time), not several of these at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/detail/mpi/window.hpp"
#include "core/mpi/communicator.hpp"

namespace ps {

/// 64-bit integers at one rank that all ranks read and change atomically.
class Counters {
 public:
  /// `count` counters at rank `home`, zero at first. Collective, as is the destructor; all else is local.
  Counters(const core::Communicator& comm, std::size_t count, int home, core::WindowUse use = {});

  // A counter that does not exist throws PsError.

  /// Waits for the answer of the home rank.
  [[nodiscard]] std::int64_t read(std::size_t counter);
  /// Reads the first values.size() counters: each atomically, not all at one moment.
  void read_all(std::span<std::int64_t> values);
  /// Returns the value before.
  std::int64_t add(std::size_t counter, std::int64_t addend);
  /// Overwrites. Only one rank at a time may write a counter.
  void write(std::size_t counter, std::int64_t value);
  /// Makes it at least `value`.
  void raise(std::size_t counter, std::int64_t value);

  /// All counters on the home rank, none elsewhere. Without MPI: for when no rank can change them any more.
  [[nodiscard]] std::span<const std::int64_t> at_home() const noexcept { return window_.local(); }
  /// Number of counters; they are numbered from 0.
  [[nodiscard]] std::size_t size() const noexcept { return count_; }

 private:
  void require(std::size_t counter) const;

  std::size_t count_;
  int home_;
  core::Window<std::int64_t> window_;
};

} // namespace ps
