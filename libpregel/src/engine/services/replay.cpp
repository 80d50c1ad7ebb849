#include "replay.hpp"

#include <algorithm>
#include <utility>

#include "core/detail/threads/batches.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "engine/numbers_where.hpp"
#include "exchange/moving_rows.hpp"
#include "exchange/route_exchange.hpp"
#include "graph/cells.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// How many of the ascending `places` are before each of the `offsets`.
std::vector<std::size_t> offsets_among(std::span<const std::uint32_t> places, std::vector<std::size_t> offsets) {
  for (std::size_t& offset : offsets)
    offset = static_cast<std::size_t>(std::ranges::lower_bound(places, offset) - places.begin());
  return offsets;
}

std::span<const GlobalId> ids_in(const Table& table) {
  return table.rows() == 0 ? std::span<const GlobalId>() : cells_of<GlobalId>(table, "id");
}

} // namespace

/// The graph's exchange for some of its mirrors. Members are collective.
class Replay::PartialExchange {
 public:
  /// `wanted`: 1 or 0 for each mirror of this rank.
  PartialExchange(const DistributedGraph& graph, std::span<const std::uint8_t> wanted, std::size_t message_bytes) {
    const ExchangePlan& whole = graph.plan;
    std::vector<std::size_t> counts;
    for (std::size_t p = 0; p + 1 < whole.receive_offsets.size(); ++p)
      counts.push_back(whole.receive_offsets[p + 1] - whole.receive_offsets[p]);
    core::ExchangeCounts requests;
    requests.update(*graph.comm, counts);
    core::UntouchedVector<std::uint8_t> asked(requests.receive_total);
    core::all_to_all_varying(*graph.comm, wanted.data(), asked.data(), requests);

    plan_.send_offsets = {0};
    plan_.send_vertices.reserve(asked.size());
    for (std::size_t p = 0; p < counts.size(); ++p) {
      const std::size_t first = whole.send_offsets[p];
      for (const std::uint32_t i : places_of_ones(std::span(asked).subspan(first, requests.receive_counts[p])))
        plan_.send_vertices.push_back(whole.send_vertices[first + i]);
      plan_.send_offsets.push_back(plan_.send_vertices.size());
    }
    const core::UntouchedVector<std::uint32_t> mirrors = places_of_ones(wanted);
    plan_.receive_offsets = offsets_among(mirrors, whole.receive_offsets);
    slots_.resize(mirrors.size());
    std::ranges::transform(mirrors, slots_.begin(),
                           [first = graph.local_count](std::uint32_t i) { return LocalId{first + i}; });
    plan_.fits_int = whole.fits_int;
    plan_.mirrors_everywhere = core::all_reduce_value<std::uint64_t>(*graph.comm, slots_.size(), core::Reduce::sum);
    hop_.emplace(
        Route{
            *graph.comm, vertices_of(plan_), {plan_.receive_offsets, 0, slots_}, shape_of(plan_), graph.network.get()},
        message_bytes);
  }

  ExchangeVolume exchange(std::byte* slots) { return hop_->exchange({slots, nullptr, true}, slots, nullptr); }

 private:
  static core::UntouchedVector<std::uint32_t> places_of_ones(std::span<const std::uint8_t> marks) {
    return numbers_where(static_cast<std::uint32_t>(marks.size()), [=](std::size_t i) { return marks[i] != 0; });
  }

  ExchangePlan plan_;
  core::UntouchedVector<LocalId> slots_; // ascending
  std::optional<RouteExchange> hop_;
};

bool is_dense(const SavedParts& sent, const SuperstepCounts& totals) noexcept {
  return totals.published == sent.graph.vertex_count && totals.direct == 0 && sent.messages.type.bytes != 0;
}

Replay::Replay(const DistributedGraph& graph, LoggedSupersteps logged) : graph_(graph), logged_(std::move(logged)) {
  plan_moves();
  const Table ids = moves_ ? moves_->vertices.move(logged_.ids) : std::move(logged_.ids);
  logged_.ids = {};
  core::agree(*graph.comm, [&] {
    survivors_ = positions_of(graph, ids_in(ids));
    const auto survivor = [at = survivors_.data()](std::size_t i) { return at[i]; };
    surviving_.resize(graph.local_count);
    core::in_batches(0, survivors_.size(), survivor,
                     [marks = surviving_.data()](std::size_t, std::uint32_t v) { marks[v] = 1; });
    senders_ = numbers_where(static_cast<std::uint32_t>(survivors_.size()),
                             [&](std::size_t i) { return graph.degree(survivor(i)) != 0; });
    std::ranges::transform(senders_, senders_.begin(), survivor);
  });
  lost_ = core::all_reduce_value<std::uint64_t>(*graph.comm, graph.local_count - survivors_.size(), core::Reduce::sum);
}

Replay::~Replay() = default;

/// Sets moves_ unless every rank owns what it has read. Collective.
void Replay::plan_moves() {
  const core::Communicator& comm = *graph_.comm;
  const auto on_all_ranks = [&](bool holds) { return core::all_reduce_value(comm, +holds, core::Reduce::min) == 1; };
  const std::span<const GlobalId> ids = core::agree(comm, [&] { return ids_in(logged_.ids); });
  if (on_all_ranks(ids_in_local_order(graph_, ids) == ids.size())) return;

  std::vector<int> owners(ids.size()), owners_of_senders;
  graph_.partitioner.find_owners(ids, owners.data());
  const auto of_others = [&](std::span<const int> ranks) {
    return ranks.size() - static_cast<std::size_t>(std::ranges::count(ranks, comm.rank()));
  };
  if (on_all_ranks(of_others(owners) == 0)) return;
  core::agree(comm, [&] {
    if (ids.empty()) return;
    for (std::size_t row = 0; const std::uint8_t has_arcs : cells_of<std::uint8_t>(logged_.ids, "has_arcs"))
      if (const int owner = owners[row++]; has_arcs != 0) owners_of_senders.push_back(owner);
  });
  moves_.emplace(Moves{{comm, owners}, {comm, owners_of_senders}, of_others(owners_of_senders)});
}

Table Replay::take_unread_messages() {
  Table read = std::move(logged_.unread);
  return moves_ ? to_owners(graph_, read, "sender") : std::move(read);
}

std::size_t Replay::read_messages() {
  read_.clear();
  read_ = logged_.take_sent(superstep_);
  return core::checkpoint::require_table(read_, "direct").rows();
}

/// By slot: 1 or 0.
std::vector<std::uint8_t> Replay::slots_read_by_lost_vertices() const {
  std::vector<std::uint8_t> is_read(graph_.slot_count());
  const auto mark = [marks = is_read.data()](std::span<const Slot> senders) {
    core::in_batches(
        0, senders.size(), [=](std::size_t a) { return index(senders[a]); },
        [=](std::size_t, std::uint32_t slot) { marks[slot] = 1; });
  };
  const auto mark_rows_from = [&](const Rows<Slot>& rows, std::size_t first) {
    mark(std::span(rows.entries).subspan(rows.start(first)));
  };
  mark(graph_.cut.arcs.entries); // the holder of a piece does not know whether its hub is lost
  const std::optional<std::uint32_t> first_lost = start_of_lost_range(surviving_);
  if (!first_lost) {
    for (const std::uint32_t v : numbers_where(graph_.local_count, [&](std::size_t u) { return surviving_[u] == 0; }))
      mark(graph_.in_arcs.row(v));
  } else if (const ArcSegments& segments = graph_.segments; segments.built()) {
    mark_rows_from(segments.senders, segments.first_tile[segments.segment_of(*first_lost)]);
  } else {
    mark_rows_from(graph_.in_arcs, *first_lost);
  }
  return is_read;
}

/// Brings the logged messages of a dense superstep into the slots of their senders. Collective.
void Replay::add_dense_messages(const SavedParts& sent) {
  const Table& read = core::checkpoint::require_table(read_, "messages");
  const Table moved = moves_ ? moves_->senders.move(read) : Table();
  if (moves_) traffic_ += {moves_->leaving_senders, moves_->leaving_senders * sent.messages.type.bytes};
  core::agree(*graph_.comm, [&] { load_dense(moves_ ? moved : read, senders_, sent); });
}

/// Fills those that lost vertices read, and leaves the others as they are. Collective.
void Replay::fill_mirrors(const SavedParts& sent) {
  if (!to_mirrors_) {
    const auto is_read = core::agree(*graph_.comm, [&] { return slots_read_by_lost_vertices(); });
    const std::span<const std::uint8_t> wanted = std::span(is_read).subspan(graph_.local_count);
    to_mirrors_ = std::make_unique<PartialExchange>(graph_, wanted, sent.messages.type.bytes);
    traffic_.bytes += wanted.size();
  }
  traffic_ += to_mirrors_->exchange(sent.messages.first);
}

/// Collective.
void Replay::restore_survivors(const SavedParts& run) {
  to_mirrors_.reset();
  const Table vertices = moves_ ? moves_->vertices.move(logged_.vertices) : std::move(logged_.vertices);
  core::agree(*graph_.comm, [&] { load_logged(vertices, survivors_, run); });
}

bool Replay::add_messages(const SavedParts& sent, bool dense) {
  ++superstep_;
  if (dense && !finished()) { // else all vertices will read these messages
    if (lost_ == 0 && !graph_.cut.any()) return true;
    add_dense_messages(sent);
    fill_mirrors(sent);
    return true;
  }
  if (dense) {
    add_dense_messages(sent);
  } else {
    const Table& read = core::checkpoint::require_table(read_, "messages");
    const Table& direct = core::checkpoint::require_table(read_, "direct");
    const Table moved = moves_ ? to_owners(graph_, read, "sender") : Table();
    core::agree(*graph_.comm, [&] { add_sent(moves_ ? moved : read, direct, sent); });
  }
  if (finished()) restore_survivors(sent);
  return false;
}

} // namespace pregel
