# The promise of equal bytes, kept by whole programs.
set(tested_programs pregel)
foreach(graph kronecker directed names awkward)
  superstep_cli_test(NAME determinism_${graph} SCRIPT determinism_test.py ARGUMENTS ${graph} TIMEOUT 240 CORES 4)
endforeach()
