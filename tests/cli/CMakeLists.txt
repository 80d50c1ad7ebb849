# Whole programs from the shell: python3 scripts (standard library only) that start them under the MPI launcher. One
# directory a subject.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
list(JOIN SUPERSTEP_MPI_LAUNCHER_FLAGS " " superstep_launcher_flags)
list(JOIN SUPERSTEP_TEST_PREFIX " " superstep_test_prefix)

# superstep_cli_test(NAME n SCRIPT file.py [ARGUMENTS …] [TIMEOUT s] [LABELS …] [CORES c]): the script finds programs and
# launcher through superstep_cli.py. CORES (2): starting programs is mostly waiting, whatever their number of ranks; tests
# that compute or compare times take 4. A test that cannot run here (no real graphs) is reported as skipped.
# Before it runs, scripts/test.sh builds the directory's own targets and its `tested_programs`, by default all.
set(tested_programs programs)
function(superstep_cli_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME;SCRIPT;TIMEOUT;CORES" "ARGUMENTS;LABELS")
  if(NOT arg_CORES)
    set(arg_CORES 2)
  endif()
  get_property(own_targets DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
  superstep_program_test(NAME ${arg_NAME} TIMEOUT ${arg_TIMEOUT} CORES ${arg_CORES} LABELS cli ${arg_LABELS}
    TARGETS ${tested_programs} ${own_targets}
    COMMAND ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/cli
      SUPERSTEP_BIN_DIR=${CMAKE_BINARY_DIR}/bin SUPERSTEP_TEST_FILES=${CMAKE_SOURCE_DIR}/tests/data
      "SUPERSTEP_LAUNCHER=${MPIEXEC_EXECUTABLE} ${superstep_launcher_flags} ${MPIEXEC_NUMPROC_FLAG}"
      "SUPERSTEP_LAUNCHER_PREFIX=${superstep_test_prefix}" SUPERSTEP_MPI_FLAVOUR=${SUPERSTEP_MPI_FLAVOUR}
      SUPERSTEP_TEST_SLOWDOWN=${SUPERSTEP_TEST_SLOWDOWN}
      ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${arg_SCRIPT} ${arg_ARGUMENTS})
  set_tests_properties(${arg_NAME} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

file(GLOB subjects CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(subject IN LISTS subjects)
  get_filename_component(directory ${subject} DIRECTORY)
  add_subdirectory(${directory})
endforeach()
