#include "pregel/input/edge_blocks.hpp"

namespace pregel {

// Stores the edges as if ids were short and weights floats, in loops without branches; if they were not, does it again
// one by one.
void EdgeBlocks::append(std::span<const Edge> edges, std::span<const double> weights) {
  if (!blocks_.empty() && blocks_.back().count + edges.size() <= kEdgesPerBlock) {
    Block& block = blocks_.back();
    bool fit = block.upper.size() == 0 && block.doubles.size() == 0;
    std::uint64_t high_bits = 0;
    std::uint32_t largest = 0;
    Halves* const lower = block.lower.data() + block.count;
    for (std::size_t i = 0; i < edges.size(); ++i) {
      const std::uint64_t source = number(edges[i].source), target = number(edges[i].target);
      high_bits |= (source | target) >> 32;
      lower[i] = {static_cast<std::uint32_t>(source), static_cast<std::uint32_t>(target)};
      largest = std::max(largest, std::max(lower[i].source, lower[i].target));
    }
    if (fit && weighted_) {
      float* const floats = block.floats.data() + block.count;
      std::size_t rounded = 0;
      for (std::size_t i = 0; i < edges.size(); ++i) {
        floats[i] = static_cast<float>(weights[i]);
        rounded += floats[i] != weights[i] ? 1U : 0U;
      }
      fit = rounded == 0;
    }
    if (fit && high_bits == 0) {
      largest_id_ = std::max<std::uint64_t>(largest_id_, largest);
      block.count += edges.size();
      size_ += edges.size();
      return;
    }
  }
  for (std::size_t i = 0; i < edges.size(); ++i) append(edges[i], weighted_ ? weights[i] : 1.0);
}

std::size_t EdgeBlocks::consume(std::size_t most, GlobalId* sources, GlobalId* targets, double* weights) {
  const std::size_t count = peek(0, most, sources, targets, weights);
  drop(count);
  return count;
}

std::size_t EdgeBlocks::peek(std::size_t skipped, std::size_t most, GlobalId* sources, GlobalId* targets,
                             double* weights) const {
  auto found = blocks_.begin();
  for (; found != blocks_.end() && skipped >= found->count - found->first; ++found)
    skipped -= found->count - found->first;
  if (found == blocks_.end()) return 0;
  const Block& block = *found;
  const std::size_t first = block.first + skipped, count = std::min(most, block.count - first);
  const Halves* const lower = block.lower.data() + first;
  for (std::size_t i = 0; i < count; ++i) {
    sources[i] = GlobalId{lower[i].source};
    targets[i] = GlobalId{lower[i].target};
  }
  for (std::size_t i = 0; block.upper.size() != 0 && i < count; ++i) {
    const Edge edge = block.edge(first + i);
    sources[i] = edge.source;
    targets[i] = edge.target;
  }
  if (block.floats.size() != 0) std::copy_n(block.floats.data() + first, count, weights);
  if (block.doubles.size() != 0) std::copy_n(block.doubles.data() + first, count, weights);
  return count;
}

void EdgeBlocks::drop(std::size_t count) {
  size_ -= count;
  for (; !blocks_.empty() && count >= blocks_.front().count - blocks_.front().first; blocks_.pop_front())
    count -= blocks_.front().count - blocks_.front().first;
  if (count != 0) blocks_.front().first += count;
}

void EdgeBlocks::store_upper(Block& block, std::size_t i, std::uint64_t source, std::uint64_t target) {
  if (block.upper.size() == 0) {
    block.upper = core::HugeArray<Halves>(kEdgesPerBlock);
    std::fill_n(block.upper.data(), block.count, Halves{});
  }
  block.upper[i] = {static_cast<std::uint32_t>(source >> 32), static_cast<std::uint32_t>(target >> 32)};
}

void EdgeBlocks::widen_weights(Block& block) {
  block.doubles = core::HugeArray<double>(kEdgesPerBlock);
  std::copy_n(block.floats.data(), block.count, block.doubles.data());
  block.floats = {};
}

void EdgeBlocks::add_block() {
  Block block;
  block.lower = core::HugeArray<Halves>(kEdgesPerBlock);
  if (weighted_) block.floats = core::HugeArray<float>(kEdgesPerBlock);
  blocks_.push_back(std::move(block));
}

} // namespace pregel
