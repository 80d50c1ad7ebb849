"""The example of the README and the tutorials of docs/start work as they are written."""

import os
import re
import shutil
import subprocess
import unittest

from superstep_cli import BIN, IS_MPICH, REPOSITORY, main
from tutorial import TutorialTest, steps_of


class FirstGraph(TutorialTest):
    def test_readme(self):
        self.follow([(commands, shown) for commands, shown in steps_of("README.md") if shown])

    def test_tutorial(self):
        self.follow(steps_of("docs/start/first_graph.md"))

    def test_other_output_than_shown_fails(self):
        with self.assertRaisesRegex(AssertionError, "instead of"):
            self.follow([("echo 1 of 2\n", "... of 3\n")])


class SlurmJob(TutorialTest):
    @unittest.skipUnless(os.geteuid() == 0 and shutil.which("slurmd"), "needs root and Slurm's daemons")
    def test_tutorial(self):
        slurm = {"SUPERSTEP_SLURM_DIR": str(self.work / "slurm"), "SUPERSTEP_SLURM_PORT": "17017"}
        down = [REPOSITORY / "scripts/slurm/local_slurm.sh", "down"]
        self.addCleanup(subprocess.run, down, env={**os.environ, **slurm}, check=True)
        steps = steps_of("docs/start/slurm_job.md")
        if IS_MPICH:  # whose launcher does not name the rank
            steps = [(commands, re.sub("rank 3 failed.*", "the job failed after ...", shown)) for commands, shown in steps]
        self.follow(steps, **slurm)


class VertexProgram(TutorialTest):
    def test_tutorial(self):
        page = "docs/start/vertex_program.md"
        for language, name in (("cpp", "main.cpp"), ("cmake", "CMakeLists.txt")):
            (shown,) = re.findall(rf"```{language}\n(.*?)```", (REPOSITORY / page).read_text(), re.DOTALL)
            self.assertIn(shown, (REPOSITORY / "examples/largest_in_component" / name).read_text())
        cache = dict(re.findall(r"^(\w+):\w+=(.*)", (BIN.parent / "CMakeCache.txt").read_text(), re.MULTILINE))
        self.follow(
            steps_of(page),
            CXX=cache["CMAKE_CXX_COMPILER"],
            CMAKE_GENERATOR=cache["CMAKE_GENERATOR"],
            CCACHE_BASEDIR=str(self.work),
            # Without optimisation it compiles in half the time.
            CMAKE_BUILD_TYPE="None",
            CXXFLAGS=os.environ.get("CXXFLAGS", "") + " -O0",
        )


if __name__ == "__main__":
    main()
