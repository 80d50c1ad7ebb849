#include "batched_attributes.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <set>

#include <fmt/format.h>

#include "columns/names/fetched_names.hpp"
#include "tables/table.hpp"

namespace pregel {
namespace {

/// The values of the rows from `begin` on.
template <class Values>
struct HeldBatch {
  std::size_t begin = 0;
  Values values{};
};

/// `load(begin, end)` returns the values of these rows, and `text_at(values, i)` the text of one of them.
template <class Load, class TextAt>
Attribute batched_attribute(std::string name, std::string type, std::uint64_t row_bytes, const Load& load,
                            TextAt text_at) {
  using Held = HeldBatch<std::invoke_result_t<Load, std::size_t, std::size_t>>;
  const auto batch = std::make_shared<Held>();
  const auto fetch = [batch, load](std::size_t begin, std::size_t end) {
    *batch = Held(); // frees the one before
    *batch = Held{begin, load(begin, end)};
  };
  const auto value = [batch, text_at](std::size_t row) { return text_at(batch->values, row - batch->begin); };
  return {std::move(name), std::move(type), value, fetch, row_bytes};
}

IdsOfRows ids_of_nodes(const DistributedGraph& graph) {
  return [&graph](std::size_t begin, std::size_t end) {
    std::vector<GlobalId> ids(end - begin);
    for (std::size_t row = begin; row < end; ++row) ids[row - begin] = graph.id_of(graph.ascending[row]);
    return ids;
  };
}

/// The edges of for_each_edge(), by their numbers. Members are local.
class NumberedEdges {
 public:
  explicit NumberedEdges(const DistributedGraph& graph) : graph_(graph) {
    std::size_t count = 0;
    for (std::size_t node = 0; node < graph.ascending.size(); ++node) {
      if (node % kNodesOfAGroup == 0) first_edges_.push_back(count);
      count += targets_at(graph.ascending[node]).size();
    }
    first_edges_.push_back(count);
  }

  [[nodiscard]] std::size_t size() const noexcept { return first_edges_.back(); }
  /// pick(source, place in out_edges) for each of the edges begin .. end-1.
  template <class Pick>
  [[nodiscard]] auto values(std::size_t begin, std::size_t end, const Pick& pick) const {
    std::vector<std::invoke_result_t<Pick, LocalId, std::size_t>> picked;
    picked.reserve(end - begin);
    const auto group =
        static_cast<std::size_t>(std::ranges::upper_bound(first_edges_, begin) - first_edges_.begin()) - 1;
    for (std::size_t node = group * kNodesOfAGroup, first = first_edges_[group]; first < end; ++node) {
      const LocalId source = graph_.ascending[node];
      const std::span<const GlobalId> targets = targets_at(source);
      const auto place = static_cast<std::size_t>(targets.data() - graph_.out_edges.entries.data());
      for (std::size_t edge = std::max(first, begin); edge < std::min(first + targets.size(), end); ++edge)
        picked.push_back(pick(source, place + edge - first));
      first += targets.size();
    }
    return picked;
  }

 private:
  static constexpr std::size_t kNodesOfAGroup = 16;

  /// An undirected edge is written at its smaller end.
  [[nodiscard]] std::span<const GlobalId> targets_at(LocalId source) const {
    const std::span<const GlobalId> row = graph_.out_edges.row(index(source));
    if (graph_.directed) return row;
    return {std::ranges::lower_bound(row, graph_.id_of(source)), row.end()};
  }

  const DistributedGraph& graph_;
  std::vector<std::size_t> first_edges_; // of each group of nodes, and then the number of all
};

} // namespace

IdsOfRows ids_in(std::span<const GlobalId> ids) {
  return [ids](std::size_t begin, std::size_t end) { return std::vector(ids.data() + begin, ids.data() + end); };
}

Attribute vertex_attribute(const Writing& writing, std::string name, const IdsOfRows& ids_of) {
  if (writing.names == nullptr) {
    const auto number_at = [](const std::vector<GlobalId>& ids, std::size_t i) {
      return ids[i] == kNoVertex ? AttributeText() : AttributeText(std::to_string(number(ids[i])));
    };
    return batched_attribute(std::move(name), writing.graph.largest_id >> 63 == 0 ? "long" : "string", sizeof(GlobalId),
                             ids_of, number_at);
  }
  const auto load = [&writing, ids_of](std::size_t begin, std::size_t end) {
    const std::vector<GlobalId> ids = ids_of(begin, end);
    const std::array lists{std::span(ids)};
    core::ThreadTeam alone(1);
    detail::StringPack names;
    FetchedNames(writing.comm, *writing.names, lists, alone).copy_names(ids, names);
    return names;
  };
  const auto name_at = [](const detail::StringPack& names, std::size_t i) {
    return names[i].empty() ? AttributeText() : AttributeText(names[i]);
  };
  // The names are held once more as text, which is longer than a key of a fixed form.
  return batched_attribute(std::move(name), writing.names->order() == NameOrder::bytewise ? "string" : "long",
                           2 * FetchedNames::bytes_for_a_name(*writing.names), load, name_at);
}

AttributeText text_of_real(double value) {
  return std::isfinite(value) ? AttributeText(fmt::format("{}", value)) : AttributeText();
}

void add_carried_attributes(const Writing& writing, const VertexColumns& carried, std::vector<Attribute>& of_nodes) {
  constexpr std::uint64_t kCopies = 3, kBytesToAsk = 64; // a row is picked, sent and printed
  using Held = HeldBatch<std::optional<VertexColumns::Rows>>;
  const auto batch = std::make_shared<Held>();
  std::set<std::string> taken;
  for (const Attribute& attribute : of_nodes) taken.insert(attribute.name);
  for (std::size_t c = 0; c < carried.columns().size(); ++c) {
    const auto& [name, type] = carried.columns()[c];
    const auto text_at = [batch, c, is_boolean = type == "bool"](std::size_t row) {
      const std::optional<std::string_view> value = batch->values.value().value(row - batch->begin, c);
      return value && is_boolean ? AttributeText(tables::lower_case(*value)) : AttributeText(value);
    };
    const bool is_taken = taken.contains(name);
    of_nodes.push_back({is_taken ? "vertex_" + name : name, xml_type_of(type), text_at});
    taken.insert(of_nodes.back().name);
    if (c > 0) continue; // the first column fetches for all
    of_nodes.back().fetched_bytes = kCopies * carried.row_bytes() + kBytesToAsk;
    of_nodes.back().fetch = [&writing, &carried, batch](std::size_t begin, std::size_t end) {
      core::ThreadTeam alone(1);
      batch->values.reset();
      *batch = Held{begin, carried.rows_of(writing.comm, ids_of_nodes(writing.graph)(begin, end), alone)};
    };
  }
}

AttributedGraph attributed_graph(const Writing& writing) {
  const DistributedGraph& graph = writing.graph;
  const auto edges = std::make_shared<const NumberedEdges>(graph);
  const auto of_edges = [edges](auto pick) {
    return [edges, pick](std::size_t begin, std::size_t end) { return edges->values(begin, end, pick); };
  };
  const auto sources = of_edges([&graph](LocalId source, std::size_t) { return graph.id_of(source); });
  const auto targets = of_edges([&graph](LocalId, std::size_t place) { return graph.out_edges.entries[place]; });
  const auto weights = of_edges([&graph](LocalId, std::size_t place) { return graph.out_edges.weights[place]; });
  AttributedGraph all{.directed = graph.directed,
                      .nodes = graph.local_count,
                      .edges = edges->size(),
                      .id = vertex_attribute(writing, "id", ids_of_nodes(graph)),
                      .source = vertex_attribute(writing, "source", sources),
                      .target = vertex_attribute(writing, "target", targets),
                      .of_nodes = {},
                      .of_edges = {}};
  const auto weight_at = [](const std::vector<double>& reals, std::size_t i) { return text_of_real(reals[i]); };
  if (graph.weighted) all.of_edges.push_back(batched_attribute("weight", "double", sizeof(double), weights, weight_at));
  return all;
}

} // namespace pregel
