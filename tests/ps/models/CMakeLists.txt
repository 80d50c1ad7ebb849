superstep_mpi_test(NAME ps_layers SOURCES layers_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1)
superstep_mpi_test(NAME ps_models SOURCES models_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1)
superstep_mpi_test(NAME ps_products SOURCES products_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1)
superstep_mpi_test(NAME ps_learning SOURCES learning_test.cpp LIBRARIES Superstep::ps LABELS ps RANKS 1)
