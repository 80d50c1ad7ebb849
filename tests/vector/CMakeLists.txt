superstep_mpi_test(NAME vector_code SOURCES highway_test.cpp avx2_dispatch_test.cpp
  LIBRARIES superstep_vector_internals RANKS 1)
