set(tested_programs pregel)
superstep_cli_test(NAME modes SCRIPT modes_test.py TIMEOUT 300 CORES 3)
