# What users of earlier releases have stored, and what a later release may have stored.
superstep_cli_test(NAME released_data SCRIPT stored_data_test.py TIMEOUT 400 CORES 4 LABELS arrow torch always checkpoint)
superstep_cli_test(NAME released_versions SCRIPT versions_test.py LABELS checkpoint)
superstep_cli_test(NAME released_folders SCRIPT folders_test.py TIMEOUT 180 LABELS torch always checkpoint)
superstep_cli_test(NAME released_models SCRIPT further_training_test.py TIMEOUT 180 LABELS ps)
