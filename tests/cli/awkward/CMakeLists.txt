# Files as other people's tools write them, where they are at hand (SUPERSTEP_TEST_DATA, or data/ below SUPERSTEP_SHARED).
set(tested_programs pregel pstrain)
superstep_cli_test(NAME awkward_files SCRIPT awkward_files_test.py TIMEOUT 120)
