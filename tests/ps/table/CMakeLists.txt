# Tables on every number of ranks; then on three ranks through each one-sided component of Open MPI.
set(superstep_tables dense_table counters mailboxes sparse_table)
foreach(name IN LISTS superstep_tables)
  superstep_mpi_test(NAME ${name} SOURCES ${name}_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1 2 3 4 7)
endforeach()

superstep_program_test(NAME tables.message_windows RANKS 3 LABELS ps
  COMMAND env SUPERSTEP_WINDOWS=messages $<TARGET_FILE:ps_table_tests>
  TESTS_OF dense_table_test.cpp counters_test.cpp mailboxes_test.cpp sparse_table_test.cpp)

# Can a component run here? Tests through one that cannot are skipped, with a line that says so.
add_executable(osc_probe osc_probe.cpp)
set_target_properties(osc_probe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
target_link_libraries(osc_probe PRIVATE MPI::MPI_CXX superstep_options superstep_warnings)

# The component is an option of mpirun, known by this name to Open MPI 4 only (Open MPI 5 has no pt2pt).
if(SUPERSTEP_MPI_FLAVOUR STREQUAL openmpi4)
  foreach(component sm rdma pt2pt ucx)
    superstep_program_test(NAME tables.osc_${component} LABELS ps CORES 3 TIMEOUT 180
      TESTS_OF dense_table_test.cpp counters_test.cpp mailboxes_test.cpp
      COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/with_component.sh ${component} $<TARGET_FILE:osc_probe>
        $<TARGET_FILE:ps_table_tests> ${MPIEXEC_EXECUTABLE} ${SUPERSTEP_MPI_LAUNCHER_FLAGS} ${MPIEXEC_NUMPROC_FLAG} 3)
    set_tests_properties(tables.osc_${component} PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
endif()
