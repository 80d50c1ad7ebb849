# What is installed for the programs' users beside the programs (cmake/SuperstepInstall.cmake comes first), and the packages.

# Manual pages, from --help.
find_package(Python3 QUIET COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT CMAKE_BUILD_TYPE MATCHES "Asan|Tsan|Coverage")
  set(superstep_pages)
  foreach(program IN LISTS SUPERSTEP_PROGRAMS)
    set(superstep_page ${CMAKE_BINARY_DIR}/man/${program}.1)
    add_custom_command(OUTPUT ${superstep_page} VERBATIM
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/man/help_to_man.py $<TARGET_FILE:${program}> ${PROJECT_VERSION}
        ${superstep_page} ${SUPERSTEP_PROGRAMS}
      DEPENDS ${program} ${CMAKE_CURRENT_LIST_DIR}/man/help_to_man.py)
    list(APPEND superstep_pages ${superstep_page})
  endforeach()
  add_custom_target(manual_pages ALL DEPENDS ${superstep_pages})
  add_dependencies(programs manual_pages)
  install(FILES ${superstep_pages} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 OPTIONAL)
else()
  message(STATUS "No manual pages: they are made by python3, from programs that run on this machine without a sanitizer")
endif()

# The environment module.
list(JOIN SUPERSTEP_PROGRAMS ", " superstep_program_names)
file(RELATIVE_PATH superstep_prefix_from_modulefile ${CMAKE_INSTALL_FULL_DATADIR}/modulefiles/superstep ${CMAKE_INSTALL_PREFIX})
set(superstep_python_directory lib/python3/dist-packages)
if(SUPERSTEP_PYTHON_INSTALL_DIR)
  set(superstep_python_directory ${SUPERSTEP_PYTHON_INSTALL_DIR})
endif()
configure_file(${CMAKE_CURRENT_LIST_DIR}/modulefile/superstep.tcl.in ${CMAKE_BINARY_DIR}/modulefile @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/modulefile DESTINATION ${CMAKE_INSTALL_DATADIR}/modulefiles/superstep RENAME ${PROJECT_VERSION})

if(TARGET superstep_python)
  include(${CMAKE_CURRENT_LIST_DIR}/wheel/wheel.cmake)
endif()
include(${CMAKE_CURRENT_LIST_DIR}/debian/package.cmake)
