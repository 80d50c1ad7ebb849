superstep_cli_test(NAME allocation_check SCRIPT check_test.py TIMEOUT 300 LABELS ulfm versions)
superstep_cli_test(NAME lost_node SCRIPT lost_node_test.py TIMEOUT 300 LABELS versions)

add_executable(forgetful EXCLUDE_FROM_ALL forgetful.cpp)
target_link_libraries(forgetful PRIVATE Superstep::program superstep_warnings)
# _FORTIFY_SOURCE needs optimisation. A source's options come after those of the linked targets, which define it.
set_source_files_properties(forgetful.cpp PROPERTIES COMPILE_OPTIONS "-O0;-U_FORTIFY_SOURCE")
superstep_cli_test(NAME own_job_drill SCRIPT drill_test.py TIMEOUT 300 LABELS ulfm versions)
superstep_cli_test(NAME own_job_scaling SCRIPT scale_test.py TIMEOUT 300)
superstep_cli_test(NAME own_job_formats SCRIPT result_formats_test.py TIMEOUT 300 LABELS arrow)
superstep_cli_test(NAME open_files SCRIPT open_files_test.py TIMEOUT 240 LABELS ulfm versions)
