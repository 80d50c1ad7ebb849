set(tested_programs pregel graphgen)
superstep_cli_test(NAME timeline_and_straggler SCRIPT timeline_test.py TIMEOUT 120 CORES 4)
superstep_cli_test(NAME light_trace SCRIPT light_trace_test.py CORES 2)
