add_library(superstep_reader_testing STATIC reader_testing.cpp)
target_link_libraries(superstep_reader_testing
  PUBLIC Superstep::pregel GTest::gtest PRIVATE superstep_warnings ZLIB::ZLIB Superstep::zstd)
superstep_unity(superstep_reader_testing)

superstep_mpi_test(NAME fields SOURCES fields_test.cpp LIBRARIES Superstep::pregel RANKS 1)
foreach(reader edge_list_reader graphalytics_reader gzip_reader names reader_fuzz)
  superstep_mpi_test(NAME ${reader} SOURCES ${reader}_test.cpp LIBRARIES superstep_reader_testing
    RANKS 1 2 3 4 7 TIMEOUT 120 THREADED)
endforeach()
superstep_mpi_test(NAME formats_reader SOURCES formats_reader_test.cpp tables_test.cpp compressed_test.cpp
  LIBRARIES superstep_reader_testing RANKS 1 3 TIMEOUT 120 THREADED)
superstep_mpi_test(NAME format_round_trip SOURCES format_round_trip_test.cpp hostile_graphs_test.cpp graph_with_results_test.cpp
  LIBRARIES superstep_reader_testing superstep_pregel_testing RANKS 1 2 3 7 TIMEOUT 300)
superstep_mpi_test(NAME hdf5_graph SOURCES hdf5_graph_test.cpp LIBRARIES superstep_reader_testing
  RANKS 1 3 TIMEOUT 120)
superstep_mpi_test(NAME table_layer SOURCES table_layer_test.cpp LIBRARIES superstep_reader_testing RANKS 2 3 THREADED)
superstep_mpi_test(NAME value_rows SOURCES value_rows_test.cpp
  LIBRARIES superstep_reader_testing superstep_pregel_testing RANKS 1 4)
