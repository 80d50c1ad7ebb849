// EdgeBlocks were read block by block in 0.1, when edges were not packed.
#include "pregel/input/edge_blocks.hpp"

namespace pregel {

std::span<const Edge> EdgeBlocks::edges(std::size_t block) const {
  const Block& packed = blocks_[block];
  std::vector<Edge>& copy = packed.unpacked_edges;
  while (copy.size() < packed.count) copy.push_back(packed.edge(copy.size()));
  return std::span(copy).subspan(packed.first);
}

std::span<const double> EdgeBlocks::weights(std::size_t block) const {
  if (!weighted_) return {};
  const Block& packed = blocks_[block];
  std::vector<double>& copy = packed.unpacked_weights;
  while (copy.size() < packed.count) copy.push_back(packed.weight(copy.size()));
  return std::span(copy).subspan(packed.first);
}

void EdgeBlocks::drop_front() {
  size_ -= blocks_.front().count - blocks_.front().first;
  blocks_.pop_front();
}

} // namespace pregel
