# Ranks do not fork, which RDMA transports forbid.
add_library(no_fork MODULE no_fork.cpp)
set_target_properties(no_fork PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
target_compile_options(no_fork PRIVATE -fno-sanitize=all)
target_link_options(no_fork PRIVATE -fno-sanitize=all)
target_link_libraries(no_fork PRIVATE MPI::MPI_CXX Threads::Threads ${CMAKE_DL_LIBS})

add_executable(own_main own_main.cpp)
set_target_properties(own_main PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
target_link_libraries(own_main PRIVATE Superstep::core superstep_cold_code)

superstep_cli_test(NAME no_fork SCRIPT no_fork_test.py TIMEOUT 180 LABELS versions checkpoint)
