set(tested_programs "")
superstep_cli_test(NAME lint_script SCRIPT lint_test.py CORES 1 TIMEOUT 300)
superstep_cli_test(NAME choice_of_platform SCRIPT platform_test.py CORES 1)
superstep_cli_test(NAME layers_script SCRIPT layers_test.py CORES 1)
