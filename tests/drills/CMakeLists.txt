# Short runs of the drills: whole jobs that lose ranks. They start programs as a user does, without the launcher prefix that
# instrumented builds need.
if(CMAKE_BUILD_TYPE MATCHES "Asan|Tsan|Coverage")
  return()
endif()

# superstep_drill(NAME SCRIPT [ARGUMENT...] [LABELS …]): the test drill.NAME, on this build's `drilled_programs`.
function(superstep_drill name script)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" LABELS)
  set(mpi any)
  if(ulfm IN_LIST arg_LABELS)
    set(mpi ulfm)
  endif()
  superstep_program_test(NAME drill.${name} TIMEOUT 300 CORES 2 LABELS drill ${arg_LABELS} TARGETS ${drilled_programs}
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/in_build.sh ${CMAKE_BINARY_DIR} ${mpi}
      ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${arg_UNPARSED_ARGUMENTS})
  set_tests_properties(drill.${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

set(drilled_programs pregel graphgen supervise superstep superstep-report)
set(small --graph kron:scale=13 --ranks 3 --limit 60)
set(in_place ${small} --recovery in-place)
superstep_drill(worked_example table7.sh --recovery in-place LABELS ulfm always)
superstep_drill(kill_in_place kill_a_rank.sh ${in_place} --times 3 LABELS ulfm always)
superstep_drill(kill_from_memory kill_a_rank.sh ${small} --recovery memory --times 2 LABELS ulfm)
superstep_drill(kill_with_spare kill_a_rank.sh ${in_place} --times 2 --spares 1 LABELS ulfm)
superstep_drill(kill_with_log kill_a_rank.sh ${in_place} --times 2 --checkpoint-every 20
  "--options=--log-messages --hub-threshold 500" LABELS ulfm)
superstep_drill(kill_in_mutation kill_a_rank.sh ${in_place} --times 1 --algorithm msf --checkpoint-every 3
  "--options=--variant contraction" LABELS ulfm)
superstep_drill(kill_without_barriers kill_a_rank.sh ${in_place} --times 2 --mode async LABELS ulfm)
superstep_drill(kill_during_checkpoint kill_during_checkpoint.sh ${in_place} --times 2 LABELS ulfm)
superstep_drill(freeze freeze_a_rank.sh ${in_place} --times 1 --timeout 1 LABELS ulfm)
superstep_drill(kill_in_a_stream kill_in_a_stream.sh --ranks 3 --limit 90 --recovery in-place --batches 15 --times 3 LABELS ulfm)
superstep_drill(watch_a_recovery watch_a_recovery.sh LABELS ulfm)
superstep_drill(relaunch kill_a_rank.sh ${small} --recovery relaunch --times 3)
superstep_drill(relaunch_during_checkpoint kill_during_checkpoint.sh ${small} --recovery relaunch --times 2)

list(APPEND drilled_programs pstrain)
set(training kill_in_training.sh --times 1 --limit 60)
superstep_drill(kill_a_node kill_a_node.sh --jobs pregel,sync --layouts block --hosts 2 --ranks 4 --times 1 --limit 90 LABELS ulfm)
superstep_drill(kill_a_worker ${training} --recovery in-place --victim worker LABELS ulfm)
superstep_drill(kill_a_server ${training} --recovery in-place --victim server --strategies sync,async LABELS ulfm)
superstep_drill(kill_in_pipeline_and_gossip ${training} --recovery in-place --strategies pipeline,adpsgd LABELS ulfm)
superstep_drill(freeze_in_training ${training} --recovery memory --freeze --strategies allreduce "--options=--compress sign" LABELS ulfm)
superstep_drill(relaunch_training ${training} --recovery relaunch --strategies sync)

# These have a time limit of one second, or measure how soon a death is seen.
set_tests_properties(drill.freeze drill.freeze_in_training drill.watch_a_recovery PROPERTIES RUN_SERIAL ON)

# These make further builds beside build/release, which takes most of their time at first.
if(CMAKE_BINARY_DIR STREQUAL ${PROJECT_SOURCE_DIR}/build/release)
  set(as_a_user env -u CMAKE_CXX_COMPILER_LAUNCHER -u OMPI_MCA_btl)
  superstep_program_test(NAME drill.failure_matrix TIMEOUT 2400 CORES 2 LABELS drill slurm TARGETS programs
    COMMAND ${as_a_user} ${CMAKE_CURRENT_SOURCE_DIR}/failure_matrix.sh --sample 4)
  superstep_program_test(NAME drill.simulation TIMEOUT 1200 LABELS drill
    COMMAND ${as_a_user} ${CMAKE_CURRENT_SOURCE_DIR}/simulation.sh --quick)
  set_tests_properties(drill.failure_matrix drill.simulation PROPERTIES SKIP_RETURN_CODE 77 RUN_SERIAL ON)
endif()
