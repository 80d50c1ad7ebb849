# superstep_page_test(PAGE PROGRAM...): the example of docs/internals/PAGE.md. The files that the page makes or changes are written below
# the build directory and linked into a second copy of each program, before the libraries, whose own versions of these files
# are then left out. The test runs the page's commands with these programs.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(superstep_page_test page)
  set(text ${CMAKE_SOURCE_DIR}/docs/internals/${page}.md)
  set(tree ${CMAKE_CURRENT_BINARY_DIR}/${page})
  execute_process(COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/page.py extract ${text} ${CMAKE_SOURCE_DIR} ${tree}
    OUTPUT_VARIABLE files OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" files "${files}")
  set(sources)
  set(includes)
  foreach(file IN LISTS files)
    list(APPEND sources ${tree}/${file})
    get_filename_component(directory ${file} DIRECTORY)
    string(REGEX MATCH "^[^/]+/[^/]+" root ${file}) # libpregel/src
    list(APPEND includes ${tree}/${directory} ${tree}/${root} ${CMAKE_SOURCE_DIR}/${directory} ${CMAKE_SOURCE_DIR}/${root})
    if(EXISTS ${CMAKE_SOURCE_DIR}/${file})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${file})
    endif()
  endforeach()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${text} ${CMAKE_CURRENT_SOURCE_DIR}/page.py)

  add_library(${page} OBJECT ${sources})
  target_include_directories(${page} PRIVATE ${includes})
  foreach(program IN LISTS ARGN)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    target_link_libraries(${page} PRIVATE ${libraries})
    # In the asan build, each executable compiles the sources of scripts/sanitizers itself.
    add_executable(${page}_${program} $<TARGET_OBJECTS:${page}> $<FILTER:$<TARGET_OBJECTS:${program}>,EXCLUDE,scripts/sanitizers/>)
    set_target_properties(${page}_${program} PROPERTIES OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY ${tree}/bin)
    target_link_libraries(${page}_${program} PRIVATE ${libraries})
  endforeach()
  list(TRANSFORM ARGN PREPEND ${page}_ OUTPUT_VARIABLE programs)
  superstep_program_test(NAME ${page} TIMEOUT 60 CORES 2 TARGETS ${programs} LABELS adding
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/page.py run ${text} ${tree}/bin)
endfunction()

superstep_page_test(adding_a_kernel pregel)
superstep_page_test(adding_an_all_reduce ringbench)
superstep_page_test(adding_a_strategy pstrain)
superstep_page_test(adding_a_format pregel graphgen)
