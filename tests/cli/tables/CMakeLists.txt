set(tested_programs pregel pstrain graphgen)
superstep_cli_test(NAME tables_text SCRIPT text_tables_test.py TIMEOUT 240)
superstep_cli_test(NAME tables_columnar SCRIPT columnar_test.py TIMEOUT 240)
superstep_cli_test(NAME tables_ordinary SCRIPT ordinary_inputs_test.py TIMEOUT 240)
