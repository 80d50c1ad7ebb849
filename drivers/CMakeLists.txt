# The programs: a directory each, with the main file named after the program; the libraries do the work. common/ has what
# several programs share of their command lines, compiled once.
add_library(superstep_command_line STATIC common/command_line.cpp common/start_up.cpp)
target_include_directories(superstep_command_line PUBLIC common)
target_link_libraries(superstep_command_line PUBLIC superstep_job_checks PRIVATE superstep_warnings superstep_cold_code)
superstep_unity(superstep_command_line)

# The program pregel as a library, for a main() of one's own (pregel/program.hpp). One archive with all that is not
# installed by itself.
file(GLOB pregel_parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/pregel/*.cpp)
list(REMOVE_ITEM pregel_parts ${CMAKE_CURRENT_SOURCE_DIR}/pregel/pregel.cpp)
add_library(superstep_program STATIC ${pregel_parts})
foreach(part command_line parser job_checks graph_files graph_jobs monitor)
  target_sources(superstep_program PRIVATE $<TARGET_OBJECTS:superstep_${part}>)
endforeach()
add_library(superstep_program_for_users INTERFACE)
target_link_libraries(superstep_program_for_users INTERFACE superstep_program Superstep::pregel)
add_library(Superstep::program ALIAS superstep_program_for_users)
set_target_properties(superstep_program PROPERTIES EXPORT_NAME program)
target_include_directories(superstep_program
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/pregel/include> $<INSTALL_INTERFACE:include>
  PRIVATE common ${CMAKE_SOURCE_DIR}/libjobs/src ${CMAKE_SOURCE_DIR}/libmonitor/include)
target_link_libraries(superstep_program PUBLIC superstep_pregel $<INSTALL_INTERFACE:Superstep::pregel>
  PRIVATE Superstep::httplib $<BUILD_INTERFACE:superstep_warnings>
    $<BUILD_INTERFACE:superstep_cold_code>)

superstep_unity(superstep_program GROUPS pregel/)

set_source_files_properties(common/allocation.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
function(superstep_driver name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LIBRARIES")
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cpp)
  add_executable(${name} ${sources} common/allocation.cpp)
  target_link_libraries(${name} PRIVATE ${arg_LIBRARIES} superstep_command_line superstep_warnings superstep_cold_code)
  superstep_unity(${name} EXCEPT allocation.cpp GROUPS ${name}/)
endfunction()

add_executable(pregel pregel/pregel.cpp common/allocation.cpp)
target_link_libraries(pregel PRIVATE superstep_program superstep_warnings superstep_cold_code)
add_executable(graphlearn graphlearn/graphlearn.cpp common/allocation.cpp)
target_link_libraries(graphlearn PRIVATE superstep_program Superstep::learn superstep_warnings superstep_cold_code)
superstep_driver(graphgen LIBRARIES superstep_graph_files)
set_source_files_properties(ringbench/measurement.cpp PROPERTIES COMPILE_OPTIONS -O3) # it measures tens of nanoseconds
superstep_driver(ringbench LIBRARIES Superstep::collectives)
superstep_driver(pstrain LIBRARIES superstep_training_view Superstep::ps Superstep::monitor)

# Needs no MPI; a library of its own so that its parts can be tested.
file(GLOB_RECURSE supervise_parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/supervise/*.cpp)
list(REMOVE_ITEM supervise_parts ${CMAKE_CURRENT_SOURCE_DIR}/supervise/supervise.cpp)
add_library(superstep_supervise STATIC ${supervise_parts})
target_include_directories(superstep_supervise PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(superstep_supervise PUBLIC superstep_parser PRIVATE superstep_warnings superstep_cold_code)
superstep_unity(superstep_supervise GROUPS supervise/)
add_executable(supervise supervise/supervise.cpp)
target_link_libraries(supervise PRIVATE superstep_supervise superstep_warnings superstep_cold_code)
target_link_options(supervise PRIVATE LINKER:--as-needed) # of libcore it takes only the errors, so it does not load MPI
foreach(program pregel graphlearn supervise)
  superstep_precompile(${program})
endforeach()

add_library(superstep_report_parts STATIC report/html.cpp report/run.cpp)
target_link_libraries(superstep_report_parts PUBLIC superstep_parser PRIVATE superstep_warnings superstep_cold_code)
superstep_unity(superstep_report_parts)
add_executable(superstep-report report/page.cpp report/report.cpp)
target_link_libraries(superstep-report PRIVATE superstep_report_parts superstep_warnings
  superstep_cold_code)
superstep_unity(superstep-report)

# `superstep check`, `drill` and `scale`. It starts itself as the ranks of a check, and the other programs from its own directory.
file(GLOB_RECURSE command_parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/superstep/*.cpp)
add_executable(superstep ${command_parts})
target_include_directories(superstep PRIVATE ${CMAKE_SOURCE_DIR}/libcore/src)
target_link_libraries(superstep PRIVATE superstep_supervise superstep_report_parts superstep_tables superstep_warnings superstep_cold_code)
superstep_unity(superstep GROUPS superstep/)
