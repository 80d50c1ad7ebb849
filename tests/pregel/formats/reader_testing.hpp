// What the reader tests share: files that all ranks see, a graph gathered after reading, and a naive reader to compare
// with, which knows nothing of ranks, blocks or hand-written digits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/error.hpp"
#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "io/formats/graph_writer.hpp"
#include "pregel/formats/readers.hpp"

namespace pregel::testing_support {

/// A directory for one test, the same on all ranks, removed with its files at the end. Collective.
class ScratchDirectory {
 public:
  explicit ScratchDirectory(const core::Communicator& comm);
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;
  ~ScratchDirectory();

  /// Writes a file and returns its path. Collective.
  std::string write(const std::string& name, std::string_view bytes) const;
  [[nodiscard]] std::string path(const std::string& name) const;

 private:
  const core::Communicator& comm_;
  std::string path_;
};

/// How long a fuzzer goes on: `usual` rounds, and then until SUPERSTEP_FUZZ_SECONDS are over.
class FuzzBudget {
 public:
  FuzzBudget(const core::Communicator& comm, std::uint64_t usual);
  /// The same on all ranks. Collective.
  [[nodiscard]] bool allows(std::uint64_t round) const;

 private:
  const core::Communicator& comm_;
  std::uint64_t usual_;
  double seconds_;
  core::Stopwatch watch_;
};

/// Everything that was read, from all ranks, on every rank; or why nothing was.
template <class Id>
struct Outcome {
  std::vector<std::tuple<Id, Id, double>> edges;  ///< ascending
  std::vector<Id> vertices;                       ///< listed ones, ascending, with repeats
  std::string error{};                            ///< what() of an InputError; empty when all is well
  std::uint64_t contiguous_first{}, contiguous{}; ///< ids that exist whatever the edges say
  std::optional<bool> directed{};                 ///< what the file says

  friend bool operator==(const Outcome&, const Outcome&) = default;
};
using NumberOutcome = Outcome<std::uint64_t>;
using NameOutcome = Outcome<std::string>;

/// The place of a format in graph_format_names(): a number for seeds, and for sharing cases out among the formats.
[[nodiscard]] std::uint64_t place_of(GraphFormat format);

/// written_endings() without GEXF, which is not read, and without Parquet and Arrow, which need a library and have tests of their own (tests/cli/tables).
[[nodiscard]] inline std::vector<WrittenEnding> own_endings() {
  std::vector<WrittenEnding> endings;
  for (const WrittenEnding& written : written_endings())
    if (written.format != format_named("parquet") && written.format != format_named("arrow") &&
        written.format != format_named("gexf"))
      endings.push_back(written);
  return endings;
}

/// Reads and gathers. Also checks, with EXPECT, that an error has exit code 2. Collective.
[[nodiscard]] NumberOutcome read_numbers(const core::Communicator& comm, const ReadOptions& options, int threads = 1);
[[nodiscard]] NameOutcome read_names(const core::Communicator& comm, ReadOptions options, int threads = 1);

/// Reads with every combination of small and large blocks and of 1 to 3 threads, on all ranks and on each rank alone,
/// EXPECTs the same outcome each time, and returns it. Collective.
[[nodiscard]] NumberOutcome read_every_way(const core::Communicator& comm, const ReadOptions& options);

/// What the naive reader makes of the bytes of an edge list: the outcome, with "line N" as the error.
template <class Id>
[[nodiscard]] Outcome<Id> read_naively(std::string_view bytes, bool weighted);

/// Mostly a byte that means something to a reader.
[[nodiscard]] char odd_byte(core::CounterRandom& random);
/// `bytes` with one to three of them changed, inserted, left out, or all from one on.
[[nodiscard]] std::string mutated(std::string bytes, core::CounterRandom& random);

/// `text` as one zstd frame.
[[nodiscard]] std::string zstd(std::string_view text);
/// "1 2\n3 4\n" as one stream of xz, and of bzip2.
inline constexpr std::string_view kXzSample = std::string_view(
    "\375\067\172\130\132\000\000\004\346\326\264\106\002\000\041\001\026\000\000\000\164\057\345\243"
    "\001\000\007\061\040\062\012\063\040\064\012\000\276\314\201\166\124\300\353\037\000\001\040\010"
    "\273\031\331\273\037\266\363\175\001\000\000\000\000\004\131\132",
    64);
inline constexpr std::string_view kBzip2Sample = std::string_view(
    "\102\132\150\071\061\101\131\046\123\131\320\265\035\075\000\000\002\130\000\000\020\100\000\074"
    "\000\040\000\060\300\010\151\262\210\043\047\213\271\042\234\050\110\150\132\216\236\200",
    46);
/// `text` as one gzip member.
[[nodiscard]] std::string gzip(std::string_view text, int level = 6);

} // namespace pregel::testing_support
