superstep_mpi_test(NAME id_index SOURCES id_index_test.cpp LIBRARIES Superstep::pregel RANKS 1)
superstep_mpi_test(NAME edge_blocks SOURCES edge_blocks_test.cpp LIBRARIES Superstep::pregel RANKS 1)
superstep_mpi_test(NAME keys SOURCES keys_test.cpp LIBRARIES Superstep::pregel RANKS 1 THREADED)
superstep_mpi_test(NAME name_forms SOURCES name_forms_test.cpp LIBRARIES Superstep::pregel RANKS 1 2 3 THREADED)
superstep_mpi_test(NAME radix_sort SOURCES radix_sort_test.cpp LIBRARIES Superstep::pregel RANKS 1)
# The sort is no public interface; its test looks inside.
superstep_mpi_test(NAME thread_ranges ALONE SOURCES thread_ranges_test.cpp LIBRARIES superstep_pregel_testing RANKS 1 THREADED)
superstep_mpi_test(NAME partitioner SOURCES partitioner_test.cpp LIBRARIES superstep_pregel_testing RANKS 1 2 3 4 7)
superstep_mpi_test(NAME graph_builder
  SOURCES graph_builder_test.cpp graph_policies_test.cpp fingerprint_test.cpp reference_graph.cpp
  LIBRARIES superstep_pregel_testing RANKS 1 2 3 4 7)
