// The blocks (biconnected components) of a graph without a depth-first search, after Tarjan and Vishkin ("An efficient
// parallel biconnectivity algorithm", SIAM J. Computing 14, 1985).
//
// In a breadth-first forest each vertex stands for the edge to its parent. The ends of any other edge stand for edges of
// one block. So do a vertex and its parent, if an edge leaves the parent's subtree from the vertex's subtree, which the
// smallest and largest preorder numbers among that subtree's neighbours show. The components of these links are the blocks.
#pragma once

#include <vector>

#include "pregel/part/graph_part.hpp"

namespace pregel {

/// The edge from a vertex to its parent.
struct TreeEdge {
  /// The smallest id in its block, but for the vertex that is nearest to the root. That does not depend on the forest.
  GlobalId block = kNoVertex;
  GlobalId parent = kNoVertex;
};

// The graph has its arcs both ways; loops and repeats have no effect. `edges` begin with those of the local vertices, and no others are
// read or set. Both functions are collective.

/// Makes the smallest vertex of each component a root, which is its own parent.
void choose_roots(GraphPart& part, std::vector<TreeEdge>& edges);
/// Then finds all other edges. It takes four exchanges for each level of the forest.
void find_blocks(GraphPart& part, std::vector<TreeEdge>& edges);

} // namespace pregel
