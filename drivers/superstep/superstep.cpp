// superstep: the command line.
#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

#include "check.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "drill.hpp"
#include "options/arguments.hpp"

namespace {

constexpr const char* kDescription =
    "`superstep check` is a short test of an allocation: the same build on all nodes, binding and idle cores, latency "
    "and bandwidth, a file that all ranks write, checkpoint speed, one-sided windows, and whether a killed rank is "
    "survived by relaunch and in place. Each warning or failure names its remedy.\n\n"
    "`superstep drill` runs your own job of pregel, pstrain, graphlearn or a vertex program undisturbed, and then once "
    "for each kill or freeze of a seeded rank in a seeded step. It compares the results, and prints a timeline with "
    "the "
    "time lost. The job's --output, --metrics and --checkpoint-dir are not touched.\n\n"
    "Behind -- stands the launcher with its flags and the number of ranks, and for a drill the job. Without a "
    "launcher, "
    "mpirun starts the tasks of the Slurm job, or else two ranks. A check that a launcher has started tries no "
    "kill.\n\n"
    "Both write to a new folder in --dir, which they remove. The exit code is 1 if something has failed, and 2 for a "
    "wrong command.";

struct Options {
  std::string name, directory, json;
  std::optional<double> timeout;
  std::optional<int> kills, freezes;
  std::optional<std::uint64_t> seed;
};

void add_options(jobs::OptionTable& add, Options& o) {
  add("COMMAND", o.name, "check or drill", {.is_positional = true});
  add("dir", o.directory,
      "a folder that all nodes share, as for your checkpoints (default for a drill: the current one)", {"DIR"});
  add("json", o.json, "write all findings and measurements as JSON, as for a bug report; - for standard output",
      {"FILE"});
  add("timeout", o.timeout,
      "give up a step of the check, or a run of the drill, after this time (default: 120; for a disturbed run, also "
      "ten "
      "times the undisturbed one)",
      {.placeholder = "SECONDS", .least = 1, .most = 1e6});
  add("kills", o.kills, "drill: runs in which a rank is killed (default: 1, or 0 with --freezes)",
      {.least = 0, .most = 1e6});
  add("freezes", o.freezes, "drill: runs in which a rank is stopped, until the job's own --timeout ends it",
      {.least = 0, .most = 1e6});
  add("seed", o.seed, "drill: of the ranks and steps (default: 1)");
}

int check(const Options& o, const command::Words& launcher) {
  if (o.kills || o.freezes || o.seed) throw core::InputError("--kills, --freezes and --seed are for a drill");
  if (o.directory.empty()) throw core::InputError("--dir is required: a folder that all nodes share");
  command::CheckOptions options{.directory = o.directory, .json = o.json, .is_probe = o.name == "probe"};
  options.timeout = o.timeout.value_or(options.timeout);
  if (options.is_probe || (launcher.empty() && command::is_a_rank())) return command::check_as_rank(options);
  if (!o.json.empty() && o.json != "-") core::require_writable_target(o.json);
  return command::check_by_launching(options, launcher);
}

int drill(const Options& o, const command::Words& job) {
  if (std::getenv("OMPI_COMM_WORLD_RANK") != nullptr)
    throw core::InputError("a drill launches the job itself: superstep drill -- mpirun -n P PROGRAM ...");
  if (!o.json.empty() && o.json != "-") core::require_writable_target(o.json);
  return command::drill({.directory = o.directory.empty() ? "." : o.directory,
                         .json = o.json,
                         .kills = o.kills.value_or(o.freezes ? 0 : 1),
                         .freezes = o.freezes.value_or(0),
                         .seed = o.seed.value_or(1),
                         .timeout = o.timeout.value_or(0)},
                        job);
}

int run(int argc, char** argv) {
  char** const end = argv + argc;
  char** const separator = std::find(argv, end, std::string("--"));
  const command::Words behind(separator == end ? end : separator + 1, end);
  Options options;
  jobs::OptionTable add;
  add_options(add, options);
  jobs::Parser parser({.name = "superstep",
                       .description = kDescription,
                       .syntax = {"check|drill [OPTIONS] [-- mpirun -n P [PROGRAM ARGS...]]"}},
                      add);
  if (const std::optional<std::string> help = parser.parse({parser.app(), {argv, separator}})) {
    fmt::print("{}", *help);
    return 0;
  }
  if (options.name == "drill") return drill(options, behind);
  if (options.name == "check" || options.name == "probe") return check(options, behind);
  throw core::InputError("the command is `superstep check --dir DIR` or `superstep drill -- JOB` (see --help)");
}

int fail(const char* message, int exit_code) {
  (void)std::fprintf(stderr, "superstep: error: %.2000s\n", message);
  return exit_code;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return run(argc, argv);
  } catch (const command::Interrupted& interruption) {
    return fail("interrupted", 128 + interruption.signal);
  } catch (const core::InputError& error) {
    return fail(error.what(), 2);
  } catch (const supervise::CommandError& error) {
    return fail(error.what(), 2);
  } catch (const std::exception& error) {
    return fail(error.what(), 1);
  }
}
