# Programs that measure; scaling runs and comparisons are scripts beside them. `all` leaves them out.

# Parameter tables against the bare one-sided calls.
add_executable(rma_bench rma.cpp)
target_link_libraries(rma_bench PRIVATE Superstep::ps superstep_command_line superstep_warnings)

# MPI's collectives with and without the drop-in.
add_executable(drop_in_turns micro/drop_in_turns.cpp)
target_link_libraries(drop_in_turns PRIVATE MPI::MPI_CXX ${CMAKE_DL_LIBS} superstep_options superstep_warnings)

# Vector code with each instruction set.
add_executable(vector_turns micro/vector_turns.cpp)
target_link_libraries(vector_turns PRIVATE superstep_vector_internals ZLIB::ZLIB superstep_warnings)

# Users' vertex programs beside the built-in kernels.
add_executable(own_programs own_programs.cpp)
target_link_libraries(own_programs PRIVATE Superstep::program superstep_warnings)

add_subdirectory(reference)

# Training speed of the convolutional network beside Eigen's products of the same shapes.
if(TARGET superstep_ps)
  find_package(Eigen3 REQUIRED NO_MODULE)
  add_executable(cnn_throughput cnn_throughput.cpp)
  target_link_libraries(cnn_throughput PRIVATE Superstep::ps Eigen3::Eigen CLI11::CLI11 fmt::fmt
    nlohmann_json::nlohmann_json superstep_warnings)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
    target_compile_options(cnn_throughput PRIVATE -Wno-maybe-uninitialized) # GCC bug 105593, in AVX-512 intrinsics
  endif()
endif()

# The other way to do PageRank: all state through the disk in every round.
add_executable(mapreduce_pagerank scaling/mapreduce_pagerank.cpp)
target_link_libraries(mapreduce_pagerank PRIVATE Superstep::pregel superstep_command_line fmt::fmt
  nlohmann_json::nlohmann_json superstep_warnings)
if(SUPERSTEP_TESTS) # with all benchmarks, so that continuous integration compiles them
  superstep_program_test(NAME mapreduce_baseline TARGETS benchmarks pregel graphgen TIMEOUT 60 CORES 3 LABELS benchmarks
    COMMAND ${CMAKE_COMMAND} -E env SUPERSTEP_BIN_DIR=${CMAKE_BINARY_DIR}/bin PYTHONDONTWRITEBYTECODE=1
      python3 ${CMAKE_CURRENT_SOURCE_DIR}/scaling/mapreduce_baseline.py --scale 8 --ranks 3 --rounds 1)
endif()

get_property(programs DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
get_property(references DIRECTORY reference PROPERTY BUILDSYSTEM_TARGETS)
add_custom_target(benchmarks DEPENDS ${programs} ${references})
