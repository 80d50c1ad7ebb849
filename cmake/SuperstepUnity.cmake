# superstep_unity(TARGET [EXCEPT PATTERN...] [COLD PATTERN...] [COLD_APART PATTERN...] [GROUPS PATTERN...]):
# compiles the sources of each directory of a target together, with a precompiled header. Most of the time to compile a file goes
# into headers and templates, which the files of a directory share. The names of files that are compiled together, those in unnamed
# namespaces too, must differ.
# SUPERSTEP_UNITY=OFF compiles each file alone.
#
# The patterns are regular expressions for paths:
#   EXCEPT      compiled alone, as are sources with flags of their own
#   COLD        sources without hot loops, above all those that use JSON: compiled all together, with SUPERSTEP_COLD_FLAGS
#   COLD_APART  a second such unit, for sources that include often edited headers which the others do not need
#   GROUPS      the other sources that match the same expression, the first that fits, are compiled together
#
# CMake's own UNITY_BUILD writes absolute paths, with which ccache would find nothing in a second clone.
function(superstep_unity target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "EXCEPT;COLD;COLD_APART;GROUPS")
  if(NOT SUPERSTEP_UNITY)
    return()
  endif()
  superstep_precompile(${target})
  list(JOIN arg_EXCEPT "|" except_pattern)
  list(JOIN arg_COLD "|" cold_pattern)
  list(JOIN arg_COLD_APART "|" cold_apart_pattern)
  set(groups "")
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "[.]cpp$")
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE path)
    get_source_file_property(options ${source} COMPILE_OPTIONS)
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(options OR definitions)
      set_source_files_properties(${source} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
      continue()
    elseif(except_pattern AND path MATCHES "${except_pattern}")
      continue()
    endif()

    cmake_path(GET path PARENT_PATH group)
    foreach(pattern IN LISTS arg_GROUPS)
      if(path MATCHES "${pattern}")
        string(REGEX MATCH "[a-z_]+" group "${pattern}")
        break()
      endif()
    endforeach()
    if(cold_apart_pattern AND path MATCHES "${cold_apart_pattern}")
      set(group cold_apart)
    elseif(cold_pattern AND path MATCHES "${cold_pattern}")
      set(group cold)
    endif()
    string(MAKE_C_IDENTIFIER "${target}_${group}" group)
    list(APPEND groups ${group})
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE included)
    string(APPEND text_of_${group} "#include \"${included}\"\n")
    set_source_files_properties(${source} PROPERTIES HEADER_FILE_ONLY ON)
  endforeach()

  list(REMOVE_DUPLICATES groups)
  foreach(group IN LISTS groups)
    file(CONFIGURE OUTPUT ${group}.cpp CONTENT "${text_of_${group}}" @ONLY)
    target_sources(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${group}.cpp)
  endforeach()
  set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/${target}_cold.cpp ${CMAKE_CURRENT_BINARY_DIR}/${target}_cold_apart.cpp
    PROPERTIES COMPILE_OPTIONS "${SUPERSTEP_COLD_FLAGS}")
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  # GCC warns of types without linkage in whatever is included.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()
