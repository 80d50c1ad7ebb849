"""What files need on a cluster: one writer for each page, no locks, and no assumption that a directory is shared."""

import collections
import errno
import itertools

from faulty import calls_of, run_faulty
from superstep_cli import BIN, CliTest, main, run

LARGEST_PAGE = 256 << 10  # of any Linux
GRAPH = "er:n=200000,edges=250000"
SMALL_JOB = ["pregel", "pagerank", "--generate", "kron:scale=8", "--iterations", 5]
CHECKPOINTS = ["--checkpoint-dir", "ck", "--checkpoint-every", 2]


class SharedFiles(CliTest):

    def of_one_rank(self, command, name):
        self.run_well(*command, "--output", f"wanted-{name}", cwd=self.work)
        return (self.work / f"wanted-{name}").read_bytes()

    def test_each_page_has_one_writer(self):
        commands = (["pregel", "degree", "--generate", GRAPH], ["graphgen", GRAPH])
        for command, name in itertools.product(commands, ("out.txt", "out.h5", "out.txt.zst")):
            with self.subTest(program=command[0], file=name):
                calls = calls_of(self.work, [*command, "--output", name], ranks=3)
                self.assertTrue((self.work / name).read_bytes() == self.of_one_rank(command, name))
                calls = [call for call in calls if f"{name}.tmp-" in call.path]
                if name.endswith(".h5"):  # HDF5 has locked, written and closed the file before the ranks begin
                    functions = [call.function for call in calls]
                    calls = calls[functions.index("close", functions.index("pwrite")):]
                self.expect_one_writer(calls)

    def expect_one_writer(self, calls):
        writers, has_opened = collections.defaultdict(set), {0}
        for call in calls:
            if "open" in call.function:
                has_opened.add(call.rank)
            if call.function == "pwrite":
                self.assertIn(call.rank, has_opened, "it has the file open since before HDF5 wrote it")
                for page in range(call.offset // LARGEST_PAGE, (call.offset + call.length - 1) // LARGEST_PAGE + 1):
                    writers[call.path, page].add(call.rank)
        self.assertEqual({page: ranks for page, ranks in writers.items() if len(ranks) > 1}, {})
        self.assertGreater(len(set.union(*writers.values())), 1, "one rank wrote everything")

    def test_without_locks(self):
        for error in (errno.ENOLCK, 524):  # NFS without its lock service; Cray's DVS
            work = self.work / str(error)
            work.mkdir()
            data = ["--data", "synthetic:ridge,rows=48,features=4"]
            for command in (["graphgen", "kron:scale=8", "--output", "g.h5"],
                            ["pregel", "pagerank", "--graph", "g.h5", *CHECKPOINTS, "--checkpoint-required",
                             "--save-graph", "prepared", "--output", "result.h5"],
                            ["pstrain", "ridge", *data, "--gradients", 4, "--output", "model.h5"],
                            ["pstrain", "--predict", "model.h5", *data, "--output", "predictions.txt"]):
                finished = run_faulty(work, command, function="flock", errno=error)
                self.assertEqual(finished.code, 0, str(finished))
            self.assertTrue(list(work.glob("ck/superstep-*/checkpoint.h5")))
            self.run_well("pregel", "pagerank", "--graph", "g.h5", "--output", "wanted.h5", cwd=work)
            self.assertTrue((work / "result.h5").read_bytes() == (work / "wanted.h5").read_bytes())

    def on_local_disks(self, program, *arguments):
        """Each rank has a working directory of its own."""
        script = 'node=node$OMPI_COMM_WORLD_RANK$PMI_RANK && mkdir -p $node && cd $node && exec "$@"'
        return run("/bin/sh", "-c", script, "sh", BIN / program, *arguments, ranks=3, cwd=self.work)

    def test_results_are_gathered_where_the_directory_is_not_shared(self):
        for command, name in ((SMALL_JOB, "out.h5"), (SMALL_JOB, "out.csv.gz"), (["graphgen", GRAPH], "out.txt")):
            finished = self.on_local_disks(*command, "--output", name)
            self.assertEqual(finished.code, 0, str(finished))
            self.assertTrue((self.work / "node0" / name).read_bytes() == self.of_one_rank(command, name))
        self.assertEqual(len(list(self.work.glob("node*/*"))), 3)

    def test_directories_of_parts_must_be_shared(self):
        for command in ([*SMALL_JOB, *CHECKPOINTS], [*SMALL_JOB, "--save-graph", "ck"],
                        ["pstrain", "ridge", "--data", "synthetic:ridge,rows=480", *CHECKPOINTS]):
            finished = self.on_local_disks(*command)
            self.assertEqual(finished.code, 2, str(finished))
            self.assertIn("rank 1 does not see the files of rank 0 in ck", finished.err)
            self.assertEqual(list(self.work.glob("node*/ck/*")), [])


if __name__ == "__main__":
    main()
