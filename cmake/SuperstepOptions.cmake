# Flags every target shares. Bit-identical results rest on two of them: -ffp-contract=off (GCC would fuse multiply and
# add in some loops and not in others) and the absence of -ffast-math.
add_library(superstep_options INTERFACE)
target_compile_features(superstep_options INTERFACE cxx_std_23)
target_compile_options(superstep_options INTERFACE -ffp-contract=off)
if(SUPERSTEP_NATIVE)
  target_compile_options(superstep_options INTERFACE -march=native)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    target_compile_options(superstep_options INTERFACE -mprefer-vector-width=512)
  endif()
endif()
# Warnings concern our own sources only, so they are not exported to users of the installed package.
add_library(superstep_warnings INTERFACE)
target_compile_definitions(superstep_warnings INTERFACE SUPERSTEP_LEAN_HEADERS) # see pregel/engine/engine.hpp
target_compile_options(superstep_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor $<$<BOOL:${SUPERSTEP_WERROR}>:-Werror>)
# GCC guesses the target of a virtual call, and then reports that its guess does not fit the object.
target_compile_options(superstep_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds>)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Designated initializers may leave members out, a capture may repeat the name of a structured binding, and `#pragma GCC ivdep`
  # is only a hint.
  target_compile_options(superstep_warnings INTERFACE -Wno-missing-field-initializers -Wno-shadow -Wno-unknown-pragmas)
  # Hot loops join conditions with & to avoid a branch, Clang misses the use of `this` in a generic lambda, the live view's page is
  # one long literal, and sanitizers keep loops from being vectorised.
  target_compile_options(superstep_warnings INTERFACE -Wno-bitwise-instead-of-logical -Wno-unused-lambda-capture
    -Wno-overlength-strings $<$<NOT:$<CONFIG:Release>>:-Wno-pass-failed>)
endif()
# Files of strangers are read and a port is served: overruns end a released program instead of being used. The compilers of
# some distributions do this by themselves, with a level that may not be defined twice.
target_compile_options(superstep_warnings INTERFACE
  $<$<CONFIG:Release>:-fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2>)
target_link_options(superstep_warnings INTERFACE $<$<CONFIG:Release>:-Wl,-z,relro,-z,now>)
# Hot loops begin where a cache line does, whatever code stands before them: counting triangles was 15 % slower in a build
# whose only change was elsewhere.
target_compile_options(superstep_warnings INTERFACE $<$<CONFIG:Release>:-falign-functions=64>)
# By default GCC collects its garbage so often that this takes a tenth of its time for these sources. The value is in KiB.
target_compile_options(superstep_warnings INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=786432>)
# For code outside of hot loops, as programs and the live view: the standard library checks positions in its containers too,
# and -O1 compiles a tenth faster than -Os. It may keep an empty loop over the elements of a vector that is freed, even with
# -ffinite-loops, so classes with large arrays define their destructors in files that have -O3.
set(SUPERSTEP_COLD_FLAGS $<$<CONFIG:Release>:-O1> $<$<CONFIG:Release>:-ffinite-loops>)
# On x86, GCC turns these on from -O2, and rejects a precompiled header that was built with other settings.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  list(APPEND SUPERSTEP_COLD_FLAGS $<$<CONFIG:Release>:-munroll-only-small-loops> $<$<CONFIG:Release>:-mvzeroupper>)
endif()
add_library(superstep_cold_code INTERFACE)
target_compile_definitions(superstep_cold_code INTERFACE $<$<CONFIG:Release>:_GLIBCXX_ASSERTIONS>)
target_compile_options(superstep_cold_code INTERFACE ${SUPERSTEP_COLD_FLAGS})

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and the scan would preprocess each source once more
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

set(CMAKE_CXX_FLAGS_RELEASE "-O3 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEV "-O1 -ffinite-loops -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")
set(CMAKE_CXX_FLAGS_COVERAGE "-O1 -g --coverage -fprofile-update=atomic")
set(CMAKE_CXX_FLAGS_ASAN "-O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer")
set(CMAKE_CXX_FLAGS_TSAN "-O1 -g1 -fsanitize=thread -fno-omit-frame-pointer")

if(SUPERSTEP_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  find_program(SUPERSTEP_CCACHE_PROGRAM ccache NO_CACHE) # it may be uninstalled later
  if(SUPERSTEP_CCACHE_PROGRAM)
    execute_process(COMMAND sh -c [[cache=$("$0" --get-config cache_dir) && mkdir -p "$cache" && test -w "$cache"]]
      ${SUPERSTEP_CCACHE_PROGRAM} RESULT_VARIABLE superstep_cache_is_closed ERROR_QUIET)
    if(superstep_cache_is_closed)
      message(STATUS "ccache: not used, as its directory cannot be written (CCACHE_DIR names another)")
      unset(SUPERSTEP_CCACHE_PROGRAM)
    endif()
  endif()
  if(SUPERSTEP_CCACHE_PROGRAM)
    set(CMAKE_C_COMPILER_LAUNCHER ${SUPERSTEP_CCACHE_PROGRAM})
    # Clones share their results, a miss costs no second run of the preprocessor, and precompiled headers are cached too.
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_DEPEND=1 CCACHE_INODECACHE=1
      CCACHE_SLOPPINESS=pch_defines,time_macros ${SUPERSTEP_CCACHE_PROGRAM})
    # ccache does not recognise GCC under every name, and would share no precompiled header between clones.
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
      list(INSERT CMAKE_CXX_COMPILER_LAUNCHER 1 CCACHE_COMPILERTYPE=gcc)
    endif()
  endif()
endif()

# Every executable of the asan build (not the libraries) gets the definitions that plug-ins must find in it.
if(CMAKE_BUILD_TYPE STREQUAL "Asan")
  foreach(name keep_modules_loaded traceable_asprintf)
    set(superstep_definitions ${CMAKE_CURRENT_SOURCE_DIR}/scripts/sanitizers/${name}.cpp)
    target_sources(superstep_options INTERFACE
      $<BUILD_INTERFACE:$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:${superstep_definitions}>>)
  endforeach()
  set(CMAKE_ENABLE_EXPORTS ON)
endif()
