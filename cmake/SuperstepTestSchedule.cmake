# Where and when a test runs: its platforms follow from its labels, and its place in a run from its recorded time.

# superstep_add_platform_labels(VARIABLE): adds `on-conda` and `conda-only` to a list of labels (tests/README.md).
function(superstep_add_platform_labels variable)
  set(labels ${${variable}})
  set(needs ${labels})
  list(FILTER needs INCLUDE REGEX "^(ulfm|arrow|torch|numba|new-python)$")
  if(versions IN_LIST labels OR quick IN_LIST labels)
    list(APPEND labels on-conda)
  elseif(needs)
    list(APPEND labels on-conda conda-only)
  endif()
  set(${variable} ${labels} PARENT_SCOPE)
endfunction()

# Sets superstep_elapsed_of_NAME and superstep_processor_of_NAME for each test of a table (scripts/lib/recorded_times.py).
function(superstep_read_times platform)
  set(table ${PROJECT_SOURCE_DIR}/tests/times/${platform}.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table})
  file(STRINGS ${table} rows)
  foreach(row IN LISTS rows)
    if(row MATCHES "^([0-9]+) ([0-9]+) ([^:]+)$")
      set(superstep_elapsed_of_${CMAKE_MATCH_3} ${CMAKE_MATCH_1} PARENT_SCOPE)
      set(superstep_processor_of_${CMAKE_MATCH_3} ${CMAKE_MATCH_2} PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

if(CMAKE_BUILD_TYPE MATCHES "^(Asan|Tsan)$")
  string(TOLOWER ${CMAKE_BUILD_TYPE} superstep_sanitizer)
  superstep_read_times(${superstep_sanitizer})
else()
  superstep_read_times(system)
  if(SUPERSTEP_HAVE_ULFM)
    superstep_read_times(conda)
  endif()
endif()

# superstep_schedule_test(NAME): long tests start first, or they would run alone at the end, and those that mostly wait overlap.
# A test that asks for four processors or more keeps them, as it may compare times.
function(superstep_schedule_test name)
  if(NOT DEFINED superstep_elapsed_of_${name})
    return()
  endif()
  set(elapsed ${superstep_elapsed_of_${name}})
  set_tests_properties(${name} PROPERTIES COST ${elapsed})
  get_test_property(${name} PROCESSORS processors)
  math(EXPR twice_the_processor_time "2 * ${superstep_processor_of_${name}}")
  if(processors LESS 4 AND elapsed GREATER_EQUAL 5 AND twice_the_processor_time LESS elapsed)
    set_tests_properties(${name} PROPERTIES PROCESSORS 1) # half a core in scripts/test.sh
  endif()
endfunction()
