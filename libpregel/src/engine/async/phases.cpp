#include "phases.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <span>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "io/stored/stored_versions.hpp"
#include "pregel/error.hpp"

namespace pregel {

Phases::Phases(AsyncPart& part) : part_(part), fed_(nothing()), reduced_(nothing()) {}

Phases::Words Phases::nothing() const {
  return {std::vector<std::int64_t>(part_.board_.sum_words()),
          std::vector<std::int64_t>(part_.board_.max_words(), std::numeric_limits<std::int64_t>::min()),
          std::vector<std::int64_t>(part_.board_.high_words())};
}

Phases::Words Phases::of_all_ranks(Words words) const {
  if (!words.sums.empty()) core::all_reduce(*part_.graph_.comm, std::span(words.sums), core::Reduce::sum);
  if (!words.maxima.empty()) core::all_reduce(*part_.graph_.comm, std::span(words.maxima), core::Reduce::max);
  if (!words.highs.empty()) core::all_reduce(*part_.graph_.comm, std::span(words.highs), core::Reduce::sum);
  part_.board_.require_fitting_sums(words.sums, words.highs);
  return words;
}

void Phases::enter(std::uint64_t phase) {
  part_.phase_ = phase;
  part_.enter_phase();
}

void Phases::start() {
  if (part_.phase_ != 0) return;
  enter(0);
  part_.start();
  enter(1);
}

void Phases::record() {
  Words more = nothing();
  part_.board_.pack(more.sums, more.maxima, more.highs);
  std::ranges::transform(fed_.sums, more.sums, fed_.sums.begin(), std::plus<std::uint64_t>());
  std::ranges::transform(fed_.highs, more.highs, fed_.highs.begin(), std::plus<>());
  std::ranges::transform(fed_.maxima, more.maxima, fed_.maxima.begin(), std::ranges::max);
}

bool Phases::next(RunReport& report) {
  record();
  reduced_ = of_all_ranks(std::exchange(fed_, nothing()));
  return core::agree(*part_.graph_.comm, [&] {
    part_.board_.unpack(reduced_.sums, reduced_.maxima);
    for (const auto& [name, value] : part_.board_.named_values()) {
      std::erase_if(report.aggregates, [&name = name](const auto& earlier) { return earlier.first == name; });
      report.aggregates.emplace_back(name, value);
    }
    MasterContext context(part_.board_, part_.phase_, part_.graph_.vertex_count, std::exchange(messages_, 0));
    part_.master(context);
    if (context.halted() || !context.wakes_all() || part_.graph_.vertex_count == 0) return false;
    enter(part_.phase_ + 1);
    part_.wake_all();
    return true;
  });
}

nlohmann::json Phases::recorded() const {
  const Words fed = of_all_ranks(fed_);
  const std::vector<std::vector<std::int64_t>> words{fed.sums, fed.maxima, reduced_.sums, reduced_.maxima};
  return {
      {"layout", kStoredSnapshot.version}, {"phase", part_.phase_}, {"messages", messages_}, {"aggregators", words}};
}

void Phases::load(const nlohmann::json& saved) {
  if (saved.value("layout", 1U) != kStoredSnapshot.version)
    throw GraphError("the checkpoint is of another version of the modes without barriers: start the job anew");
  const auto words = saved.at("aggregators").get<std::vector<std::vector<std::int64_t>>>();
  const Words fed{words.at(0), words.at(1), {}}, reduced{words.at(2), words.at(3), {}};
  for (const Words* each : {&fed, &reduced}) {
    if (each->sums.size() != fed_.sums.size() || each->maxima.size() != fed_.maxima.size())
      throw GraphError("the checkpoint has other aggregators than the program");
  }
  if (part_.graph_.comm->rank() == 0) fed_ = {fed.sums, fed.maxima, part_.board_.highs_of(fed.sums)};
  reduced_ = reduced;
  part_.board_.unpack(reduced_.sums, reduced_.maxima);
  messages_ = saved.at("messages").get<std::uint64_t>();
  if (const auto phase = saved.at("phase").get<std::uint64_t>(); phase != 0) enter(phase);
}

} // namespace pregel
