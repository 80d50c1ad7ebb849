#include "pregel/engine/saved_run.hpp"

#include <cstring>
#include <functional>
#include <optional>
#include <vector>

#include "checkpoint/cells.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

using core::checkpoint::Table;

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
    for (std::size_t i = 0; i < rows; ++i) std::memcpy(&column.data[i * bytes], elements.at(position(i)), bytes);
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
    const core::checkpoint::Column& column = column_of(table, name, elements.type);
    for (std::size_t i = 0; i < table.rows(); ++i)
      std::memcpy(elements.at(position(i)), &column.data[i * bytes], bytes);
  }
}

/// The positions in a list.
auto each_of(const std::vector<std::uint32_t>& positions) {
  return [&positions](std::size_t i) { return std::size_t{positions[i]}; };
}

LocalId local(const DistributedGraph& graph, GlobalId id) {
  const std::optional<LocalId> v = graph.find(id);
  if (!v) throw GraphError("the checkpoint has vertex " + std::to_string(number(id)) + ", which the graph lacks");
  return *v;
}

/// The local vertices that a column of ids names.
std::vector<std::uint32_t> positions_of(const DistributedGraph& graph, std::span<const GlobalId> ids) {
  std::vector<std::uint32_t> positions;
  positions.reserve(ids.size());
  for (const GlobalId id : ids) positions.push_back(index(local(graph, id)));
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

void load_vertices(const Table& vertices, const SavedParts& run) {
  const std::vector<std::uint32_t> at = read_values(vertices, run.graph, run.values);
  if (run.active == nullptr) return;
  run.active->clear();
  const std::span<const std::uint8_t> active = cells_of<std::uint8_t>(vertices, "active");
  const std::span<const std::uint32_t> last_computed = cells_of<std::uint32_t>(vertices, "last_computed");
  for (std::size_t i = 0; i < at.size(); ++i) {
    if (active[i] != 0) run.active->insert(at[i]);
    run.last_computed[at[i]] = last_computed[i];
  }
}

void load_messages(const Table& messages, const SavedParts& run) {
  const std::vector<std::uint32_t> at = positions_of(run.graph, cells_of<GlobalId>(messages, "sender"));
  run.published.clear();
  for (const std::uint32_t v : at) run.published.insert(v);
  read_column(messages, "message", run.messages, each_of(at));
}

void load_direct(const Table& table, const SavedParts& run,
                 const std::function<DirectElements(std::size_t)>& make_room) {
  const std::span<const GlobalId> targets = cells_of<GlobalId>(table, "target");
  const std::span<const GlobalId> senders = cells_of<GlobalId>(table, "sender");
  const DirectElements direct = make_room(table.rows());
  for (std::size_t i = 0; i < table.rows(); ++i) {
    *reinterpret_cast<LocalId*>(direct.targets.at(i)) = local(run.graph, targets[i]);
    *reinterpret_cast<GlobalId*>(direct.senders.at(i)) = senders[i];
  }
  read_column(table, "message", direct.messages, std::identity());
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
  load_vertices(core::checkpoint::require_table(part, "vertices"), run);
  load_messages(core::checkpoint::require_table(part, "messages"), run);
  load_direct(core::checkpoint::require_table(part, "direct"), run, make_room);
}

} // namespace pregel
