"""Under a real Slurm of three nodes: a lost node, arrays, the user's own sizes and files, and the guide's script."""

import json
import lzma
import os
import pathlib
import re
import sys

from batch_scripts_test import LOCAL, SlurmTest, call, main
from superstep_cli import BIN, IS_MPICH, REPOSITORY, real_data, run

SMALL = ["wcc", "--generate", "chain:n=2"]
PMI = "pmi2" if IS_MPICH else "pmix"


def slurm(*words):
    return call(LOCAL, "run", *words).stdout


def stopped_processes_in(directory):
    found = []
    for entry in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (entry / "cwd").samefile(directory) and "State:\tT" in (entry / "status").read_text():
                found.append(int(entry.name))
        except OSError:
            continue  # it has ended
    return found


class Allocations(SlurmTest):
    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def assert_ends(self, job, state, code, restarts=0):
        call(LOCAL, "wait", job, 200, timeout=220)
        fields = dict(re.findall(r"(\w+)=(\S+)", slurm("scontrol", "show", "job", job)))
        said = "".join(path.read_text() for path in self.directory.glob("*.out"))
        self.assertEqual((fields["JobState"], fields["ExitCode"], int(fields["Restarts"])), (state, f"{code}:0", restarts), said)
        return said

    def test_a_real_graph_loses_a_node_under_the_installed_script(self):
        if real_data() is None or not (real_data() / "real/web-cnr.wel.xz").exists():
            self.skipTest("web-cnr is not there")
        (self.directory / "web.txt").write_bytes(lzma.decompress((real_data() / "real/web-cnr.wel.xz").read_bytes()))
        pagerank = ["pagerank", "--graph", "web.txt"]
        self.assertEqual(run("pregel", *pagerank, "--output", "undisturbed.txt", cwd=self.directory).code, 0)
        self.assertEqual(call("cmake", "--install", BIN.parent, "--prefix", self.directory / "prefix").returncode, 0)
        job = self.submit(self.directory / "prefix/share/superstep/scripts/slurm/pregel.sbatch", *pagerank, "--checkpoint-every", 5,
                          "--inject", "rank=0,superstep=13,signal=STOP", options=["--no-kill", "-N3", "--export=ALL,SUPERSTEP_BIN_DIR="])
        results = self.directory / f"results/pregel-{job}"
        self.wait_until(lambda: stopped_processes_in(self.directory), "a rank holds the job", results / "log.txt")
        self.addCleanup(slurm, "scontrol", "update", "nodename=superstep-n3", "state=resume")
        slurm("scontrol", "update", "nodename=superstep-n3", "state=down", "reason=test")
        self.assertIn("on 4 ranks, without superstep-n3", self.assert_ends(job, "COMPLETED", 0))
        metrics = json.loads((results / "metrics.json").read_text())
        self.assertEqual(metrics["ranks"], 4)
        self.assertGreaterEqual(metrics["resumed_from"], 5)
        self.assertTrue((results / "result.txt").read_bytes() == (self.directory / "undisturbed.txt").read_bytes())

    def test_the_script_of_the_guide(self):
        (text,) = re.findall(r"(?s)```bash\n(#!/bin/bash\n.*?)```", (REPOSITORY / "docs/guides/cluster.md").read_text())
        script = self.write("job.sbatch", text.replace("--mpi=pmix", f"--mpi={PMI}"))
        options = ["--ntasks=3", f"--export=ALL,PATH={BIN}:{os.environ['PATH']}"]
        self.assertIn("web.el", self.assert_ends(self.submit(script, options=options), "FAILED", 2))
        self.write("web.el", "0 1\n1 0\n")
        self.assert_ends(self.submit(script, options=options), "COMPLETED", 0)
        self.assertEqual([float(word) for word in (self.directory / "ranks.txt").read_text().split()], [0, 0.5, 1, 0.5])

    def test_a_task_that_fails_at_every_start_under_srun(self):
        task = self.write("task", 'if [ "$SLURM_PROCID" = 1 ]; then sleep 2; exit 1; fi\nexec "$@"\n')
        exported = f"--export=ALL,SUPERSTEP_LAUNCH=srun,SUPERSTEP_SRUN_MPI={PMI},SUPERSTEP_PREFIX=sh {task}"
        job = self.submit("pregel.sbatch", *SMALL, options=[exported])
        self.assertIn("supervise: gave up", self.assert_ends(job, "FAILED", 1))

    def test_one_task_of_an_array_is_requeued_alone(self):
        setup = self.write("setup", 'if [ "$SLURM_ARRAY_TASK_ID$SLURM_RESTART_COUNT" = 2 ]; then kill -USR1 $$; fi\n')
        job = self.submit("pregel.sbatch", *SMALL, options=["--array=1-2%1", "-N1", f"--export=ALL,SUPERSTEP_SETUP={setup}"])
        self.assert_ends(f"{job}_2", "COMPLETED", 0, restarts=1)
        self.assert_ends(f"{job}_1", "COMPLETED", 0)

    def test_the_users_size_files_and_setup(self):
        setup = self.write("setup", "export MY_PATH=lib:$MY_PATH\n")
        task = self.write("task", 'test "$MY_PATH" = lib: && exec "$@"\n')
        exported = "PATH,SLURM_CONF,OMPI_MCA_btl,OMPI_MCA_btl_tcp_if_include,SUPERSTEP_VIRTUAL_NODES,SUPERSTEP_BIN_DIR,HOME"
        exported += "".join(f",{name}" for name in os.environ if name.startswith("UCX_") or name.endswith("SAN_OPTIONS"))
        job = self.submit("pregel.sbatch", *SMALL, "--output", "r.csv", "--metrics=m.json", "--checkpoint-dir", "ck", "--resume",
                          options=["--ntasks=8", f"--export={exported},SUPERSTEP_SETUP={setup},SUPERSTEP_PREFIX=sh {task}"])
        self.assert_ends(job, "COMPLETED", 0)
        self.assertEqual((self.directory / "r.csv").read_text().splitlines()[1:], ["0,0", "1,0"])
        self.assertEqual(json.loads((self.directory / "m.json").read_text())["ranks"], 8)
        self.assertEqual(sorted(os.listdir(self.directory / f"results/pregel-{job}")), ["events.jsonl", "log.txt", "trace.csv"])

    def test_a_check_without_a_number_of_tasks(self):
        script = self.write("job.sbatch", f"#!/bin/sh\n{BIN}/superstep check --dir . --json c.json -- mpirun --bind-to none\n")
        self.assert_ends(self.submit(script, options=["-N3", "--export=ALL,OMPI_MCA_mpi_yield_when_idle=1"]), "COMPLETED", 0)
        found = {each["subject"]: each for each in json.loads((self.directory / "c.json").read_text())["findings"]}
        self.assertEqual(found["build"]["details"]["ranks"], 3)
        self.assertIn("without superstep-n3, supervise resumes the job on 2 of 3 ranks", found["lost node"]["text"])


if __name__ == "__main__":
    sys.exit(main(nodes=3))
