set(tested_programs pregel pstrain supervise)
superstep_cli_test(NAME live_view_routes SCRIPT routes_test.py TIMEOUT 60 CORES 1 LABELS versions)
superstep_cli_test(NAME live_view_browser SCRIPT browser_test.py TIMEOUT 60)
