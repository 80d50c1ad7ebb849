#include "strategies/parallel/model_slice.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "ps/detail/servers/shard_map.hpp"

namespace ps {
namespace {

template <class T>
void require_equal_parts(const Network<T>& network, std::size_t parts) {
  const auto refuse = [&](const std::string& reason) {
    throw core::InputError(fmt::format("{} tensor={}: {}", core::option_name("parallel"), parts, reason));
  };
  if (parts == 1) return;
  if (std::ranges::all_of(network.layers(), [](const auto& layer) { return layer.cut == Cut::none; }))
    refuse(network.kind() + " has one layer, and tensor parallelism splits layers in pairs");
  for (const auto& layer : network.layers()) {
    if (!layer.layer->part(layer.cut, parts))
      refuse(fmt::format("the units, filters or heads of {} cannot be cut into {} equal parts", layer.name, parts));
  }
}

/// The first layer of each block, and the number of layers.
template <class T>
std::vector<std::size_t> find_blocks(const Network<T>& network, bool is_cut) {
  const auto layers = network.layers();
  std::vector<std::size_t> begins{layers.size()};
  std::size_t open_from = layers.size(); // the first layer of the last residual connection met
  for (std::size_t s = layers.size(); s-- > 0;) {
    if (layers[s].residual != 0) open_from = s + 1 - layers[s].residual;
    const bool in_pair = is_cut && layers[s].cut == Cut::inputs;
    if (layers[s].count != 0 && !in_pair && s <= open_from) begins.push_back(s);
  }
  std::ranges::reverse(begins);
  return begins;
}

} // namespace

template <class T>
ModelSlice<T>::ModelSlice(const Network<T>& network, const ParallelOptions& options, const Grid& grid,
                          Grid::Place place)
    : all_parts_(options.tensor) {
  require_equal_parts(network, all_parts_);
  const std::vector<std::size_t> blocks = find_blocks(network, all_parts_ > 1);
  std::vector<double> costs(blocks.size() - 1);
  if (options.pipeline > costs.size()) {
    throw core::InputError(fmt::format("{} pipeline={}: this {} has layers for at most {} stage{}{}",
                                       core::option_name("parallel"), options.pipeline, network.kind(), costs.size(),
                                       costs.size() == 1 ? "" : "s", all_parts_ > 1 ? " when they are cut" : ""));
  }
  for (std::size_t b = 0; b < costs.size(); ++b)
    for (std::size_t s = blocks[b]; s < blocks[b + 1]; ++s) costs[b] += network.layers()[s].layer->flops();
  const std::vector<std::size_t> stages = balance_stages(costs, grid.stages);

  const ShardMap placement(all_parts_, grid.tensor);
  for (std::size_t i = 0; i < placement.length(place.tensor); ++i) parts_.push_back(placement.begin(place.tensor) + i);
  for (std::size_t s = blocks[stages[place.stage]]; s < blocks[stages[place.stage + 1]]; ++s) {
    const auto& whole = network.layers()[s];
    const Cut cut = all_parts_ > 1 ? whole.cut : Cut::none;
    Step step{whole.layer->part(cut, all_parts_),
              cut,
              whole.residual,
              cut == Cut::none ? 1 : parts_.size(),
              parameter_count_,
              0,
              whole.first,
              std::ranges::binary_search(blocks, s)};
    for (const LayerTensor& tensor : step.layer->tensors()) step.count += tensor.count;
    parameter_count_ += step.parts * step.count;
    steps_.push_back(std::move(step));
  }
}

template <class T>
void ModelSlice<T>::runs_of_part(const Step& step, std::size_t local,
                                 const std::function<void(const Run&)>& visit) const {
  std::size_t first = step.first + local * step.count, whole_first = step.whole_first;
  for (const LayerTensor& tensor : step.layer->tensors()) {
    const bool is_weight = tensor.fan_in != 0;
    if (step.cut == Cut::none || (step.cut == Cut::inputs && !is_weight)) {
      if (step.cut == Cut::none || parts_[local] == 0)
        visit({first, whole_first, tensor.count, is_weight, parts_[local] != 0});
      whole_first += tensor.count;
    } else { // in the network the parts' runs alternate
      const std::size_t length = tensor.shape.back() * (step.cut == Cut::inputs ? tensor.shape.end()[-2] : 1);
      for (std::size_t done = 0; done < tensor.count; done += length)
        visit({first + done, whole_first + done * all_parts_ + parts_[local] * length, length, is_weight, false});
      whole_first += tensor.count * all_parts_;
    }
    first += tensor.count;
  }
}

template <class T>
void ModelSlice<T>::for_each_run(const std::function<void(const Run&)>& visit) const {
  for (const Step& step : steps_)
    for (std::size_t local = 0; local < step.parts; ++local) runs_of_part(step, local, visit);
}

template <class T>
void ModelSlice<T>::take_from(std::span<const T> whole, std::span<T> into, std::size_t begin) const {
  for_each_run([&](const Run& run) {
    for (std::size_t i = std::max(run.first, begin); i < std::min(run.first + run.count, begin + into.size()); ++i)
      into[i - begin] = whole[run.whole_first + i - run.first];
  });
}

template <class T>
void ModelSlice<T>::clear_unreal(std::span<T> parameters) const {
  for (const Step& step : steps_) {
    if (step.cut != Cut::inputs) continue;
    const std::size_t bias = step.layer->tensors().back().count;
    for (std::size_t local = 0; local < step.parts; ++local)
      if (parts_[local] != 0)
        std::ranges::fill(parameters.subspan(step.first + local * step.count, step.count).last(bias), T{0});
  }
}

template class ModelSlice<float>;
template class ModelSlice<double>;

} // namespace ps
