file(GLOB_RECURSE superstep_core_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
add_library(superstep_core STATIC ${superstep_core_sources})
add_library(Superstep::core ALIAS superstep_core)
set_target_properties(superstep_core PROPERTIES EXPORT_NAME core)

# What every metrics file records about the build (core/run/metrics.hpp). The commit is that of configuring.
set(SUPERSTEP_COMMIT "unknown")
find_package(Git QUIET)
if(GIT_FOUND)
  execute_process(COMMAND ${GIT_EXECUTABLE} describe --always --dirty --abbrev=12
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    OUTPUT_VARIABLE superstep_described OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET
    RESULT_VARIABLE superstep_describe_result)
  if(superstep_describe_result EQUAL 0)
    set(SUPERSTEP_COMMIT ${superstep_described})
  endif()
endif()
string(TOUPPER "${CMAKE_BUILD_TYPE}" superstep_build_type)
set(SUPERSTEP_BUILD_FLAGS "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${superstep_build_type}} -ffp-contract=off")
if(SUPERSTEP_NATIVE)
  string(APPEND SUPERSTEP_BUILD_FLAGS " -march=native")
  set(SUPERSTEP_NATIVE_BOOL true)
else()
  set(SUPERSTEP_NATIVE_BOOL false)
endif()
string(STRIP "${SUPERSTEP_BUILD_FLAGS}" SUPERSTEP_BUILD_FLAGS)
string(REPLACE "\\" "\\\\" SUPERSTEP_BUILD_FLAGS "${SUPERSTEP_BUILD_FLAGS}")
string(REPLACE "\"" "\\\"" SUPERSTEP_BUILD_FLAGS "${SUPERSTEP_BUILD_FLAGS}")
configure_file(src/run/build_info.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/generated/build_info.hpp @ONLY)
file(CONFIGURE OUTPUT generated/commit.cpp CONTENT
  "#include \"build_info.hpp\"\nconst char* const core::build_info::kCommit = \"${SUPERSTEP_COMMIT}\";\n")
target_sources(superstep_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated/commit.cpp)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/generated/commit.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

target_include_directories(superstep_core
  PUBLIC
    $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
    $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/private>
    $<INSTALL_INTERFACE:include>
  PRIVATE src ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(superstep_core
  PUBLIC superstep_options MPI::MPI_CXX Threads::Threads fmt::fmt nlohmann_json::nlohmann_json hdf5::hdf5
  PRIVATE $<BUILD_INTERFACE:superstep_warnings> spdlog::spdlog ZLIB::ZLIB Superstep::zstd LibLZMA::LibLZMA BZip2::BZip2
    ${CMAKE_DL_LIBS} rt) # before glibc 2.34, timers are in librt
superstep_use(superstep_core libdeflate.h deflate)
superstep_use(superstep_core hwloc.h hwloc)
superstep_use(superstep_core utf8.h)
if(SUPERSTEP_SIMULATED)
  target_sources(superstep_core PRIVATE simulation/simulated_system.cpp)
endif()
set_source_files_properties(src/run/log.cpp PROPERTIES COMPILE_OPTIONS "${SUPERSTEP_COLD_FLAGS}")
superstep_unity(superstep_core EXCEPT /commit.cpp
  /log.cpp # which the drop-in replaces
  /index_trial.cpp # which the drop-in must not link
  /error.cpp /option_name.cpp /processes.cpp # which need no MPI
  COLD run/ "files/(hdf5|own_files|manifest|folder_part|temporary_name|atomic_folder|permissions|file_system|table_logs)"
    "threads/(binding|core_share|cpu_quotas|memory_limits|slurm_allocation)" "checkpoint/(index_file|part_file|partner_memory|record|resume|store)"
  GROUPS src/)
