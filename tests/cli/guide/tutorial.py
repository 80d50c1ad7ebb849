"""Runs the commands of a page of the manual and checks the output that the page shows.

All `bash` blocks run in one shell, after the manual's set-up block. A `text` block directly after one is its standard
output, in which `...` matches anything.
"""

import doctest
import os
import re
import subprocess

from superstep_cli import (
    AT_ONCE,
    BIN,
    MPICH_BANNER,
    REPOSITORY,
    CliTest,
    session_directory,
)

STEP = re.compile(r"^```bash\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.DOTALL | re.MULTILINE)


def steps_of(page):
    """Return pairs of commands and their output, which is empty if the page shows none."""
    return STEP.findall((REPOSITORY / page).read_text(encoding="utf-8"))


class TutorialTest(CliTest):
    """A test whose temporary directory looks like the top of a built repository."""

    def follow(self, steps, **environment):
        """Run the steps, each of which must succeed and print what is shown."""
        self.assertTrue(any(shown for _, shown in steps), "the page shows no output")
        for name in ("examples", "scripts", "tests"):
            (self.work / name).symlink_to(REPOSITORY / name)
        (self.work / "build").mkdir()
        (self.work / "build/release").symlink_to(BIN.parent)
        steps = [steps_of("docs/README.md")[0], *steps]
        script = "".join(f"{{\n{commands}}} >step-{number}.txt\n" for number, (commands, _) in enumerate(steps))
        ended = subprocess.run(
            ["bash", "-e", "-o", "pipefail", "-c", script],
            cwd=self.work,
            env={**os.environ, **AT_ONCE, "OMPI_MCA_orte_tmpdir_base": session_directory(), **environment},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        logs = sorted([*self.work.glob("step-*.txt"), *self.work.glob("*.out")])
        self.assertEqual(ended.returncode, 0, "".join(log.read_text() for log in logs) + ended.stderr)
        for number, (commands, shown) in enumerate(steps):
            printed = MPICH_BANNER.sub("", (self.work / f"step-{number}.txt").read_text())
            if shown and not doctest.OutputChecker().check_output(shown, printed, doctest.ELLIPSIS):
                self.fail(f"{commands}printed\n{printed}instead of\n{shown}")
