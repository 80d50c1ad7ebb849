# From the oracles' graphs to distributed ones and back: what tests of builder, engine and algorithms share.
add_library(superstep_pregel_testing STATIC pregel_testing.cpp)
target_link_libraries(superstep_pregel_testing PUBLIC Superstep::pregel superstep_test_support GTest::gtest
  PRIVATE superstep_warnings)
superstep_unity(superstep_pregel_testing)
