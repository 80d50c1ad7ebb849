// How one model is spread over several ranks: stages of a pipeline, parts of each layer, and shards of the optimiser.
//
// The three degrees are logical, as the workers are. A run has W workers (data parallelism), each of which is
// `pipeline` stages of `tensor` parts. With fewer ranks than their product a rank carries several workers or parts, or
// stages are joined; the numbers of the run stay the same.
#pragma once

#include <cstddef>

namespace ps {

/// The order in which a stage takes the forward and backward passes of its micro-batches. Both give the same bits.
enum class PipelineSchedule {
  gpipe,                   ///< all forward passes, then all backward passes (Huang et al., "GPipe", NeurIPS 2019)
  one_forward_one_backward ///< in turns, once the pipeline is full (Narayanan et al., "PipeDream-Flush", ICML 2021)
};

/// Options of model-parallel training, the same on all ranks.
struct ParallelOptions {
  std::size_t pipeline = 1;      ///< stages of consecutive layers
  std::size_t tensor = 1;        ///< parts of each layer that can be cut (Shoeybi et al., "Megatron-LM", 2019)
  std::size_t micro_batches = 1; ///< pieces of a batch, whose gradients are added up
  PipelineSchedule schedule = PipelineSchedule::one_forward_one_backward; ///< of each stage
  /// Sharded over the workers: 0 nothing, 1 the optimiser's state, 2 also the gradients (Rajbhandari, Rasley, Ruwase,
  /// He, "ZeRO", SC 2020).
  int zero = 0;
  bool recompute = false; ///< keep the input of each block of layers, and compute the rest again on the way back
};

} // namespace ps
