foreach(name checksum table)
  superstep_mpi_test(NAME checkpoint_${name} SOURCES ${name}_test.cpp LIBRARIES Superstep::core LABELS core RANKS 1)
endforeach()
foreach(name redistribute store store_damage store_faults)
  superstep_mpi_test(NAME checkpoint_${name} SOURCES ${name}_test.cpp LIBRARIES Superstep::core LABELS core
    RANKS 1 2 4 TIMEOUT 90)
endforeach()
superstep_mpi_test(NAME partner_memory SOURCES partner_memory_test.cpp LIBRARIES Superstep::core LABELS core
  RANKS 1 2 3 4 7)
superstep_mpi_test(NAME copy_placement SOURCES copy_placement_test.cpp LIBRARIES Superstep::core LABELS core RANKS 1)
