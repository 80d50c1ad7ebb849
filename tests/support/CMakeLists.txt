# What tests of all libraries share: oracles, awkward graphs, graphs as text. Include as "support/oracles.hpp".
add_library(superstep_test_support STATIC awkward_graphs.cpp graph_text.cpp neighbour_oracles.cpp oracles.cpp
  weighted_oracles.cpp)
target_include_directories(superstep_test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(superstep_test_support PUBLIC superstep_core GTest::gtest PRIVATE superstep_warnings)
superstep_unity(superstep_test_support EXCEPT ^oracles.cpp)

superstep_mpi_test(NAME oracles SOURCES neighbour_oracles_test.cpp oracles_test.cpp LIBRARIES superstep_test_support RANKS 1 LABELS support)
target_compile_definitions(support_tests PRIVATE SUPERSTEP_TEST_FILES="${CMAKE_SOURCE_DIR}/tests/data")

superstep_program_test(NAME run_with_limit LABELS support COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/run_with_limit_test.sh)

if(SUPERSTEP_MPI_FLAVOUR STREQUAL mpich)
  add_library(yield_when_idle MODULE yield_when_idle.cpp)
  target_compile_options(yield_when_idle PRIVATE -fno-sanitize=all) # shells and launchers load it too
  target_link_options(yield_when_idle PRIVATE -fno-sanitize=all -Wl,--as-needed)
  target_link_libraries(yield_when_idle PRIVATE ${CMAKE_DL_LIBS})
endif()
