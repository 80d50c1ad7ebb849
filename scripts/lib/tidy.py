#!/usr/bin/env python3
"""Runs clang-tidy on the given sources and headers, and reports findings in these files alone.

    scripts/lib/tidy.py CLANG_TIDY BUILD_DIRECTORY FILE...

Paths are relative to the working directory, the top of the repository. The build must be configured without unity
builds. A file that it does not compile gets the flags of its nearest neighbour.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HEADERS = (".hpp", ".h")
# Some tests generate such files when they run, and Arrow is optional. Sources are checked as far as they parse without them.
GENERATED = re.compile(r"error: '(\w+\.inc|arrow/\S+)' file not found")


def read_flags(build: Path) -> dict[Path, list[str]]:
    """The preprocessor flags of each source."""
    flags = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"].replace(" -isystem ", " -isystem"))
        flags[Path(entry["file"]).resolve()] = [word for word in words if word.startswith(("-D", "-I", "-isystem"))]
    return flags


def standard_library(build: Path) -> list[str]:
    """Flags for the standard headers of the build's compiler, which a clang-tidy of another origin does not find."""
    compiler = shlex.split(json.loads((build / "compile_commands.json").read_text())[0]["command"])[0]
    report = subprocess.run([compiler, "-xc++", "-E", "-v", os.devnull], capture_output=True, text=True, check=True)
    directories = re.findall(r"(?m)^ (/\S+)$", report.stderr)
    return [("-cxx-isystem" if "/c++" in directory else "-idirafter") + directory for directory in directories]


def flags_for(file: Path, flags: dict[Path, list[str]]) -> list[str]:
    standard = "-std=gnu17" if file.suffix == ".c" else "-std=c++20"
    if file in flags:
        return [standard, *flags[file]]
    nearest = max(flags, key=lambda source: len(os.path.commonpath([source, file])))
    everywhere = dict.fromkeys(word for words in flags.values() for word in words if not word.startswith("-D"))
    own = [word for word in flags[nearest] if word != "-DSUPERSTEP_LEAN_HEADERS"]
    return [standard, *own, *everywhere]


def main() -> int:
    program, build = sys.argv[1], Path(sys.argv[2])
    files = [Path(name).resolve() for name in sys.argv[3:]]
    flags = read_flags(build)
    units = [(file, flags_for(file, flags)) for file in files if file.suffix not in HEADERS]

    # Most of the time goes into what a file includes, so the headers of a library are checked together.
    libraries = defaultdict(list)
    for file in files:
        if file.suffix in HEADERS:
            parts = file.relative_to(Path.cwd()).parts
            libraries["libps" if parts[:2] == ("compat", "private") else parts[0]].append(file)
    for library, headers in libraries.items():
        unit = build / f"headers_of_{library}.cpp"
        unit.write_text("".join(f'#include "{header}"\n' for header in headers))
        units.append((unit, flags_for(headers[0], flags)))

    common = ["-w", "-Icompat/include", f"-I{build}/compat/include", *standard_library(build)]
    beside_tool = Path(shutil.which(program) or program).resolve().parents[1] / "include"  # has Arrow, which Debian lacks
    common.append(f"-idirafter{beside_tool}")
    only_these = json.dumps([{"name": str(file)} for file in files])
    options = ["--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*", "--header-filter=.*"]

    def check(unit: tuple[Path, list[str]]) -> bool:
        command = [program, *options, f"--line-filter={only_these}", str(unit[0]), "--", *common, *unit[1]]
        if "#include <arrow/" in unit[0].read_text():  # the analyser takes arrow::Status for freeing its state twice
            command.insert(1, "--checks=-clang-analyzer-cplusplus.NewDelete")
        run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        errors = re.findall(r"error: .*", run.stdout)
        if run.returncode == 0 or (len(errors) == 1 and GENERATED.match(errors[0])):
            return True
        print(re.sub(r"(?m)^\d+ warnings? generated\.\n", "", run.stdout), end="", flush=True)
        return False

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        passed = list(pool.map(check, units))
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
