superstep_mpi_test(NAME training_parts SOURCES training_parts_test.cpp LIBRARIES Superstep::ps RANKS 1 2 LABELS ps)
superstep_mpi_test(NAME topology SOURCES topology_test.cpp LIBRARIES Superstep::ps RANKS 1 2 LABELS ps)
superstep_mpi_test(NAME strategies SOURCES strategies_test.cpp LIBRARIES Superstep::ps RANKS 1 2 4 LABELS ps)
superstep_mpi_test(NAME training_checkpoints SOURCES training_checkpoints_test.cpp LIBRARIES Superstep::ps RANKS 1 2 3
  TIMEOUT 240 LABELS ps)
superstep_mpi_test(NAME damaged_files SOURCES damaged_files_test.cpp LIBRARIES Superstep::ps RANKS 1 2 3 TIMEOUT 240 LABELS ps)
superstep_mpi_test(NAME sparse_training SOURCES sparse_training_test.cpp LIBRARIES Superstep::ps RANKS 1 2 4 TIMEOUT 240 LABELS ps)
# Topologies and the models of a batch have no public headers.
superstep_mpi_test(NAME training_curve SOURCES curve_test.cpp LIBRARIES Superstep::ps RANKS 1 4 LABELS ps)
superstep_mpi_test(NAME training_stops SOURCES stopping_test.cpp LIBRARIES Superstep::ps RANKS 1 3 LABELS ps)
superstep_mpi_test(NAME compressed_training SOURCES compression_test.cpp LIBRARIES Superstep::ps RANKS 1 4 LABELS ps)
superstep_mpi_test(NAME stragglers SOURCES stragglers_test.cpp LIBRARIES Superstep::ps RANKS 1 4 LABELS ps)
superstep_mpi_test(NAME corruption SOURCES corruption_test.cpp LIBRARIES Superstep::ps RANKS 1 3 LABELS ps)
superstep_mpi_test(NAME training_survivors SOURCES survivors_test.cpp LIBRARIES Superstep::ps RANKS 2 3 LABELS ps)
superstep_mpi_test(NAME model_parallel SOURCES model_parallel_test.cpp LIBRARIES Superstep::ps RANKS 1 3 4 LABELS ps)
superstep_mpi_test(NAME federated SOURCES federated_test.cpp LIBRARIES Superstep::ps RANKS 1 3 LABELS ps)
superstep_mpi_test(NAME decentralised SOURCES decentralised_test.cpp LIBRARIES Superstep::ps RANKS 1 3 LABELS ps)
superstep_mpi_test(NAME streamed_rows SOURCES streaming_test.cpp LIBRARIES Superstep::ps RANKS 1 2 LABELS ps)
superstep_mpi_test(NAME whole_passes SOURCES whole_passes_test.cpp LIBRARIES Superstep::ps RANKS 1 3 LABELS ps)

# With the windows of a job that survives deaths.
superstep_program_test(NAME training.message_windows RANKS 3 TIMEOUT 240 LABELS ps
  COMMAND env SUPERSTEP_WINDOWS=messages $<TARGET_FILE:ps_training_tests>
  TESTS_OF sparse_training_test.cpp stopping_test.cpp stragglers_test.cpp corruption_test.cpp survivors_test.cpp)

# Synchronous training through each one-sided component of Open MPI has the bits of a loop that knows of no MPI, and so
# those of every other component. What this MPI lacks, or all of them where it is not Open MPI, is skipped by the probe.
foreach(component sm rdma pt2pt ucx)
  set(test synchronous_training.osc_${component})
  superstep_program_test(NAME ${test} LABELS ps CORES 3 TIMEOUT 60
    COMMAND ${CMAKE_COMMAND} -E env GTEST_FILTER=All/EveryRule.SynchronousTrainingHasOneResult/*
      bash ${CMAKE_SOURCE_DIR}/tests/ps/table/with_component.sh ${component} $<TARGET_FILE:osc_probe>
      $<TARGET_FILE:ps_training_tests> ${MPIEXEC_EXECUTABLE} ${SUPERSTEP_MPI_LAUNCHER_FLAGS} ${MPIEXEC_NUMPROC_FLAG} 3)
  set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
