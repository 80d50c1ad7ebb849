# superstep_precompile(TARGET): uses a precompiled header with the standard library and fmt. None
# of our own headers is in it, so it is built once, and an edit recompiles only what includes the edited file.
#
# GCC accepts one for any level of optimisation above -O0, but only with the same macros. Hence these kinds:
#   library      the libraries
#   checked      targets with superstep_cold_code; has JSON too, which would cost the others more than it saves
#   test         directories below superstep_test_flags(); has GoogleTest too
# Other compilers want the very same flags, and go without.
set(superstep_precompiled_headers algorithm array atomic bit charconv chrono cmath deque filesystem fstream functional map memory
  mutex numeric optional ranges set span sstream string thread unordered_map variant vector fmt/format.h)
list(TRANSFORM superstep_precompiled_headers REPLACE ".+" "<\\0>")

function(superstep_precompiled_header kind)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LIBRARIES;HEADERS")
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR NOT SUPERSTEP_UNITY OR SUPERSTEP_SIMULATED)
    return()
  endif()
  set(name superstep_precompiled_${kind})
  file(CONFIGURE OUTPUT empty.cpp CONTENT "\n")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/empty.cpp)
  target_link_libraries(${name} PRIVATE superstep_options superstep_warnings MPI::MPI_CXX fmt::fmt nlohmann_json::nlohmann_json
    ${arg_LIBRARIES})
  target_precompile_headers(${name} PRIVATE ${superstep_precompiled_headers} ${arg_HEADERS})
endfunction()

superstep_precompiled_header(library)
superstep_precompiled_header(checked LIBRARIES superstep_cold_code HEADERS <nlohmann/json.hpp>)

# superstep_test_flags(): for this directory of tests and those below it. At -O0 tests compile a third faster, but run up to three
# times as long, and the linker may give their copy of an inline function to the libraries too. Sanitizers compile slowly enough.
macro(superstep_test_flags)
  if(NOT CMAKE_BUILD_TYPE STREQUAL Coverage)
    add_compile_options($<IF:$<CONFIG:Release,Dev>,-O1,-O0>)
  endif()
  superstep_precompiled_header(test LIBRARIES GTest::gtest HEADERS <gtest/gtest.h>)
  set(superstep_in_tests TRUE)
endmacro()

function(superstep_precompile target)
  get_target_property(libraries ${target} LINK_LIBRARIES)
  set(kind library)
  if(superstep_in_tests)
    set(kind test)
  elseif(libraries MATCHES superstep_cold_code)
    set(kind checked)
  endif()
  if(TARGET superstep_precompiled_${kind})
    target_precompile_headers(${target} REUSE_FROM superstep_precompiled_${kind})
    # A header that does not fit only costs time.
    target_compile_options(${target} PRIVATE -fPIC -Wno-error=invalid-pch)
  endif()
endfunction()
