#include "route.hpp"

#include <algorithm>
#include <array>

#include "core/mpi/collectives.hpp"
#include "core/mpi/combined_reduction.hpp"
#include "network.hpp"

namespace pregel {

RouteShape measure_shape(const DistributedGraph& graph, std::span<const std::size_t> send_offsets,
                         std::span<const std::size_t> receive_offsets) {
  const core::Communicator& comm = *graph.comm;
  const SlotLists sent{send_offsets};
  const SlotLists received{receive_offsets};
  std::int64_t targets = 0;
  std::int64_t remote_targets = 0;
  std::int64_t remote_sources = 0;
  std::size_t longest = 0;
  for (std::size_t peer = 0; peer + 1 < send_offsets.size(); ++peer) {
    if (peer == static_cast<std::size_t>(comm.rank())) continue;
    targets += sent.length(peer) != 0 ? 1 : 0;
    longest = std::max(longest, sent.length(peer));
    if (!graph.network->is_remote[peer]) continue;
    remote_targets += sent.length(peer) != 0 ? 1 : 0;
    remote_sources += received.length(peer) != 0 ? 1 : 0;
  }
  const auto to_word = [](std::size_t count) { return static_cast<std::int64_t>(count); };
  std::array sums{to_word(send_offsets.back()), targets};
  std::array maxima{to_word(std::max(send_offsets.back(), receive_offsets.back())),
                    std::max(remote_targets, remote_sources), to_word(longest)};
  core::detail::reduce_together(comm, sums, maxima);

  const auto to_count = [](std::int64_t word) { return static_cast<std::size_t>(word); };
  const auto [values, pairs] = sums;
  const auto [most_values, most_peers, longest_list] = maxima;
  return {to_count(values), to_count(most_values) <= core::count_limit(),
          RouteShape::Neighbours{to_count(pairs), to_count(most_peers), to_count(longest_list)}};
}

} // namespace pregel
