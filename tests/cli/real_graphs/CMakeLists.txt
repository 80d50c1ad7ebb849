# Graphs from outside, where they are at hand (SUPERSTEP_TEST_DATA, or data/ below SUPERSTEP_SHARED); else skipped.
set(tested_programs pregel graphgen)
superstep_cli_test(NAME real_graphs SCRIPT real_graphs_test.py TIMEOUT 180)
superstep_cli_test(NAME tables SCRIPT tables_test.py TIMEOUT 120)
