superstep_cli_test(NAME changes SCRIPT changes_test.py TIMEOUT 300 CORES 3)
