# Jobs that end early, and what goes on from what they have left.
set(tested_programs pregel pstrain)
foreach(subject resume signals failing_writes damage options injection)
  superstep_cli_test(NAME checkpoints_${subject} SCRIPT ${subject}_test.py TIMEOUT 240 LABELS checkpoint)
endforeach()
superstep_cli_test(NAME spares SCRIPT spares_test.py TIMEOUT 180 CORES 4 LABELS ulfm always checkpoint)
