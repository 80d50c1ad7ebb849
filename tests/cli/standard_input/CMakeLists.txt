# Graphs and rows that come through a pipe.
set(tested_programs pregel pstrain graphgen)
superstep_cli_test(NAME standard_input SCRIPT standard_input_test.py TIMEOUT 120 CORES 2)
