# The user guide against the programs and against itself.
superstep_cli_test(NAME guide SCRIPT guide_test.py TIMEOUT 120 CORES 1)
