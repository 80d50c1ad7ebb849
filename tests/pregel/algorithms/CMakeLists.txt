superstep_mpi_test(NAME algorithms
  SOURCES pagerank_test.cpp shortest_paths_test.cpp bfs_test.cpp components_test.cpp aggregate_test.cpp cdlp_test.cpp triangles_test.cpp degree_test.cpp
    link_analysis_test.cpp weighted_test.cpp functions_test.cpp shares_test.cpp compact_graphs_test.cpp block_sum_test.cpp
    few_passes_test.cpp
  LIBRARIES superstep_pregel_testing superstep_reader_testing RANKS 1 2 3 4 7 TIMEOUT 120 THREADED)
# Rounds of triangle counting are no public interface; their test looks inside.
superstep_mpi_test(NAME determinism SOURCES determinism_test.cpp LIBRARIES superstep_pregel_testing RANKS 7
  TIMEOUT 240)
superstep_mpi_test(NAME structure
  SOURCES core_numbers_test.cpp strong_components_test.cpp greedy_sets_test.cpp betweenness_test.cpp
    path_counts_test.cpp bridges_test.cpp
    spanning_forest_test.cpp matching_test.cpp random_walk_test.cpp
    graph_convolution_test.cpp cohesive_groups_test.cpp
  LIBRARIES superstep_pregel_testing RANKS 1 2 3 4 7 TIMEOUT 120 THREADED)
superstep_mpi_test(NAME shapes SOURCES shapes_test.cpp LIBRARIES superstep_pregel_testing RANKS 1 2 4 TIMEOUT 180 THREADED)
