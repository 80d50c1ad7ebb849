# File systems that fail, have no locks, or are not shared. A real NFS is in scripts/drills/nfs.sh.
set(tested_programs pregel pstrain graphgen)
foreach(library faulty_file_system late_writes mapped_buffers)
  add_library(${library} MODULE ${library}.cpp)
  set_target_properties(${library} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/bin)
  target_compile_options(${library} PRIVATE -U_FORTIFY_SOURCE -fno-sanitize=all)
  target_link_options(${library} PRIVATE -fno-sanitize=all)
  target_link_libraries(${library} PRIVATE ${CMAKE_DL_LIBS})
endforeach()
target_link_libraries(mapped_buffers PRIVATE MPI::MPI_CXX)

superstep_cli_test(NAME shared_files SCRIPT shared_files_test.py TIMEOUT 240 LABELS checkpoint)
superstep_cli_test(NAME file_calls SCRIPT file_calls_test.py TIMEOUT 240 CORES 4 LABELS checkpoint)
superstep_cli_test(NAME failing_calls SCRIPT failing_calls_test.py ARGUMENTS Pregel Pstrain TIMEOUT 600 CORES 4
  LABELS checkpoint)
superstep_cli_test(NAME failing_calls_other_errors SCRIPT failing_calls_test.py ARGUMENTS OtherErrors TIMEOUT 900 CORES 4
  LABELS checkpoint exhaustive)
foreach(rank first second)
  superstep_cli_test(NAME failing_calls_on_ranks.${rank} SCRIPT failing_calls_test.py ARGUMENTS OnTwoRanks.test_${rank}_rank
    TIMEOUT 1200 CORES 4 LABELS checkpoint exhaustive)
endforeach()
superstep_cli_test(NAME changing_inputs SCRIPT changing_inputs_test.py TIMEOUT 300 CORES 3)
superstep_cli_test(NAME memory_folders SCRIPT memory_folders_test.py TIMEOUT 120)
superstep_cli_test(NAME failing_inputs SCRIPT failing_inputs_test.py TIMEOUT 400 CORES 4 LABELS arrow versions)

set(tested_programs programs) # with the Python package
superstep_cli_test(NAME temporary_files SCRIPT temporary_files_test.py TIMEOUT 400 LABELS checkpoint)
