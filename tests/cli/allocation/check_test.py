"""`superstep check` passes a sound allocation, and names each planted fault."""

import json
import os
import re
import shutil
import unittest

from superstep_cli import (
    BIN,
    IS_MPICH,
    LAUNCHER,
    REPOSITORY,
    CliTest,
    has_ulfm,
    main,
    read_json,
    run,
)

CORES = sorted(os.sched_getaffinity(0))
CLUSTER = REPOSITORY / "scripts/drills/virtual_cluster.sh"


class Check(CliTest):
    def setUp(self):
        super().setUp()
        (self.work / "shared").mkdir()
        (self.work / "shared/mine.txt").write_text("mine")
        self.options = ["check", "--dir", self.work / "shared", "--json", self.work / "check.json"]

    def findings(self, ended, code):
        self.assertEqual(ended.code, code, str(ended))
        self.assertEqual(os.listdir(self.work / "shared"), ["mine.txt"])
        document = read_json(self.work / "check.json")
        self.assertEqual(document["passed"], code == 0)
        for finding in document["findings"]:
            self.assertEqual(bool(finding["remedy"]), finding["verdict"] in ("warning", "failed"), finding)
            self.assertIn(finding["text"], ended.out)
        return {finding["subject"]: finding for finding in document["findings"]}

    def assert_found(self, finding, verdict, pattern):
        self.assertEqual(finding["verdict"], verdict, finding)
        self.assertRegex(finding["text"], pattern)

    def test_a_sound_allocation(self):
        found = self.findings(run("superstep", *self.options, "--", *LAUNCHER, 2, timeout=120), 0)
        self.assertEqual(list(found), ["build", "binding", "network", "memory", "temp folder", "shared file", "checkpoints",
                                       "windows", "training", "relaunch", "in place", "lost node"])
        for subject in "build", "network", "memory", "temp folder", "shared file", "windows", "training", "relaunch":
            self.assertEqual(found[subject]["verdict"], "ok", found[subject])
        self.assertGreater(found["checkpoints"]["details"]["bytes"], 32 << 20)
        if has_ulfm():
            self.assert_found(found["in place"], "ok", "the survivors")
        else:
            self.assert_found(found["in place"], "warning", "ULFM")

    def test_in_a_shell_of_srun_it_launches_and_warns_of_other_nodes(self):
        shell = {"SLURM_STEP_NUM_TASKS": "2", "SLURM_PTY_PORT": "1", "SLURM_TASK_PID": "1", "SLURM_JOB_NUM_NODES": "3",
                 "PATH": f"{self.work}:{os.environ['PATH']}"}
        (self.work / "mpirun").write_text(f'#!/bin/sh\nexec {shutil.which(LAUNCHER[0])} {" ".join(LAUNCHER[1:-1])} "$@"\n')
        (self.work / "mpirun").chmod(0o755)
        found = self.findings(run("superstep", *self.options, environment=shell, timeout=120), 0)
        self.assertEqual(found["relaunch"]["verdict"], "ok")
        self.assert_found(found["nodes"], "warning", "only 1 of the job's 3 nodes")

    def test_under_a_launcher_it_kills_nothing(self):
        ended = self.run_well("superstep", "check", "--dir", self.work / "shared", "--json", "-", ranks=3)
        verdicts = {finding["subject"]: finding["verdict"] for finding in json.loads(ended.out)["findings"]}
        self.assertEqual([verdicts[subject] for subject in ("shared file", "relaunch", "in place")], ["ok", "skipped", "skipped"])

    @unittest.skipIf(len(CORES) < 2, "needs two cores")
    def test_two_ranks_on_one_core(self):
        found = self.findings(run("superstep", *self.options, "--", *LAUNCHER, 2, "taskset", "-c", CORES[0], timeout=120), 1)
        self.assert_found(found["binding"], "failed", f"ranks 0-1 on .* share the processor {CORES[0]}$")

    def test_a_folder_that_is_not_shared(self):
        (self.work / "other/shared").mkdir(parents=True)
        words = ["check", "--dir", "shared", "--json", self.work / "check.json"]
        ended = run("superstep", *words, before=[*LAUNCHER, "1", "-wdir", self.work, BIN / "superstep", *words, ":", "-n", "1", "-wdir", self.work / "other"])
        found = self.findings(ended, 1)
        self.assert_found(found["shared file"], "failed", "not shared")
        self.assertEqual([found[subject]["verdict"] for subject in ("checkpoints", "windows")], ["skipped", "ok"])

    def test_the_memory_and_the_temporary_folder_of_each_rank(self):
        # MPI needs a folder too, so the check's ranks keep the launcher's for it.
        first = ["env", f"TMPDIR={self.work}/absent", f"OMPI_MCA_orte_tmpdir_base={self.work}", BIN / "superstep", *self.options]
        ended = run("superstep", *self.options, before=[*LAUNCHER, "1", *first, ":", "-n", "1"],
                    environment={"SLURM_MEM_PER_NODE": "300"})
        found = self.findings(ended, 0)
        self.assert_found(found["temp folder"], "warning", r"/absent: No such file or directory \(on [^,]*\)$")
        self.assert_found(found["memory"], "ok", r"a job may take [23]\d\d MB on ")

    def test_a_slurm_that_kills_for_cached_files(self):
        (self.work / "mpirun").write_text("#!/bin/sh\nexit 1\n")
        (self.work / "scontrol").write_text('#!/bin/sh\necho "JobAcctGatherType = jobacct_gather/cgroup"; echo "$SETTINGS"\n')
        for program in "mpirun", "scontrol":
            (self.work / program).chmod(0o755)
        for settings, kills in (("JobAcctGatherParams = OverMemoryKill", True), ("JobAcctGatherParams = (null)", False),
                                ("JobAcctGatherParams = OverMemoryKill,no_file_cache", False)):
            job = {"SLURM_JOB_ID": "7", "SETTINGS": settings, "PATH": f"{self.work}:{os.environ['PATH']}"}
            found = self.findings(run("superstep", *self.options, "--", self.work / "mpirun", "-n", 2, environment=job), 1)
            self.assertEqual("page cache" in found, kills, settings)

    def test_different_builds(self):
        program = (BIN / "superstep").read_bytes()
        note = re.search(rb"\x04\0\0\0.\0\0\0\x03\0\0\0GNU\0", program, re.DOTALL)
        if note is None:
            self.skipTest("the linker has written no build id")
        (self.work / "superstep").write_bytes(program[:note.end()] + b"else" + program[note.end() + 4:])
        (self.work / "superstep").chmod(0o755)
        ended = run("superstep", *self.options, before=[*LAUNCHER, "1", self.work / "superstep", *self.options, ":", "-n", "1"])
        self.assert_found(self.findings(ended, 1)["build"], "failed", f"different builds.*build {b'else'.hex()}")

    def test_a_launcher_that_fails_or_hangs(self):
        launcher = self.work / "mpirun"
        for script, words in ("echo no slots here; exit 1", "mpirun -n 2: "), ("exec sleep 100", "had not ended after"):
            launcher.write_text(f"#!/bin/sh\n{script}\n")
            launcher.chmod(0o755)
            found = self.findings(run("superstep", *self.options, "--timeout", 1, "--", launcher, "-n", 2), 1)
            self.assert_found(found["launch"], "failed", words)
            self.assertEqual(found["relaunch"]["verdict"], "skipped")

    def test_wrong_commands(self):
        for words, reason in ((["check"], "--dir is required"), (["scrub", "--dir", "."], "the command is"),
                              (["check", "--dir", self.work / "absent"], "cannot write in"),
                              ([*self.options, "--", "mpirun"], "number of ranks")):
            self.assertIn(reason, self.run_well("superstep", *words, code=2).err)
        self.assertEqual(os.listdir(self.work / "shared"), ["mine.txt"])

    @unittest.skipIf(os.geteuid() != 0 or IS_MPICH or not shutil.which("tc"), "virtual hosts need root, tc and Open MPI")
    def test_a_throttled_link(self):
        name = f"check{os.getpid() % 10000}"
        environment = {"SUPERSTEP_CLUSTER": name}
        self.addCleanup(run, CLUSTER, "down", environment=environment)
        if run(CLUSTER, "up", 4, "1gbit", environment=environment).code != 0:
            self.skipTest("this machine makes no network namespaces")
        throttle = ["netns", "exec", f"{name}-host3", "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "40mbit", "burst", "64kb", "latency", "50ms"]
        self.run_well(shutil.which("ip"), *throttle)
        # The mpirun of Open MPI 5 may crash when ranks on several hosts fail at once, so each rank records its own exit code.
        recording = ["sh", "-c", f'"$@"; echo $? > {self.work}/code.$OMPI_COMM_WORLD_RANK', "sh"]
        ended = self.run_well(CLUSTER, "run", *recording, BIN / "superstep", *self.options, environment=environment, timeout=120)
        (ended.code,) = {int((self.work / f"code.{rank}").read_text()) for rank in range(4)}
        found = self.findings(ended, 1)
        self.assertIn(f"{name}-host3", found["network"]["details"]["slow_hosts"])
        self.assert_found(found["network"], "failed", f"slow: .*{name}-host3")


if __name__ == "__main__":
    main()
