# The example node_classification of release 0.3.0, a large vertex program, against today's engine.
set(node_classification ${CMAKE_CURRENT_BINARY_DIR}/examples/node_classification)
if(NOT EXISTS ${node_classification})
  file(ARCHIVE_EXTRACT INPUT ${PROJECT_SOURCE_DIR}/tests/install/released/0.3.0.tar.xz PATTERNS examples/node_classification)
endif()
superstep_mpi_test(NAME node_classification
  SOURCES node_classification_test.cpp ${node_classification}/network.cpp ${node_classification}/planted_partition.cpp
    ${node_classification}/training.cpp
  LIBRARIES Superstep::pregel Superstep::ps superstep_pregel_testing RANKS 1 4 TIMEOUT 60)
target_include_directories(examples_tests PRIVATE ${node_classification})
