"""How a benchmark declares its studies and options, and the one command line that runs it."""

from __future__ import annotations

import argparse
import dataclasses
import os
import shlex
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from scaling.jobs import BIN, REPOSITORY, default_launch

from runner.launch import RunFailed, shell

Study = Callable[[argparse.Namespace], Any]  # measures and prints; returns the exit code, or None for 0


class UsageError(Exception):
    """The options do not allow the measurement."""


class Option:
    """The settings are those of argparse's add_argument. The type is that of the default, if this is a number."""

    def __init__(self, name: str, default: Any, about: str, **settings: Any) -> None:
        self.name = name
        self.settings = {"default": default, "help": about + (" (%(default)s)" if default else ""), **settings}
        if type(default) in (int, float):
            self.settings.setdefault("type", type(default))


def absolute(text: str) -> Path:
    return Path(text).resolve()


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


ROUNDS = Option("--rounds", 3, "alternating runs of each case", type=positive, metavar="N")
COMMON = [
    Option("--bin", None, "directory of the programs (the preset's, $SUPERSTEP_BIN_DIR or build/release/bin)", type=absolute),
    Option("--preset", None, "unless --bin is given, build the programs with this CMake preset and measure those"),
    Option("--launcher", None, "command that starts ranks, without -n", type=shlex.split),
    Option("--limit", 3600.0, "seconds after which a single run is ended"),
]


@dataclasses.dataclass
class Benchmark:
    about: str | None
    studies: Study | dict[Study, str]  # several come with descriptions, and the first argument names one
    targets: str  # what --preset builds
    options: Sequence[Option] = ()
    defaults: dict[str, Any] = dataclasses.field(default_factory=dict)  # where they differ from those of a shared option
    prepare: Callable[[argparse.Namespace], None] | None = None  # runs before the build
    in_scratch: bool = False  # whether the working directory becomes a temporary one

    def parser(self, name: str | None) -> argparse.ArgumentParser:
        parser = argparse.ArgumentParser(name, description=self.about, formatter_class=argparse.RawDescriptionHelpFormatter)
        if isinstance(self.studies, dict):
            parser.add_argument("study", choices=[study.__name__ for study in self.studies])
            parser.epilog = "studies:\n" + "\n".join(f"  {study.__name__:17} {about}" for study, about in self.studies.items())
        for option in (*self.options, *COMMON):
            parser.add_argument(option.name, **option.settings)
        parser.set_defaults(**self.defaults)
        return parser

    def measure(self, options: argparse.Namespace) -> int:
        options.builds = options.preset and not options.bin
        if not options.bin:
            options.bin = REPOSITORY / "build" / options.preset / "bin" if options.preset else BIN.resolve()
        if options.launcher is None:
            options.launcher = default_launch().removesuffix("-n {ranks}").split()
        if self.prepare:
            self.prepare(options)
        if options.builds and self.targets:
            shell("build_preset", options.preset, *self.targets.split())

        study = self.studies
        if isinstance(study, dict):
            study = next(function for function in study if function.__name__ == options.study)
        with tempfile.TemporaryDirectory(prefix="superstep-benchmark-") as scratch:
            options.work = Path(scratch)
            if self.in_scratch:
                os.chdir(scratch)
            return int(study(options) or 0)

    def main(self, arguments: Sequence[str] | None = None, name: str | None = None) -> None:
        """Exits with 1 for a failed run or a missed budget, and with 2 for wrong usage."""
        parser = self.parser(name)
        try:
            sys.exit(self.measure(parser.parse_args(arguments)))
        except UsageError as error:
            parser.exit(2, f"{parser.prog}: error: {error}\n")
        except RunFailed as error:
            parser.exit(1, f"{parser.prog}: error: {error}\n")
