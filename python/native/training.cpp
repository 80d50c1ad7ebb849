#include "training.hpp"

#include <numeric>

#include <nlohmann/json.hpp>

#include "strategies/compression/compressor.hpp"

namespace python {
namespace {

std::vector<int> all_ranks(const core::Communicator& comm) {
  std::vector<int> ranks(static_cast<std::size_t>(comm.size()));
  std::iota(ranks.begin(), ranks.end(), 0);
  return ranks;
}

} // namespace

ps::TrainingOptions strategy_options_of(const nlohmann::json& settings) {
  ps::TrainingOptions options;
  settings.at("strategy").get_to(options.strategy);
  settings.at("optimizer").get_to(options.update.rule);
  settings.at("learning_rate").get_to(options.update.learning_rate);
  options.staleness = settings.value("staleness", options.staleness);
  options.local_steps = settings.value("local_steps", options.local_steps);
  options.topology = settings.value("topology", options.topology);
  options.backups = settings.value("backup", options.backups);
  options.compression = ps::full_scheme_name(settings.value("compress", options.compression));
  if (settings.contains("rho")) options.rho = settings.at("rho").get<double>();
  return options;
}

ParameterTable::ParameterTable(const core::Communicator& world, std::size_t size)
    : comm(world.duplicate()),
      values(comm, size, all_ranks(comm)),
      clocks(comm, static_cast<std::size_t>(comm.size()), 0) {}

} // namespace python
