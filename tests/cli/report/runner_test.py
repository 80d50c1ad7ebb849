"""benchmarks/run.py: alternating runs, jobs that fail or hang, and the help of every benchmark."""

import contextlib
import functools
import importlib
import io
import os
import subprocess
import sys
from unittest import mock

from superstep_cli import REPOSITORY, CliTest, main

sys.path.insert(0, str(REPOSITORY / "benchmarks"))
from run import REGISTRY
from runner.rounds import alternate, medians

LIBRARIES = ("duckdb", "networkit", "numpy", "pandas", "pyarrow", "scipy.sparse", "superstep", "superstep.torch", "torch",
             "torch.distributed")


class Rounds(CliTest):

    def test_runs_alternate(self) -> None:
        order: list[str] = []
        alternate(3, [functools.partial(order.append, name) for name in "ab"])
        self.assertEqual("".join(order), "ababab")

    def test_slow_run_is_not_repeated(self) -> None:
        self.assertEqual(alternate(3, [lambda: 9, lambda: 1], once_if=lambda seconds: seconds > 2), [[9], [1, 1, 1]])

    def test_medians(self) -> None:
        numbers = [9, 1, 2, 4]
        metrics = [{"name": f"run {number}", "count": 7, "part": {"seconds": number}} for number in numbers]
        found = medians(4, [mock.Mock(side_effect=numbers), mock.Mock(side_effect=metrics)])
        self.assertEqual(found, [3, {"name": "run 9", "count": 7, "part": {"seconds": 3}}])
        self.assertIsInstance(found[1]["count"], int)


class Command(CliTest):

    def output_of(self, *words: str, code: int = 0) -> str:
        ended = subprocess.run([REPOSITORY / "benchmarks/run.py", *words], capture_output=True, text=True, timeout=30, check=False)
        self.assertEqual(ended.returncode, code, ended.stderr)
        self.assertNotIn("Traceback", ended.stderr)
        return ended.stdout + ended.stderr

    def with_pregel(self, script: str, *words: str, code: int = 1) -> str:
        """Runs a study on a shell script in place of the program."""
        (self.work / "pregel").write_text(f"#!/bin/bash\n{script}\n", encoding="utf-8")
        (self.work / "pregel").chmod(0o755)
        return self.output_of("recovery", "recovery", "--rounds", "1", "--bin", str(self.work), "--launcher", "", *words, code=code)

    def test_metrics_become_a_table(self) -> None:
        table = self.with_pregel("""echo '{"recoveries": [{"detect_seconds": 0.1, "restore_seconds": 0.2}]}' > "${!#}" """, code=0)
        self.assertIn("| memory | 0.100 | 0.200 | 0.300 | <= 0.5 |", table)

    def test_failing_job(self) -> None:
        message = self.with_pregel("echo 'pregel: error: no rows' >&2; echo banner >&2; exit 4")
        self.assertRegex(message, "run.py recovery: error: `.*pregel pagerank .*` ended with exit code 4: pregel: error: no rows\n")

    def test_job_without_metrics(self) -> None:
        self.assertIn("error: no metrics", self.with_pregel("true"))

    def test_hanging_job_is_ended(self) -> None:
        self.assertIn("did not end within 1 s", self.with_pregel('echo $$ > "$0.pid"; exec sleep 60', "--limit", "1"))
        with self.assertRaises(ProcessLookupError):
            os.kill(int((self.work / "pregel.pid").read_text(encoding="ascii")), 0)

    def test_refusals(self) -> None:
        self.assertIn("pregel is not built", self.output_of("recovery", "recovery", "--bin", str(self.work), code=1))
        self.assertIn("no benchmark 'absent'", self.output_of("absent", code=2))
        self.assertIn("at least 1", self.output_of("ring", "--rounds", "0", code=2))
        with mock.patch.dict(sys.modules, numpy=mock.MagicMock()), contextlib.redirect_stderr(io.StringIO()) as errors, \
                self.assertRaisesRegex(SystemExit, "2"):
            importlib.import_module("sparse_learning").BENCHMARK.main(["generate", str(self.work)])
        self.assertIn("exists; name a new directory", errors.getvalue())

    def test_every_benchmark_is_listed_and_has_help(self) -> None:
        self.assertEqual([line.split()[0] for line in self.output_of("--list").splitlines()], list(REGISTRY))
        with mock.patch.dict(sys.modules, {name: mock.MagicMock() for name in LIBRARIES}):
            for name, (module, _) in REGISTRY.items():
                with self.subTest(name):
                    self.assertIn("usage:", self.help_of(name, module))

    def help_of(self, name: str, module: str) -> str:
        if module.endswith(".py"):
            return self.output_of(name, "--help")
        with contextlib.redirect_stdout(io.StringIO()) as output, self.assertRaises(SystemExit):
            importlib.import_module(module).BENCHMARK.main(["--help"])
        return output.getvalue()


if __name__ == "__main__":
    main()
