#include "modes.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "options.hpp"

namespace drivers {
namespace {

using core::InputError;

/// "256", "2ms" or "256,2ms".
void parse_flush(const std::string& text, pregel::AsyncOptions& async) {
  int sizes = 0, ages = 0;
  for (const std::string& word : CLI::detail::split(text, ',')) {
    std::uint32_t count = 0;
    const auto [stop, error] = std::from_chars(word.data(), word.data() + word.size(), count);
    const std::string_view unit(stop, word.data() + word.size());
    const bool is_size = unit.empty() && count >= 1 && count <= 1U << 20U;
    if (error != std::errc{} || !(is_size || unit == "us" || unit == "ms") || ++(is_size ? sizes : ages) > 1) {
      throw InputError(fmt::format(
          "--flush {}: a size from 1 to 1048576, an age, or both are wanted, as 256, 2ms or 256,100us", text));
    }
    if (is_size)
      async.flush_messages = count;
    else
      async.flush_seconds = count * (unit == "us" ? 1e-6 : 1e-3);
  }
}

/// "sssp, bfs".
std::string names_of_forms(bool reading_neighbors) {
  std::vector<std::string_view> names;
  for (const pregel::AsyncForm& form : pregel::async_forms())
    if (form.reads_neighbors == reading_neighbors) names.push_back(form.name);
  return fmt::format("{}", fmt::join(names, ", "));
}

/// An option that was given and needs barriers; empty if there is none.
std::string needing_barriers(const PregelOptions& o, const AlgorithmChoice& choice, const pregel::AsyncForm& form) {
  for (const std::string_view option : given_algorithm_options(choice))
    if (std::ranges::count(form.options, option) == 0) return fmt::format("--{}", option);
  const auto is_asked = [](const std::string& value) { return value != "auto" && value != "off"; };
  for (const auto& [name, given] : {std::pair{"--variant", choice.variant != "standard"},
                                    {"--combiner off", choice.combiner == "off"},
                                    {"--trace", !choice.trace.empty()},
                                    {"--trace-vertices", !choice.trace_vertices.empty()},
                                    {"--log-messages", o.log_messages},
                                    {"--layout segments", o.layout == "segments"},
                                    {"--hub-threshold", is_asked(o.hub_threshold)},
                                    {"--compress-exchange", is_asked(o.compress_exchange)},
                                    {"--overlap-exchange", is_asked(o.overlap_exchange)},
                                    {"--relay-exchange", is_asked(o.relay_exchange)},
                                    {"--memory-limit", is_asked(o.memory)},
                                    {"--dry-run", o.dry_run},
                                    {"partition-stats", o.compares_partitions},
                                    {"a graph that changes", o.changes.any()}}) {
    if (given) return name;
  }
  return {};
}

bool asks_for_turns(const ModeOptions& m) {
  return m.serialisable || m.not_serialisable;
}
bool has_no_barriers(const ModeOptions& m) {
  return m.mode != "sync" && m.mode != "auto";
}

void check_form(const PregelOptions& o, const AlgorithmChoice& choice) {
  const ModeOptions& m = o.modes;
  const pregel::AsyncForm* const form = pregel::find_async_form(choice.algorithm);
  const bool reads_neighbors = form != nullptr && form->reads_neighbors;
  const std::string turns = m.serialisable ? "--serialisable" : "--not-serialisable";
  if (asks_for_turns(m) && !reads_neighbors) {
    throw InputError(fmt::format("{} does not go with {}; it is for programs that read their neighbours: {}", turns,
                                 choice.algorithm, names_of_forms(true)));
  }
  if (has_no_barriers(m) && form == nullptr) {
    throw InputError(fmt::format("--mode {}: {} needs barriers; these do not: {}, and with --serialisable {}", m.mode,
                                 choice.algorithm, names_of_forms(false), names_of_forms(true)));
  }
  if (reads_neighbors && !asks_for_turns(m) && (has_no_barriers(m) || needs_serialisable(*form))) {
    throw InputError(fmt::format("{} reads its neighbours' values{}: give --serialisable", choice.algorithm,
                                 has_no_barriers(m) ? " in this mode" : ""));
  }
  if (!has_no_barriers(m) && !asks_for_turns(m)) return;
  if (const std::string option = needing_barriers(o, choice, *form); !option.empty())
    throw InputError(fmt::format("{} does not go with {}", option, asks_for_turns(m) ? turns : "--mode " + m.mode));
}

/// InputError unless a form that runs reads `option`.
void require_reader(const PregelOptions& o, std::string_view option) {
  std::vector<std::string_view> readers;
  for (const pregel::AsyncForm& form : pregel::async_forms()) {
    if (std::ranges::count(form.options, option) == 0) continue;
    for (const AlgorithmChoice* choice : o.choices())
      if (possible_form(o, *choice) == &form) return;
    readers.push_back(form.name);
  }
  throw InputError(fmt::format("--{} is for {} without barriers", option, fmt::join(readers, ", ")));
}

} // namespace

void add_mode_options(CLI::App& app, ModeOptions& o) {
  app.add_option("--mode", o.mode,
                 "sync runs supersteps with barriers; the others are experimental: async never waits, adaptive waits "
                 "while that saves work, block converges locally between exchanges, and auto picks adaptive where it "
                 "was measured to be faster than sync")
      ->check(CLI::IsMember({"sync", "async", "adaptive", "block", "auto"}))
      ->capture_default_str()
      ->group("Mode");
  app.add_option(
         "--staleness", o.staleness,
         "adaptive mode: rounds by which a rank may lead the slowest (default: derived from message arrival rates)")
      ->check(whole_number())
      ->group("Mode");
  app.add_option("--schedule", o.schedule,
                 "order in which active vertices run (default: priority for sssp, bfs and wcc, else fifo)")
      ->check(CLI::IsMember({"fifo", "lifo", "priority"}))
      ->group("Mode");
  app.add_option("--flush", o.flush,
                 "send buffered messages at this count or age; either may be omitted (default: 1024,50us)")
      ->option_text("SIZE,AGE")
      ->check(not_empty())
      ->group("Mode");
  app.add_option("--snapshot", o.snapshot,
                 "how asynchronous runs take checkpoints: with markers while ranks compute, or by pausing until no "
                 "message is in flight (default: markers)")
      ->check(CLI::IsMember({"markers", "quiescence"}))
      ->group("Mode");
  auto* serialisable =
      app.add_flag("--serialisable", o.serialisable, "coloring, ising: never run neighbouring vertices concurrently")
          ->group("Mode");
  app.add_flag("--not-serialisable", o.not_serialisable, "let neighbours run concurrently, and count the violations")
      ->excludes(serialisable)
      ->group("Mode");
  app.add_flag("--fixed-threshold", o.fixed_threshold,
               "pagerank, ppr: activate a vertex for every change above --tolerance from the start")
      ->group("Mode");
  app.add_option("--temperature", o.temperature, "ising: temperature in units of the coupling constant (default: 2)")
      ->check(real_between(1e-9, 1e9))
      ->group("Mode");
  app.add_option("--inject-delay", o.delay, "for testing: delay each packet by a random time up to this limit")
      ->option_text("SECONDS")
      ->check(real_between(0, 10))
      ->group("Mode");
}

bool needs_serialisable(const pregel::AsyncForm& form) {
  return form.name == "ising";
}

void check_mode_options(const PregelOptions& o) {
  const ModeOptions& m = o.modes;
  for (const AlgorithmChoice* choice : o.choices()) check_form(o, *choice);
  for (const auto& [name, given] : {std::pair{"--schedule", !m.schedule.empty()},
                                    {"--flush", !m.flush.empty()},
                                    {"--snapshot", !m.snapshot.empty()},
                                    {"--inject-delay", m.delay.has_value()}}) {
    if (given && !has_no_barriers(m) && !asks_for_turns(m))
      throw InputError(fmt::format("{} needs --mode async, adaptive or block", name));
  }
  if (m.staleness && m.mode != "adaptive") throw InputError("--staleness needs --mode adaptive");
  if (!m.snapshot.empty() && !o.saves()) throw InputError("--snapshot needs --checkpoint-dir");
  if (!m.flush.empty() && m.mode == "block") throw InputError("--flush: --mode block sends at the end of each round");
  if (m.temperature) require_reader(o, "temperature");
  if (m.fixed_threshold) require_reader(o, "fixed-threshold");
  pregel::AsyncOptions unused;
  if (!m.flush.empty()) parse_flush(m.flush, unused);
}

const pregel::AsyncForm* possible_form(const PregelOptions& o, const AlgorithmChoice& choice) {
  const pregel::AsyncForm* const form = pregel::find_async_form(choice.algorithm);
  if (has_no_barriers(o.modes) || asks_for_turns(o.modes)) return form;
  const bool may_pay = o.modes.mode == "auto" && form != nullptr && form->pays != nullptr;
  return may_pay && needing_barriers(o, choice, *form).empty() ? form : nullptr;
}

const pregel::AsyncForm* chosen_form(const PregelOptions& o, const AlgorithmChoice& choice,
                                     const pregel::DistributedGraph& graph) {
  const pregel::AsyncForm* const form = possible_form(o, choice);
  const bool is_asked = has_no_barriers(o.modes) || asks_for_turns(o.modes);
  return is_asked || (form != nullptr && form->pays(graph)) ? form : nullptr;
}

pregel::FormOptions form_options_of(const ModeOptions& m, const pregel::AsyncForm& form,
                                    pregel::AlgorithmOptions algorithm) {
  using pregel::Mode;
  using pregel::Schedule;
  pregel::FormOptions options{.algorithm = std::move(algorithm), .serialisable = !m.not_serialisable};
  options.temperature = m.temperature.value_or(options.temperature);
  options.fixed_threshold = m.fixed_threshold;
  pregel::AsyncOptions& async = options.async;
  async.mode = m.mode == "async" ? Mode::async : m.mode == "block" ? Mode::block : Mode::adaptive;
  async.staleness = asks_for_turns(m) && !has_no_barriers(m) ? 0 : m.staleness; // lockstep
  async.schedule = form.schedule;
  for (const Schedule schedule : {Schedule::fifo, Schedule::lifo, Schedule::priority})
    if (m.schedule == name_of(schedule)) async.schedule = schedule;
  if (!m.flush.empty()) parse_flush(m.flush, async);
  if (m.snapshot == "quiescence") async.snapshot = pregel::SnapshotMethod::quiescence;
  async.delay_seconds = m.delay.value_or(0);
  return options;
}

} // namespace drivers
