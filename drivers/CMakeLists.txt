# The programs: a directory each, with the main file named after the program; the libraries do the work. common/ has what
# several programs share of their command lines, compiled once.
function(superstep_driver_part name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LIBRARIES")
  add_library(${name} STATIC ${arg_SOURCES})
  target_include_directories(${name} PUBLIC common)
  target_link_libraries(${name} PUBLIC ${arg_LIBRARIES} CLI11::CLI11 PRIVATE superstep_warnings superstep_cold_code)
endfunction()

# Without MPI, so that supervise can use it.
superstep_driver_part(superstep_option_text SOURCES common/config_file.cpp common/help_text.cpp
  LIBRARIES superstep_options fmt::fmt)
superstep_driver_part(superstep_command_line
  SOURCES common/arguments.cpp common/command_line.cpp common/option_table.cpp common/separate_files.cpp common/start_up.cpp
  LIBRARIES superstep_option_text Superstep::core)
superstep_unity(superstep_option_text)
superstep_unity(superstep_command_line)
superstep_driver_part(superstep_graph_files SOURCES common/graph_file_options.cpp LIBRARIES superstep_command_line superstep_pregel)

# The program pregel as a library, for a main() of one's own (pregel/program.hpp). One archive with all that is not
# installed by itself.
file(GLOB pregel_parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/pregel/*.cpp)
list(REMOVE_ITEM pregel_parts ${CMAKE_CURRENT_SOURCE_DIR}/pregel/pregel.cpp)
add_library(superstep_program STATIC ${pregel_parts} $<TARGET_OBJECTS:superstep_command_line> $<TARGET_OBJECTS:superstep_option_text>
  $<TARGET_OBJECTS:superstep_graph_files> $<TARGET_OBJECTS:superstep_monitor>)
add_library(Superstep::program ALIAS superstep_program)
set_target_properties(superstep_program PROPERTIES EXPORT_NAME program)
target_include_directories(superstep_program
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/pregel/include> $<INSTALL_INTERFACE:include>
  PRIVATE common ${CMAKE_SOURCE_DIR}/libmonitor/include)
target_link_libraries(superstep_program PUBLIC superstep_pregel
  PRIVATE Superstep::httplib $<BUILD_INTERFACE:superstep_warnings>
    $<BUILD_INTERFACE:superstep_cold_code>)

superstep_unity(superstep_program GROUPS pregel/)

function(superstep_driver name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LIBRARIES")
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cpp)
  add_executable(${name} ${sources} common/allocation.cpp)
  target_link_libraries(${name} PRIVATE ${arg_LIBRARIES} superstep_command_line superstep_warnings superstep_cold_code)
  superstep_unity(${name})
endfunction()

add_executable(pregel pregel/pregel.cpp common/allocation.cpp)
target_link_libraries(pregel PRIVATE superstep_program superstep_warnings superstep_cold_code)
add_executable(graphlearn graphlearn/graphlearn.cpp common/allocation.cpp)
target_link_libraries(graphlearn PRIVATE superstep_program Superstep::learn superstep_warnings superstep_cold_code)
superstep_driver(graphgen LIBRARIES superstep_graph_files)
superstep_driver(ringbench LIBRARIES Superstep::collectives)
set_source_files_properties(ringbench/measurement.cpp PROPERTIES COMPILE_OPTIONS -O3) # it measures tens of nanoseconds
superstep_driver_part(superstep_training_view SOURCES common/training_view.cpp LIBRARIES Superstep::ps)
target_include_directories(superstep_training_view PRIVATE ${CMAKE_SOURCE_DIR}/libmonitor/include)
superstep_driver(pstrain LIBRARIES superstep_training_view Superstep::ps Superstep::monitor)
target_include_directories(pstrain PRIVATE ${CMAKE_SOURCE_DIR}/libcore/private)

# Needs no MPI; a library of its own so that its parts can be tested.
file(GLOB supervise_parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/supervise/*.cpp)
list(REMOVE_ITEM supervise_parts ${CMAKE_CURRENT_SOURCE_DIR}/supervise/supervise.cpp)
add_library(superstep_supervise STATIC ${supervise_parts})
target_include_directories(superstep_supervise PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/libcore/private)
target_link_libraries(superstep_supervise PUBLIC superstep_options fmt::fmt nlohmann_json::nlohmann_json
  superstep_option_text PRIVATE superstep_warnings superstep_cold_code)
superstep_unity(superstep_supervise)
add_executable(supervise supervise/supervise.cpp)
target_link_libraries(supervise PRIVATE superstep_supervise CLI11::CLI11 superstep_warnings superstep_cold_code)
target_include_directories(supervise PRIVATE ${CMAKE_SOURCE_DIR}/libmonitor/include) # the token's header needs no library

add_executable(superstep-report report/page.cpp report/report.cpp report/run.cpp)
target_link_libraries(superstep-report PRIVATE superstep_option_text Superstep::core superstep_warnings
  superstep_cold_code)
superstep_unity(superstep-report)
