// GraphFormat was an enumeration in 0.1.
#include "pregel/formats/graph_format.hpp"

// GCC takes the initialisation of a deprecated variable for a use.
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace pregel {

const GraphFormat GraphFormat::automatic;
// The priority makes them usable in the initialisers of a program's global variables.
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::edge_list = format_named("edgelist");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::graphalytics = format_named("graphalytics");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::matrix_market = format_named("matrixmarket");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::metis = format_named("metis");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::dimacs = format_named("dimacs");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::adjacency_list = format_named("adjacency");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::csv = format_named("csv");
[[gnu::init_priority(101)]] const GraphFormat GraphFormat::hdf5 = format_named("hdf5");

GraphFormat parse_graph_format(std::string_view name) {
  return format_named(name);
}

} // namespace pregel
