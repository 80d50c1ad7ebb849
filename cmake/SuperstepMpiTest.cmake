# superstep_mpi_test(): GoogleTest sources, and the numbers of ranks on which their tests run.
#
#   superstep_mpi_test(NAME exact_sum SOURCES exact_sum_test.cpp LIBRARIES Superstep::core RANKS 1 2 4
#                      [TIMEOUT 60] [LABELS core …] [THREADED] [ALONE])
#
# The sources of a directory make one program, which is launched once for each number of ranks: core_tests.ranks2. A test passes
# when every rank passes (tests/support/mpi_test_main.cpp). `ctest -C Single` also has a test for each NAME and for each source,
# such as exact_sum.ranks2; scripts/test.sh -R uses these.
#
# TIMEOUT is in seconds (default 120) for a release build; sanitizers get more. THREADED marks tests in which a rank has several
# threads: label `threaded`, the suite of the tsan build. ALONE: they need a process in which no other test has run.
#
# Tests that tests/quick.txt names are labelled `quick`, and all others `thorough`. Those that add the least are
# also `exhaustive`: 3 ranks where 7 run, and 4 where 3 do, except for the collectives, to which powers of two matter. These
# have a launch of their own, such as core_tests.ranks4.exhaustive. tests/README.md has the labels that say what a test needs.
#
# superstep_program_test() registers any command under the same limits and environment.

if(SUPERSTEP_TESTS)
  include(SuperstepTestSchedule)
  file(STRINGS ${PROJECT_SOURCE_DIR}/tests/quick.txt superstep_quick_tests REGEX "^[^#]")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tests/quick.txt)
endif()

# Sanitizers slow a test down; the limit stretches with them.
set(superstep_timeout_scale "$ENV{SUPERSTEP_TEST_TIMEOUT_SCALE}") # the environment's value, if there is one
if(NOT superstep_timeout_scale)
  set(superstep_timeout_scale 1)
endif()
set(SUPERSTEP_TEST_TIMEOUT_SCALE ${superstep_timeout_scale} CACHE STRING "Multiplies the time limits of tests; for slow or busy machines")
set(SUPERSTEP_TEST_PREFIX) # what is put before a test executable
set(SUPERSTEP_TEST_SLOWDOWN ${SUPERSTEP_TEST_TIMEOUT_SCALE})
cmake_path(SET superstep_default_data NORMALIZE ${CMAKE_SOURCE_DIR}/../shared/data)
set(SUPERSTEP_TEST_DATA ${superstep_default_data} CACHE PATH
  "Directory with real graphs; tests that use them are skipped when it does not exist")
set(SUPERSTEP_TEST_ENVIRONMENT ${SUPERSTEP_MPI_ENVIRONMENT} GTEST_COLOR=no SUPERSTEP_TEST_DATA=${SUPERSTEP_TEST_DATA})
if(SUPERSTEP_CCACHE_PROGRAM) # for the tests that build programs as a user does
  list(APPEND SUPERSTEP_TEST_ENVIRONMENT CMAKE_CXX_COMPILER_LAUNCHER=${SUPERSTEP_CCACHE_PROGRAM} CCACHE_DEPEND=1)
endif()
if(SUPERSTEP_MPI_FLAVOUR STREQUAL mpich)
  list(APPEND SUPERSTEP_TEST_ENVIRONMENT LD_PRELOAD=$<TARGET_FILE:yield_when_idle>
    UCX_DEBUG_SIGNO=0) # UCX would take SIGHUP for itself
endif()
if(CMAKE_BUILD_TYPE MATCHES "^(Asan|Tsan)$")
  # UCX would patch functions that the sanitizers intercept. MPICH always loads it, and Open MPI does on several nodes.
  list(APPEND SUPERSTEP_TEST_ENVIRONMENT UCX_MEM_EVENTS=no UCX_MEM_MMAP_HOOK_MODE=none)
endif()

set(superstep_sanitizers ${CMAKE_SOURCE_DIR}/scripts/sanitizers)
if(CMAKE_BUILD_TYPE STREQUAL "Asan")
  math(EXPR SUPERSTEP_TEST_SLOWDOWN "5 * ${SUPERSTEP_TEST_SLOWDOWN}")
  list(APPEND SUPERSTEP_TEST_ENVIRONMENT
    # The check for use after return makes tests that throw many exceptions over 20 times slower. With Clang it is always
    # off, and with GCC it is off in test programs that start on several ranks.
    # The leak check can misjudge where a library's thread-local storage lies, and crash (google/sanitizers, issue 1322).
    "ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=$<STREQUAL:${CMAKE_CXX_COMPILER_ID},GNU>:strict_string_checks=1:verify_asan_link_order=0:intercept_tls_get_addr=0:suppressions=${superstep_sanitizers}/asan.supp"
    "LSAN_OPTIONS=suppressions=${superstep_sanitizers}/lsan.supp:print_suppressions=0"
    "UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1")
elseif(CMAKE_BUILD_TYPE STREQUAL "Tsan")
  math(EXPR SUPERSTEP_TEST_SLOWDOWN "8 * ${SUPERSTEP_TEST_SLOWDOWN}")
  list(APPEND SUPERSTEP_TEST_ENVIRONMENT
    "TSAN_OPTIONS=suppressions=${superstep_sanitizers}/tsan.supp:ignore_noninstrumented_modules=1:halt_on_error=1")
  # Kernels with many random address bits place libraries where GCC's TSan does not expect them.
  execute_process(COMMAND setarch -R true RESULT_VARIABLE superstep_setarch OUTPUT_QUIET ERROR_QUIET)
  if(superstep_setarch EQUAL 0)
    set(SUPERSTEP_TEST_PREFIX setarch -R)
  endif()
endif()

# superstep_program_test(NAME n COMMAND … [TESTS_OF file.cpp …] [RANKS r] [TIMEOUT s] [LABELS …] [CORES c]): a CTest for a
# command. With RANKS the command is started on that many ranks, else as it stands. TESTS_OF: of a program of GoogleTests, run
# those of these sources only (tests/support/mpi_test_main.cpp). TARGETS: what scripts/test.sh must build for it, beside each
# $<TARGET_FILE:…> of the command. SINGLE: only for `ctest -C Single`.
function(superstep_program_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "SINGLE" "NAME;RANKS;TIMEOUT;CORES" "COMMAND;LABELS;TESTS_OF;TARGETS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_NAME OR NOT arg_COMMAND)
    message(FATAL_ERROR "superstep_program_test(${arg_NAME}): NAME and COMMAND are needed; not understood: "
      "'${arg_UNPARSED_ARGUMENTS}'")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  math(EXPR limit "${arg_TIMEOUT} * ${SUPERSTEP_TEST_SLOWDOWN}")
  # Only if the limit's own watchdog is itself stuck: on a busy machine a second counts less (run_with_limit.sh).
  math(EXPR backstop "${limit} * 10 + 20")
  set(command ${arg_COMMAND})
  if(arg_RANKS)
    set(flags ${SUPERSTEP_MPI_LAUNCHER_FLAGS})
    cmake_host_system_information(RESULT host_cores QUERY NUMBER_OF_LOGICAL_CORES)
    if(ps IN_LIST arg_LABELS AND arg_RANKS LESS_EQUAL host_cores)
      # Training polls MPI and sleeps by itself. Beside busy programs each yield of MPI costs a time slice: 28 s instead of 5.
      string(REPLACE "mpi_yield_when_idle;1" "mpi_yield_when_idle;0" flags "${flags}")
    endif()
    set(command ${MPIEXEC_EXECUTABLE} ${flags} ${MPIEXEC_NUMPROC_FLAG} ${arg_RANKS}
      ${SUPERSTEP_TEST_PREFIX} ${arg_COMMAND})
  endif()
  if(NOT arg_CORES)
    set(arg_CORES 1)
    if(arg_RANKS)
      set(arg_CORES ${arg_RANKS})
    endif()
  endif()
  set(configurations "")
  if(arg_SINGLE)
    set(configurations CONFIGURATIONS Single)
  elseif(arg_NAME IN_LIST superstep_quick_tests)
    list(APPEND arg_LABELS quick)
  else()
    list(APPEND arg_LABELS thorough)
  endif()
  superstep_add_platform_labels(arg_LABELS)
  string(REGEX MATCHALL "TARGET_FILE:[^>]+" targets "${command};${SUPERSTEP_TEST_ENVIRONMENT}")
  list(TRANSFORM targets REPLACE "TARGET_FILE:" "")
  string(JOIN "," targets ${targets} ${arg_TARGETS})
  add_test(NAME ${arg_NAME} ${configurations}
    COMMAND bash ${CMAKE_SOURCE_DIR}/tests/support/run_with_limit.sh ${arg_NAME} ${limit} ${command})
  set(environment ${SUPERSTEP_TEST_ENVIRONMENT} SUPERSTEP_TEST_TARGETS=${targets})
  if(arg_RANKS GREATER 1)
    list(TRANSFORM environment APPEND :detect_stack_use_after_return=0 REGEX "^ASAN_OPTIONS=")
  endif()
  if(arg_TESTS_OF)
    list(TRANSFORM arg_TESTS_OF REPLACE "^.*/" "")
    string(JOIN "," tests_of ${arg_TESTS_OF})
    list(APPEND environment SUPERSTEP_TESTS_OF=${tests_of})
  endif()
  set_tests_properties(${arg_NAME} PROPERTIES
    TIMEOUT ${backstop} PROCESSORS ${arg_CORES} ENVIRONMENT "${environment}" LABELS "${arg_LABELS}")
  superstep_schedule_test(${arg_NAME})
endfunction()

# The program of this directory's tests, named after it: pregel_engine_tests for tests/pregel/engine. One program a directory, and
# sources compiled together, because most of the time to compile a test goes into headers, and to link it into libraries.
function(superstep_test_program variable)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${CMAKE_SOURCE_DIR}/tests OUTPUT_VARIABLE program)
  string(REPLACE "/" "_" program ${program}_tests)
  set(${variable} ${program} PARENT_SCOPE)
  if(TARGET ${program})
    return()
  endif()
  add_executable(${program})
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
  target_link_libraries(${program} PRIVATE superstep_test_main superstep_warnings)
  # When all sources are known. A deferred call would expand the variable later.
  cmake_language(EVAL CODE "cmake_language(DEFER CALL superstep_unity ${program})
    cmake_language(DEFER CALL superstep_launch_test_program ${program})")
endfunction()

# Registers the launches that superstep_mpi_test() has collected in the properties of the program.
function(superstep_launch_test_program program)
  get_target_property(registered ${program} SOURCES)
  file(GLOB forgotten CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cpp)
  list(REMOVE_ITEM forgotten ${registered})
  if(forgotten)
    message(FATAL_ERROR "No superstep_mpi_test() in ${CMAKE_CURRENT_SOURCE_DIR}/CMakeLists.txt names ${forgotten}")
  endif()

  get_property(launches TARGET ${program} PROPERTY launches)
  list(REMOVE_DUPLICATES launches)
  foreach(launch IN LISTS launches)
    foreach(property sources labels limits)
      get_property(${property} TARGET ${program} PROPERTY ${property}_of_${launch})
    endforeach()
    list(REMOVE_DUPLICATES labels)
    list(SORT limits COMPARE NATURAL)
    list(GET limits -1 longest)
    math(EXPR limit "2 * ${longest}")
    string(REGEX MATCH "[0-9]+" ranks ${launch})
    superstep_program_test(NAME ${program}.${launch} COMMAND $<TARGET_FILE:${program}> TESTS_OF ${sources} RANKS ${ranks}
      TIMEOUT ${limit} LABELS ${labels})
  endforeach()
endfunction()

function(superstep_mpi_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "THREADED;ALONE" "NAME;TIMEOUT" "SOURCES;LIBRARIES;RANKS;LABELS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_NAME OR NOT arg_SOURCES OR NOT arg_RANKS)
    message(FATAL_ERROR "superstep_mpi_test(${arg_NAME}): NAME, SOURCES and RANKS are needed; not understood: "
      "'${arg_UNPARSED_ARGUMENTS}'")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()

  superstep_test_program(program)
  target_sources(${program} PRIVATE ${arg_SOURCES})
  target_link_libraries(${program} PRIVATE ${arg_LIBRARIES})

  foreach(ranks IN LISTS arg_RANKS)
    set(labels ${arg_LABELS})
    set(launch ranks${ranks})
    if(arg_ALONE)
      string(APPEND launch .${arg_NAME})
    endif()
    if((ranks EQUAL 4 AND 3 IN_LIST arg_RANKS AND NOT collectives IN_LIST arg_LABELS) OR (ranks EQUAL 3 AND 7 IN_LIST arg_RANKS))
      list(APPEND labels exhaustive)
      string(APPEND launch .exhaustive)
    endif()
    set_property(TARGET ${program} APPEND PROPERTY launches ${launch})
    set_property(TARGET ${program} APPEND PROPERTY sources_of_${launch} ${arg_SOURCES})
    set_property(TARGET ${program} APPEND PROPERTY labels_of_${launch} ${labels})
    set_property(TARGET ${program} APPEND PROPERTY limits_of_${launch} ${arg_TIMEOUT})

    set(single SINGLE COMMAND $<TARGET_FILE:${program}> RANKS ${ranks} TIMEOUT ${arg_TIMEOUT})
    list(LENGTH arg_SOURCES count)
    foreach(source IN LISTS arg_SOURCES)
      if(count GREATER 1 AND source MATCHES "^([a-z0-9_]+)_test[.]cpp$" AND NOT source STREQUAL ${arg_NAME}_test.cpp)
        superstep_program_test(NAME ${CMAKE_MATCH_1}.ranks${ranks} ${single} TESTS_OF ${source} LABELS ${labels})
      endif()
    endforeach()
    if(arg_THREADED)
      list(APPEND labels threaded)
    endif()
    superstep_program_test(NAME ${arg_NAME}.ranks${ranks} ${single} TESTS_OF ${arg_SOURCES} LABELS ${labels})
  endforeach()
endfunction()
