"""scripts/test_all.sh with stand-ins for what its stages call: no failure is lost."""

import shutil
import subprocess

from superstep_cli import REPOSITORY, CliTest, main


class Stages(CliTest):

    def setUp(self):
        super().setUp()
        shutil.copytree(REPOSITORY / "scripts/lib", self.work / "scripts/lib")
        shutil.copy(REPOSITORY / "scripts/test_all.sh", self.work / "scripts")
        (self.work / "tests").mkdir()
        (self.work / "tests/never_run.txt").touch()

    def run_stages(self, test_script, *stages, code):
        (self.work / "scripts/test.sh").write_text(f"#!/bin/sh\n{test_script}\n")
        (self.work / "scripts/test.sh").chmod(0o755)
        ended = subprocess.run([self.work / "scripts/test_all.sh", *stages], text=True, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, check=False)
        self.assertEqual(ended.returncode, code, ended.stdout)
        return ended.stdout

    def test_a_failure_ends_its_stage_and_no_other(self):
        told = self.run_stages('touch "$SUPERSTEP_TEST_CASES"; test "$2" = conda', "release", "conda", "skipped", code=1)
        for words in ("release: FAILED", "conda: passed", "the stage release must pass first"):
            self.assertIn(words, told)

    def test_stages_that_run_one_by_one_share_their_cases(self):
        record = 'printf "{}\\tcase\\n" >>"$SUPERSTEP_TEST_CASES"'.format
        self.run_stages(record("skipped"), "release", code=0)
        self.run_stages(record("ran"), "conda", "skipped", code=0)
        self.assertIn("SKIPPED EVERYWHERE: case", self.run_stages(record("skipped"), "conda", "skipped", code=1))

    def test_an_unknown_stage_is_refused_before_any_runs(self):
        self.assertNotIn("stage release", self.run_stages("true", "release", "other", code=2))


if __name__ == "__main__":
    main()
