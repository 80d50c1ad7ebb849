#include "strategies/capabilities.hpp"

#include <string_view>

#include "core/run/option_name.hpp"
#include "ps/detail/strategies/strategy.hpp"

namespace ps::detail {
namespace {

using Options = const TrainingOptions&;

bool verifies(Options t) {
  return t.verify.checksum || t.verify.norm || t.verify.recompute_every > 0;
}

/// A synchronous sparse table waits for all workers.
bool evicts_from_rounds(Options t) {
  return t.evict_after > 0 && find_strategy(t.strategy).reads("backup");
}

// clang-format off
constexpr Capability kCapabilities[] = {
    // option            is asked for                                               passes  sparse  fixed roles
    {"replicas",         [](Options t) { return t.replicas > 0; },                  false,  true,   true},
    {"backup",           [](Options t) { return t.backups > 0; },                   false,  false,  true},
    {"coding",           [](Options t) { return !t.coding.empty(); },               false,  false,  true},
    {"evict",            evicts_from_rounds,                                        false,  false,  true},
    {"evict",            [](Options t) { return t.evict_after > 0; },               false,  true,   true},
    {"compress",         [](Options t) { return t.compresses(); },                  false,  false,  true},
    {"verify",           verifies,                                                  false,  false,  true},
    {"straggler",        [](Options t) { return !t.pace.stragglers.empty(); },      false,  true,   false},
    {"gradient-seconds", [](Options t) { return t.pace.gradient_seconds > 0; },     false,  true,   false},
    {"a bit flip",       [](Options t) { return !t.flips.empty(); },                false,  false,  true},
    {"early stopping",   [](Options t) { return t.stopping.every != 0; },           false,  true,   false},
};
// clang-format on

} // namespace

std::string Capability::name() const {
  return std::string_view(option).find(' ') == std::string_view::npos ? core::option_name(option) : option;
}

const Capability* first_asked(const TrainingOptions& options, bool Capability::*property, bool value) {
  for (const Capability& capability : kCapabilities)
    if (capability.*property == value && capability.is_asked(options)) return &capability;
  return nullptr;
}

} // namespace ps::detail
