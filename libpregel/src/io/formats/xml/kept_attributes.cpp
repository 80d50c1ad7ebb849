// keep_attributes(). The first rank reads the input again, and packs the attributes of each node, and of all edges at each
// vertex, into one string. These travel like the columns of a table of vertices.
#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>

#include "attributes.hpp"
#include "core/files/file_list.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "graphml_edges.hpp"
#include "io/formats/format.hpp"
#include "io/formats/reading.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// The attributes of one element, by their keys.
using Values = std::map<std::size_t, std::string>;
constexpr std::size_t kIdOfEdge = std::numeric_limits<std::size_t>::max();

template <class T>
void put(std::string& bytes, T value) {
  bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
}
template <class T>
T get(std::string_view& bytes) {
  T value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  bytes.remove_prefix(sizeof value);
  return value;
}

Values values_of(const GraphmlRows& rows, std::size_t row) {
  Values values;
  for (std::size_t column = rows.first_attribute(); column < rows.columns().size(); ++column)
    if (const GraphmlRows::Value* const value = rows.value_at(row, column)) values.emplace(value->key, value->text);
  return values;
}

void put_values(std::string& bytes, const Values& values) {
  put(bytes, values.size());
  for (const auto& [column, text] : values) {
    put(bytes, column);
    put(bytes, text.size());
    bytes += text;
  }
}

Values get_values(std::string_view& bytes) {
  Values values;
  for (auto count = get<std::size_t>(bytes); count > 0; --count) {
    const auto column = get<std::size_t>(bytes), size = get<std::size_t>(bytes);
    values.emplace(column, bytes.substr(0, size));
    bytes.remove_prefix(size);
  }
  return values;
}

/// The edges of the input between two vertices. Parallel ones are told apart by their weights, then by their order.
class InputEdges {
 public:
  explicit InputEdges(bool directed) : directed_(directed) {}

  void add(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto edge = get<Edge>(bytes);
      const auto weight = get<double>(bytes);
      groups_[key_of(edge, weight)].members.push_back(get_values(bytes));
    }
  }

  /// An edge that was merged, or that leads the other way, gets those of one with the same ends.
  Values take(Edge edge, double weight) {
    for (const Edge ends : {edge, Edge{edge.target, edge.source}}) {
      const Key key = key_of(ends, weight);
      auto found = groups_.find(key);
      if (found == groups_.end()) found = groups_.lower_bound(key_of(ends, -std::numeric_limits<double>::infinity()));
      if (found == groups_.end() || std::get<0>(found->first) != std::get<0>(key) ||
          std::get<1>(found->first) != std::get<1>(key))
        continue;
      Group& group = found->second;
      Values values = group.members[group.taken++ % group.members.size()];
      if (ends.source != edge.source) values.erase(kIdOfEdge); // ids are unique
      return values;
    }
    return {};
  }

 private:
  using Key = std::tuple<GlobalId, GlobalId, double>;
  struct Group {
    std::vector<Values> members;
    std::size_t taken = 0;
  };

  [[nodiscard]] Key key_of(Edge edge, double weight) const {
    if (!directed_ && edge.target < edge.source) return {edge.target, edge.source, weight};
    return {edge.source, edge.target, weight};
  }

  bool directed_;
  std::map<Key, Group> groups_;
};

/// Functions are collective.
class AttributeKeeper {
 public:
  AttributeKeeper(const Writing& writing, const GraphOrigin& origin, AttributedGraph& graph)
      : comm_(writing.comm), writing_(writing), input_(writing.comm, origin.read), graph_(graph) {
    has_own_weights_ = origin.read.weighted || input_.columns.declares_weights || origin.sums_repeats;
    if (!origin.old_ids) return;
    const ResultTable mine = origin.old_ids(comm_);
    const auto& column = std::get<std::vector<std::uint64_t>>(mine.columns.at(0).values);
    const auto old_ids = core::all_gather_varying(comm_, std::span<const std::uint64_t>(column));
    const auto new_ids = core::all_gather_varying(comm_, std::span<const GlobalId>(mine.ids));
    new_ids_.emplace();
    for (std::size_t i = 0; input_.file && i < old_ids.size(); ++i) new_ids_->emplace(old_ids[i], new_ids[i]);
  }

  /// `carried` columns have been added already.
  void keep_nodes(std::span<const GlobalId> nodes, const VertexColumns* carried) {
    const std::unique_ptr<GraphmlRows> rows = core::agree(comm_, [&] {
      return input_.file ? std::make_unique<GraphmlRows>(*input_.file, GraphmlRows::Of::nodes) : nullptr;
    });
    std::vector<std::string> words;
    for (std::size_t row = 0; rows && row < rows->size(); ++row) words.emplace_back(rows->at(row, 0).text());
    const std::vector<GlobalId> ids = ids_of(words);
    std::map<GlobalId, std::string> packed;
    for (std::size_t row = 0; row < ids.size(); ++row) put_values(packed[ids[row]], values_of(*rows, row));
    std::vector<Values> mine;
    for (const std::string& bytes : fetch(packed, nodes)) {
      std::string_view rest = bytes;
      mine.push_back(rest.empty() ? Values() : get_values(rest));
    }
    std::vector<Attribute> kept = attributes_of(rows.get(), std::move(mine));
    std::set<std::string> are_carried;
    for (std::size_t c = 0; carried != nullptr && c < carried->columns().size(); ++c)
      are_carried.insert(carried->columns()[c].name);
    std::erase_if(kept, [&](const Attribute& attribute) { return are_carried.contains(attribute.name); });
    add(std::move(kept), "vertex_", graph_.of_nodes);
    if (rows && (rows->has_nested_data() || input_.rows->has_nested_data()))
      core::log_warning("warning: " + writing_.path + ": of the input's drawing, only labels and positions are kept");
  }

  /// `weights` may be empty. `are_results`: the attributes so far are those of a result, not the graph's weight.
  void keep_edges(std::span<const Edge> edges, std::span<const double> weights, bool are_results) {
    std::vector<GlobalId> lower_ends(edges.size());
    std::ranges::transform(edges, lower_ends.begin(), [](Edge edge) { return std::min(edge.source, edge.target); });
    std::ranges::sort(lower_ends);
    lower_ends.erase(std::unique(lower_ends.begin(), lower_ends.end()), lower_ends.end());
    InputEdges known(graph_.directed);
    for (const std::string& bytes : fetch(packed_edges(), lower_ends)) known.add(bytes);
    std::vector<Values> mine;
    mine.reserve(edges.size());
    for (std::size_t i = 0; i < edges.size(); ++i)
      mine.push_back(known.take(edges[i], weights.empty() || !(input_.weighted || are_results) ? 1 : weights[i]));

    const auto shared = std::make_shared<const std::vector<Values>>(mine);
    graph_.edge_id = attribute_in(shared, kIdOfEdge, "id", "");
    const bool reads_weight = input_.weighted && input_.table.layout().columns[input_.columns.weight].name == "weight";
    std::vector<Attribute> kept = attributes_of(input_.rows.get(), std::move(mine));
    const auto is_weight = [](const Attribute& attribute) { return attribute.name == "weight"; };
    if (reads_weight && std::ranges::any_of(graph_.of_edges, is_weight)) std::erase_if(kept, is_weight);
    // Weights that come from another attribute stand in that one.
    if (!are_results && (!has_own_weights_ || std::ranges::any_of(kept, is_weight))) graph_.of_edges.clear();
    add(std::move(kept), "edge_", graph_.of_edges);
  }

  /// Only the first rank writes them. Local.
  void keep_graph() {
    if (!input_.file) return;
    const GraphmlRows rows(*input_.file, GraphmlRows::Of::graph);
    const auto values = std::make_shared<const std::vector<Values>>(1, values_of(rows, 0));
    for (const auto& [key, text] : values->front()) {
      const auto& [column, type] = rows.keys()[key];
      graph_.of_graph.push_back(attribute_in(values, key, rows.attribute_name(column), xml_type_of(type)));
    }
  }

 private:
  [[nodiscard]] std::vector<GlobalId> ids_of(const std::vector<std::string>& words) const {
    if (writing_.names != nullptr) return writing_.names->ids_of(comm_, words);
    std::vector<GlobalId> ids(words.size());
    std::ranges::transform(words, ids.begin(), [this](const std::string& word) {
      const std::uint64_t id = parse_count(word).value_or(number(kNoVertex));
      if (!new_ids_) return GlobalId{id};
      const auto found = new_ids_->find(id);
      return found == new_ids_->end() ? kNoVertex : found->second;
    });
    return ids;
  }

  /// By their lower ends.
  [[nodiscard]] std::map<GlobalId, std::string> packed_edges() const {
    std::vector<GraphmlEdges::Row> rows;
    std::vector<std::string> words;
    input_.scan([&](const GraphmlEdges::Row& row) {
      rows.push_back(row);
      words.emplace_back(row.source);
      words.emplace_back(row.target);
    });
    const std::vector<GlobalId> ends = ids_of(words);
    std::map<GlobalId, std::string> packed;
    for (std::size_t i = 0; i < rows.size(); ++i) {
      Values values = values_of(*input_.rows, rows[i].number);
      if (const pugi::xml_attribute id = input_.rows->element(rows[i].number).attribute("id"))
        values.emplace(kIdOfEdge, id.value());
      std::string& bytes = packed[std::min(ends[2 * i], ends[2 * i + 1])];
      put(bytes, Edge{ends[2 * i], ends[2 * i + 1]});
      put(bytes, rows[i].weight);
      put_values(bytes, values);
    }
    return packed;
  }

  /// The strings of the `wanted` vertices; empty for those that have none.
  [[nodiscard]] std::vector<std::string> fetch(const std::map<GlobalId, std::string>& packed,
                                               std::span<const GlobalId> wanted) const {
    std::vector<GlobalId> ids;
    detail::StringPack rows;
    for (const auto& [id, bytes] : packed) {
      if (id == kNoVertex) continue;
      std::string row;
      VertexColumns::pack(row, 1, [&](std::size_t) { return std::optional<std::string_view>(bytes); });
      ids.push_back(id);
      rows.add(row);
    }
    core::ThreadTeam team(1);
    const VertexColumns all(comm_, {{"attributes", ""}}, ids, rows);
    const VertexColumns::Rows found = all.rows_of(comm_, wanted, team);
    std::vector<std::string> strings(wanted.size());
    for (std::size_t i = 0; i < wanted.size(); ++i) strings[i] = found.value(i, 0).value_or("");
    return strings;
  }

  [[nodiscard]] static Attribute attribute_in(const std::shared_ptr<const std::vector<Values>>& rows, std::size_t key,
                                              std::string name, std::string type) {
    return {std::move(name), std::move(type), [rows, key](std::size_t row) {
              const auto found = (*rows)[row].find(key);
              return found == (*rows)[row].end() ? std::nullopt : std::optional(found->second);
            }};
  }

  /// `rows` is null but on the first rank.
  [[nodiscard]] std::vector<Attribute> attributes_of(const GraphmlRows* rows, std::vector<Values> mine) const {
    const auto shared = std::make_shared<const std::vector<Values>>(std::move(mine));
    const auto count = core::broadcast_value<std::uint64_t>(comm_, rows != nullptr ? rows->keys().size() : 0, 0);
    std::vector<Attribute> attributes;
    for (std::size_t key = 0; key < count; ++key) {
      const std::string name =
          core::broadcast_string(comm_, rows != nullptr ? rows->attribute_name(rows->keys()[key].column) : "", 0);
      const std::string type = core::broadcast_string(comm_, rows != nullptr ? rows->keys()[key].type : "", 0);
      attributes.push_back(attribute_in(shared, key, name, xml_type_of(type)));
    }
    return attributes;
  }

  /// Those that have the name of one of `all` get the prefix. Local.
  static void add(std::vector<Attribute> kept, const std::string& prefix, std::vector<Attribute>& all) {
    std::set<std::string> of_result, taken;
    for (const Attribute& attribute : all) of_result.insert(attribute.name);
    taken = of_result;
    for (const Attribute& attribute : kept) taken.insert(attribute.name);
    for (Attribute& attribute : kept) {
      const bool is_renamed = of_result.contains(attribute.name);
      while (is_renamed && taken.contains(attribute.name)) attribute.name.insert(0, prefix);
      all.push_back(std::move(attribute));
    }
  }

  const core::Communicator& comm_;
  const Writing& writing_;
  GraphmlEdges input_;
  AttributedGraph& graph_;
  bool has_own_weights_; // else any that the graph has are lengths, which were found in an attribute
  std::optional<std::map<std::uint64_t, GlobalId>> new_ids_; // if renumbered; filled on the first rank
};

} // namespace

void keep_attributes(const Writing& writing, const GraphOrigin& origin, core::FunctionRef<WrittenRows()> list_rows,
                     const VertexColumns* carried, AttributedGraph& graph) {
  const core::Communicator& comm = writing.comm;
  const std::string& file = origin.read.graph_file;
  if (file.empty()) return;
  const auto is_file = [&] { return comm.rank() == 0 && core::path_exists(file) && !core::is_folder(file); };
  const bool exists = core::broadcast_value(comm, core::agree(comm, is_file), 0);
  if (exists ? !recognise_format(comm, origin.read).describes_vertices : !tables::has_ending(file, ".graphml")) return;
  if (!exists)
    refuse_on_all_ranks("cannot write " + writing.path + ": " + file + " is gone, whose attributes it would hold");
  const WrittenRows written = list_rows();
  AttributeKeeper keeper(writing, origin, graph);
  keeper.keep_nodes(written.nodes, carried);
  keeper.keep_edges(written.edges, written.weights, written.edges_are_results);
  core::agree(comm, [&] { keeper.keep_graph(); });
}

} // namespace pregel
