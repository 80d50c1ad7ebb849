set(tested_programs pregel graphgen)
superstep_cli_test(NAME then SCRIPT then_test.py TIMEOUT 120)
superstep_cli_test(NAME then_recovery SCRIPT recovery_test.py TIMEOUT 120 CORES 3 LABELS ulfm always)
