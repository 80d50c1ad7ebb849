// The command line of ringbench.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "collectives/detail/collective.hpp"
#include "collectives/detail/element.hpp"
#include "collectives/detail/operation.hpp"
#include "core/mpi/communicator.hpp"

namespace ringbench {

/// The name of MPI's own collective, to which the others are compared.
inline constexpr const char* kMpi = "mpi";

using collectives::Collective;

struct Options {
  Collective collective = Collective::all_reduce;
  int root = 0;          ///< of a broadcast
  std::size_t grain = 1; ///< counts are multiples of it: an all-to-all has a chunk of equal length for each rank
  std::vector<std::string> algorithms; ///< as the user named them; empty: all that can run here
  std::size_t min_bytes = 8, max_bytes = std::size_t{64} << 20;
  double factor = 2;
  collectives::ElementType type = collectives::ElementType::f32;
  collectives::Operation operation = collectives::Operation::sum;

  std::optional<int> iterations; ///< rounds of a size; else as many as fit into `seconds`, and a few at least
  double seconds = 0.5;
  int warmup = 2;
  bool check = false; ///< verify every round, not only one call
  bool in_place = false, in_window = false;
  bool compare_mpi = false;

  std::size_t segment_bytes = 0;
  int channels = 0;
  int node_size = 0;
  bool messages_only = false;
  bool reproducible = false, exact = false;
  double timeout_seconds = 600;

  std::optional<std::string> json, csv, tune, tuning;
  bool quiet = false, dry_run = false;
};

/// One buffer is input and output: where the user asks for it, and in every broadcast.
[[nodiscard]] inline bool works_in_place(const Options& options) noexcept {
  return options.in_place || options.collective == Collective::broadcast;
}

/// Parses and verifies the command line. Nothing when --help or --version was asked for and answered. Throws
/// core::InputError, one line, also for ranks that were not started alike. Collective.
[[nodiscard]] std::optional<Options> parse_options(const core::Communicator& comm, int argc, char** argv);

/// "64", "8K", "64M", "1G": powers of 1024. Throws core::InputError that names `option`. Local.
[[nodiscard]] std::size_t bytes_from(const std::string& text, const char* option);

/// The sizes to measure, in elements, ascending; none if no whole number of elements has a size from min_bytes to
/// max_bytes. Local.
[[nodiscard]] std::vector<std::size_t> counts_of(const Options& options);

/// What a rank takes for vectors of the largest size: input and output, and a window for each algorithm of ours. Local.
[[nodiscard]] std::uint64_t buffer_bytes(const Options& options);

} // namespace ringbench
