superstep_mpi_test(NAME part_programs SOURCES part_program_test.cpp LIBRARIES superstep_pregel_testing RANKS 1 2 3 THREADED)
superstep_mpi_test(NAME kernel_traffic SOURCES traffic_test.cpp LIBRARIES superstep_pregel_testing RANKS 3)
