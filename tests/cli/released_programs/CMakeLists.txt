# Not under the sanitizers: their flags do not travel with the package.
if(NOT CMAKE_BUILD_TYPE MATCHES "Asan|Tsan|Coverage")
  superstep_cli_test(NAME released_programs SCRIPT released_programs_test.py TIMEOUT 400 LABELS install)
endif()
