superstep_mpi_test(NAME ps_libsvm SOURCES libsvm_test.cpp table_test.cpp LIBRARIES Superstep::ps ZLIB::ZLIB LABELS ps RANKS 1 2 3)
superstep_mpi_test(NAME ps_idx SOURCES idx_test.cpp LIBRARIES Superstep::ps ZLIB::ZLIB LABELS ps RANKS 1 2 3)
superstep_mpi_test(NAME ps_synthetic SOURCES synthetic_test.cpp fingerprint_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1 2 3)
superstep_mpi_test(NAME ps_number_field SOURCES number_field_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1)
