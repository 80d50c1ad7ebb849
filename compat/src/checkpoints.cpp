// Checkpointer::restore() without a limit, and CheckpointHooks.
#include <limits>
#include <memory>
#include <utility>

#include "core/error.hpp"
#include "pregel/job/job_checkpoints.hpp"

namespace pregel {
namespace {

class HookCaller final : public RunObserver {
 public:
  explicit HookCaller(CheckpointHooks hooks) : hooks_(std::move(hooks)) {}

  void phase_begins(Phase phase, std::uint64_t superstep) override {
    if (phase == Phase::restore && hooks_.restoring) hooks_.restoring();
    if (phase == Phase::commit && hooks_.part_written) hooks_.part_written(superstep);
  }
  void checkpoint_written(std::uint64_t superstep, std::uint64_t bytes, double seconds) override {
    if (hooks_.written) hooks_.written(superstep, bytes, seconds);
  }

 private:
  CheckpointHooks hooks_;
};

} // namespace

void JobCheckpoints::add_hooks(const CheckpointHooks& hooks) {
  hooks_ = std::make_unique<HookCaller>(hooks);
  observers_.push_back(hooks_.get());
}

std::optional<EngineState> Checkpointer::restore(const DistributedGraph& graph, std::uint64_t /*max_supersteps*/) {
  long_restore_is_default_ = true;
  return restore(graph);
}

std::optional<EngineState> Checkpointer::restore(const DistributedGraph& graph) {
  if (long_restore_is_default_) throw core::Error("a Checkpointer must override restore()");
  return restore(graph, std::numeric_limits<std::uint64_t>::max());
}

} // namespace pregel
