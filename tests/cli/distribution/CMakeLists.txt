set(tested_programs pregel)
superstep_cli_test(NAME distribution SCRIPT distribution_test.py TIMEOUT 240 CORES 4)
