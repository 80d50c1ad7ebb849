superstep_mpi_test(NAME generator_spec SOURCES generator_spec_test.cpp LIBRARIES Superstep::pregel RANKS 1)
superstep_mpi_test(NAME generators SOURCES generators_test.cpp golden_graphs_test.cpp LIBRARIES Superstep::pregel
  RANKS 1 2 3 4 7 THREADED)
superstep_mpi_test(NAME graph_writer SOURCES graph_writer_test.cpp LIBRARIES Superstep::pregel RANKS 1 2 3 4 7)
superstep_mpi_test(NAME kronecker SOURCES kronecker_test.cpp LIBRARIES Superstep::pregel RANKS 1)
# The sampler is no public interface; its test looks inside.
