# The sources of msf as a user's project. build_examples.sh copies them to algorithms/ here.
cmake_minimum_required(VERSION 3.25)
project(own_msf LANGUAGES C CXX)
find_package(Superstep REQUIRED)
file(GLOB sources algorithms/forests/*.cpp)
add_executable(own_msf main.cpp ${sources})
set_target_properties(own_msf PROPERTIES UNITY_BUILD ON)
target_include_directories(own_msf PRIVATE .)
target_link_libraries(own_msf PRIVATE Superstep::program)
