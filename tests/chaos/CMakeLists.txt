# Hostile schedules: a library to preload (chaos.cpp), and what chaos.py runs under it. The library would come
# before a sanitizer's own.
if(CMAKE_BUILD_TYPE MATCHES "^(Asan|Tsan)$")
  return()
endif()
add_library(superstep_chaos SHARED chaos.cpp)
target_include_directories(superstep_chaos PRIVATE ${CMAKE_SOURCE_DIR}/libcore/include)
target_link_libraries(superstep_chaos PRIVATE superstep_options MPI::MPI_CXX superstep_warnings)
target_compile_options(superstep_chaos PRIVATE -O1)
set_target_properties(superstep_chaos PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

add_library(superstep_strike SHARED strike.cpp)
target_link_libraries(superstep_strike PRIVATE superstep_warnings ${CMAKE_DL_LIBS})
target_compile_options(superstep_strike PRIVATE -O1) # no tail calls, which would write to arguments that were not passed
set_target_properties(superstep_strike PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

add_executable(planted_faults planted_faults.cpp)
target_link_libraries(planted_faults PRIVATE superstep_options MPI::MPI_CXX superstep_warnings)
set_target_properties(planted_faults PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
list(JOIN SUPERSTEP_MPI_LAUNCHER_FLAGS " " flags)
set(chaos ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/chaos.py --build ${CMAKE_BINARY_DIR}
  --launcher "${MPIEXEC_EXECUTABLE} ${flags}")
superstep_program_test(NAME chaos.planted_faults COMMAND ${chaos} planted TARGETS superstep_chaos planted_faults CORES 4 LABELS chaos)
superstep_program_test(NAME chaos.schedules COMMAND ${chaos} schedules --seeds 10 TARGETS all CORES 3 LABELS chaos)
superstep_program_test(NAME chaos.kills COMMAND ${chaos} kills --seeds 4 TARGETS all CORES 3 LABELS chaos)
superstep_program_test(NAME every_call TARGETS superstep_strike pregel pstrain supervise TIMEOUT 300 CORES 4 LABELS ulfm versions chaos
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/every_call.py --build ${CMAKE_BINARY_DIR}
    --launcher "${MPIEXEC_EXECUTABLE} ${flags}" --sample 2)
