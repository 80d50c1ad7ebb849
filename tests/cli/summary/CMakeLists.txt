set(tested_programs pregel)
superstep_cli_test(NAME summary SCRIPT summary_test.py TIMEOUT 120)
