"""supervise decides by the ranks' events, and requeues a job only while it makes progress."""

import fcntl
import json
import os

from mock_cluster import PROGRAM, ClusterTest, event, starts
from superstep_cli import BIN, IS_MPICH, LAUNCHER, CliTest, main

ONCE = ["--max-restarts", "0"]


def events_in(path):
    return [json.loads(line) for line in path.read_text().splitlines()]


class Decisions(ClusterTest):
    def test_success_needs_a_report(self):
        for err, code in ((starts("n1"), 1), (starts("n1") + event("success"), 0), (starts("n1") + event("success") + starts("n1"), 1),
                          ("", 0)):
            self.state["plan"] = [{"err": err}] * 9
            self.supervise("mpirun", "-n", "1", *PROGRAM, options=ONCE, code=code)
        for more in [], ["--checkpoint-dir", "ck"]:
            said = self.supervise("mpirun", "-n", "1", BIN / "pregel", *more, options=[*ONCE, "--from-scratch"], code=1)
            self.assertIn("no rank reported success", said)

    def test_after_an_early_finalize_all_ranks_must_succeed(self):
        one = starts("n1", "n1") + event("finalized", 1, ranks=2) + event("success", 1)
        self.state["plan"] = [{"err": one}, {"err": one + event("success", 0)}]
        for code in 1, 0:
            self.supervise("mpirun", "--with-ft", "ulfm", "-n", "2", *PROGRAM, options=ONCE, code=code)

    def test_sentences_decide_nothing(self):
        sentences = "pstrain: error: the training has diverged\nrank 0 is silent\n"
        said = self.relaunch({"err": sentences, "code": 1}, "mpirun", "-n", "1")
        self.assertRegex(said, r"the job failed after \S+ s: exit code 1\n")

    def test_a_rank_of_mpich_names_its_own_node_under_slurm(self):
        variables = ["SLURMD_NODENAME=first", "MPIR_CVAR_CH3_INTERFACE_HOSTNAME=second"]
        self.run_well("supervise", "--from-scratch", "--events", "e.jsonl", "--", *LAUNCHER, 1, "env", *variables,
                      BIN / "pregel", "wcc", "--generate", "chain:n=2", cwd=self.work)
        self.assertEqual({each["host"] for each in events_in(self.work / "e.jsonl") if "host" in each}, {"second"})

    def test_a_reported_checkpoint_is_progress(self):
        self.state["plan"] = [{"err": starts("n1") + event("checkpoint", step=step), "code": 7} for step in (1, 2, 3, 3, 4)]
        self.supervise("mpirun", "-n", "1", *PROGRAM, code=1)
        self.assertEqual(len(self.calls("job")), 4)

    def test_labels_leave_with_their_events(self):
        self.state["plan"] = [{"err": f" 0: {starts('n1')} 0: words\n[1,0]<stderr>:{event('success')}"}]
        self.assertEqual(self.supervise("srun", "-l", "-n", "1", *PROGRAM), " 0: words\n")

    def test_another_file_is_not_taken_for_events(self):
        for text, reason in ("mine\n", "other content"), ('{"kind": "begin", "version": 2}\n', "a later release"):
            (self.work / "log").write_text(text)
            self.assertIn(reason, self.supervise("mpirun", "-n", "1", *PROGRAM, options=["--events", "log"], code=2))
            self.assertEqual((self.work / "log").read_text(), text)


class Requeues(ClusterTest):
    def setUp(self):
        super().setUp()
        self.allocate(2)

    def stop(self, err="", code=75):
        self.state["plan"] = [{"err": err, "code": 75}] * 20
        return self.supervise("srun", *PROGRAM, options=["--requeue"], code=code)

    def test_the_limit_counts_from_the_last_new_checkpoint(self):
        for step, code in (1, 75), (1, 75), (2, 75), (2, 75), (2, 75), (2, 1):
            said = self.stop(starts("n1") + event("checkpoint", step=step) + event("stop"), code)
            with (self.work / "superstep-7.events.jsonl").open("a") as log:
                log.write('{"kind": "cut sho')
        self.assertIn("requeued 3 times without a new checkpoint", said)
        self.assertEqual(len(self.calls("requeue")), 5)

    def test_the_files_of_a_foreign_program_show_its_progress(self):
        for code in 75, 75, 75, 1:
            self.stop(code=code)
        (self.work / "ck").mkdir()
        (self.work / "ck/last.ckpt").touch()
        self.stop()

    def test_one_task_of_an_array(self):
        self.environment.update(SLURM_ARRAY_JOB_ID="7", SLURM_ARRAY_TASK_ID="3")
        self.stop()
        self.assertEqual([call["words"] for call in self.calls("requeue")], [["requeue", "7_3"]])

    def test_scontrol_times_out_once(self):
        self.state["failing_scontrols"] = 1
        self.assertIn("stopped on request; requeued", self.stop())

    def test_scontrol_refuses(self):
        self.state["refuses_requeue"] = True
        self.assertIn("error: cannot requeue job 7 (Requested operation is presently disabled)", self.stop())


class RealPrograms(CliTest):
    def supervise(self, *words, code=0):
        self.run_well("supervise", "--delay", 0, "--events", "log", "--", *LAUNCHER, 2, *words, "--checkpoint-dir", "ck", "--quiet",
                      cwd=self.work, code=code)
        return events_in(self.work / "log")

    def test_a_killed_rank(self):
        events = self.supervise(BIN / "pregel", "pagerank", "--generate", "chain:n=9", "--iterations", 9, "--checkpoint-every", 4,
                                "--inject", "rank=1,superstep=6")
        last_launch = events[[each["kind"] for each in events].index("restart"):]
        self.assertEqual([(each["kind"], each.get("step")) for each in last_launch if each.get("rank") == 0],
                         [("start", None), ("ready", None), ("resume", 4), ("checkpoint", 8), ("success", None)])

    def test_a_script_that_drops_the_exit_code_of_its_launcher(self):
        job = [BIN / "pregel", "pagerank", "--generate", "chain:n=9"]
        kill = ["--inject", "rank=1,superstep=2"]
        cases = [("2>&1 | cat", job, 0), ("2>&1 | cat", [*job, *kill], 1), (">log 2>&1; true", [*job, "--output", "r.txt"], 0),
                 (">log 2>&1; true", [*job, "--output", "r.txt", *kill], 1), ("| cat", ["/nowhere/pregle"], 2)]
        for ending, words, code in cases + ([] if IS_MPICH else [("| cat", ["false"], 1)]):
            (self.work / "launch").write_text(f'{" ".join(LAUNCHER)} "$@" {ending}\n')
            ended = self.run_well("supervise", *ONCE, "--from-scratch", "--ranks", 2, "--", "sh", "launch", "{ranks}", *words,
                                  cwd=self.work, code=code)
            self.assertNotIn("<superstep", ended.out)

    def test_ranks_behind_a_pipe(self):
        events = self.supervise("sh", "-c", '"$@" 2>&1 | cat', "sh", BIN / "pregel", "wcc", "--graph", "missing", code=2)
        self.assertEqual([each["code"] for each in events if each["kind"] == "failure"], [2, 2])

    def test_a_directory_that_another_job_holds(self):
        (self.work / "ck").mkdir()
        directory = os.open(self.work / "ck", os.O_RDONLY)
        self.addCleanup(os.close, directory)
        fcntl.flock(directory, fcntl.LOCK_EX)
        self.supervise(BIN / "pregel", "wcc", "--generate", "chain:n=9", code=2)
        self.assertEqual(os.listdir(self.work / "ck"), [])

    def test_a_diverged_training_is_not_restarted(self):
        events = self.supervise(BIN / "pstrain", "ridge", "--data", "synthetic:ridge,rows=400,features=8", "--learning-rate", 1000,
                                "--optimizer", "sgd", code=1)
        self.assertEqual([each["permanent"] for each in events if each["kind"] == "error"], [True])


if __name__ == "__main__":
    main()
