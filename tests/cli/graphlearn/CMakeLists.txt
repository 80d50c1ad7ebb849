set(tested_programs pregel graphlearn)
superstep_cli_test(NAME graphlearn SCRIPT graphlearn_test.py TIMEOUT 180 LABELS ps)
