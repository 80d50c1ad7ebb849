superstep_mpi_test(NAME result_text SOURCES result_text_test.cpp LIBRARIES Superstep::pregel RANKS 1)
superstep_mpi_test(NAME result_writers SOURCES result_writers_test.cpp hdf5_results_test.cpp result_faults_test.cpp
  LIBRARIES Superstep::pregel hdf5::hdf5 RANKS 1 2 3 4 7)
superstep_mpi_test(NAME top_vertices SOURCES top_vertices_test.cpp LIBRARIES Superstep::pregel RANKS 1 2 3 4 7)
superstep_mpi_test(NAME vertex_table SOURCES vertex_table_test.cpp LIBRARIES Superstep::pregel RANKS 1 2 3 4 7)
superstep_mpi_test(NAME result_summary SOURCES result_summary_test.cpp LIBRARIES Superstep::pregel RANKS 1 3 7)
# Short stretches and the spelling of numbers are no public interface.
