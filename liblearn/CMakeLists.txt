file(GLOB superstep_learn_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
add_library(superstep_learn STATIC ${superstep_learn_sources})
add_library(Superstep::learn ALIAS superstep_learn)
set_target_properties(superstep_learn PROPERTIES EXPORT_NAME learn)
# The table of vertices is read with the internals of both libraries.
target_include_directories(superstep_learn PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:include>)
target_link_libraries(superstep_learn PUBLIC Superstep::pregel superstep_ps
  PRIVATE superstep_tables hdf5::hdf5 $<BUILD_INTERFACE:superstep_warnings>)
superstep_unity(superstep_learn)
