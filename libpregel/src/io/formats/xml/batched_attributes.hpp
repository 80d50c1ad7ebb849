// Attributes that would be too large to copy: the ends and weights of edges, names, and carried columns. They hold their
// values for one batch of rows at a time (Attribute::fetch). All functions are local, and what they are given by reference
// must outlive what they return.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "attributes.hpp"

namespace pregel {

/// The vertices of the rows begin .. end-1.
using IdsOfRows = std::function<std::vector<GlobalId>(std::size_t begin, std::size_t end)>;
[[nodiscard]] IdsOfRows ids_in(std::span<const GlobalId> ids);

/// Vertices as numbers or names. Rows with kNoVertex have no value.
[[nodiscard]] Attribute vertex_attribute(const Writing& writing, std::string name, const IdsOfRows& ids_of);
/// Nothing for what is no number.
[[nodiscard]] AttributeText text_of_real(double value);
/// A column with the name of one of `of_nodes` gets a prefix.
void add_carried_attributes(const Writing& writing, const VertexColumns& carried, std::vector<Attribute>& of_nodes);

/// The graph alone, with the attribute "weight" if it has weights.
[[nodiscard]] AttributedGraph attributed_graph(const Writing& writing);

} // namespace pregel
