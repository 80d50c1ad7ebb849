// ringbench: algorithms of a collective side by side, by size. The parts are in drivers/ringbench.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "candidate.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/runtime.hpp"
#include "core/run/status.hpp"
#include "core/threads/memory.hpp"
#include "measurement.hpp"
#include "options.hpp"
#include "report.hpp"

namespace {

using ringbench::Measurement;
using ringbench::Options;

std::string command_line_of(int argc, char** argv) {
  std::string line = "ringbench";
  for (int i = 1; i < argc; ++i) line += fmt::format(" {}", argv[i]);
  return line;
}

/// Wrong elements of our algorithms; MPI's are its own affair, and shown.
std::size_t our_errors(const std::vector<Measurement>& measurements) {
  std::size_t errors = 0;
  for (const Measurement& m : measurements) {
    if (!m.bytes_sent.empty()) errors += m.errors;
  }
  return errors;
}

void print_choices(const Options& options, const ringbench::Candidate& automatic) {
  for (const std::size_t count : ringbench::counts_of(options))
    fmt::print("{:>11}  {}\n", count * collectives::element_bytes(options.type), automatic.runs_as(count));
}

core::ExitCode run(const core::Communicator& world, const Options& options, const std::string& command_line) {
  const bool speaks = world.rank() == 0;
  core::agree(world, [&] {
    if (options.tuning) (void)collectives::TuningTable::from_file(*options.tuning);
    if (options.tune) (void)ringbench::tuning_at(*options.tune);
  });
  if (!options.dry_run)
    core::require_available(world, ringbench::buffer_bytes(options), fmt::format("--max {}", options.max_bytes));
  if (options.tuning) core::require_same_file(world, *options.tuning);
  std::vector<std::string> remarks;
  const ringbench::Circumstances where{ringbench::node_layout_of(world, options), ringbench::load_average(),
                                       command_line, core::all_bindings(world)};
  const auto candidates = ringbench::candidates_of(world, options, remarks);
  if (options.dry_run) {
    if (speaks) print_choices(options, *candidates.front());
    return core::ExitCode::success;
  }
  ringbench::Measuring measuring(world, options, candidates);

  if (speaks && !options.quiet) ringbench::print_head(options, where, remarks);
  std::optional<core::StatusReporter> reporter; // a size may take long
  core::agree(world, [&] {
    if (speaks && !options.quiet) reporter.emplace(false);
  });
  std::vector<Measurement> all;
  const std::vector<std::size_t> counts = ringbench::counts_of(options);
  core::begin_status("measuring", {.steps = counts.size()});
  for (std::size_t done = 0; done < counts.size(); ++done) {
    const std::size_t count = counts[done];
    core::update_status("sizes done", done,
                        fmt::format("now {} bytes", count * collectives::element_bytes(options.type)));
    const std::vector<Measurement> measurements = measuring.measure(count);
    if (speaks && !options.quiet) {
      const core::StatusPause pause;
      ringbench::print_rows(options, world.size(), measurements);
    }
    all.insert(all.end(), measurements.begin(), measurements.end());
  }

  core::agree(world, [&] {
    if (!speaks) return;
    if (options.json) ringbench::write_json_report(options, where, all);
    if (options.csv) ringbench::write_csv_report(options, world.size(), all);
    if (options.tune) ringbench::write_tuning(*options.tune, options, where.node_layout, all);
  });
  if (const std::size_t errors = our_errors(all); errors > 0)
    throw core::Error(fmt::format("{} elements of results are wrong", errors));
  return core::ExitCode::success;
}

} // namespace

int main(int argc, char** argv) {
  ringbench::allow_forced_mpi_algorithms(argc, argv);
  return core::run_driver("ringbench", argc, argv, [](const core::Communicator& world, int count, char** words) {
    const auto options = ringbench::parse_options(world, count, words);
    if (!options) return core::ExitCode::success;
    return run(world, *options, command_line_of(count, words));
  });
}
