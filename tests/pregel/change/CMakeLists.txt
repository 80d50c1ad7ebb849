# Graphs that change: by their vertex programs, and by batches.
superstep_mpi_test(NAME changing_graphs SOURCES mutation_test.cpp incremental_test.cpp
  LIBRARIES superstep_resumption RANKS 1 2 3 4 7 TIMEOUT 240)
