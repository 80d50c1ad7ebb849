#include "change_options.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <limits>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/files/file_system.hpp"
#include "options.hpp"
#include "pregel/detail/io/stored/prepared_graph.hpp"

namespace jobs {

void add_change_options(OptionTable& add, ChangeOptions& o) {
  add.group = "Change";
  add("delta", o.delta,
      "apply a batch of edge changes: `+ u v [weight]` or `- u v` per line, or a table with the columns op, source, "
      "target",
      {"FILE"});
  add("watch", o.watch,
      "apply batches as files appear in this directory, and number the results (r.h5 becomes r-000001.h5); needs "
      "--checkpoint-dir",
      {.placeholder = "DIR", .excludes = {"delta"}});
  add("from", o.from, "update this earlier result (.h5) incrementally", {"FILE"});
  add("window", o.window,
      "compute a result per time window of this length; --graph has `u v time [weight]` lines, or such columns; dates "
      "count in seconds",
      {.placeholder = "LENGTH", .least = 1e-9, .most = 1e27, .excludes = {"delta", "watch", "from"}});
  add("slide", o.slide, "time between the starts of two windows (default: the window length)",
      {.placeholder = "TIME", .least = 1e-9, .most = 1e27, .needs = {"window"}});
  add("time", o.time,
      "column of --graph with the times, by name or number (default: time, date or the like, else the third)",
      {.placeholder = "COLUMN", .needs = {"window"}});
  add("batches", o.batches, "stop after batch N of --watch or --window", {.least = 1});
  add("recompute", o.recompute, "recompute from scratch for each batch", {.excludes = {"from"}});
}

void check_change_options(const PregelOptions& o) {
  const ChangeOptions& c = o.changes;
  if (c.batches && !c.streams()) throw core::InputError("--batches needs --watch or --window");
  if (!c.any()) {
    if (!c.from.empty() || c.recompute) throw core::InputError("--from and --recompute need --delta or --watch");
    return;
  }
  if (!c.watch.empty() && o.checkpoint_dir.empty())
    throw core::InputError("--watch needs --checkpoint-dir, where it records the batches that it has taken");
  if (!c.watch.empty() && !c.batches &&
      (o.summary || o.top != 0 || !(o.save_graph + o.joined + o.trace + o.timeline).empty()))
    throw core::InputError(
        "--watch runs indefinitely, but --save-graph, --summary, --top, --joined, --trace and --timeline need the job "
        "to end: give --batches");
  const bool cleans = o.self_loops != "auto" || o.multi_edges != "auto" || o.largest_component || o.symmetrise;
  if (c.window && (o.graph.empty() || pregel::is_prepared_graph(o.graph) || cleans))
    throw core::InputError("--window takes a --graph of edges with times as it is, without options for its clean-up");
}

std::string numbered_name(std::string path, std::uint64_t number) {
  if (path.size() > 1 && path.ends_with('/')) return numbered_name(path.substr(0, path.size() - 1), number) + '/';
  const std::filesystem::path plain = core::without_compression_ending(path);
  return path.insert(plain.string().size() - plain.extension().string().size(), fmt::format("-{:06}", number));
}

std::string journal_of(const PregelOptions& o) {
  return o.checkpoint_dir + "/batches";
}

namespace {

namespace fs = std::filesystem;

fs::path directory_above(const std::string& name) {
  const fs::path path = fs::absolute(name);
  return (path.has_filename() ? path : path.parent_path()).parent_path();
}

/// The files and folders that exist, and have a name which the job would give to a result up to the number `last`.
std::vector<std::string> numbered_results(const PregelOptions& o, std::uint64_t last) {
  const auto entry_of = [&](std::uint64_t number) {
    const fs::path path = numbered_name(o.output, number);
    return path.has_filename() ? path : path.parent_path();
  };
  const std::string low = entry_of(0).filename(), high = entry_of(999'999).filename();
  const auto digits = static_cast<std::size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  std::vector<std::string> found;
  for (const std::string& name : core::directory_entries(directory_above(o.output))) {
    const std::uint64_t number = std::strtoull(name.c_str() + std::min(digits, name.size()), nullptr, 10);
    if (number != 0 && number <= std::min(last, o.changes.batches.value_or(last)) &&
        entry_of(number).filename() == name)
      found.push_back(numbered_name(o.output, number));
  }
  return found;
}

/// Returns whether there is a journal to go on with.
bool check_watched_directory(const PregelOptions& o) {
  const std::string& watched = o.changes.watch;
  std::error_code error;
  if (!core::path_exists(watched + "/")) throw core::InputError("--watch " + watched + ": no such directory");
  for (const std::string& file :
       {o.graph, o.changes.from, o.output, o.metrics, o.trace, o.light_trace, o.timeline, o.joined, journal_of(o)}) {
    if (!file.empty() && fs::equivalent(directory_above(file), watched, error))
      throw core::InputError(fmt::format("--watch {}: the directory is for batches alone, not for {}", watched, file));
  }
  const bool has_journal = core::path_exists(journal_of(o)) && !core::directory_entries(journal_of(o)).empty();
  if (has_journal && !o.resume)
    throw core::InputError(journal_of(o) + " holds batches of an earlier job: go on with --resume, or remove it");
  return has_journal;
}

void check_numbered_results(const PregelOptions& o, std::uint64_t last, bool goes_on) {
  if (o.output.empty()) return;
  for (const std::string& result : numbered_results(o, last)) {
    require_separate_files({.inputs = inputs_of(o), .folders = {{"--output", result}}});
    if (!goes_on)
      throw core::InputError(result + " is of an earlier job: remove its results, or choose another --output");
  }
}

} // namespace

void check_stream_files(const PregelOptions& o) {
  if (o.changes.window) check_results_of_windows(o, 1); // the times will tell how many more there are
  if (!o.changes.watch.empty())
    check_numbered_results(o, std::numeric_limits<std::uint64_t>::max(), check_watched_directory(o));
}

void check_results_of_windows(const PregelOptions& o, std::uint64_t windows) {
  check_numbered_results(o, windows, o.resume);
}

} // namespace jobs
