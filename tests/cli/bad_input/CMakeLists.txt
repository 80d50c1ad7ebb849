# What the programs say to input that they cannot use, and that they leave nothing behind.
set(tested_programs pregel pstrain ringbench graphgen)
foreach(subject edge_lists started_differently)
  superstep_cli_test(NAME bad_input_${subject} SCRIPT ${subject}_test.py TIMEOUT 240)
endforeach()
foreach(subject companions outputs)
  superstep_cli_test(NAME bad_input_${subject} SCRIPT ${subject}_test.py TIMEOUT 240)
endforeach()
superstep_cli_test(NAME bad_input_options SCRIPT options_test.py TIMEOUT 240 CORES 1)
