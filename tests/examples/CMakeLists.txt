# Parts of the examples that deserve tests of their own; tests/install builds whole examples as a user would.
set(node_classification ${CMAKE_SOURCE_DIR}/examples/node_classification)
superstep_mpi_test(NAME node_classification
  SOURCES node_classification_test.cpp ${node_classification}/network.cpp ${node_classification}/planted_partition.cpp
    ${node_classification}/training.cpp
  LIBRARIES Superstep::pregel Superstep::ps superstep_pregel_testing RANKS 1 4 TIMEOUT 60)
target_include_directories(examples_tests PRIVATE ${node_classification})
