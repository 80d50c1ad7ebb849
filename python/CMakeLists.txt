# The Python package. It is built where Python's headers, NumPy and pybind11 are found, and is then complete in the directory
# python/ of the build: PYTHONPATH=build/release/python. `cmake --install --component python` installs it alone.
option(SUPERSTEP_PYTHON "Build the Python package where what it needs is installed" ON)
if(NOT SUPERSTEP_PYTHON OR CMAKE_BUILD_TYPE MATCHES "^(Asan|Tsan|Coverage)$") # an interpreter cannot load those
  return()
endif()

function(superstep_has_numpy result interpreter)
  execute_process(COMMAND ${interpreter} -c "import numpy" RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
  if(failed)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

find_program(Python_EXECUTABLE NAMES python3 VALIDATOR superstep_has_numpy
  DOC "The interpreter to build the Python package for; by default the first python3 that has NumPy")
if(SKBUILD) # pip has installed pybind11 as a Python package; the system's may be too old for this Python and NumPy
  execute_process(COMMAND ${Python_EXECUTABLE} -c "import pybind11; print(pybind11.get_include(), end='')"
    OUTPUT_VARIABLE pybind11_hint ERROR_QUIET)
endif()
find_path(SUPERSTEP_PYBIND11_INCLUDE_DIR pybind11/pybind11.h HINTS ${pybind11_hint}
  DOC "What `python3 -m pybind11 --includes` prints")
if(Python_EXECUTABLE)
  find_package(Python 3.9 QUIET COMPONENTS Interpreter Development.Module)
endif()
set(missing "")
if(NOT Python_EXECUTABLE)
  list(APPEND missing "a python3 with NumPy (python3-numpy)")
elseif(NOT Python_Development.Module_FOUND)
  list(APPEND missing "the headers of ${Python_EXECUTABLE}, 3.9 or later (python3-dev)")
endif()
if(NOT SUPERSTEP_PYBIND11_INCLUDE_DIR)
  list(APPEND missing "pybind11 (pybind11-dev)")
endif()
if(missing)
  list(JOIN missing "; " missing)
  if(SKBUILD)
    message(FATAL_ERROR "The wheel needs ${missing}")
  endif()
  message(STATUS "Python package: not built, as this is missing: ${missing}")
  return()
endif()
message(STATUS "Python package: for ${Python_EXECUTABLE}")

set(package ${CMAKE_CURRENT_BINARY_DIR}/superstep)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/native/*.cpp)
Python_add_library(superstep_python MODULE WITH_SOABI ${sources})
set_target_properties(superstep_python PROPERTIES OUTPUT_NAME _native LIBRARY_OUTPUT_DIRECTORY ${package}
  CXX_VISIBILITY_PRESET hidden)
target_include_directories(superstep_python PRIVATE native ${PROJECT_SOURCE_DIR}/libcore/src)
target_include_directories(superstep_python SYSTEM PRIVATE ${SUPERSTEP_PYBIND11_INCLUDE_DIR})
# As a static library, the programs' operator new is not exported, so it serves this module alone.
add_library(superstep_python_allocation STATIC ${PROJECT_SOURCE_DIR}/drivers/common/allocation.cpp)
target_link_libraries(superstep_python_allocation PRIVATE superstep_core superstep_warnings)
target_link_libraries(superstep_python PRIVATE superstep_python_allocation superstep_training_view superstep_graph_jobs Superstep::learn
  superstep_warnings superstep_cold_code)
superstep_use(superstep_python hwy/contrib/sort/vqsort.h hwy_contrib hwy)
target_link_options(superstep_python PRIVATE -Wl,--exclude-libs,ALL) # calls between the libraries stay direct
# The loops over all edges.
set_source_files_properties(native/edges.cpp native/fold.cpp native/dataframes/name_columns.cpp native/vertex/combiner.cpp
  native/vertex/object_memory.cpp native/vertex/program_run.cpp native/vertex/sorting.cpp native/vertex/word_table.cpp PROPERTIES
  COMPILE_OPTIONS "$<$<CONFIG:Release>:-O2;-U_GLIBCXX_ASSERTIONS>")
set_source_files_properties(native/vertex/engines.cpp PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:Release>:-O3;-U_GLIBCXX_ASSERTIONS>")
superstep_unity(superstep_python GROUPS vertex/ native/)

# Links, so that a change of a Python file needs no build.
file(GLOB_RECURSE python_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/superstep superstep/*.py superstep/py.typed)
foreach(file IN LISTS python_files)
  cmake_path(GET file PARENT_PATH directory)
  file(MAKE_DIRECTORY ${package}/${directory})
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/superstep/${file} ${package}/${file} SYMBOLIC)
endforeach()

# The types of the methods that are made from the table of algorithms. An isolated build by pip finds NumPy through PYTHONPATH.
add_custom_command(TARGET superstep_python POST_BUILD BYPRODUCTS ${package}/_algorithms.pyi VERBATIM
  COMMAND ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 --modify PYTHONPATH=path_list_prepend:${CMAKE_CURRENT_BINARY_DIR}
    ${Python_EXECUTABLE} -m superstep._stubs ${package}/_algorithms.pyi)

# NetworkX finds its backends by the entry points of installed distributions.
set(metadata ${CMAKE_CURRENT_BINARY_DIR}/superstep_mpi-${PROJECT_VERSION}.dist-info)
file(GLOB outdated ${CMAKE_CURRENT_BINARY_DIR}/*.dist-info)
list(REMOVE_ITEM outdated ${metadata})
if(outdated) # it would register the backend a second time
  file(REMOVE_RECURSE ${outdated})
endif()
file(CONFIGURE OUTPUT ${metadata}/METADATA CONTENT "Metadata-Version: 2.1\nName: superstep-mpi\nVersion: ${PROJECT_VERSION}\n")
configure_file(entry_points.txt ${metadata}/entry_points.txt COPYONLY)

set(SUPERSTEP_PYTHON_INSTALL_DIR lib/python3/dist-packages CACHE STRING
  "Where the Python package is installed, below the prefix; Debian's python3 looks there under /usr")
foreach(file IN LISTS python_files)
  cmake_path(GET file PARENT_PATH directory)
  install(FILES superstep/${file} DESTINATION ${SUPERSTEP_PYTHON_INSTALL_DIR}/superstep/${directory} COMPONENT python)
endforeach()
install(TARGETS superstep_python LIBRARY DESTINATION ${SUPERSTEP_PYTHON_INSTALL_DIR}/superstep COMPONENT python)
install(FILES ${package}/_algorithms.pyi DESTINATION ${SUPERSTEP_PYTHON_INSTALL_DIR}/superstep COMPONENT python)
install(DIRECTORY ${metadata} DESTINATION ${SUPERSTEP_PYTHON_INSTALL_DIR} COMPONENT python)

if(SUPERSTEP_TESTS)
  add_subdirectory(tests)
endif()
