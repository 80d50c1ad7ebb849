#include "pregel/detail/graph/input/edge_blocks.hpp"

#include "core/detail/threads/memory_budget.hpp"

namespace pregel {

EdgeBlocks::EdgeBlocks(bool weighted) : weighted_(weighted) {}
EdgeBlocks& EdgeBlocks::operator=(EdgeBlocks&& other) noexcept = default;
EdgeBlocks::~EdgeBlocks() = default;

void EdgeBlocks::splice(EdgeBlocks&& other) {
  for (Block& block : other.blocks_) blocks_.push_back(std::move(block));
  size_ += std::exchange(other.size_, 0);
  largest_id_ = std::max(largest_id_, other.largest_id_);
  other.blocks_.clear();
}

// Stores the edges as if ids were short and weights floats, in loops without branches; if they were not, does it again
// one by one.
void EdgeBlocks::append(std::span<const Edge> edges, std::span<const double> weights) {
  if (!blocks_.empty() && blocks_.back().count + edges.size() <= kEdgesPerBlock && blocks_.back().upper.size() == 0) {
    Block& block = blocks_.back();
    bool fit = block.doubles.size() == 0;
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

EdgeBlocks EdgeBlocks::copy() const {
  core::ThreadTeam alone(1);
  return copy(alone);
}

EdgeBlocks EdgeBlocks::copy(core::ThreadTeam& team) const {
  EdgeBlocks copied(weighted_);
  copied.blocks_.resize(blocks_.size());
  copied.size_ = size_;
  copied.largest_id_ = largest_id_;
  team.for_blocks(blocks_.size(), 1, [&](int, std::size_t b, std::size_t) {
    const Block& from = blocks_[b];
    const auto copy_of = [&]<class T>(const core::HugeArray<T>& array) {
      if (array.size() == 0) return core::HugeArray<T>();
      core::HugeArray<T> to(array.size());
      std::copy_n(array.data(), from.count, to.data());
      return to;
    };
    copied.blocks_[b] = {copy_of(from.lower),   copy_of(from.upper), copy_of(from.floats),
                         copy_of(from.doubles), from.first,          from.count};
    end_writing(copied.blocks_[b]);
  });
  return copied;
}

void EdgeBlocks::replace_ids(std::span<const std::uint32_t> ids) {
  constexpr std::size_t kAhead = 48; // edges whose ids are asked for, so that cache misses overlap
  std::uint32_t largest = 0;
  for (Block& block : blocks_) {
    begin_writing(block);
    Halves* const edges = block.lower.data();
    for (std::size_t i = block.first, end = block.count; i < end; ++i) {
      const Halves ahead = edges[std::min(i + kAhead, end - 1)];
      __builtin_prefetch(&ids[ahead.source], 0, 2);
      __builtin_prefetch(&ids[ahead.target], 0, 2);
      edges[i] = {ids[edges[i].source], ids[edges[i].target]};
      largest = std::max({largest, edges[i].source, edges[i].target});
    }
    end_writing(block);
  }
  largest_id_ = largest;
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

void EdgeBlocks::begin_writing(Block& block) {
  for (core::HugeArray<Halves>* const halves : {&block.lower, &block.upper}) {
    if (!core::detail::hold_block(halves->data())) continue;
    core::HugeArray<Halves> in_memory(halves->size());
    std::copy_n(halves->data(), block.count, in_memory.data());
    *halves = std::move(in_memory);
  }
}

void EdgeBlocks::end_writing(const Block& block) {
  if (block.count != kEdgesPerBlock) return;
  core::detail::allow_on_disk(block.lower);
  core::detail::allow_on_disk(block.upper);
  core::detail::allow_on_disk(block.floats);
  core::detail::allow_on_disk(block.doubles);
}

void EdgeBlocks::add_block() {
  if (!blocks_.empty()) end_writing(blocks_.back());
  Block block;
  block.lower = core::HugeArray<Halves>(kEdgesPerBlock);
  if (weighted_) block.floats = core::HugeArray<float>(kEdgesPerBlock);
  blocks_.push_back(std::move(block));
}

} // namespace pregel
