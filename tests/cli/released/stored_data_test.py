"""Every case of tests/data/released/*/cases*.tsv. SUPERSTEP_CASES chooses some by a regular expression."""

import concurrent.futures
import math
import os
import re
import shlex
import shutil

import case_log
from releases import HAS_PACKAGE, PACKAGE, RELEASES, interpreter, unpack
from superstep_cli import BIN, LAUNCHER, PREFIX, CliTest, main, read_json, run

# Kernels whose method has changed since that release. Their result counts, and not `resumed_from`.
COMPUTED_AGAIN = {"0.1.0": {"resume-coloring", "resume-matching", "resume-msf", "resume-random-walk", "resume-wcc"}}
# The cases of cases-conda.tsv, each with a command that succeeds where it can run.
HAS_ARROW = "pregel degree --generate chain:n=2 --output probe.parquet"
IN_CONDA = "$PY -c 'import os, superstep, sys; os.listdir(sys.prefix + \"/conda-meta\")'"
NEEDS = {"own-program": IN_CONDA, "python-frames": IN_CONDA,
         "python-random": "$PY -c 'import sys; assert sys.version_info[:2] == (3, 14)'", "model-vectors": HAS_ARROW,
         "result-arrow": HAS_ARROW, "result-parquet": HAS_ARROW, "torch-job": "$PY -c 'import torch'",
         "pickled-result": "$PY -c 'import pyarrow, numpy; assert numpy.__version__[0] != \"1\"'",
         "estimators": "$PY -c 'import sklearn, numpy; assert numpy.__version__[0] != \"1\"'"}
MPIRUN = f'mpirun() {{ command {shlex.join(LAUNCHER)} "$2" {shlex.join(PREFIX)} "${{@:3}}"; }}; '


def cases_of(release):
    """Name, command, expected file and comparison of each case."""
    rows = [line.split("\t") for table in sorted((RELEASES / release).glob("cases*.tsv"))
            for line in table.read_text().splitlines()[1:]]
    return [row for row in rows if re.search(os.environ.get("SUPERSTEP_CASES", ""), row[0])]


class StoredData(CliTest):

    def run_case(self, release, name, command):
        """In a directory of its own; no two cases write into the same checkpoint."""
        directory = self.work / f"{release}-{name}"
        directory.mkdir()
        for entry in (self.work / release).iterdir():
            (directory / entry.name).symlink_to(entry)
        if name in COMPUTED_AGAIN.get(release, ()):
            command = command.partition(" && grep ")[0]
        if name == "own-program":  # it is compiled against the installation that has `pregel`
            install = f"cmake --install {shlex.quote(str(BIN.parent))} --prefix prefix"
            command = f'{install} && export PATH="$PWD/prefix/bin:$PATH" CCACHE_BASEDIR="$PWD" && {command}'
        environment = {"PATH": f"{BIN}:{os.environ['PATH']}", "PY": interpreter(), "PYTHONPATH": str(PACKAGE)}
        return directory, run(shutil.which("bash"), "-c", MPIRUN + command, cwd=directory, environment=environment,
                              timeout=180)

    def compare(self, found, wanted, comparison):
        if comparison == "exact":
            self.assertEqual(found, wanted)
            return
        self.assertEqual(*([len(line.split()) for line in text.splitlines()] for text in (found, wanted)))
        others = iter(wanted.split())
        for word in found.split():
            other = next(others)
            close = word == other or math.isclose(float(word), float(other), rel_tol=float(comparison))
            self.assertTrue(close, f"{word} instead of {other}")

    def can_run(self, release, name, command):
        if "$PY" in command and not HAS_PACKAGE:
            reason = "this build has no Python package"
        elif name in NEEDS and self.run_case(release, f"probe-{name}", NEEDS[name])[1].code != 0:
            reason = f"this fails here: {NEEDS[name]}"
        else:
            return True
        print(f"{release} {name}: not checked, as {reason}")
        case_log.record(f"{case_log.name_of(self)}::[{release} {name}]", reason)
        return False

    def check_release(self, release):
        unpack(release, self.work / release)
        cases = [case for case in cases_of(release) if self.can_run(release, *case[:2])]
        with concurrent.futures.ThreadPoolExecutor(3) as pool:  # starting MPI is mostly waiting
            runs = [(case, pool.submit(self.run_case, release, *case[:2])) for case in cases]
        for (name, _, expected, comparison), outcome in runs:
            directory, finished = outcome.result()
            with self.subTest(f"{release} {name}"):
                self.assertEqual(finished.code, 0, str(finished))
                self.compare((directory / "out.txt").read_text(), (directory / expected).read_text(), comparison)
                if name in COMPUTED_AGAIN.get(release, ()):
                    self.assertEqual(finished.err.count("the job computes again"), 1, str(finished))
                    self.assertIsNone(read_json(directory / "out.json")["resumed_from"])
        print(f"{release}: {len(runs)} cases")
        return len(runs)

    def test_every_release(self):
        self.assertGreater(sum(self.check_release(release.name) for release in sorted(RELEASES.iterdir())), 0)


if __name__ == "__main__":
    main()
