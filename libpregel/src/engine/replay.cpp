#include "replay.hpp"

#include <algorithm>
#include <utility>

#include "checkpoint/cells.hpp"
#include "checkpoint/moving_rows.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/threads/batches.hpp"
#include "exchange/hop.hpp"
#include "graph/build_steps.hpp"
#include "numbers_where.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// Brings messages from the arrays of other ranks into some of this rank's slots. Members are collective.
class Replay::Feed {
 public:
  /// For the slots `wanted`, from the ranks and rows of their origins. Adds to the traffic of `replay`.
  Feed(Replay& replay, std::span<const std::uint32_t> wanted, std::size_t message_bytes) : traffic_(replay.traffic_) {
    const core::Communicator& comm = *replay.graph_.comm;
    const auto origin = [wanted, origins = replay.origins_.data()](std::size_t i) { return origins[wanted[i]]; };
    std::vector<std::size_t> counts(static_cast<std::size_t>(comm.size()));
    core::in_batches(0, wanted.size(), origin, [&](std::size_t, Origin of) { ++counts[of.rank]; });
    core::ExchangeCounts requests;
    requests.update(comm, counts);
    plan_.receive_offsets = requests.send_offsets;
    plan_.receive_offsets.push_back(wanted.size());

    std::vector<std::size_t> next = requests.send_offsets;
    core::UntouchedVector<LocalId> rows(wanted.size());
    slots_.resize(wanted.size());
    core::in_batches(
        0, wanted.size(), origin, [&](Origin of) { return std::pair(next[of.rank]++, of.row); },
        [&](std::size_t i, std::pair<std::size_t, std::uint32_t> place_and_row) {
          slots_[place_and_row.first] = wanted[i];
          rows[place_and_row.first] = LocalId{place_and_row.second};
        });
    plan_.send_vertices.resize(requests.receive_total);
    core::all_to_all_varying(comm, rows.data(), plan_.send_vertices.data(), requests);
    traffic_.bytes += (wanted.size() - counts[static_cast<std::size_t>(comm.rank())]) * sizeof(LocalId);
    take_requests(requests, plan_);
    hop_.emplace(Route{comm, plan_, 0, slots_, replay.graph_.network.get()}, message_bytes);
  }

  /// `rows`: the messages that this rank has as a source.
  void deliver(const std::byte* rows, std::byte* slots) { traffic_ += hop_->exchange(rows, nullptr, slots, nullptr); }

 private:
  ExchangeVolume& traffic_;
  ExchangePlan plan_;
  core::UntouchedVector<std::uint32_t> slots_; // in the order in which their messages arrive
  std::optional<Hop> hop_;
};

bool is_dense(const SavedParts& sent, const SuperstepCounts& totals) noexcept {
  return totals.published == sent.graph.vertex_count && totals.direct == 0 && sent.messages.type.bytes != 0;
}

Replay::Replay(const DistributedGraph& graph, LoggedSupersteps logged) : graph_(graph), logged_(std::move(logged)) {
  const core::Communicator& comm = *graph.comm;
  const auto rank = static_cast<std::uint32_t>(comm.rank());
  core::UntouchedVector<int> owners(logged_.ids.rows());
  core::agree(comm, [&] {
    if (owners.empty()) return;
    graph.partitioner.find_owners(cells_of<GlobalId>(logged_.ids, "id"), owners.data());
    core::checkpoint::Column column{"origin", core::checkpoint::element_type<Origin>(), false, {}, {}};
    column.data.resize(owners.size() * sizeof(Origin));
    auto* origin = reinterpret_cast<Origin*>(column.data.data());
    std::uint32_t row = 0;
    for (const std::uint8_t has_arcs : cells_of<std::uint8_t>(logged_.ids, "has_arcs"))
      *origin++ = {false, rank, std::exchange(row, row + has_arcs)};
    logged_senders_ = row;
    logged_.ids.add_column(std::move(column));
  });
  const bool moves = std::ranges::count(owners, comm.rank()) != std::ssize(owners);
  if (core::all_reduce_value(comm, moves ? 1 : 0, core::Reduce::max) == 1) redistribution_.emplace(comm, owners);

  const Table ids = to_owners_of_ids(std::move(logged_.ids));
  core::agree(comm, [&] {
    surviving_.resize(graph.local_count);
    origins_.resize(graph.slot_count());
    for (std::uint32_t v = 0; v < graph.local_count; ++v) origins_[v] = {true, rank, v};
    if (ids.rows() == 0) return;
    survivors_ = positions_of(graph, cells_of<GlobalId>(ids, "id"));
    core::in_batches(
        0, survivors_.size(),
        [at = survivors_.data(), of = cells_of<Origin>(ids, "origin")](std::size_t i) {
          return std::pair(at[i], of[i]);
        },
        [marks = surviving_.data(), origins = origins_.data()](std::size_t, std::pair<std::uint32_t, Origin> survivor) {
          marks[survivor.first] = 1;
          origins[survivor.first] = survivor.second;
        });
  });
}

Replay::~Replay() = default;

/// For a table with a row for each of the logged ids. Collective.
Table Replay::to_owners_of_ids(Table rows) const {
  return redistribution_ ? redistribution_->move(rows) : std::move(rows);
}

const Table& Replay::logged_table(const char* name) const {
  return core::checkpoint::require_table(logged_.supersteps[superstep_], name);
}

std::span<const std::int64_t> Replay::barrier_words() const {
  return cells_of<std::int64_t>(logged_table("barrier"), "word");
}

std::size_t Replay::direct_messages() const {
  return logged_table("direct").rows();
}

/// This rank's logged messages of a dense superstep. Collective.
const std::byte* Replay::dense_messages(const SavedParts& sent) const {
  return core::agree(*graph_.comm, [&]() -> const std::byte* {
    const Table& messages = logged_table("messages");
    if (messages.rows() != logged_senders_) throw GraphError("the log has other numbers of vertices and messages");
    return messages.rows() == 0 ? nullptr : column_of(messages, "message", sent.messages.type).data.data();
  });
}

/// By slot: 1 or 0.
std::vector<std::uint8_t> Replay::slots_read_by_lost_vertices() const {
  std::vector<std::uint8_t> is_read(graph_.slot_count());
  const auto mark = [marks = is_read.data()](std::span<const Slot> senders) {
    core::in_batches(
        0, senders.size(), [=](std::size_t a) { return index(senders[a]); },
        [=](std::size_t, std::uint32_t slot) { marks[slot] = 1; });
  };
  mark(graph_.cut.arcs.entries); // the holder of a piece does not know whether its hub is lost
  if (segments_ != nullptr) {
    mark(segments_->senders.entries);
  } else {
    for (const std::uint32_t v : numbers_where(graph_.local_count, [&](std::size_t u) { return surviving_[u] == 0; }))
      mark(graph_.in_arcs.row(v));
  }
  return is_read;
}

/// Fills the slots that lost vertices read, and leaves all others as they are. Collective.
void Replay::feed_lost_vertices(const SavedParts& sent) {
  if (!from_logs_) {
    const auto is_read = core::agree(*graph_.comm, [&] { return slots_read_by_lost_vertices(); });
    VertexSet unused;
    traffic_ +=
        BoundaryExchange(graph_, sizeof(Origin)).exchange(reinterpret_cast<std::byte*>(origins_.data()), unused, true);
    const auto is_logged = [&](std::size_t s) { return (is_read[s] & ~origins_[s].is_lost) != 0; };
    const auto is_lost_mirror = [&](std::size_t s) {
      return s >= graph_.local_count && (is_read[s] & origins_[s].is_lost) != 0;
    };
    const std::size_t bytes = sent.messages.type.bytes;
    from_logs_ = std::make_unique<Feed>(*this, numbers_where(graph_.slot_count(), is_logged), bytes);
    from_lost_vertices_ = std::make_unique<Feed>(*this, numbers_where(graph_.slot_count(), is_lost_mirror), bytes);
  }
  from_logs_->deliver(dense_messages(sent), sent.messages.first);
  from_lost_vertices_->deliver(sent.messages.first, sent.messages.first);
}

/// Brings the logged messages of a dense superstep to the owners of their senders. Collective.
void Replay::feed_owners(const SavedParts& sent) {
  const auto is_logged = [&](std::size_t v) { return (surviving_[v] != 0) & (graph_.out_degrees[v] != 0); };
  Feed feed(*this, numbers_where(graph_.local_count, is_logged), sent.messages.type.bytes);
  feed.deliver(dense_messages(sent), sent.messages.first);
}

bool Replay::add_messages(const SavedParts& sent, bool dense) {
  const core::Communicator& comm = *graph_.comm;
  const bool last = superstep_ + 1 == logged_.supersteps.size(); // all vertices will read its messages
  if (dense && !last) {
    feed_lost_vertices(sent);
  } else if (dense) {
    feed_owners(sent);
  } else {
    const Table& read = logged_table("messages");
    const Table moved = redistribution_ ? to_owners(graph_, read, "sender") : Table();
    core::agree(comm, [&] { add_sent(redistribution_ ? moved : read, logged_table("direct"), sent); });
  }
  logged_.supersteps[superstep_++].clear();
  if (last) {
    const Table vertices = to_owners_of_ids(std::move(logged_.vertices));
    core::agree(comm, [&] { load_logged(vertices, survivors_, sent); });
  }
  return dense && !last;
}

} // namespace pregel
