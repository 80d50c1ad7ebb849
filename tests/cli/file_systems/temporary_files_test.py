"""Jobs that spill to disk: a write that fails late ends them with exit code 1, and MPI gets no mapped buffer."""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "released"))

from releases import HAS_PACKAGE, PACKAGE, interpreter
from superstep_cli import BIN, CliTest, Finished, has_sanitizer, main, run

LIMIT = "--threads 1 --memory-limit"
DENSE = "pagerank --iterations 2 --generate er:n=20000,edges=6000000"
PREPARED = "pagerank --iterations 2 --graph ../prepared"
CARRIED = "degree --graph ../few.csv --vertices ../notes.csv --vertex-columns id,note"
NAMED = "wcc --graph ../names.csv"
SAVING = "--checkpoint-dir ck --checkpoint-every 1"
TWO_RUNS = """
import superstep
superstep.size()
for _ in range(2):
    limit = int(open("/proc/self/statm").read().split()[1]) * 4096 + 40 * 2**20
    try:
        superstep.Graph.read("../prepared", memory_limit=limit, threads=1).pagerank(iterations=2)
        print("finished")
    except superstep.Error as error:
        print(type(error).__name__, error)
"""


class SpillingTest(CliTest):
    """The jobs run in self.work, beside their inputs."""

    @classmethod
    def setUpClass(cls):
        if has_sanitizer():
            raise unittest.SkipTest("a sanitizer's memory alone exceeds these limits")
        folder = tempfile.TemporaryDirectory(dir="/var/tmp")
        cls.addClassCleanup(folder.cleanup)
        cls.inputs = pathlib.Path(folder.name)
        (cls.inputs / "few.csv").write_text("source,target\n1,2\n3,2\n")
        notes = (f"{v},note {v:0195}\n" for v in range(120_000))
        (cls.inputs / "notes.csv").write_text("id,note\n" + "".join(notes))
        edges = (f"a{v:0199},a{v * v % 120_000:0199}\n" for v in range(120_000))
        (cls.inputs / "names.csv").write_text("source,target\n" + "".join(edges))
        rows = (f"{r % 7},{r % 11},{r % 2}\n" for r in range(30_000))
        (cls.inputs / "rows.csv").write_text("a,b,label\n" + "".join(rows))
        for job in f"{DENSE} --save-graph prepared", f"{DENSE} {SAVING}":
            finished = run("pregel", *job.split(), cwd=cls.inputs)
            assert finished.code == 0, str(finished)

    def setUp(self):
        self.work, self.temporary = self.inputs / "work", self.inputs / "temporary"
        self.temporary.mkdir(exist_ok=True)

    def run_with(self, library: str, words: str, ranks: int = 1, **variables: object) -> Finished:
        """In an empty self.work, which has the checkpoints of DENSE if the job resumes."""
        shutil.rmtree(self.work, ignore_errors=True)
        self.work.mkdir()
        if "--resume" in words:
            shutil.copytree(self.inputs / "ck", self.work / "ck")
        variables |= {"LD_PRELOAD": BIN.parent / f"tests/bin/lib{library}.so", "TMPDIR": self.temporary}
        program, *arguments = words.split()
        settings = [f"{name}={value}" for name, value in variables.items()]
        return run("/usr/bin/env", *settings, BIN / program, *arguments, ranks=ranks, cwd=self.work, timeout=120)


class LateWrites(SpillingTest):
    def expect_failures(self, words: str, systems: str = "nfs", ranks: int = 1) -> None:
        """Fails the first write, and the last of each kind."""
        log = self.inputs / "writes.log"
        log.unlink(missing_ok=True)
        settings = {"LATE_ROOT": self.temporary, "LATE_RANK": ranks - 1, "LATE_LOG": log}
        finished = self.run_with("late_writes", words, ranks, **settings)
        self.assertEqual(finished.code, 0, str(finished))
        last = {function: number for number, function in enumerate(log.read_text().split(), 1)}
        for system in systems.split():
            for write in {1, *last.values()}:
                with self.subTest(system=system, write=write, last=last):
                    log.unlink()
                    finished = self.run_with("late_writes", words, ranks, LATE_SYSTEM=system, LATE_WRITE=write, **settings)
                    if len(log.read_text().split()) < write:  # what is spilled depends on when memory gets short
                        self.assertEqual(finished.code, 0, str(finished))
                        continue
                    self.assertEqual(finished.code, 1, str(finished))
                    self.assertRegex(finished.err, "error: cannot keep a temporary file in .*: (Disk quota|Input/output)")
                    self.assertNotRegex(finished.err, "cannot be used|no checkpoint|is not stored")
                    stored = {path.parent.name for path in self.work.glob("*/*/checkpoint.h5")}
                    before = os.listdir(self.inputs / "ck") if "--resume" in words else []
                    self.assertLessEqual(stored, set(before))
                    self.assertEqual(list(self.work.glob("out*")), [])

    def test_a_prepared_graph(self):
        self.expect_failures(f"pregel {PREPARED} {LIMIT} 60M --output out.csv", "nfs ext4 overlay")

    def test_a_checkpoint_is_not_written(self):
        self.expect_failures(f"pregel {DENSE} {LIMIT} 60M {SAVING} --output out.csv", "ext4")

    def test_a_graph_is_not_saved(self):
        self.expect_failures(f"pregel {DENSE} {LIMIT} 60M --save-graph saved --output out.csv", "overlay")

    def test_a_resumed_graph(self):
        self.expect_failures(f"pregel pagerank --iterations 2 {LIMIT} 60M {SAVING} --resume --output out.csv")

    def test_names(self):
        self.expect_failures(f"pregel {NAMED} {LIMIT} 60M --output out.csv")

    def test_carried_columns_on_another_rank(self):
        self.expect_failures(f"pregel {CARRIED} {LIMIT} 120M --output out.csv", "overlay", ranks=2)

    def test_streamed_training_data(self):
        self.expect_failures("pstrain logistic --data ../rows.csv --epochs 1 --row-bytes 75000 --output out.h5", "nfs overlay")

    def test_standard_input(self):
        script = self.inputs / "piped.sh"
        script.write_text(f'#!/bin/sh\ncat ../few.csv | "{BIN}/pregel" degree --graph - --format csv --output out.csv\n')
        script.chmod(0o755)
        self.expect_failures(str(script), "nfs overlay")

    @unittest.skipUnless(HAS_PACKAGE, "this build has no Python package")
    def test_python_raises_and_can_run_again(self):
        (self.inputs / "two_runs.py").write_text(TWO_RUNS)
        finished = self.run_with("late_writes", f"{interpreter()} ../two_runs.py", PYTHONPATH=PACKAGE,
                                 LATE_ROOT=self.temporary, LATE_SYSTEM="overlay", LATE_WRITE=1)
        self.assertRegex(finished.out, r"^Error cannot keep a temporary file in .*: Input/output error\nfinished\n$", str(finished))


class MappedBuffers(SpillingTest):
    def test_jobs_that_spill(self):
        for job in (CARRIED, f"{CARRIED} {SAVING} --checkpoint-memory", f"{NAMED} {SAVING} --save-graph saved",
                    f"{NAMED} --largest-component --then degree", f"{DENSE} --directed {SAVING}", PREPARED,
                    f"pagerank --iterations 2 {SAVING} --resume"):
            with self.subTest(job):
                results = []
                for limit, ranks in ("off", 1), ("120M", 2):
                    words = f"pregel {job} {LIMIT} {limit} --output out.csv --metrics m.json"
                    finished = self.run_with("mapped_buffers", words, ranks, MAPPED_ROOT=self.inputs)
                    self.assertEqual(finished.code, 0, str(finished))
                    results.append((self.work / "out.csv").read_bytes())
                self.assertIn("edges are on disk", finished.out)
                self.assertTrue(results[0] == results[1])


if __name__ == "__main__":
    main()
