# Needs no program of ours.
superstep_cli_test(NAME report SCRIPT report_test.py TIMEOUT 60 CORES 1)
superstep_cli_test(NAME benchmark_runner SCRIPT runner_test.py TIMEOUT 60 CORES 1)

superstep_cli_test(NAME report_page SCRIPT page_test.py TIMEOUT 90)
