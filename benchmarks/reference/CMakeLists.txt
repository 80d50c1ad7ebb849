# Yardsticks that share nothing with the engine: shared-memory kernels on OpenMP, and a bare MPI probe. They compile with
# the flags of the engine's targets, so a native build compares native with native.
find_package(OpenMP COMPONENTS CXX)
if(OpenMP_CXX_FOUND)
  add_executable(engine_reference
    betweenness_reference.cpp
    bfs_reference.cpp
    components_reference.cpp
    core_numbers_reference.cpp
    csr.cpp
    edge_input.cpp
    engine_reference.cpp
    greedy_reference.cpp
    neighbourhood_reference.cpp
    pagerank_bins_reference.cpp
    pagerank_reference.cpp
    sssp_reference.cpp
    strong_components_reference.cpp
    triangles_reference.cpp)
  target_link_libraries(engine_reference PRIVATE
    superstep_options superstep_warnings OpenMP::OpenMP_CXX CLI11::CLI11 nlohmann_json::nlohmann_json)
  set_source_files_properties(engine_reference.cpp PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O1>) # options and JSON
  add_executable(plain_supersteps plain_supersteps.cpp csr.cpp edge_input.cpp)
  target_link_libraries(plain_supersteps PRIVATE superstep_options superstep_warnings OpenMP::OpenMP_CXX)
else()
  message(STATUS "OpenMP not found: benchmarks/reference/engine_reference is not built")
endif()

add_executable(pagerank_limit pagerank_limit.cpp)
target_link_libraries(pagerank_limit PRIVATE
  superstep_options superstep_warnings MPI::MPI_CXX CLI11::CLI11 nlohmann_json::nlohmann_json)
