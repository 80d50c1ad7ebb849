// The formats of graph files, in the order of the help. Where two formats could have a file, the first one gets it.
#include "format.hpp"

namespace pregel {

// clang-format off
/// The entry that `NAME_format()` of its own file returns.
#define FORMAT(name) [] { extern Format name##_format(); return name##_format(); }()
const std::vector<Format>& formats() {
  static const std::vector<Format> all{
      FORMAT(edge_list),
      FORMAT(graphalytics),
      FORMAT(matrix_market),
      FORMAT(metis),
      FORMAT(dimacs),
      FORMAT(adjacency_list),
      FORMAT(csv),
      FORMAT(graphml),
      FORMAT(gexf),
      FORMAT(parquet),
      FORMAT(arrow),
      FORMAT(hdf5),
      FORMAT(prepared),
  };
  return all;
}
// clang-format on

} // namespace pregel
