"""Spare ranks take the places of dead ones, and large checkpoints are written while supersteps go on."""

import shutil
import unittest

from superstep_cli import ULFM, CliTest, has_ulfm, main, read_json, run

GRAPH = ["--generate", "er:n=400,edges=1500,weights=real", "--directed"]
JOB = ["pagerank", "--iterations", 30, *GRAPH]
ON_DISK = ["--checkpoint-dir", "saved", "--checkpoint-every", 4]


def kills(*victims, unit="superstep"):
    return [word for rank, step in victims for word in ("--inject", f"rank={rank},{unit}={step}")]


class Job(CliTest):
    def outcome(self, *words, **options):
        self.said = self.run_well("pregel", *words, "--output", "r.txt", "--metrics", "m.json", cwd=self.work, **options).err
        return (self.work / "r.txt").read_bytes(), read_json(self.work / "m.json")


class Spares(Job):
    @classmethod
    def setUpClass(cls):
        if not has_ulfm():
            raise unittest.SkipTest("this MPI has no ULFM")

    def survive(self, wanted, *words, ranks=4):
        shutil.rmtree(self.work / "saved", ignore_errors=True)
        found, metrics = self.outcome(*words, ranks=ranks, before=ULFM)
        self.assertEqual(found, wanted)
        return metrics["ranks"], [(r["lost"], r["spares"], r["restored_from"]) for r in metrics["recoveries"]]

    def test_spares_are_used_before_the_job_shrinks(self):
        wanted, _ = self.outcome(*JOB)
        self.assertEqual(self.survive(wanted, *JOB, *ON_DISK, "--spares", 1), (3, []))
        for saving in (ON_DISK, ["--checkpoint-memory", *ON_DISK[2:]], [*ON_DISK, "--partition", "fennel"]):
            self.assertEqual(self.survive(wanted, *JOB, *saving, "--spares", 2, *kills((0, 6), (3, 14), (1, 22)), ranks=5),
                             (2, [([0], [3], 4), ([3], [4], 12), ([1], [], 20)]))

    def test_no_other_rank_is_left(self):
        wanted, _ = self.outcome(*JOB)
        self.assertEqual(self.survive(wanted, *JOB, *ON_DISK, "--spares", 1, *kills((0, 6)), ranks=2), (1, [([0], [1], 4)]))

    def test_names_logs_and_a_list_of_algorithms(self):
        (self.work / "edges").write_text("".join(f"v{v} v{(v * v + 1) % 90}\n" for v in range(90)))
        job = ["degree", "--graph", "edges", "--ids", "string", "--then", "pagerank --iterations 30 --output p.txt"]
        wanted, _ = self.outcome(*job)
        ranks = (self.work / "p.txt").read_bytes()
        self.assertEqual(self.survive(wanted, *job, *ON_DISK, "--log-messages", "--spares", 1, *kills((1, 10))),
                         (3, [([1], [3], 8)]))
        self.assertEqual((self.work / "p.txt").read_bytes(), ranks)
        self.assertIn("confined recovery", self.said)

    def test_an_error_ends_the_spares_too(self):
        ended = run("pregel", "bfs", "--source", 9999, *GRAPH, "--spares", 1, ranks=3, before=ULFM)
        self.assertEqual((ended.code, ended.err.count("error: ")), (2, 1), str(ended))

    def test_training_keeps_its_bits_and_its_ranks(self):
        job = ["ridge", "--data", "synthetic:ridge,rows=512,features=8", "--gradients", 60, "--workers", 2, "--metrics", "m.json"]
        for strategy, victim, source in (("sync", 0, "survivors"), ("allreduce", 1, "survivors"), ("sync", 2, "checkpoint")):
            shutil.rmtree(self.work / "saved", ignore_errors=True)
            self.run_well("pstrain", *job, "--strategy", strategy, cwd=self.work)
            wanted = read_json(self.work / "m.json")["parameters_crc32"]
            self.run_well("pstrain", *job, "--strategy", strategy, *ON_DISK, "--spares", 1, *kills((victim, 30), unit="step"),
                          ranks=4, before=ULFM, cwd=self.work)
            metrics = read_json(self.work / "m.json")
            self.assertEqual((metrics["parameters_crc32"], metrics["ranks"]), (wanted, 3))
            self.assertEqual([(r["spares"], r["source"]) for r in metrics["recoveries"]], [([3], source)])


class AnyMpi(Job):
    def test_spares_that_cannot_be_are_refused(self):
        for words, ranks, reason in ((["--spares", 1], 1, "leaves none of the 1 ranks"),
                                     (["--spares", 1, "--on-failure", "abort"], 2, "does not go with")):
            self.assertIn(reason, self.run_well("pregel", *JOB, *words, ranks=ranks, code=2).err)

    def test_a_large_state_is_written_in_the_background(self):
        job = ["pagerank", "--iterations", 14, "--generate", "er:n=120000,edges=240000"]
        wanted, _ = self.outcome(*job)
        self.assertNotEqual(run("pregel", *job, *ON_DISK, *kills((1, 9)), ranks=2, cwd=self.work).code, 0)
        found, metrics = self.outcome(*job, *ON_DISK, "--resume", ranks=2)
        self.assertEqual(found, wanted)
        self.assertIn(metrics["resumed_from"], (4, 8))
        self.assertEqual(metrics["checkpoints"][-1]["superstep"], 12)
        self.assertTrue((self.work / "saved/superstep-000000000012/checkpoint.h5").exists())


if __name__ == "__main__":
    main()
