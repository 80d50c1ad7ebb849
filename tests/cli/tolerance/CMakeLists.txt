set(tested_programs pregel)
superstep_cli_test(NAME default_tolerance SCRIPT default_tolerance_test.py TIMEOUT 240)
