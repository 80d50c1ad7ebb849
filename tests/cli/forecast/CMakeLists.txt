set(tested_programs pregel graphgen)
superstep_cli_test(NAME forecast SCRIPT forecast_test.py TIMEOUT 120)
superstep_cli_test(NAME named_limit SCRIPT named_limit_test.py TIMEOUT 300 CORES 4)
superstep_cli_test(NAME memory_limit SCRIPT memory_limit_test.py TIMEOUT 240 CORES 4)
