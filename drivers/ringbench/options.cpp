#include "options.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <initializer_list>
#include <limits>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "collectives/detail/algorithm.hpp"
#include "command_line.hpp"
#include "common/separate_files.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/compression.hpp"
#include "core/run/metrics.hpp"
#include "options/help_text.hpp"

namespace ringbench {
namespace {

constexpr const char* kDescription =
    "Benchmarks collective algorithms against those of MPI, in the style of nccl-tests. The algorithms run "
    "interleaved, a call takes as long as its slowest rank, and results are verified exactly. A SIZE is in bytes, with "
    "K, M or G for powers of 1024; vector sizes refer to the whole vector.";

std::string help_footer() {
  std::vector<drivers::HelpEntry> algorithms;
  for (const collectives::CollectiveTraits& collective : collectives::kCollectives) {
    std::vector<std::string_view> names;
    for (const collectives::Algorithm algorithm : collectives::all_algorithms()) {
      if (offers(algorithm, collective.collective)) names.push_back(name_of(algorithm));
    }
    algorithms.push_back({std::string(collective.name), fmt::format("{}", fmt::join(names, ", "))});
  }
  return drivers::help_list("Collectives and their algorithms", algorithms) +
         drivers::help_paragraphs(
             "\nEvery collective also has automatic and mpi. The names auto, naive, ring and tree are abbreviations.") +
         drivers::help_list(
             "Result columns",
             {{"algbw", "algorithm bandwidth: bytes per second"},
              {"busbw", "bus bandwidth on m ranks: algbw times 2(m-1)/m for allreduce, 1 for broadcast, else (m-1)/m"},
              {"x MPI", "speedup over MPI's own collective: the median of the ratios within each round"}});
}

std::vector<std::string> names_of_collectives() {
  return drivers::names_in(collectives::kCollectives, [](const auto& collective) { return collective.name; });
}

/// Words before they are understood.
struct Words {
  std::string collective = "allreduce", type = "f32", operation = "sum";
  std::string min = "8", max = "64M", segment = "0";
};

jobs::OptionTable option_table(Options& o, Words& words) {
  jobs::OptionTable add;
  add("op", words.collective, "collective to measure; reduce_scatter and the like are accepted too",
      {.placeholder = fmt::format("{}", fmt::join(names_of_collectives(), "|"))});
  add("root", o.root, "root of a broadcast", {.placeholder = "RANK"});
  add("algorithms", o.algorithms, "algorithms to measure (default: all that can run here)",
      {.placeholder = "A,B,...",
       .quirk = jobs::OptionQuirk::takes_many_words,
       .splits_at_commas = true,
       .alias = "algorithm"});
  add("min", words.min, "smallest vector to measure, in whole elements", {.placeholder = "SIZE"});
  add("max", words.max, "largest vector to measure", {.placeholder = "SIZE"});
  add("factor", o.factor, "ratio between consecutive sizes");
  add("type", words.type, "element type: f32, f64, i8, i16, i32, i64, u8, u16, u32, u64, f16 or bf16",
      {.placeholder = "NAME"});
  add("operation", words.operation, "allreduce, reducescatter: sum, product, min, max, average, bit_and or bit_or",
      {.placeholder = "NAME"});
  add("iterations", o.iterations, "rounds per size", {.least = 1, .most = 1000000});
  add("seconds", o.seconds, "time per size for all algorithms together, with at least 5 rounds",
      {.most = 1e6, .excludes = {"iterations"}});
  add("warmup", o.warmup, "warm-up calls per algorithm and size", {.most = 1000000});
  add("check", o.check, "verify every round (default: one call per size)");
  add("in-place", o.in_place, "overwrite the input with the result");
  add("in-window", o.in_window, "run in place, in memory that the all-reduce library has allocated");
  add("compare-mpi", o.compare_mpi, "also measure each of Open MPI's algorithms 3 to 6");
  add("segment", words.segment, "message size of segmented algorithms; 0 lets the algorithm choose",
      {.placeholder = "SIZE"});
  add("channels", o.channels, "concurrent messages per neighbour; 0 lets the algorithm choose", {.most = 16});
  add("node-size", o.node_size, "treat N consecutive ranks as one node; 0 asks MPI", {.most = 1 << 20});
  add("messages", o.messages_only, "use no shared memory, as if each rank had a node of its own");
  add("reproducible", o.reproducible, "allreduce, reducescatter: reduce in rank order");
  add("exact", o.exact, "allreduce, reducescatter: sum floating-point numbers exactly");
  add("timeout", o.timeout_seconds, "fail when a rank does not respond for this long; 0 disables the limit",
      {.placeholder = "SECONDS", .most = 1e9});
  // The second name because mpirun of Open MPI 4 searches its program's words, too, for its own --tune.
  add("tune", o.tune,
      "record this collective's fastest algorithms in a tuning table; with Open MPI 4 write `--tune=FILE` "
      "or --write-tuning, because its mpirun takes --tune for itself",
      {.placeholder = "FILE", .alias = "write-tuning"});
  add("tuning", o.tuning, "tuning table for `automatic`, written by --tune",
      {.placeholder = "FILE", .quirk = jobs::OptionQuirk::may_be_empty});
  add("json", o.json, "write all results as JSON", {.placeholder = "FILE", .quirk = jobs::OptionQuirk::dash_is_output});
  add("csv", o.csv, "write all results as CSV", {.placeholder = "FILE", .quirk = jobs::OptionQuirk::dash_is_output});
  add("quiet", o.quiet, "print no table");
  add("dry-run", o.dry_run, "print which algorithm `automatic` selects for each size, without measuring",
      {.excludes = {"algorithms", "in-window", "compare-mpi", "tune", "json", "csv", "quiet"}});
  return add;
}

Collective collective_from(const std::string& word) {
  try {
    return collectives::collective_named(word);
  } catch (const core::InputError&) {
    drivers::suggest_known("collective", word, names_of_collectives());
    throw core::InputError(fmt::format("--op {}: one of {}", word, fmt::join(names_of_collectives(), ", ")));
  }
}

void require_writable(const std::optional<std::string>& path, const char* option, std::string_view ending) {
  if (!path) return;
  if (path->empty()) throw core::InputError(fmt::format("{}: the value is empty", option));
  core::require_supported_ending(*path, fmt::format("files of {}", option), {ending});
  core::require_writable_target(*path);
  core::require_creatable(*path);
}

/// Options that mean something for some collectives only.
void require_fitting(const std::set<std::string>& given, const Options& o, int ranks) {
  for (const char* option : {"--operation", "--exact", "--reproducible"}) {
    if (!traits_of(o.collective).reduces && given.contains(option))
      throw core::InputError(
          fmt::format("{} does not go with --op {}, which reduces nothing", option, name_of(o.collective)));
  }
  if (o.collective != Collective::broadcast && given.contains("--root"))
    throw core::InputError("--root goes with --op broadcast only");
  if (o.root < 0 || o.root >= ranks)
    throw core::InputError(fmt::format("--root {}: the ranks are 0 to {}", o.root, ranks - 1));
}

void require_sense(const Options& o) {
  if (o.min_bytes == 0) throw core::InputError("--min 0: at least one byte");
  if (o.min_bytes > o.max_bytes)
    throw core::InputError(fmt::format("--min {} is more than --max {}", o.min_bytes, o.max_bytes));
  if (!(o.factor > 1 && o.factor <= 1e9)) throw core::InputError(fmt::format("--factor {}: more than 1", o.factor));
  if (counts_of(o).empty())
    throw core::InputError(
        fmt::format("--min {} --max {}: no vector of {}, whose elements have {} bytes, is of such a size{}",
                    o.min_bytes, o.max_bytes, name_of(o.type), collectives::element_bytes(o.type),
                    o.grain > 1 ? fmt::format(" and has {} chunks of equal length", o.grain) : ""));
  for (const std::string& name : o.algorithms) {
    if (name.empty()) throw core::InputError("--algorithms: a name is empty");
  }
  if (!is_defined(o.operation, o.type))
    throw core::InputError(
        fmt::format("--operation {}: not defined for {}", collectives::name_of(o.operation), name_of(o.type)));
  if (o.collective != Collective::all_reduce) {
    if (o.in_place || o.in_window) throw core::InputError("--in-place and --in-window go with --op allreduce only");
    if (o.compare_mpi) throw core::InputError("--compare-mpi goes with --op allreduce only");
  }
  const auto is_ours = [](const std::string& name) { return name != kMpi; };
  if (o.tune && !o.algorithms.empty() && std::ranges::none_of(o.algorithms, is_ours))
    throw core::InputError("--tune: --algorithms must include an algorithm other than mpi");
  const drivers::NamedFile json{"--json", o.json.value_or("")}, csv{"--csv", o.csv.value_or("")};
  drivers::require_separate_files({.outputs = {json, csv, {"--tune", o.tune.value_or("")}}});
  // --tune may renew the table that the run has used.
  drivers::require_separate_files({.inputs = {{"--tuning", o.tuning.value_or("")}}, .outputs = {json, csv}});
  require_writable(o.json, "--json", ".json");
  require_writable(o.csv, "--csv", ".csv");
  require_writable(o.tune, "--tune", ".json");
  if (o.tune) core::require_plain_name(*o.tune); // it is read again as it is
}

} // namespace

std::optional<Options> parse_options(const core::Communicator& comm, int argc, char** argv) {
  Options options;
  Words words;
  const jobs::TableCommand command{"ringbench", kDescription, help_footer(), core::build_stamp().at("version")};
  const auto line = drivers::parse_command_line(comm, command, option_table(options, words), {argv, argv + argc});
  if (!line) return std::nullopt;
  options.collective = collective_from(words.collective);
  require_fitting(line->given, options, comm.size());
  if (options.collective == Collective::all_to_all) options.grain = static_cast<std::size_t>(comm.size());
  options.type = collectives::element_type_named(words.type);
  options.operation = collectives::operation_named(words.operation);
  options.min_bytes = bytes_from(words.min, "--min");
  options.max_bytes = bytes_from(words.max, "--max");
  options.segment_bytes = bytes_from(words.segment, "--segment");
  options.in_place = options.in_place || options.in_window;
  if (options.dry_run) options.algorithms = {"automatic"};
  require_sense(options);
  return options;
}

std::size_t bytes_from(const std::string& text, const char* option) {
  std::size_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  const std::string_view unit(rest, static_cast<std::size_t>(end - rest));
  unsigned shift = 0;
  if (unit == "K" || unit == "k")
    shift = 10;
  else if (unit == "M" || unit == "m")
    shift = 20;
  else if (unit == "G" || unit == "g")
    shift = 30;
  else if (!unit.empty() || error == std::errc::invalid_argument)
    throw core::InputError(fmt::format("{} {}: not a number of bytes such as 8, 64K, 8M or 1G", option, text));
  // Half of what a size can be: buffers of twice that are asked for.
  if (error != std::errc() || number > (std::numeric_limits<std::size_t>::max() >> 1 >> shift))
    throw core::InputError(fmt::format("{} {}: too large", option, text));
  return number << shift;
}

std::uint64_t buffer_bytes(const Options& options) {
  const std::size_t algorithms =
      options.algorithms.empty() ? collectives::all_algorithms().size() : options.algorithms.size();
  const std::uint64_t vectors = (works_in_place(options) ? 1 : 2) + (options.in_window ? algorithms : 0);
  std::uint64_t bytes = 0;
  if (__builtin_mul_overflow(vectors, std::uint64_t{options.max_bytes}, &bytes))
    return std::numeric_limits<std::uint64_t>::max();
  return bytes;
}

std::vector<std::size_t> counts_of(const Options& options) {
  const std::size_t grain = options.grain, unit = grain * collectives::element_bytes(options.type);
  const std::size_t first = ((options.min_bytes - 1) / unit + 1) * grain, last = options.max_bytes / unit * grain;
  std::vector<std::size_t> counts;
  if (first > last) return counts;
  for (auto bytes = static_cast<double>(options.min_bytes); bytes <= static_cast<double>(options.max_bytes);
       bytes *= options.factor) {
    const std::size_t count = std::max(first, static_cast<std::size_t>(bytes) / unit * grain);
    if (counts.empty() || count != counts.back()) counts.push_back(count);
  }
  if (counts.back() != last) counts.push_back(last); // a range ends with its end
  return counts;
}

} // namespace ringbench
