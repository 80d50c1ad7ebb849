# A compiler from a conda environment takes that environment's libraries, and none of the system's. The file `platform` lets
# the scripts see when a build directory was configured for another one.
cmake_path(GET CMAKE_CXX_COMPILER PARENT_PATH superstep_platform)
cmake_path(GET superstep_platform PARENT_PATH superstep_platform)
if(IS_DIRECTORY ${superstep_platform}/conda-meta AND EXISTS ${superstep_platform}/bin/mpicxx)
  list(APPEND CMAKE_PREFIX_PATH ${superstep_platform})
  list(APPEND CMAKE_IGNORE_PREFIX_PATH /usr /usr/local /)
else()
  set(superstep_platform system)
endif()
file(WRITE ${PROJECT_BINARY_DIR}/platform "${superstep_platform}\n")
