# Runs without barriers: their results, their end, their snapshots, and neighbours that take turns.
superstep_mpi_test(NAME async_results SOURCES async_results_test.cpp LIBRARIES superstep_pregel_testing
  RANKS 1 2 3 4 7 TIMEOUT 300 THREADED)
superstep_mpi_test(NAME async_protocol SOURCES async_protocol_test.cpp snapshots_test.cpp serialisable_test.cpp
  LIBRARIES superstep_pregel_testing RANKS 2 4 TIMEOUT 300 THREADED)
