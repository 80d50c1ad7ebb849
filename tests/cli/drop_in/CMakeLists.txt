if(CMAKE_BUILD_TYPE MATCHES "Asan|Tsan") # a sanitizer must be the first library of a process
  return()
endif()
add_executable(plain_mpi_program plain_mpi_program.c)
set_target_properties(plain_mpi_program PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
target_link_libraries(plain_mpi_program PRIVATE MPI::MPI_CXX Threads::Threads)
superstep_cli_test(NAME drop_in SCRIPT drop_in_test.py TIMEOUT 300 CORES 4)
