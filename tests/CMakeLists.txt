# One directory for each library. A test is one line: superstep_mpi_test() (cmake/SuperstepMpiTest.cmake).
superstep_test_flags() # the libraries under test keep their own
add_library(superstep_test_main STATIC support/mpi_test_main.cpp)
target_include_directories(superstep_test_main PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}) # "support/…"
target_link_libraries(superstep_test_main PUBLIC superstep_core GTest::gtest PRIVATE superstep_warnings)
superstep_unity(superstep_test_main)

foreach(directory support core collectives pregel ps vector monitor drivers cli chaos drills install)
  add_subdirectory(${directory})
endforeach()

# What `all` leaves out: --target thorough.
add_custom_target(thorough)
add_subdirectory(adding EXCLUDE_FROM_ALL)
get_property(programs DIRECTORY adding PROPERTY BUILDSYSTEM_TARGETS)
add_dependencies(thorough ${programs})
