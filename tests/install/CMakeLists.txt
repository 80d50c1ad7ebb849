# The installed package, as a user meets it: install to a temporary prefix, build the examples there, run them. Not under
# the sanitizers: their flags do not travel with the package.
if(NOT CMAKE_BUILD_TYPE MATCHES "Asan|Tsan|Coverage")
  superstep_program_test(NAME examples TIMEOUT 600 TARGETS programs CORES 2 LABELS install
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/build_examples.sh ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${CMAKE_GENERATOR}
      ${CMAKE_CXX_COMPILER})
  superstep_program_test(NAME package TIMEOUT 240 TARGETS programs CORES 2 LABELS install
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/package.sh ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  superstep_program_test(NAME install_without_root TIMEOUT 120 TARGETS programs CORES 2 LABELS install
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/without_root.sh ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  set_tests_properties(package install_without_root PROPERTIES SKIP_RETURN_CODE 77)
endif()
superstep_program_test(NAME installed_headers CORES 1 LABELS install
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.py ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR})
superstep_program_test(NAME spack_recipe CORES 1 LABELS install
  COMMAND env PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/cli python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/spack_recipe_test.py)
