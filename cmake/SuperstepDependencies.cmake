# Everything Superstep uses, found on the machine: nothing is vendored and nothing is downloaded.
# scripts/install_dependencies.sh installs the Debian packages. What a user of the installed libraries needs again is
# repeated in SuperstepConfig.cmake.in.

# The C++ bindings were removed from MPI in 2012; Open MPI 4 still ships them and they cost warnings and a library.
set(MPI_CXX_SKIP_MPICXX TRUE)
if(SUPERSTEP_SIMULATED)
  include(SuperstepSimulation)
else()
  find_package(MPI 3.1 REQUIRED COMPONENTS CXX)
  include(SuperstepMpiLauncher)
endif()
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
find_package(Boost CONFIG REQUIRED COMPONENTS serialization)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
find_package(LibLZMA REQUIRED)
find_package(BZip2 REQUIRED)
find_package(Parquet CONFIG QUIET) # which finds Arrow
if(TARGET Parquet::parquet_shared AND Parquet_VERSION VERSION_GREATER_EQUAL 22 AND NOT SUPERSTEP_SIMULATED)
  set(SUPERSTEP_HAS_ARROW TRUE)
else()
  set(SUPERSTEP_HAS_ARROW FALSE)
  message(STATUS "Apache Arrow 22 or later not found (environment.yml has it): Parquet and Arrow files are refused")
endif()
include(SuperstepHdf5)
include(SuperstepZstd)
include(SuperstepHttplib)

# superstep_use(TARGET HEADER [LIBRARY...]): the sources of TARGET use a library that has a CMake package on some systems only.
# The installed package names the libraries by their paths, so a user's program needs none of these headers.
function(superstep_use target header)
  string(MAKE_C_IDENTIFIER SUPERSTEP_PATH_OF_${header} directory)
  find_path(${directory} ${header} PATH_SUFFIXES scotch utf8cpp REQUIRED)
  target_include_directories(${target} SYSTEM PRIVATE ${${directory}})
  foreach(library IN LISTS ARGN)
    find_library(SUPERSTEP_LIBRARY_${library} ${library} REQUIRED)
    target_link_libraries(${target} PRIVATE ${SUPERSTEP_LIBRARY_${library}})
  endforeach()
endfunction()

if(SUPERSTEP_TESTS)
  find_package(GTest REQUIRED)
endif()

include(SuperstepUlfm)
