# The benchmark of all-reduce algorithms, a small /dev/shm, and the virtual cluster (both root only, else skipped).
set(tested_programs ringbench pregel pstrain)
superstep_cli_test(NAME ringbench_options SCRIPT options_test.py TIMEOUT 240 LABELS collectives CORES 1)
superstep_cli_test(NAME ringbench_results SCRIPT results_test.py TIMEOUT 240 LABELS collectives)
superstep_cli_test(NAME ringbench_tuning SCRIPT tuning_test.py TIMEOUT 240 LABELS collectives)
superstep_cli_test(NAME small_shared_memory SCRIPT small_shared_memory_test.py TIMEOUT 120 LABELS collectives)
superstep_cli_test(NAME virtual_cluster SCRIPT virtual_cluster_test.py TIMEOUT 120 LABELS collectives CORES 4)
