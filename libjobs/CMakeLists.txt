# Jobs as users ask for them: options, their checks, forecasts, live views and reports. The programs and the Python package are
# its two front ends. It is not installed by itself; Superstep::program has what that needs of it.
function(superstep_jobs_part name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "DIRECTORIES;LIBRARIES")
  list(TRANSFORM arg_DIRECTORIES REPLACE ".+" "${CMAKE_CURRENT_SOURCE_DIR}/src/\\0/*.cpp")
  file(GLOB sources CONFIGURE_DEPENDS ${arg_DIRECTORIES})
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC src ${PROJECT_SOURCE_DIR}/libmonitor/include)
  target_link_libraries(${name} PUBLIC ${arg_LIBRARIES} PRIVATE superstep_warnings superstep_cold_code)
  superstep_unity(${name} GROUPS src/)
endfunction()

superstep_jobs_part(superstep_parser DIRECTORIES options LIBRARIES superstep_core CLI11::CLI11)
superstep_jobs_part(superstep_job_checks DIRECTORIES common LIBRARIES superstep_parser)
superstep_jobs_part(superstep_graph_files DIRECTORIES graph_files LIBRARIES superstep_job_checks superstep_pregel)
superstep_jobs_part(superstep_graph_jobs DIRECTORIES graph_options graph LIBRARIES superstep_graph_files superstep_monitor)
superstep_jobs_part(superstep_training_view DIRECTORIES training LIBRARIES superstep_job_checks superstep_ps superstep_monitor)
