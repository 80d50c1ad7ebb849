# The batch scripts under a real Slurm, started for the test on two virtual nodes. Root only; installs Slurm's packages
# where they are missing. They mostly wait for Slurm, so each counts as one core.
superstep_cli_test(NAME slurm.batch_scripts SCRIPT batch_scripts_test.py ARGUMENTS BatchScripts TIMEOUT 300 CORES 1 LABELS slurm)
superstep_cli_test(NAME slurm.requeue SCRIPT batch_scripts_test.py ARGUMENTS Requeue TIMEOUT 200 CORES 1 LABELS slurm)
superstep_cli_test(NAME slurm.allocations SCRIPT allocations_test.py TIMEOUT 400 CORES 2 LABELS slurm)
set_tests_properties(slurm.batch_scripts slurm.requeue slurm.allocations PROPERTIES RESOURCE_LOCK local_slurm)
set_tests_properties(slurm.requeue PROPERTIES DEPENDS slurm.batch_scripts) # which installs Slurm

# The same scripts in the environment of a job, without Slurm.
superstep_cli_test(NAME slurm.mock_job SCRIPT mock_job_test.py TIMEOUT 200 LABELS ulfm versions slurm)
