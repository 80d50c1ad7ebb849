# The worked examples of tests/data with every number that is known of them.
set(tested_programs pregel)
foreach(example pagerank shortest_paths components aggregators)
  superstep_cli_test(NAME worked_example_${example} SCRIPT ${example}_test.py TIMEOUT 120)
endforeach()
