// Each listed id goes to a rank that its value chooses, and that rank is asked about each distinct end.
#include "listed_ids.hpp"

#include <algorithm>
#include <array>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "pregel/detail/graph/input/id_index.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {
namespace {

/// Ascending. Local.
std::vector<std::uint64_t> distinct_ends(const EdgeBlocks& edges, std::initializer_list<GlobalId Edge::*> ends,
                                         core::ThreadTeam& team) {
  IdIndex index(edges.largest_id(), ends.size() * edges.size());
  for (GlobalId Edge::*const end : ends) {
    const auto copy_ids = [&](std::size_t next, std::size_t last, std::uint64_t* ids) {
      constexpr std::size_t kAtATime = 1024;
      std::array<GlobalId, kAtATime> sources, targets; // NOLINT(*-member-init), as the next
      std::array<double, kAtATime> weights;            // NOLINT(*-member-init)
      for (std::size_t count = 0; next < last; next += count) {
        count = edges.peek(next, std::min(kAtATime, last - next), sources.data(), targets.data(), weights.data());
        const std::span<const GlobalId> found = std::span(end == &Edge::source ? sources : targets).first(count);
        ids = std::ranges::transform(found, ids, [](GlobalId id) { return number(id); }).out;
      }
    };
    index.insert_on_threads(edges.size(), copy_ids, team);
  }
  return index.finish(team);
}

/// Those of `asked` that no rank has `listed`. Collective.
template <class Id>
std::vector<std::uint64_t> unlisted_among(const core::Communicator& comm, std::span<const Id> listed,
                                          std::span<const std::uint64_t> asked, core::ThreadTeam& team) {
  const auto keeper_of = [ranks = static_cast<std::uint64_t>(comm.size())](std::uint64_t id) {
    return ranks == 1 ? 0 : core::mix64(id >> 10U) % ranks; // near ids share the words of a bitmap
  };
  const auto listed_at = [&](std::size_t i) { return static_cast<std::uint64_t>(listed[i]); };
  ItemExchange exchange(comm);
  Requests requests(exchange, listed.size(), [&](std::size_t i) { return keeper_of(listed_at(i)); });
  const std::span<const std::uint64_t> kept = requests.send(listed_at);
  const IdIndex index = core::agree(comm, [&] {
    IdIndex made(kept.empty() ? 0 : std::ranges::max(kept), kept.size());
    const auto copy_ids = [&](std::size_t begin, std::size_t end, std::uint64_t* ids) {
      std::ranges::copy(kept.subspan(begin, end - begin), ids);
    };
    made.insert_on_threads(kept.size(), copy_ids, team);
    (void)made.finish(team);
    return made;
  });

  requests.address(asked.size(), [&](std::size_t i) { return keeper_of(asked[i]); });
  const std::span<const std::uint64_t> questions = requests.send([&](std::size_t i) { return asked[i]; });
  constexpr std::uint32_t kAbsent = ~std::uint32_t{0};
  core::UntouchedVector<std::uint32_t> ordinals(questions.size());
  team.for_blocks(questions.size(), std::size_t{1} << 14, [&](int, std::size_t begin, std::size_t end) {
    index.find_all(questions.subspan(begin, end - begin), kAbsent, ordinals.data() + begin);
  });
  std::vector<std::uint64_t> unlisted;
  requests.reply([&](std::size_t j) { return std::uint8_t{ordinals[j] == kAbsent}; },
                 [&](std::size_t i, std::uint8_t is_absent) {
                   if (is_absent != 0) unlisted.push_back(asked[i]);
                 });
  return unlisted;
}

} // namespace

std::vector<std::uint64_t> unlisted_endpoints(const core::Communicator& comm, std::span<const GlobalId> vertices,
                                              const EdgeBlocks& edges, core::ThreadTeam& team) {
  const auto ends = core::agree(comm, [&] { return distinct_ends(edges, {&Edge::source, &Edge::target}, team); });
  return unlisted_among(comm, vertices, ends, team);
}

bool ends_overlap(const core::Communicator& comm, const EdgeBlocks& edges, core::ThreadTeam& team) {
  const auto sources = core::agree(comm, [&] { return distinct_ends(edges, {&Edge::source}, team); });
  const auto targets = core::agree(comm, [&] { return distinct_ends(edges, {&Edge::target}, team); });
  const bool overlap = unlisted_among<std::uint64_t>(comm, sources, targets, team).size() < targets.size();
  return core::all_reduce_value(comm, overlap ? 1 : 0, core::Reduce::max) != 0;
}

} // namespace pregel
