set(tested_programs pregel graphgen graphlearn)
superstep_cli_test(NAME forecast SCRIPT forecast_test.py TIMEOUT 120)
superstep_cli_test(NAME named_limit SCRIPT named_limit_test.py TIMEOUT 300 CORES 4)
superstep_cli_test(NAME memory_limit SCRIPT memory_limit_test.py TIMEOUT 240 CORES 4)
superstep_cli_test(NAME kept_limit SCRIPT kept_limit_test.py TIMEOUT 300 CORES 4)

# AddressSanitizer holds back 256 MB of freed memory, and the returned frames of each thread. Both would count against the limits.
set_tests_properties(named_limit memory_limit PROPERTIES
  ENVIRONMENT_MODIFICATION ASAN_OPTIONS=string_append::quarantine_size_mb=4:detect_stack_use_after_return=0)
