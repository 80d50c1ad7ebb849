#include "pregel/engine/saved_run.hpp"

#include <array>
#include <cstring>
#include <functional>
#include <optional>
#include <vector>

#include "algorithms/deliver.hpp"
#include "checkpoint/cells.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

using core::checkpoint::Table;

/// std::memcpy() without a call for the commonest size.
void copy_cell(std::byte* to, const std::byte* from, std::size_t bytes) {
  if (bytes == 8)
    std::memcpy(to, from, 8);
  else
    std::memcpy(to, from, bytes);
}

/// Adds a column of `rows` rows, row i of which is element position(i).
template <class Position>
void add_column(Table& table, const char* name, const ElementArray& elements, std::size_t rows, Position&& position) {
  core::checkpoint::Column column{name, elements.type, false, {}, {}};
  const std::size_t bytes = elements.type.bytes;
  if (elements.write) {
    column.type = core::checkpoint::element_type<std::uint8_t>();
    column.is_list = true;
    for (std::size_t i = 0; i < rows; ++i) {
      const std::string cell = elements.write(elements.at(position(i)));
      const auto* const first = reinterpret_cast<const std::byte*>(cell.data());
      column.data.insert(column.data.end(), first, first + cell.size());
      column.counts.push_back(cell.size());
    }
  } else if (bytes != 0) {
    column.data.resize(rows * bytes);
    for (std::size_t i = 0; i < rows; ++i) copy_cell(&column.data[i * bytes], elements.at(position(i)), bytes);
  } else {
    return;
  }
  table.add_column(std::move(column));
}

/// Puts row i of such a column into element position(i).
template <class Position>
void read_column(const Table& table, const char* name, const ElementArray& elements, Position&& position) {
  if (elements.read) {
    const std::span<const std::uint64_t> counts = table.counts(name);
    const std::span<const std::uint8_t> bytes = table.column<std::uint8_t>(name);
    const char* next = reinterpret_cast<const char*>(bytes.data());
    for (std::size_t i = 0; i < counts.size(); next += counts[i++])
      elements.read(std::string(next, counts[i]), elements.at(position(i)));
  } else if (const std::size_t bytes = elements.type.bytes; bytes != 0) {
    const std::byte* const cells = column_of(table, name, elements.type).data.data();
    const ElementArray own = elements; // a write of bytes could change any other
    for (std::size_t i = 0, rows = table.rows(); i < rows; ++i)
      copy_cell(own.at(position(i)), cells + i * bytes, bytes);
  }
}

/// The positions in a list.
auto each_of(const std::vector<std::uint32_t>& positions) {
  return [first = positions.data()](std::size_t i) { return std::size_t{first[i]}; };
}

/// The local vertices that a column of ids names.
std::vector<std::uint32_t> positions_of(const DistributedGraph& graph, std::span<const GlobalId> ids) {
  std::vector<std::uint32_t> positions;
  positions.reserve(ids.size());
  for_each_local(graph, ids, std::identity(), [&](GlobalId, std::uint32_t v) { positions.push_back(v); });
  return positions;
}

Table table_of_values(const DistributedGraph& graph, const ElementArray& values) {
  Table vertices("vertices", graph.local_count);
  vertices.add<GlobalId>("id", std::span<const GlobalId>(graph.slot_ids.data(), graph.local_count));
  add_column(vertices, "value", values, graph.local_count, std::identity());
  return vertices;
}

/// Returns the vertices of the rows.
std::vector<std::uint32_t> read_values(const Table& vertices, const DistributedGraph& graph,
                                       const ElementArray& values) {
  if (vertices.rows() != graph.local_count)
    throw GraphError("the checkpoint has " + std::to_string(vertices.rows()) + " of this rank's " +
                     std::to_string(graph.local_count) + " vertices");
  std::vector<std::uint32_t> at = positions_of(graph, cells_of<GlobalId>(vertices, "id"));
  read_column(vertices, "value", values, each_of(at));
  return at;
}

Table save_vertices(const SavedParts& run) {
  const std::size_t count = run.graph.local_count;
  Table vertices = table_of_values(run.graph, run.values);
  if (run.active != nullptr) {
    std::vector<std::uint8_t> active(count);
    for (std::uint32_t v = 0; v < count; ++v) active[v] = run.active->contains(v) ? 1 : 0;
    vertices.add<std::uint8_t>("active", active);
    vertices.add<std::uint32_t>("last_computed", run.last_computed);
  }
  return vertices;
}

Table save_messages(const SavedParts& run) {
  std::vector<std::uint32_t> published;
  std::vector<GlobalId> senders;
  published.reserve(run.graph.local_count);
  senders.reserve(run.graph.local_count);
  for (std::uint32_t v = 0; v < run.graph.local_count; ++v) {
    if (!run.all_published && !run.published.contains(v)) continue;
    published.push_back(v);
    senders.push_back(run.graph.slot_ids[v]);
  }
  Table messages("messages", published.size());
  messages.add<GlobalId>("sender", senders);
  add_column(messages, "message", run.messages, published.size(), each_of(published));
  return messages;
}

Table save_direct(const SavedParts& run) {
  const DirectElements& direct = run.direct;
  std::vector<GlobalId> targets, senders;
  for (std::size_t i = 0; i < direct.count; ++i) {
    targets.push_back(run.graph.id_of(*reinterpret_cast<const LocalId*>(direct.targets.at(i))));
    senders.push_back(*reinterpret_cast<const GlobalId*>(direct.senders.at(i)));
  }
  Table table("direct", direct.count);
  table.add<GlobalId>("target", targets);
  table.add<GlobalId>("sender", senders);
  add_column(table, "message", direct.messages, direct.count, std::identity());
  return table;
}

/// `at`: the vertices of the rows.
void add_activity(const Table& vertices, const std::vector<std::uint32_t>& at, const SavedParts& run) {
  if (run.active == nullptr) return;
  const std::span<const std::uint8_t> active = cells_of<std::uint8_t>(vertices, "active");
  const std::span<const std::uint32_t> last_computed = cells_of<std::uint32_t>(vertices, "last_computed");
  for (std::size_t i = 0; i < at.size(); ++i) {
    if (active[i] != 0) run.active->insert(at[i]);
    run.last_computed[at[i]] = last_computed[i];
  }
}

/// `at`: the senders, none of which has published yet.
void add_messages(const Table& messages, const SavedParts& run, const std::vector<std::uint32_t>& at) {
  if (messages.rows() != at.size()) throw GraphError("the log has other numbers of vertices and messages");
  if (run.published.count() + at.size() == run.graph.local_count) {
    run.published.clear();
    run.published.insert_range(0, run.graph.local_count);
  } else {
    for (const std::uint32_t v : at) run.published.insert(v);
  }
  read_column(messages, "message", run.messages, each_of(at));
}
void add_messages(const Table& messages, const SavedParts& run) {
  add_messages(messages, run, positions_of(run.graph, cells_of<GlobalId>(messages, "sender")));
}

void load_direct(const Table& table, const SavedParts& run,
                 const std::function<DirectElements(std::size_t)>& make_room) {
  const std::vector<std::uint32_t> targets = positions_of(run.graph, cells_of<GlobalId>(table, "target"));
  const std::span<const GlobalId> senders = cells_of<GlobalId>(table, "sender");
  const DirectElements direct = make_room(table.rows());
  for (std::size_t i = 0; i < table.rows(); ++i) {
    *reinterpret_cast<LocalId*>(direct.targets.at(i)) = LocalId{targets[i]};
    *reinterpret_cast<GlobalId*>(direct.senders.at(i)) = senders[i];
  }
  read_column(table, "message", direct.messages, std::identity());
}

std::array<std::pair<const char*, const ElementArray*>, 3> columns_of(const DirectElements& direct) {
  return {{{"target", &direct.targets}, {"sender", &direct.senders}, {"message", &direct.messages}}};
}

} // namespace

core::checkpoint::Part save_values(const DistributedGraph& graph, const ElementArray& values) {
  core::checkpoint::Part part;
  part.push_back(table_of_values(graph, values));
  part.emplace_back("messages", 0).add<GlobalId>("sender", {});
  part.emplace_back("direct", 0).add<GlobalId>("target", {});
  return part;
}

void load_values(const core::checkpoint::Part& part, const DistributedGraph& graph, const ElementArray& values) {
  (void)read_values(core::checkpoint::require_table(part, "vertices"), graph, values);
}

core::checkpoint::Part save_run(const SavedParts& run) {
  core::checkpoint::Part part;
  part.push_back(save_vertices(run));
  part.push_back(save_messages(run));
  part.push_back(save_direct(run));
  return part;
}

void load_run(const core::checkpoint::Part& part, const SavedParts& run,
              const std::function<DirectElements(std::size_t)>& make_room) {
  if (run.active != nullptr) run.active->clear();
  run.published.clear();
  const Table& vertices = core::checkpoint::require_table(part, "vertices");
  add_activity(vertices, read_values(vertices, run.graph, run.values), run);
  add_messages(core::checkpoint::require_table(part, "messages"), run);
  load_direct(core::checkpoint::require_table(part, "direct"), run, make_room);
}

core::checkpoint::Part save_sent(const SavedParts& sent) {
  core::checkpoint::Part part;
  part.push_back(save_vertices(sent));
  const std::size_t vertices = sent.graph.local_count;
  if (vertices != 0 && sent.published.count() == vertices && sent.messages.type.bytes != 0)
    add_column(part.emplace_back("messages", vertices), "message", sent.messages, vertices, std::identity());
  else
    part.push_back(save_messages(sent));
  Table& direct = part.emplace_back("direct", sent.direct.count);
  for (const auto& [name, elements] : columns_of(sent.direct))
    if (direct.rows() != 0) add_column(direct, name, *elements, direct.rows(), std::identity());
  return part;
}

void add_sent(const core::checkpoint::Part& logged, const SavedParts& sent,
              const std::vector<std::uint32_t>& surviving) {
  const Table& messages = core::checkpoint::require_table(logged, "messages");
  if (messages.rows() != 0)
    messages.has("sender") ? add_messages(messages, sent) : add_messages(messages, sent, surviving);
  const Table& direct = core::checkpoint::require_table(logged, "direct");
  const auto at_the_end = [&](std::size_t row) { return sent.direct.count - direct.rows() + row; };
  for (const auto& [name, elements] : columns_of(sent.direct))
    if (direct.rows() != 0) read_column(direct, name, *elements, at_the_end);
  const Table* const vertices = core::checkpoint::find_table(logged, "vertices");
  if (vertices == nullptr || vertices->rows() == 0) return;
  read_column(*vertices, "value", sent.values, each_of(surviving));
  add_activity(*vertices, surviving, sent);
}

std::vector<std::uint32_t> vertices_in(const core::checkpoint::Part& part, const DistributedGraph& graph) {
  const Table& vertices = core::checkpoint::require_table(part, "vertices");
  return vertices.rows() == 0 ? std::vector<std::uint32_t>() : positions_of(graph, cells_of<GlobalId>(vertices, "id"));
}

} // namespace pregel
