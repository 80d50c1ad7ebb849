cmake_minimum_required(VERSION 4.4)
project(Superstep VERSION 0.7.0 LANGUAGES C CXX
  DESCRIPTION "Graphs, parameter servers and all-reduce on MPI")

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Dev, Debug, Asan, Tsan or Coverage" FORCE)
endif()

option(SUPERSTEP_NATIVE "Compile for this machine's processor (-march=native)" OFF)
option(SUPERSTEP_SIMULATED "Build the programs for SimGrid (preset simulated)" OFF)
option(SUPERSTEP_TESTS "Build the tests" ON)
option(SUPERSTEP_BENCHMARKS "Build the benchmarks" ON)
option(SUPERSTEP_UNITY "Compile the sources of a directory together: a third of the time from nothing" ON)
option(SUPERSTEP_SEPARATE_KERNELS "Compile each graph kernel alone, so that an edit recompiles only that (preset dev)" OFF)
option(SUPERSTEP_CCACHE "Compile through ccache where it is installed" ON)
option(SUPERSTEP_WERROR "Treat warnings as errors (presets ci and debug)" OFF)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(SuperstepCompiler)     # refuses one that is too old
include(SuperstepPlatform)     # the system's libraries, or a conda environment's
include(SuperstepOptions)      # compiler flags shared by every target
include(SuperstepDependencies) # find_package for everything we use
include(SuperstepPrecompiled)  # superstep_precompile()
include(SuperstepUnity)        # superstep_unity(): files of a directory compiled together
include(SuperstepMpiTest)      # superstep_mpi_test(): one GoogleTest binary, a CTest per rank count

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_subdirectory(libcore)
add_subdirectory(libcollectives)
add_subdirectory(libtables)
add_subdirectory(libpregel)
add_subdirectory(libps)
add_subdirectory(liblearn)
add_subdirectory(libmonitor)
add_subdirectory(libjobs)
add_subdirectory(drivers)

if(SUPERSTEP_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
add_subdirectory(python)
if(SUPERSTEP_BENCHMARKS)
  add_subdirectory(benchmarks EXCLUDE_FROM_ALL) # --target benchmarks
else()
  add_custom_target(benchmarks)
endif()

if(NOT SUPERSTEP_SIMULATED)
  include(SuperstepInstall)
  include(packaging/packaging.cmake) # manual pages, the environment module, cpack
endif()
