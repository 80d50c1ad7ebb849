#include "attributes.hpp"

#include <algorithm>
#include <numeric>

#include "batched_attributes.hpp"
#include "core/detail/checkpoint/table.hpp"
#include "io/formats/graph_writer.hpp"
#include "io/results/text_columns.hpp"
#include "pregel/error.hpp"
#include "tables/table.hpp"

namespace pregel {
namespace {

/// The attribute refers to `values`, as the next two do to their columns.
template <class T>
Attribute attribute_of(std::string name, std::string type, const std::vector<T>& values, auto text_of) {
  return {std::move(name), std::move(type),
          [&values, text_of](std::size_t row) -> AttributeText { return text_of(values[row]); }};
}

Attribute text_attribute(std::string name, const TextColumn& column) {
  return attribute_of(std::move(name), column.type == "bool" ? "boolean" : "string", column.cells,
                      [](const std::string& text) { return text.empty() ? AttributeText() : AttributeText(text); });
}

Attribute column_attribute(const Writing& writing, const ResultTable& table, const NamedColumn& column) {
  const auto convert = [&]<class T>(const std::vector<T>& values) {
    if constexpr (std::same_as<T, double>) {
      return attribute_of(column.name, "double", values, text_of_real);
    } else if constexpr (std::same_as<T, GlobalId>) {
      return vertex_attribute(writing, column.name, ids_in(values));
    } else {
      const auto labels = table.labels.find(column.name);
      const std::vector<std::string>* const texts = labels == table.labels.end() ? nullptr : &labels->second;
      return attribute_of(column.name, texts != nullptr ? "string" : "long", values, [texts](T value) {
        const auto place = static_cast<std::size_t>(value);
        if (texts != nullptr) return place < texts->size() ? AttributeText((*texts)[place]) : AttributeText();
        return value == T{INT64_MAX} ? AttributeText() : AttributeText(std::to_string(value));
      });
    }
  };
  return std::visit(convert, column.values);
}

/// The rows of this rank's vertices in `graph`, ascending. Collective.
ResultTable rows_for(const DistributedGraph& graph, const ResultTable& table) {
  std::vector<int> owners(table.ids.size());
  std::ranges::transform(table.ids, owners.begin(), [&](GlobalId id) { return graph.owner(id); });
  const core::checkpoint::Redistribution moves(*graph.comm, owners);
  const auto moved = [&]<class T>(const std::vector<T>& values) {
    core::checkpoint::Table one("rows", values.size());
    one.add<T>("value", values);
    one = moves.move(one);
    return std::vector<T>(one.column<T>("value").begin(), one.column<T>("value").end());
  };
  const std::vector<GlobalId> ids = moved(table.ids);
  std::vector<std::size_t> order(ids.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t row) { return ids[row]; });
  const auto sorted = [&]<class T>(const std::vector<T>& values) {
    std::vector<T> rows(values.size());
    std::ranges::transform(order, rows.begin(), [&](std::size_t row) { return values[row]; });
    return rows;
  };
  ResultTable mine{sorted(ids), {}};
  mine.columns.reserve(table.columns.size());
  for (const NamedColumn& column : table.columns)
    mine.columns.push_back(
        {column.name,
         std::visit([&](const auto& values) -> ResultColumn { return sorted(moved(values)); }, column.values)});
  for (const auto& [name, column] : table.texts) {
    core::checkpoint::Table one("rows", column.cells.size());
    add_text_column(one, "value", column.cells);
    mine.texts[name] = {column.type, text_column_of(moves.move(one), "value", order)};
  }
  return mine;
}

std::vector<GlobalId> node_ids(const DistributedGraph& graph) {
  std::vector<GlobalId> ids;
  ids.reserve(graph.local_count);
  graph.for_each_ascending([&](LocalId v) { ids.push_back(graph.id_of(v)); });
  return ids;
}

/// `rows`: those of the result on this rank.
WrittenRows written_rows(const DistributedGraph& graph, const ResultTable& rows, bool of_edges) {
  WrittenRows written{.nodes = node_ids(graph), .edges_are_results = of_edges};
  if (!of_edges) {
    for_each_edge(graph, [&](GlobalId source, GlobalId target, double weight) {
      written.edges.push_back({source, target});
      if (graph.weighted) written.weights.push_back(weight);
    });
    return written;
  }
  const auto& targets = std::get<std::vector<GlobalId>>(rows.columns.at(0).values);
  for (std::size_t row = 0; row < targets.size(); ++row) written.edges.push_back({rows.ids[row], targets[row]});
  for (const NamedColumn& column : rows.columns)
    if (const auto* const reals = std::get_if<std::vector<double>>(&column.values);
        reals != nullptr && column.name == "weight")
      written.weights = *reals;
  return written;
}

} // namespace

std::string xml_type_of(const std::string& type) {
  if (type == "bool") return "boolean";
  if (type == "float" || type == "double") return "double";
  return type.starts_with("int") || (type.starts_with("uint") && type != "uint64") ? "long" : "string";
}

bool holds_graph_and_results(const std::string& path) {
  return tables::has_ending(path, ".graphml") || tables::has_ending(path, ".gexf");
}

std::uint64_t write_graph_with_results(const DistributedGraph& graph, const NameDirectory* names,
                                       const ResultTable& table, ResultKind kind, const std::string& path,
                                       const VertexColumns* carried, const GraphOrigin& origin) {
  const core::Communicator& comm = *graph.comm;
  require_writable(comm, graph);
  const IdText numbers(comm, graph, nullptr); // names are fetched by batches
  const std::string no_header;
  const Writing writing{comm, graph, names, numbers, no_header, path};
  AttributedGraph all = attributed_graph(writing);
  const ResultTable rows = rows_for(graph, table);
  const bool of_edges = kind == ResultKind::edges;
  core::agree(comm, [&] {
    const auto id_of = [&](LocalId v) { return graph.id_of(v); };
    if (!of_edges && !rows.columns.empty() && !std::ranges::equal(rows.ids, graph.ascending, {}, {}, id_of))
      throw core::InputError("cannot write " + path + ": the result is not of the vertices of this graph");
  });
  if (of_edges) {
    all.directed = table.has_directed_rows;
    all.edges = rows.ids.size();
    all.source = vertex_attribute(writing, "source", ids_in(rows.ids));
    all.target = column_attribute(writing, table, rows.columns.at(0));
    all.of_edges.clear();
  }
  for (const NamedColumn& column : std::span(rows.columns).subspan(of_edges ? 1 : 0)) {
    std::vector<Attribute>& attributes = of_edges ? all.of_edges : all.of_nodes;
    if (rows.texts.contains(column.name))
      attributes.push_back(text_attribute(column.name, rows.texts.at(column.name)));
    else
      attributes.push_back(column_attribute(writing, table, column));
  }
  if (carried != nullptr) add_carried_attributes(writing, *carried, all.of_nodes);
  keep_attributes(
      writing, origin, [&] { return written_rows(graph, rows, of_edges); }, carried, all);
  return write_xml(comm, all, tables::has_ending(path, ".gexf") ? XmlDialect::gexf : XmlDialect::graphml, path);
}

} // namespace pregel
