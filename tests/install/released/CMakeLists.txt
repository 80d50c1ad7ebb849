# A user's project, written from the manual of the last release. tests/cli/released_programs builds it against today's installed
# package, and runs it. UNPACKED has the files of the archive here, and PAGE_N.inc for block N of the C++ code in PAGE.md.
#
# The sources here use the names that this manual shows, or that are needed to use those. A name comes before the includes that
# its reader would not write. Nothing here may be changed to make a later release pass.
cmake_minimum_required(VERSION 3.25)
project(Released VERSION ${RELEASE} LANGUAGES CXX)

find_package(Superstep ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR} REQUIRED)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

file(GLOB examples ${UNPACKED}/examples/*/CMakeLists.txt)
foreach(example IN LISTS examples)
  cmake_path(GET example PARENT_PATH directory)
  cmake_path(GET directory FILENAME name)
  add_subdirectory(${directory} ${name})
endforeach()

include_directories(${UNPACKED})
function(add_user_program name library)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE Superstep::${library})
endfunction()
add_user_program(vertex_programs program)
add_user_program(part_programs program)
add_user_program(library pregel)
add_user_program(pipeline pregel)
add_user_program(all_reduce collectives)
add_user_program(parameter_server ps)

# Each includes one documented header, and nothing else.
file(GLOB alone ${UNPACKED}/alone/*.cpp)
add_library(headers OBJECT ${alone})
target_link_libraries(headers PRIVATE Superstep::program Superstep::learn Superstep::ps Superstep::collectives)
