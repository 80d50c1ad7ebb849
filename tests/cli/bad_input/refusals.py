"""How a refusal looks from outside: the exit code, one line, nothing written, soon, whatever the number of ranks."""

import itertools
import re
import time

from superstep_cli import CliTest, run

OURS = re.compile(r"(\[rank \d+\] )?(pregel|graphgen): |terminate called|what\(\):")
SOON_SECONDS = 30  # far above what a refusal takes, even on a loaded machine with more ranks than cores
ALL_RANKS = (1, 2, 5)


def our_lines(text):
    """The lines of standard error that our programs wrote; the launcher adds its own."""
    return [line for line in text.splitlines() if OURS.search(line)]


class RefusalTest(CliTest):
    """Tests work in self.work with relative file names, so that messages hold no temporary path."""

    # Reasons are compared letter by letter, so a table of cases need not run each one on every number of ranks; one rank
    # needs no launcher and takes a quarter of the time.
    NEXT_RANKS = itertools.cycle((1, 2, 1, 4))

    def write(self, name, content):
        data = content if isinstance(content, bytes) else content.encode()
        (self.work / name).write_bytes(data)
        return name

    def expect_refusal_without_a_disk(self, words, ranks):
        """TMPDIR is absent. Open MPI 5 creates it, so nothing is refused there."""
        absent = {"TMPDIR": str(self.work / "absent")}
        self.run_well("pregel", "degree", "--generate", "chain:n=2", environment=absent)
        if not (self.work / "absent").exists():
            cause = re.compile(r"M would do; the disk would help, but cannot keep temporary files in \S*/absent: No such")
            self.expect_refusal(words, cause, ranks=ranks, environment=absent)

    def expect_refusal(self, arguments, reason, ranks=None, program="pregel", code=2, **options):
        """Runs on each number of ranks, or on the next if it does not matter. `reason`: what follows "PROGRAM: error: ", as
        a string or a compiled pattern.

        Returns the lines that were seen, which tests may compare.
        """
        seen = []
        for count in ranks or (next(self.NEXT_RANKS),):
            before = sorted(path.name for path in self.work.rglob("*"))
            start = time.monotonic()
            finished = run(program, *arguments, ranks=count, timeout=SOON_SECONDS, cwd=self.work, **options)
            seconds = time.monotonic() - start
            report = f"on {count} ranks, after {seconds:.1f} s: {finished}"
            self.assertEqual(finished.code, code, report)
            lines = our_lines(finished.err)
            self.assertEqual(len(lines), 1, report)
            prefix = f"{program}: error: "
            self.assertTrue(lines[0].startswith(prefix), report)
            said = lines[0][len(prefix):]
            if isinstance(reason, re.Pattern):
                self.assertRegex(said, reason, report)
            else:
                self.assertEqual(said, reason, report)
            self.assertNotIn("error", finished.out, report)
            self.assertEqual(sorted(path.name for path in self.work.rglob("*")), before, "files left " + report)
            self.assertLess(seconds, SOON_SECONDS, report)
            seen.append(said)
        return seen

    def expect_file_refusal(self, content, place_and_reason, *arguments, name="graph.txt", algorithm=None, **options):
        """Refuses a graph file; `place_and_reason` is "LINE: reason". `algorithm`: else one that reads what is asked for."""
        algorithm = algorithm or ("msf" if "--weighted" in arguments else "wcc")
        self.write(name, content)
        self.expect_refusal([algorithm, "--graph", name, *arguments, *OUTPUTS], f"{name}:{place_and_reason}", **options)


OUTPUTS = ["--output", "result.txt", "--metrics", "metrics.json"]  # neither may be there afterwards
