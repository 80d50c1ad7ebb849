superstep_mpi_test(NAME routed_exchange SOURCES routed_exchange_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 2 3 4 7)
superstep_mpi_test(NAME all_reduce_suite SOURCES all_reduce_suite_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 2 3 4 5 7 8)
superstep_mpi_test(NAME all_reduce_properties SOURCES all_reduce_properties_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 2 3 4 5 6 7 8)
superstep_mpi_test(NAME all_reduce_calls SOURCES all_reduce_calls_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 2 3 4 5 6 7 8)
superstep_mpi_test(NAME copying_collectives SOURCES copying_collectives_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 2 3 5)
superstep_mpi_test(NAME element_kernels SOURCES element_kernels_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1)
superstep_mpi_test(NAME all_reduce_safety SOURCES all_reduce_safety_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 2 4)
superstep_mpi_test(NAME announcements SOURCES announcements_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 2)
superstep_mpi_test(NAME drop_in_trial SOURCES drop_in_trial_test.cpp LIBRARIES Superstep::collectives LABELS collectives RANKS 2)
target_sources(collectives_tests PRIVATE ${CMAKE_SOURCE_DIR}/libcollectives/drop_in/trial.cpp)
target_include_directories(collectives_tests PRIVATE ${CMAKE_SOURCE_DIR}/libcollectives/src) # algorithms themselves
if(SUPERSTEP_MPI_FLAVOUR STREQUAL openmpi4) # over TCP, where a message longer than the limit is read when it is received
  superstep_program_test(NAME announcements.rendezvous LABELS collectives CORES 2 TESTS_OF announcements_test.cpp
    COMMAND ${MPIEXEC_EXECUTABLE} ${SUPERSTEP_MPI_LAUNCHER_FLAGS} --mca btl self,tcp --mca btl_tcp_eager_limit 57
      ${MPIEXEC_NUMPROC_FLAG} 2 $<TARGET_FILE:collectives_tests>)
endif()
superstep_mpi_test(NAME shared_memory_stress SOURCES shared_memory_stress_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 2 4)
superstep_mpi_test(NAME shared_memory_threads SOURCES shared_memory_threads_test.cpp LIBRARIES Superstep::collectives
  LABELS collectives RANKS 1 THREADED)

add_executable(all_reduce_probe all_reduce_probe.cpp)
set_target_properties(all_reduce_probe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
target_link_libraries(all_reduce_probe PRIVATE Superstep::collectives superstep_warnings)
foreach(lost stop.chunked_ring stop.shared_memory stop.hierarchical kill.chunked_ring kill.shared_memory)
  string(REPLACE "." ";" how_and_algorithm ${lost})
  superstep_program_test(NAME lost_rank.${lost} LABELS collectives CORES 4
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/lost_rank.sh $<TARGET_FILE:all_reduce_probe> ${how_and_algorithm}
      ${MPIEXEC_EXECUTABLE} ${SUPERSTEP_MPI_LAUNCHER_FLAGS} ${MPIEXEC_NUMPROC_FLAG} 4 ${SUPERSTEP_TEST_PREFIX})
endforeach()

# Where Open MPI is told to leave out the component that shares memory, `automatic` uses messages.
if(SUPERSTEP_MPI_FLAVOUR STREQUAL openmpi4)
  superstep_program_test(NAME all_reduce_without_shared_windows LABELS collectives CORES 3
    COMMAND ${MPIEXEC_EXECUTABLE} ${SUPERSTEP_MPI_LAUNCHER_FLAGS} --mca osc rdma ${MPIEXEC_NUMPROC_FLAG} 3
      $<TARGET_FILE:ringbench> --algorithms auto --min 4K --max 4K --iterations 5 --check --quiet)
endif()
