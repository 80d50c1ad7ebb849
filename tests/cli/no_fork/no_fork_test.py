"""Stored data is read where a fork() after MPI_Init aborts, and a helper's own failure makes no file "damaged"."""

import os
import shutil
import signal
import sys

from superstep_cli import BIN, REPOSITORY, UNFINISHED, CliTest, main, read_json

sys.path.append(str(REPOSITORY / "tests/cli/released"))
from releases import HAS_PACKAGE, PACKAGE, interpreter

TOOLS = BIN.parent / "tests/bin"
WCC = "pregel wcc --generate chain:n=9"
UNCHECKED = "is read without first checking"


class NoFork(CliTest):
    def start(self, command, fault="", **options):
        program, *words = command.split()
        finished = self.run_well("/usr/bin/env", f"LD_PRELOAD={TOOLS / 'libno_fork.so'}", f"HELPER_FAULT={fault}",
                                 f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0",
                                 BIN / program, *words, cwd=self.work, **options)
        self.assertEqual(UNCHECKED in finished.err, fault in ("start", "kill"), str(finished))
        return finished

    def test_a_relaunch_and_a_program_with_its_own_main(self):
        job = "pregel pagerank --generate chain:n=9 --iterations 6 --checkpoint-dir ck --checkpoint-every 2"
        self.start(f"{job} --max-supersteps 3", code=UNFINISHED)
        self.start(f"{job} --resume --metrics m.json", ranks=2)
        self.assertGreaterEqual(read_json(self.work / "m.json")["resumed_from"], 2)
        self.start("../tests/bin/own_main")
        self.assertEqual((self.work / "starts").read_text(), "started\n", "the helper has run the user's code")
        self.start("../tests/bin/own_main fork", code=-signal.SIGABRT)

    def test_training_and_predictions(self):
        data = "--data synthetic:ridge,rows=20,features=3"
        for gradients in 4, 8:
            self.start(f"pstrain ridge {data} --gradients {gradients} --checkpoint-dir ck --checkpoint-every 2 --resume --output m.h5")
        self.start(f"pstrain --predict m.h5 {data} --output p.txt", ranks=2)
        self.assertEqual(len((self.work / "p.txt").read_text().splitlines()), 4, "a line for each test row")

    def test_a_prepared_graph_and_a_saved_result(self):
        self.start(f"{WCC} --save-graph saved --output r.h5")
        self.start("pregel wcc --graph saved")
        (self.work / "d").write_text("- 3 4\n")
        self.assertIn("updated", self.start(f"{WCC} --from r.h5 --delta d").out)

    def test_an_hdf5_graph_and_helpers_that_fail(self):
        self.start("graphgen chain:n=9 --output g.h5")
        for fault in "", "start", "kill", "once":
            self.start("pregel wcc --graph g.h5", fault, environment={"HDF5_USE_FILE_LOCKING": "TRUE"})
        self.assertTrue((self.work / "crashed").exists())

    def test_python(self):
        if not HAS_PACKAGE:
            self.skipTest("this build has no Python package")
        self.start("graphgen chain:n=9 --output g.h5")
        shutil.copytree(PACKAGE / "superstep", self.work / "a b:c/superstep", copy_function=os.symlink)  # LD_PRELOAD splits such paths
        (self.work / "job.py").write_text(
            "import sys\nsys.path.insert(0, 'a b:c')\nimport superstep\n"
            "for resume in False, True:\n"
            "    superstep.Graph.read('g.h5').pagerank(iterations=4, checkpoint_dir='ck', checkpoint_every=2, resume=resume)\n")
        self.start(f"{interpreter()} job.py", "once", environment={"HDF5_USE_FILE_LOCKING": "TRUE"})
        self.assertTrue((self.work / "crashed").exists(), "no helper has opened the file")


if __name__ == "__main__":
    main()
