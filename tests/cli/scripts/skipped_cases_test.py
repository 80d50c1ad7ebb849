"""scripts/lib/skipped_cases.py on the log of a test that runs on two platforms."""

import os
import subprocess
import sys

from superstep_cli import REPOSITORY, CliTest, main

SCRIPT = """
import os, unittest
from superstep_cli import main

class Some(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if os.environ["PLATFORM"] == "first":
            raise unittest.SkipTest("not here")

    def test_somewhere(self):
        for number in (1, 2):
            with self.subTest(number=number):
                if number == 2:
                    self.skipTest("too large")

    @unittest.skip("no tool")
    def test_nowhere(self):
        pass

main()
"""
NEVER_RUN = ["folder/some.py::Some::test_nowhere", "folder/some.py::Some::test_somewhere::(number=2)"]


class SkippedCases(CliTest):

    def check(self, *logs, excused=()):
        (self.work / "excuses").write_text("\n".join(["# A reason", *excused]))
        ended = subprocess.run([sys.executable, REPOSITORY / "scripts/lib/skipped_cases.py", "excuses", *logs], cwd=self.work,
                               text=True, capture_output=True, check=False)
        return ended.returncode, [line.split()[2] for line in ended.stdout.splitlines() if line.startswith("SKIPPED")]

    def test_only_what_ran_nowhere_is_reported(self):
        (self.work / "folder").mkdir()
        (self.work / "folder/some.py").write_text(SCRIPT)
        for platform in ("first", "second"):
            subprocess.run([sys.executable, "folder/some.py"], cwd=self.work, capture_output=True, check=False,
                           env=os.environ | {"PLATFORM": platform, "SUPERSTEP_TEST_CASES": platform})
        self.assertEqual(self.check("first"), (1, ["folder/some.py::Some"]))
        self.assertEqual(self.check("first", "second"), (1, NEVER_RUN))
        self.assertEqual(self.check("first", "second", excused=NEVER_RUN), (0, []))


if __name__ == "__main__":
    main()
