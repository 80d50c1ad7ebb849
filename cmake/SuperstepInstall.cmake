# `cmake --install` gives headers, static libraries, programs and a CMake package, so that a user's own vertex program
# needs no more than find_package(Superstep REQUIRED) and Superstep::pregel (examples/).
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(superstep_package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/Superstep)

# Options travel with the libraries: a program compiled without -ffp-contract=off would not give the same bits.
set_target_properties(superstep_options PROPERTIES EXPORT_NAME options)
set(superstep_exported superstep_options)
set(SUPERSTEP_INSTALLED_LIBRARIES)
foreach(library core collectives tables pregel ps learn)
  if(TARGET superstep_${library})
    list(APPEND superstep_exported superstep_${library})
    list(APPEND SUPERSTEP_INSTALLED_LIBRARIES ${library})
    install(DIRECTORY lib${library}/include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT headers FILES_MATCHING PATTERN "*.hpp")
  endif()
endforeach()
list(APPEND superstep_exported superstep_pregel_api superstep_program)
list(APPEND SUPERSTEP_INSTALLED_LIBRARIES program)
install(DIRECTORY drivers/pregel/include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT headers FILES_MATCHING PATTERN "*.hpp")
install(TARGETS ${superstep_exported} EXPORT SuperstepTargets
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(EXPORT SuperstepTargets NAMESPACE Superstep:: DESTINATION ${superstep_package_dir})

# All that is installed, without tests and benchmarks: `cmake --build DIRECTORY --target programs` before `cmake --install`.
add_custom_target(programs)
add_dependencies(programs ${superstep_exported})
if(TARGET superstep_allreduce)
  add_dependencies(programs superstep_allreduce)
  install(TARGETS superstep_allreduce LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
endif()
if(TARGET superstep_python) # python/CMakeLists.txt installs it
  add_dependencies(programs superstep_python)
endif()
foreach(program pregel pstrain graphlearn ringbench graphgen supervise superstep superstep-report)
  if(TARGET ${program})
    add_dependencies(programs ${program})
    list(APPEND SUPERSTEP_PROGRAMS ${program})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
    install(FILES scripts/completion/superstep.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
      RENAME ${program})
  endif()
endforeach()
# On a cluster MPI and HDF5 lie where the dynamic linker does not look: what is installed remembers where they were found.
foreach(target IN LISTS SUPERSTEP_PROGRAMS ITEMS superstep_allreduce superstep_python)
  if(TARGET ${target})
    set_target_properties(${target} PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
  endif()
endforeach()

configure_package_config_file(cmake/SuperstepConfig.cmake.in ${CMAKE_BINARY_DIR}/SuperstepConfig.cmake
  INSTALL_DESTINATION ${superstep_package_dir})
write_basic_package_version_file(${CMAKE_BINARY_DIR}/SuperstepConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_BINARY_DIR}/SuperstepConfig.cmake ${CMAKE_BINARY_DIR}/SuperstepConfigVersion.cmake
  cmake/SuperstepCompiler.cmake cmake/SuperstepHdf5.cmake cmake/SuperstepHttplib.cmake cmake/SuperstepZstd.cmake
  DESTINATION ${superstep_package_dir})
# The batch scripts, with what they call, in the layout of the repository. Further arguments are those of install().
function(superstep_install_batch_scripts destination)
  install(DIRECTORY scripts/slurm scripts/plots DESTINATION ${destination}/scripts USE_SOURCE_PERMISSIONS ${ARGN}
    PATTERN __pycache__ EXCLUDE PATTERN README.md EXCLUDE PATTERN local_slurm.sh EXCLUDE PATTERN peers.py EXCLUDE)
  install(FILES scripts/lib/common.sh scripts/lib/conda.sh scripts/lib/mpi_env.sh DESTINATION ${destination}/scripts/lib ${ARGN})
  install(FILES benchmarks/scaling/jobs.py DESTINATION ${destination}/benchmarks/scaling ${ARGN})
  install(PROGRAMS benchmarks/scaling/scaling_study.py DESTINATION ${destination}/benchmarks/scaling ${ARGN})
  install(FILES ${CMAKE_BINARY_DIR}/programs_directory.txt DESTINATION ${destination} ${ARGN})
endfunction()
file(RELATIVE_PATH superstep_way_to_programs ${CMAKE_INSTALL_FULL_DATADIR}/superstep ${CMAKE_INSTALL_FULL_BINDIR})
file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/programs_directory.txt CONTENT "${superstep_way_to_programs}\n")
superstep_install_batch_scripts(${CMAKE_INSTALL_DATADIR}/superstep)
# The manual, with the examples and the pages that it links to.
install(FILES libmonitor/page/uplot/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME LICENSE.uPlot)
install(DIRECTORY docs examples DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(SCRIPT ${PROJECT_SOURCE_DIR}/cmake/InstallManual.cmake)
install(CODE "install_manual([[${PROJECT_SOURCE_DIR}]] [[${CMAKE_INSTALL_DOCDIR}]]
  LICENSE README.md ARCHITECTURE.md CHANGELOG.md SECURITY.md)")
