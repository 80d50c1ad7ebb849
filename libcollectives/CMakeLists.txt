file(GLOB_RECURSE superstep_collectives_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
add_library(superstep_collectives STATIC ${superstep_collectives_sources})
add_library(Superstep::collectives ALIAS superstep_collectives)
set_target_properties(superstep_collectives PROPERTIES EXPORT_NAME collectives)
target_include_directories(superstep_collectives
  PUBLIC
    $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
    $<INSTALL_INTERFACE:include>
  PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/src)
target_link_libraries(superstep_collectives
  PUBLIC superstep_core
  PRIVATE $<BUILD_INTERFACE:superstep_warnings>)
# The table of algorithms stays an object of its own: a program can be linked with another one.
superstep_unity(superstep_collectives EXCEPT table.cpp COLD "src/(algorithm|call_signature)[.]cpp")
