#include "pregel/detail/exchange/boundary_exchange.hpp"

#include <optional>
#include <utility>

#include "core/detail/mpi/request.hpp"
#include "network.hpp"
#include "route_exchange.hpp"

namespace pregel {
namespace {

Route route_from_owners(const DistributedGraph& graph) {
  const Network* const network = graph.network.get();
  if (network != nullptr && network->relay) {
    const ExchangePlan& plan = network->relay->from_owners;
    return {*graph.comm, vertices_of(plan), mirrors_of(plan, 0), network->shape, network};
  }
  return {*graph.comm, vertices_of(graph.plan), mirrors_of(graph.plan, graph.local_count),
          network != nullptr ? network->shape : shape_of(graph.plan), network};
}

} // namespace

struct BoundaryExchange::State {
  enum class Early { none, expected, sent, arrived };

  State(const DistributedGraph& on, std::size_t message_bytes)
      : graph(on),
        relay(on.network && on.network->relay ? &*on.network->relay : nullptr),
        from_owners(route_from_owners(on), message_bytes),
        overlaps(on.network && on.network->overlap && message_bytes != 0) {
    if (overlaps) sent = VertexSet(on.slot_count());
    if (relay == nullptr) return;
    const SlotLists mirrors{relay->within_host.receive_offsets, 0, relay->mirror_slots};
    within_host.emplace(Route{*on.comm, vertices_of(relay->within_host), mirrors, relay->shape_within_host},
                        message_bytes);
    const std::size_t count = relay->from_owners.receive_offsets.back();
    relayed_messages.resize(count * message_bytes);
    relayed = VertexSet(count);
  }

  /// The first hop, of those messages that were not sent early. Collective.
  ExchangeVolume leave_owners(const std::byte* slots, const VertexSet& published, std::byte* to, VertexSet* arrived) {
    const bool all_published = arrived == nullptr;
    if (std::exchange(early, Early::none) != Early::arrived)
      return from_owners.exchange({slots, all_published ? nullptr : &published, all_published}, to, arrived);
    std::vector<std::uint64_t> rest(published.words().begin(), published.words().end());
    for (std::size_t w = 0; w < rest.size(); ++w) rest[w] &= ~sent.words()[w];
    sent.assign(rest);
    from_owners.deliver(to, arrived);
    return early_volume += from_owners.exchange({slots, &sent, all_published}, to, arrived);
  }

  const DistributedGraph& graph;
  const Relay* relay;
  RouteExchange from_owners;
  std::optional<RouteExchange> within_host;
  std::vector<std::byte> relayed_messages;
  VertexSet relayed;
  bool overlaps;
  Early early = Early::none;
  VertexSet sent; // early, and then the rest
  ExchangeVolume early_volume;
};

BoundaryExchange::BoundaryExchange(const DistributedGraph& graph, std::size_t message_bytes)
    : state_(std::make_unique<State>(graph, message_bytes)) {}

BoundaryExchange::~BoundaryExchange() = default;

ExchangeVolume BoundaryExchange::exchange(std::byte* slots, VertexSet& published, bool all_published) {
  State& state = *state_;
  if (state.graph.comm->size() == 1) return {};
  VertexSet* const arrived = all_published ? nullptr : &published;
  if (state.relay == nullptr) return state.leave_owners(slots, published, slots, arrived);
  state.relayed.clear();
  VertexSet* const relayed = all_published ? nullptr : &state.relayed;
  ExchangeVolume volume = state.leave_owners(slots, published, state.relayed_messages.data(), relayed);
  return volume += state.within_host->exchange({state.relayed_messages.data(), relayed}, slots, arrived);
}

void BoundaryExchange::use_threads(core::ThreadTeam& team) noexcept {
  state_->from_owners.use_threads(team);
  if (state_->within_host) state_->within_host->use_threads(team);
}

std::size_t BoundaryExchange::words_for_targets() const noexcept {
  return state_->from_owners.words_for_targets();
}

void BoundaryExchange::note_targets(const VertexSet* published, std::span<std::int64_t> words) {
  state_->from_owners.note_targets(published, words);
}

void BoundaryExchange::restrict_to(std::span<const std::int64_t> words) noexcept {
  state_->from_owners.restrict_to(words);
}

void BoundaryExchange::expect_early() noexcept {
  if (state_->overlaps) state_->early = State::Early::expected;
}

bool BoundaryExchange::sends_early() const noexcept {
  return state_->early == State::Early::expected;
}

void BoundaryExchange::send_early(const std::byte* slots, std::span<const std::uint64_t> published) {
  state_->sent.assign(published);
  state_->early_volume = state_->from_owners.start({slots, &state_->sent, true});
  state_->early = State::Early::sent;
}

void BoundaryExchange::progress() {
  core::progress();
}

void BoundaryExchange::await_early() {
  if (sends_early()) send_early(nullptr, std::vector<std::uint64_t>(state_->sent.words().size()));
  if (std::exchange(state_->early, State::Early::none) != State::Early::sent) return;
  (void)state_->from_owners.wait();
  state_->early = State::Early::arrived;
}

} // namespace pregel
