#include "strategies/training/stored_versions.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/files/stored_version.hpp"
#include "core/run/option_name.hpp"
#include "ps/detail/strategies/training/training_checkpoints.hpp"

namespace ps {
namespace {

std::uint64_t state_version_of(const std::string& path, const nlohmann::json& meta) {
  if (!meta.contains(kStateVersionKey)) return 1;
  const nlohmann::json& version = meta.at(kStateVersionKey);
  if (!version.is_number_unsigned())
    throw core::InputError(fmt::format("{}: the training state has the version {}", path, version.dump()));
  return version.get<std::uint64_t>();
}

/// Release 0.1.0 recorded only the name of a topology. Release 0.2.0 recorded the content of any file of that name,
/// also beside a built-in topology.
std::string add_topology_content(nlohmann::json& run, const nlohmann::json& identity) {
  const std::string option = core::option_name("topology"), content = content_key(option);
  if (!identity.contains(content) || !run.contains(option) || !run.at(option).is_string()) return {};
  const auto name = run.at(option).get<std::string>();
  if (!is_topology_file(name)) run[content] = "";
  if (run.contains(content)) return {};
  run[content] = identity.at(content);
  return fmt::format("the checkpoint has no checksum of {} {}, which is taken to be unchanged", option, name);
}

/// Release 0.2.0 drew the drop-outs of federated training from the public seed, also with noise.
void mark_public_drop_outs(nlohmann::json& strategy) {
  if (strategy.contains("secret")) strategy["had_public_drop_outs"] = true;
}

} // namespace

void require_known_state(const std::string& path, const nlohmann::json& meta) {
  core::require_known_version(path, "training state", state_version_of(path, meta), kStateVersion);
}

std::string migrate_state(const std::string& path, core::checkpoint::Restored& state, const nlohmann::json& identity) {
  nlohmann::json& meta = state.meta;
  require_known_state(path, meta);
  std::string warning;
  if (state_version_of(path, meta) < 2) {
    if (meta.contains("run")) warning = add_topology_content(meta.at("run"), identity);
    if (meta.contains("strategy")) mark_public_drop_outs(meta.at("strategy"));
  }
  return warning;
}

} // namespace ps
