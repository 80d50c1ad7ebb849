set(tested_programs pregel graphgen)
superstep_cli_test(NAME prepared_graphs SCRIPT prepared_graphs_test.py TIMEOUT 120)
