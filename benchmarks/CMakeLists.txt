# Programs that measure; scaling runs and comparisons are scripts beside them. `all` leaves them out.

# MPI's collectives with and without the drop-in.
add_executable(drop_in_turns micro/drop_in_turns.cpp)
target_link_libraries(drop_in_turns PRIVATE MPI::MPI_CXX ${CMAKE_DL_LIBS} superstep_options superstep_warnings)

# Vector code with each instruction set.
add_executable(vector_turns micro/vector_turns.cpp)
target_link_libraries(vector_turns PRIVATE superstep_vector_internals ZLIB::ZLIB superstep_warnings)

# Users' vertex programs beside the built-in kernels.
add_executable(own_programs own_programs.cpp)
target_link_libraries(own_programs PRIVATE Superstep::program superstep_warnings)

add_custom_target(benchmarks DEPENDS drop_in_turns vector_turns own_programs)

if(SUPERSTEP_TESTS) # with all benchmarks, so that continuous integration compiles them
  superstep_program_test(NAME own_programs_benchmark TARGETS benchmarks TIMEOUT 60 CORES 2 LABELS benchmarks
    COMMAND ${CMAKE_COMMAND} -E env SUPERSTEP_BIN_DIR=${CMAKE_BINARY_DIR}/bin PYTHONDONTWRITEBYTECODE=1
      python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py own-programs local ${PROJECT_SOURCE_DIR}/tests/data/sssp6.txt:1 --rounds 1)
endif()
