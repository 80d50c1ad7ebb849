# Five ranks, as exchanges take another form on more than four. The cases run on the first one to five of them.
superstep_mpi_test(NAME large_paths SOURCES large_paths_test.cpp LIBRARIES superstep_large_path_cases RANKS 5 TIMEOUT 180 THREADED)

add_library(superstep_large_path_cases STATIC case.cpp choices.cpp graphs.cpp runs.cpp users_programs.cpp)
target_link_libraries(superstep_large_path_cases PUBLIC superstep_pregel_testing PRIVATE superstep_warnings)
# Which path a run has taken is no public interface.
superstep_unity(superstep_large_path_cases EXCEPT users_programs.cpp)
