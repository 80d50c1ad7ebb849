"""Every batch script of scripts/slurm ends COMPLETED under a real Slurm and leaves what it promises."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import case_log
from superstep_cli import BIN, REPOSITORY, SKIPPED, real_data, run

SCRIPTS = REPOSITORY / "scripts/slurm"
LOCAL = SCRIPTS / "local_slurm.sh"
GRAPH = real_data() and real_data() / "graphs/facebook_combined.txt"


def call(*words, timeout=120, **more):
    return subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=timeout, **more)


class SlurmTest(unittest.TestCase):

    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="slurm-test-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)

    def submit(self, script, *arguments, options=()):
        """The job's number."""
        ended = call(LOCAL, "run", "sbatch", "--parsable", *options, SCRIPTS / script, *arguments, cwd=self.directory)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        return ended.stdout.strip()

    def completed(self, script, *arguments, options=(), seconds=100):
        """The job's results directory, after it has ended well."""
        job = self.submit(script, *arguments, options=options)
        ended = call(LOCAL, "wait", job, seconds, timeout=seconds + 20)
        name = script.removesuffix(".sbatch")
        output = self.directory / f"{name}-{job}.out"
        said = output.read_text() if output.exists() else "(no output)"
        self.assertEqual(ended.stdout.strip(), "COMPLETED", f"{ended.stderr}\n{said}")
        return self.directory / "results" / f"{name}-{job}"

    def wait_until(self, condition, what, log):
        for _ in range(1200):
            if condition():
                return
            call("sleep", "0.1")
        self.fail(f"not within 120 s: {what}\n{log.read_text() if log.exists() else ''}")


class Requeue(SlurmTest):

    def test_pagerank_requeued_half_way_has_the_same_bytes(self):
        pagerank = ["pagerank", "--graph", GRAPH, "--undirected", "--iterations", 20]
        undisturbed = run("pregel", *pagerank, "--output", self.directory / "undisturbed.txt")
        self.assertEqual(undisturbed.code, 0, str(undisturbed))
        # No checkpoint is due but that of the request, which a rank of the second node gets in superstep 10.
        job = self.submit("pregel.sbatch", *pagerank, "--checkpoint-every", 1000,
                          "--inject", "rank=3,superstep=10,signal=TERM")
        results = self.directory / "results" / f"pregel-{job}"
        log = results / "log.txt"
        self.assertEqual(call(LOCAL, "wait", job, 100).stdout.strip(), "COMPLETED", log.read_text())
        self.assertIn("started again 1 times", log.read_text())
        self.assertEqual(json.loads((results / "metrics.json").read_text())["resumed_from"], 11, log.read_text())
        self.assertEqual((results / "result.txt").read_bytes(), (self.directory / "undisturbed.txt").read_bytes())


class BatchScripts(SlurmTest):

    def test_pregel(self):
        results = self.completed("pregel.sbatch", "wcc", "--generate", "kron:scale=10")
        self.assertEqual(len((results / "result.txt").read_text().splitlines()), 1024)
        self.assertEqual(json.loads((results / "metrics.json").read_text())["ranks"], 4)
        for name in ("trace.csv", "log.txt", "checkpoints/completed"):
            self.assertTrue((results / name).exists(), name)

    def test_the_trace_leaves_a_search_its_fast_method(self):
        results = self.completed("pregel.sbatch", "bfs", "--source", "0", "--generate", "chain:n=2000")
        self.assertNotIn("plain supersteps", (results / "log.txt").read_text())
        supersteps = json.loads((results / "metrics.json").read_text())["supersteps"]
        self.assertEqual(len((results / "trace.csv").read_text().splitlines()), 1 + supersteps)

    def test_an_unknown_option_fails_the_job_and_is_in_its_output(self):
        job = self.submit("pregel.sbatch", "wcc", "--no-such-option")
        ended = call(LOCAL, "wait", job, 60)
        self.assertEqual((ended.returncode, ended.stdout.strip()), (1, "FAILED"))
        self.assertIn("--no-such-option", (self.directory / f"pregel-{job}.out").read_text())

    def test_the_warning_before_the_time_limit_saves_and_requeues(self):
        job = self.submit("pregel.sbatch", "pagerank", "--generate", "kron:scale=12", "--iterations", 100000000,
                          "--checkpoint-every", 1000000)
        log = self.directory / "results" / f"pregel-{job}" / "log.txt"
        self.wait_until(lambda: log.exists() and "loaded in" in log.read_text(), "the job runs", log)
        call(LOCAL, "run", "scancel", "--batch", "--signal=USR1", job)
        self.wait_until(lambda: "requeued" in log.read_text(), "the job is requeued", log)
        self.assertIn("stopped on request after a checkpoint", log.read_text())
        state = call(LOCAL, "run", "scontrol", "--oneliner", "show", "job", job).stdout
        self.assertIn("Restarts=1", state)
        call(LOCAL, "run", "scancel", job)

    def test_a_cancelled_job_with_long_steps_saves_and_stays_cancelled(self):
        job = self.submit("train.sbatch", "ridge", "--data", "synthetic:ridge,rows=4096", "--strategy", "allreduce",
                          "--gradient-seconds", 6)
        log = self.directory / "results" / f"train-{job}" / "log.txt"
        self.wait_until(lambda: log.exists() and "parameters" in log.read_text(), "the job runs", log)
        call("sleep", "1")  # into the first step
        call(LOCAL, "run", "scancel", job)
        self.assertEqual(call(LOCAL, "wait", job, 60).stdout.strip(), "CANCELLED")
        self.assertIn("supervise: the job stopped on request", log.read_text())
        self.assertTrue(list(log.parent.glob("checkpoints/*/checkpoint.h5")), log.read_text())

    def test_train(self):
        results = self.completed("train.sbatch", "ridge", "--data", "synthetic:ridge,rows=400,features=8", "--strategy",
                                 "allreduce", "--epochs", 2)
        metrics = json.loads((results / "metrics.json").read_text())
        self.assertEqual((metrics["workers"], metrics["strategy"]), (4, "allreduce"))
        self.assertTrue((results / "model.h5").exists())

    def test_check_from_an_installation(self):
        prefix = self.directory / "prefix"
        self.assertEqual(call("cmake", "--install", BIN.parent, "--prefix", prefix).returncode, 0)
        script = prefix / "share/superstep/scripts/slurm/check.sbatch"
        job = self.submit(script, options=["--export=ALL,SUPERSTEP_BIN_DIR="])
        ended = call(LOCAL, "wait", job, 100)
        self.assertEqual(ended.stdout.strip(), "COMPLETED", (self.directory / f"check-{job}.out").read_text())
        findings = json.loads((self.directory / f"results/check-{job}/check.json").read_text())["findings"]
        self.assertEqual(findings[0]["details"]["ranks"], 4)
        self.assertEqual({each["verdict"] for each in findings if each["subject"] in ("windows", "relaunch")}, {"ok"})

    def test_allreduce(self):
        results = self.completed("allreduce.sbatch", "--min", "64K", "--max", "64K", "--seconds", "0.1")
        rows = json.loads((results / "job-2.json").read_text())["results"]
        self.assertIn("mpi", {row["algorithm"] for row in rows})
        self.assertEqual({row["errors"] for row in rows}, {0})

    def test_fault_drill(self):
        results = self.completed("fault_drill.sbatch", "pagerank", "--generate", "kron:scale=10", "--iterations", 20)
        self.assertEqual((results / "undisturbed.txt").read_bytes(), (results / "disturbed.txt").read_bytes())
        self.assertIn("== same bytes", (results / "log.txt").read_text())

    def test_fault_drill_of_a_short_job(self):
        results = self.completed("fault_drill.sbatch", "wcc", "--generate", "kron:scale=10")
        self.assertEqual((results / "undisturbed.txt").read_bytes(), (results / "disturbed.txt").read_bytes())
        self.assertTrue(json.loads((results / "drill.json").read_text())["runs"][0]["relaunched"])

    def test_scaling(self):
        for kind, workloads, counts in (("strong", "pagerank allreduce", [2, 4, 2, 4]), ("weak", "pagerank", [1, 2, 4])):
            results = self.completed(f"{kind}_scaling.sbatch", "--scale", 10, "--rounds", 1, "--workloads", workloads)
            points = json.loads((results / f"{kind}_scaling.json").read_text())["points"]
            self.assertEqual([p["ranks"] for p in points], counts)
            self.assertEqual(sorted({p["workload"] for p in points}), sorted(workloads.split()))
            self.assertIn("| pagerank | 4 |", (results / "log.txt").read_text())
            plots = list(results.glob("*.png"))
            self.assertTrue(len(plots) == 2 or "matplotlib is missing" in (results / "log.txt").read_text())


def main(nodes=2):
    if os.geteuid() != 0:
        print("skipped: starting Slurm needs root")
        return SKIPPED
    if "Requeue" in sys.argv and not (GRAPH and GRAPH.exists() and shutil.which("slurmd")):
        print("skipped: needs facebook_combined.txt, and the packages that scripts/slurm/local_slurm.sh installs")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="slurm-") as own:
        # Its own Slurm, whatever else runs here.
        os.environ["SUPERSTEP_SLURM_DIR"] = f"{own}/slurm"
        os.environ["SUPERSTEP_SLURM_PORT"] = "16917"
        os.environ["SUPERSTEP_BIN_DIR"] = str(BIN)
        try:
            up = call(LOCAL, "up", "--nodes", nodes, timeout=240)
            if up.returncode != 0:
                print(f"local_slurm.sh up failed:\n{up.stdout}{up.stderr}")
                return 1
            program = unittest.main(exit=False, verbosity=2, testRunner=case_log.Runner)
            return 0 if program.result.wasSuccessful() else 1
        finally:
            call(LOCAL, "down", timeout=60)


if __name__ == "__main__":
    sys.exit(main())
