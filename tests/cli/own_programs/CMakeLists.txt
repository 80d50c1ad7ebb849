set(tested_programs pregel)
add_executable(programs_with_fields programs_with_fields.cpp)
target_link_libraries(programs_with_fields PRIVATE Superstep::program)
superstep_cli_test(NAME program_fields SCRIPT fields_test.py ARGUMENTS $<TARGET_FILE:programs_with_fields> TIMEOUT 240 LABELS arrow)
