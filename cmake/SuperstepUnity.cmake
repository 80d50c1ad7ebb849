# superstep_unity(TARGET [EXCEPT FILE...] [COLD PATTERN...] [GROUPS PATTERN...]):
# compiles the sources of each directory of a target together, several
# at a time. Most of the time to compile a file goes into headers and templates, which the files of a directory share. The names
# of a directory's files, those in unnamed namespaces too, must therefore differ. Off for one target: remove the call; off
# everywhere: SUPERSTEP_UNITY.
#
# COLD: regular expressions for the paths of sources without hot loops, above all those that use JSON. They are compiled all
# together, whatever their directory, and with -Os, which takes half the time of -O3.
#
# GROUPS: the other sources whose paths match the same expression, the first that fits, are compiled together too.
function(superstep_unity target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "EXCEPT;COLD;GROUPS")
  if(NOT SUPERSTEP_UNITY)
    return()
  endif()
  list(JOIN arg_COLD "|" cold_pattern)
  set(cold_includes "")
  get_target_property(sources ${target} SOURCES)
  foreach(source IN LISTS sources)
    string(REPLACE "${CMAKE_CURRENT_SOURCE_DIR}/" "" path "${source}")
    cmake_path(GET path PARENT_PATH directory)
    cmake_path(GET path FILENAME name)
    if(name IN_LIST arg_EXCEPT OR NOT name MATCHES "\\.cpp$")
      continue()
    endif()
    if(cold_pattern AND path MATCHES "${cold_pattern}")
      string(APPEND cold_includes "#include \"${CMAKE_CURRENT_SOURCE_DIR}/${path}\"\n")
      set_source_files_properties(${source} PROPERTIES HEADER_FILE_ONLY ON)
      continue()
    endif()
    string(MAKE_C_IDENTIFIER "in_${directory}" group)
    set(at_once 12)
    foreach(pattern IN LISTS arg_GROUPS)
      if(path MATCHES "${pattern}")
        string(REGEX MATCH "[a-z_]+" group "${pattern}")
        set(at_once 100)
        break()
      endif()
    endforeach()
    if(NOT DEFINED count_${group})
      set(count_${group} 0)
    endif()
    math(EXPR batch "${count_${group}} / ${at_once}")
    math(EXPR count_${group} "${count_${group}} + 1")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group}_${batch})
  endforeach()
  if(cold_includes)
    set(cold ${CMAKE_CURRENT_BINARY_DIR}/${target}_cold.cpp)
    file(CONFIGURE OUTPUT ${cold} CONTENT "${cold_includes}" @ONLY)
    target_sources(${target} PRIVATE ${cold})
    set_source_files_properties(${cold} PROPERTIES COMPILE_OPTIONS "${SUPERSTEP_COLD_FLAGS}")
  endif()
  # GCC warns of types without linkage in whatever is included.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()
