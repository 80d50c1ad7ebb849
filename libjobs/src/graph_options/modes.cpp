#include "modes.hpp"

#include <charconv>
#include <sstream>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "common/option_values.hpp"
#include "core/error.hpp"
#include "options.hpp"

namespace jobs {
namespace {

using core::InputError;

/// "256", "2ms" or "256,2ms".
void parse_flush(const std::string& text, pregel::AsyncOptions& async) {
  int sizes = 0, ages = 0;
  std::istringstream words(text);
  for (std::string word; std::getline(words, word, ',');) {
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

bool asks_for_turns(const ModeOptions& m) {
  return m.serialisable || m.not_serialisable;
}
bool has_no_barriers(const ModeOptions& m) {
  return m.mode != "sync" && m.mode != "auto";
}

} // namespace

void add_mode_options(OptionTable& add, ModeOptions& o) {
  add.group = "Mode";
  add("mode", o.mode,
      "sync runs supersteps with barriers; the others are experimental: async never waits, adaptive waits while that "
      "saves work, block converges locally between exchanges, and auto picks the fastest, which is sync for all "
      "built-in algorithms",
      {.choices = {"sync", "async", "adaptive", "block", "auto"}});
  add("staleness", o.staleness,
      "adaptive mode: rounds by which a rank may lead the slowest (default: derived from message arrival rates)");
  add("schedule", o.schedule, "order in which active vertices run (default: priority for sssp, bfs and wcc, else fifo)",
      {.choices = {"fifo", "lifo", "priority"}});
  add("flush", o.flush, "send buffered messages at this count or age; either may be omitted (default: 1024,50us)",
      {"SIZE,AGE"});
  add("snapshot", o.snapshot,
      "how asynchronous runs take checkpoints: with markers while ranks compute, or by pausing until no message is in "
      "flight (default: markers)",
      {.choices = {"markers", "quiescence"}});
  add("serialisable", o.serialisable, "coloring, ising: never run neighbouring vertices concurrently");
  add("not-serialisable", o.not_serialisable, "let neighbours run concurrently, and count the violations",
      {.excludes = {"serialisable"}});
  add("fixed-threshold", o.fixed_threshold,
      "pagerank, ppr: activate a vertex for every change above --tolerance, instead of lowering the threshold "
      "gradually");
  add("temperature", o.temperature, "ising: temperature in units of the coupling constant (default: 2)",
      {.least = 1e-9, .most = 1e9});
  add("inject-delay", o.delay, "for testing: delay each packet by a random time up to this limit",
      {.placeholder = "SECONDS", .most = 10});
}

void check_mode_options(const PregelOptions& o) {
  const ModeOptions& m = o.modes;
  for (const char* name : {"schedule", "flush", "snapshot", "inject-delay", "fixed-threshold"}) {
    if (o.asked.contains(name) && !has_no_barriers(m) && !asks_for_turns(m))
      throw InputError(fmt::format("--{} needs --mode async, adaptive or block", name));
  }
  if (m.staleness && m.mode != "adaptive") throw InputError("--staleness needs --mode adaptive");
  if (!m.snapshot.empty() && !o.saves()) throw InputError("--snapshot needs --checkpoint-dir");
  if (!m.flush.empty() && m.mode == "block") throw InputError("--flush: --mode block sends at the end of each round");
  pregel::AsyncOptions unused;
  if (!m.flush.empty()) parse_flush(m.flush, unused);
}

const pregel::AsyncForm* chosen_form(const PregelOptions& o, const AlgorithmChoice& choice) {
  return has_no_barriers(o.modes) || asks_for_turns(o.modes) ? possible_form(choice.run()) : nullptr;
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

} // namespace jobs
