superstep_cli_test(NAME help_pages SCRIPT help_test.py TIMEOUT 120)
superstep_cli_test(NAME config_files SCRIPT config_test.py TIMEOUT 120 LABELS versions)
superstep_cli_test(NAME default_threads SCRIPT threads_test.py TIMEOUT 120)
superstep_cli_test(NAME option_warnings SCRIPT warnings_test.py)
