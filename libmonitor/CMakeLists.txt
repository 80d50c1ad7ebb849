# The live view of a running job: an HTTP server beside the work, and the page it serves. Used by the programs only, and so
# not installed.
set(superstep_page ${CMAKE_CURRENT_SOURCE_DIR}/page/live_view.html)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${superstep_page})
file(READ ${superstep_page} SUPERSTEP_PAGE)
# page/uplot has unchanged files of uPlot 1.6.32, which neither Debian nor conda-forge packages.
foreach(superstep_file uPlot.min.css uPlot.iife.min.js)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/page/uplot/${superstep_file})
  file(READ ${CMAKE_CURRENT_SOURCE_DIR}/page/uplot/${superstep_file} superstep_text)
  string(REPLACE "/* ${superstep_file} */" "${superstep_text}" SUPERSTEP_PAGE "${SUPERSTEP_PAGE}")
endforeach()
# Compilers limit the length of one literal, so the page becomes several, which the compiler joins.
string(LENGTH "${SUPERSTEP_PAGE}" superstep_page_length)
set(superstep_page_literals)
set(superstep_page_begin 0)
while(superstep_page_begin LESS superstep_page_length)
  string(SUBSTRING "${SUPERSTEP_PAGE}" ${superstep_page_begin} 8000 superstep_page_part)
  string(APPEND superstep_page_literals "R\"_page_(${superstep_page_part})_page_\"\n")
  math(EXPR superstep_page_begin "${superstep_page_begin} + 8000")
endwhile()
set(SUPERSTEP_PAGE_LITERALS "${superstep_page_literals}")
configure_file(src/page.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/generated/page.hpp @ONLY)

file(GLOB superstep_monitor_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
add_library(superstep_monitor STATIC ${superstep_monitor_sources})
add_library(Superstep::monitor ALIAS superstep_monitor)
target_include_directories(superstep_monitor
  PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include
  PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(superstep_monitor PUBLIC superstep_core PRIVATE Superstep::httplib superstep_warnings superstep_cold_code)
superstep_unity(superstep_monitor EXCEPT connection_limiter.cpp) # its kernel headers clash with those of the C library
