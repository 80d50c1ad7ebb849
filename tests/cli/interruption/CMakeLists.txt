# Jobs that are ended from outside.
set(tested_programs pregel)
superstep_cli_test(NAME interruption SCRIPT interruption_test.py TIMEOUT 240)
