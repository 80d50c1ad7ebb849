"""`superstep drill` on the user's own command."""

import os

from superstep_cli import BIN, LAUNCHER, CliTest, has_ulfm, main, read_json

PAGERANK = [BIN / "pregel", "pagerank", "--generate", "kron:scale=8", "--iterations", 20]


class Drill(CliTest):
    def drill(self, options, job, code=0, launcher=LAUNCHER, ranks=2):
        before = set(os.listdir(self.work))
        self.said = self.run_well("superstep", "drill", *options, "--json", "d.json", "--", *launcher, ranks, *job, cwd=self.work, code=code, timeout=200)
        self.assertEqual(set(os.listdir(self.work)) - {"d.json"}, before - {"d.json"})
        return read_json(self.work / "d.json") if code != 2 else None

    def test_kills_and_freezes_leave_the_files_of_the_job_alone(self):
        (self.work / "mine.txt").write_text("mine")
        (self.work / "job.ini").write_text("checkpoint-dir = ck\ncheckpoint-every = 3\n")
        found = self.drill(["--kills", 1, "--freezes", 1], [*PAGERANK, "--output=mine.txt", "--metrics", "m.json", "--resume", "--config", "job.ini"])
        self.assertEqual((self.work / "mine.txt").read_text(), "mine")
        self.assertEqual(([run["fault"] for run in found["runs"]], found["checkpoint_every"]), (["kill", "freeze"], 3))
        for run in found["runs"]:
            (resumed,) = [int(entry["event"].split()[-1]) for entry in run["timeline"] if entry["event"].startswith("resumed")]
            self.assertIn(resumed, range(3, run["step"] + 1, 3))
            self.assertIn(f"the same result; {run['lost_seconds']:.2f} s lost", self.said.out)

    def test_a_training(self):
        (self.work / "t.csv").write_text("x,word,label\n" + "".join(f"{i % 7},w{i % 3},{int(i % 7 + i % 3 > 4)}\n" for i in range(300)))
        found = self.drill([], [BIN / "pstrain", "logistic", "--data", "t.csv"])
        self.assertTrue(any(entry["event"].startswith("resumed") for entry in found["runs"][0]["timeline"]), found)

    def test_in_place(self):
        if not has_ulfm():
            self.skipTest("this MPI has no ULFM")
        (run,) = self.drill([], PAGERANK, launcher=[LAUNCHER[0], "--with-ft", "ulfm", *LAUNCHER[1:]], ranks=3)["runs"]
        self.assertEqual({entry["event"].split()[0] for entry in run["timeline"]} & {"recovery:", "resumed"}, {"recovery:"})

    def test_state_outside_of_the_checkpoint_fails(self):
        found = self.drill([], [BIN / "forgetful", "count", "--generate", "chain:n=50", "--threads", 1], code=1)
        self.assertIn("the result differs", found["runs"][0]["reason"])

    def test_what_cannot_be_drilled(self):
        for job, reason in (([*PAGERANK, "--then", "wcc"], "leave --then out"), ([*PAGERANK, "--damping", 7], "fails undisturbed: pregel: error: --damping"),
                            (["true"], "has written no result")):
            self.drill([], job, code=2)
            self.assertIn(reason, self.said.err)


if __name__ == "__main__":
    main()
