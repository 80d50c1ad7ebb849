file(GLOB_RECURSE superstep_pregel_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
# What only users' programs and the Python package call is a library of its own, so that the program pregel builds without it.
set(api_pattern "src/(job/pipeline/|job/try_program|columns/arrow_stream|algorithms/functions|engine/part/priority_program)")
set(api_sources ${superstep_pregel_sources})
list(FILTER api_sources INCLUDE REGEX ${api_pattern})
list(FILTER superstep_pregel_sources EXCLUDE REGEX ${api_pattern})
add_library(superstep_pregel STATIC ${superstep_pregel_sources})
add_library(superstep_pregel_api STATIC ${api_sources})
add_library(Superstep::pregel ALIAS superstep_pregel_api)
set_target_properties(superstep_pregel PROPERTIES EXPORT_NAME engine)
set_target_properties(superstep_pregel_api PROPERTIES EXPORT_NAME pregel)
target_link_libraries(superstep_pregel_api PUBLIC superstep_pregel superstep_collectives PRIVATE $<BUILD_INTERFACE:superstep_warnings>)
superstep_unity(superstep_pregel_api
  COLD "pipeline/(pipeline|step_runner|stored_step|conditions|vertex_table)" arrow_stream try_program algorithms/functions GROUPS src/)

target_include_directories(superstep_pregel PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/src> $<INSTALL_INTERFACE:include>)
target_link_libraries(superstep_pregel
  PUBLIC superstep_core superstep_tables $<BUILD_INTERFACE:superstep_routing> $<INSTALL_INTERFACE:Superstep::collectives> Boost::serialization
  PRIVATE $<BUILD_INTERFACE:superstep_warnings> hdf5::hdf5)
superstep_use(superstep_pregel scotch.h scotch scotcherr)
superstep_use(superstep_pregel pugixml.hpp pugixml)
superstep_use(superstep_pregel hwy/contrib/sort/vqsort.h hwy_contrib hwy)
superstep_use(superstep_pregel utf8.h)
# For tests and benchmarks that choose the instruction set (tests/vector/instruction_sets.hpp).
add_library(superstep_vector_internals INTERFACE)
target_link_libraries(superstep_vector_internals INTERFACE superstep_pregel superstep_ps)
target_include_directories(superstep_vector_internals INTERFACE $<TARGET_PROPERTY:superstep_pregel,INCLUDE_DIRECTORIES>
  ${PROJECT_SOURCE_DIR}/libcollectives/src ${PROJECT_SOURCE_DIR}/tests)
# The tables of algorithms and formats stay objects of their own: a program can be linked with another table. So do the
# files that Highway compiles for several targets.
set(alone /table.cpp group_packing.cpp plain_lines.cpp)
if(SUPERSTEP_SEPARATE_KERNELS)
  list(APPEND alone src/algorithms/)
endif()
superstep_unity(superstep_pregel EXCEPT ${alone}
  COLD "job/[a-z_]+[.]cpp" program/program_fields "incremental/(watch|saved_result)" stored/prepared_graph "services/(run_report|run_services|saved_report|trace)" "results/.*(summary|hdf5)"
    "formats/(graph_format|graph_hdf5_writer|graph_writer|graphalytics|inspection|konect|prepared|xml/)"
    "edge_tables/(edge_table|edge_columns|edge_ends|directions|sampled_ids|frames|text_forms)"
    values/listed_vertices
    "async/(async_options|phases|snapshots|model/)" "program/(features|options)"
    stored/stored_ partition/description exchange/network generator_spec
    services/rank_times "prepare/(graph_source|weights)"
    builder/graph_plan builder/methods program/column_sources
  # These include the engine's rank_run.hpp or worker_state.hpp.
  COLD_APART async/model/experiment engine/superstep_loop services/traced_run incremental/follow job/migrations part/part_state
  # Each further unit costs about 7 s for headers and for templates that the others have too.
  GROUPS "/(engine|incremental)/" "/(builder|partition|input|exchange|stored|prepare)/" "/(io|graph|columns)/"
    "/(centrality|similarity|biconnected|communities|forests|strong_components|triangles|trusses|walks)/" algorithms/)
