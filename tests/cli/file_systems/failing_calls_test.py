"""The k-th file system call of a resumed job fails, for every k. The job gives the right result or a clear error, and
the last complete checkpoint is never lost."""

import errno
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor

from faulty import calls_of, run_faulty
from superstep_cli import REPOSITORY, UNFINISHED, CliTest, main

sys.path.append(str(REPOSITORY / "tests/drills/lib"))
from checkpoint_files import verified

# An error, and whether it outlasts all retries.
FAULTS = [(errno.ESTALE, False), (errno.EIO, True), (errno.ENOSPC, False)]


class FailingCalls(CliTest):
    shifts = (0,)  # call k gets the fault k + shift, modulo their number

    def setUp(self):
        super().setUp()
        self.start = self.work / "start"
        self.start.mkdir()

    def fail_each_call(self, job, result, prefix, **where):
        """`job` resumes from the only checkpoint in self.start, and replaces it with a later one."""
        [last] = verified(self.start / "ck", prefix)
        graphs = verified(self.start / "ck", "graph")
        sound = shutil.copytree(self.start, self.work / "sound")
        calls = calls_of(sound, job, **where)
        self.assertGreater(min(verified(sound / "ck", prefix)), last)
        self.assertLessEqual({"open", "pread", "pwrite", "fsync", "rename"}, {call.function for call in calls})
        wanted = (sound / result).read_bytes()

        def attempt(k, error, lasts):
            work = shutil.copytree(self.start, self.work / f"{k}-{error}")
            finished = run_faulty(work, job, call=k, errno=error, lasts="yes" if lasts else "", **where)
            call = calls[k - 1]
            story = f"call {k}, {call}, {errno.errorcode[error]}: {finished}"
            self.assertGreaterEqual(max(verified(work / "ck", prefix), default=-1), last, story)
            self.assertEqual(verified(work / "ck", "graph"), graphs, story)
            self.assertNotRegex(finished.err, "is missing|damaged|cannot be used", story)
            if finished.code == 0 or (work / result).exists():
                self.assertTrue((work / result).read_bytes() == wanted, story)
            if finished.code != 0:
                self.assertIn(finished.code, (1, 2), story)
                self.assertRegex(finished.err, f"{job[0]}: error: .*{os.strerror(error)}", story)
                self.assertFalse(error == errno.ESTALE and result not in call.path, f"no retry: {story}")
            shutil.rmtree(work)

        with ThreadPoolExecutor(4) as pool:
            attempts = [pool.submit(attempt, k, *FAULTS[(k + shift) % len(FAULTS)])
                        for k in range(1, len(calls) + 1) for shift in self.shifts]
        for outcome in attempts:
            with self.subTest():
                outcome.result()
        print(f"{len(calls)} calls, {len(attempts)} runs")

    def pagerank(self, result, *options, ranks=1, rank=0):
        # Without either companion of the edge file the result would be another.
        (self.start / "g.e").write_text("1 2\n2 3\n3 1\n3 4\n4 5\n")
        (self.start / "g.v").write_text("1\n2\n3\n4\n5\n6\n")
        (self.start / "g.properties").write_text("graph.g.directed = false\n")
        job = ["pregel", "pagerank", "--graph", "g.e", "--iterations", 5, "--checkpoint-dir", "ck",
               "--checkpoint-every", 2, "--keep", 1, *options]
        self.run_well(*job, "--max-supersteps", 3, code=UNFINISHED, cwd=self.start, ranks=ranks)
        self.fail_each_call([*job, "--resume", "--output", result], result, "superstep", ranks=ranks, rank=rank)


class Pregel(FailingCalls):

    def test_pagerank(self):
        self.pagerank("result.h5")


class Pstrain(FailingCalls):

    def test_ridge(self):
        (self.start / "rows.svm").write_text("".join(f"{i % 5} 1:{i % 3} 2:{i % 2}\n" for i in range(16)))
        job = ["pstrain", "ridge", "--data", "rows.svm", "--batch", 4, "--checkpoint-dir", "ck",
               "--checkpoint-every", 4, "--keep", 1]
        self.run_well(*job, "--gradients", 6, cwd=self.start)
        self.fail_each_call([*job, "--gradients", 10, "--resume", "--output", "model.h5"], "model.h5", "step")


class OtherErrors(Pregel, Pstrain):
    shifts = range(1, len(FAULTS))


class OnTwoRanks(FailingCalls):
    shifts = range(len(FAULTS))

    def test_first_rank(self):
        self.pagerank("result.txt", ranks=2, rank=0)

    def test_second_rank(self):
        self.pagerank("result.txt.gz", ranks=2, rank=1)


if __name__ == "__main__":
    main()
