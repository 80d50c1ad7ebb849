"""Checks every #include against the layers in ARCHITECTURE.md, and the Python package for import cycles.

Usage: check_layers.py [REPOSITORY]
"""

from __future__ import annotations

import ast
import graphlib
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

KERNELS = "libpregel/src/algorithms"


@dataclass
class Library:
    uses: list[str] = field(default_factory=list)
    layers: list[str] = field(default_factory=list)  # from the lowest up
    users_headers: dict[str, str] = field(default_factory=dict)  # the layer of those whose paths begin so


def read_libraries(root: Path) -> dict[str, Library]:
    """From the table of libraries, and the tables of layers that some of them have."""
    libraries: dict[str, Library] = {}
    for title, table in re.findall(r"(?m)^\| (.*?) \|.*\n\|--.*\n((?:\|.*\n)+)", (root / "ARCHITECTURE.md").read_text(encoding="utf-8")):
        for name, middle, last in re.findall(r"(?m)^\| `(\w+)` \|(.*)\|(.*)\|$", table):
            if title == "library":
                library = libraries.setdefault(name, Library())
                library.uses = [each.name for each in root.glob("lib*")] if middle == " all " else re.findall(r"`(.*?)`", middle)
                library.layers += re.findall(r"`(.*?)`", last)
            else:
                library = libraries.setdefault(title.split("`")[1], Library())
                library.layers.append(name)
                library.users_headers |= dict.fromkeys(re.findall(r"`(.*?)`", last), name)
    return libraries


def layer_of(path: Path, library: Library) -> str:
    tree = path.parts[1]
    parts = path.parts[{"include": 3, "private": 3, "src": 2}.get(tree, 1) :]
    if parts[0] == "detail":
        parts = parts[1:]
    elif tree == "include":
        for start, layer in library.users_headers.items():
            if "/".join(parts).startswith(start):
                return layer
    name = parts[0] if len(parts) > 1 else "."
    return next((layer for layer in library.layers if name in layer.split("+")), name)


def included_files(root: Path, path: Path) -> Iterator[tuple[int, list[Path]]]:
    """The line of each #include of a file of the project, and the files that it can mean, the nearest first."""
    places = [root / path.parent, root / path.parts[0] / "src", *sorted(root.glob("*/include")), *sorted(root.glob("*/private"))]
    places += [root / "libpregel/src", root / "libps/src", root / "libjobs/src"]
    places += [root / "drivers/common", root / "drivers/pregel", root / "drivers/pregel/include"]
    for number, line in enumerate((root / path).read_text(encoding="utf-8").splitlines(), 1):
        if match := re.match(r'#\s*include ["<](.*\.hpp)[">]', line):
            found = [(place / match[1]).resolve().relative_to(root) for place in places if (place / match[1]).exists()]
            if found:
                yield number, list(dict.fromkeys(found))


def fault_of(path: Path, included: Path, library: Library) -> str | None:
    if "include" in path.parts and "include" not in included.parts and path.parts[0] != "libmonitor":
        return "that is not installed"
    if included.parts[0] != path.parts[0]:
        return None if included.parts[0] in library.uses else f"{path.parts[0]} may not use {included.parts[0]}"
    own, other = layer_of(path, library), layer_of(included, library)
    if library.users_headers and path.suffix == ".cpp" and path.stem == included.stem and own != other:
        return f"its source belongs in {other}"
    return f"{other} is above {own}" if other in library.layers[library.layers.index(own) + 1 :] else None


def faults(root: Path) -> Iterator[str]:
    libraries = read_libraries(root)
    files = [file for top in ("lib*", "drivers", "python") for file in root.glob(f"{top}/**/*.[ch]pp")]
    for file in sorted(files):
        path = file.relative_to(root)
        library = libraries.get(path.parts[0], Library())
        if layer_of(path, library) not in library.layers:
            yield f"{path}: ARCHITECTURE.md does not list its directory"
            continue
        if path.is_relative_to(KERNELS) and re.search(r": (public )?\w*(Loop|Engine)\b", file.read_text("utf-8")):
            yield f"{path}: kernels are programs, and derive from no loop"
        for number, (included, *hidden) in included_files(root, path):
            # Neither Ninja nor ccache notices that a new header takes the place of another. Drivers do not see each other.
            if hidden and hidden[0].parts[0] != "drivers":
                yield f"{path}:{number}: {included} hides {hidden[0]}"
            if fault := fault_of(path, included, library):
                yield f"{path}:{number}: includes {included}, but {fault}"


def imported_modules(file: Path, node: ast.AST) -> Iterator[Path]:
    """The files of the relative imports below a node, also within functions, except those for type checkers."""
    if isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING":
        return
    if isinstance(node, ast.ImportFrom) and node.level > 0:
        base = file.parents[node.level - 1].joinpath(*(node.module or "").split("."))
        candidates = [base.with_suffix(".py"), *(base / f"{alias.name}.py" for alias in node.names)]
        yield from filter(Path.exists, candidates)
    for child in ast.iter_child_nodes(node):
        yield from imported_modules(file, child)


def import_cycles(root: Path) -> Iterator[str]:
    files = sorted(root.glob("python/superstep/**/*.py"))
    imports = {file: list(imported_modules(file, ast.parse(file.read_bytes()))) for file in files}
    try:
        graphlib.TopologicalSorter(imports).prepare()
    except graphlib.CycleError as error:
        yield " imports ".join(str(file.relative_to(root)) for file in reversed(error.args[1])) + ": an import cycle"


if __name__ == "__main__":
    repository = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]
    sys.exit("\n".join([*faults(repository.resolve()), *import_cycles(repository.resolve())]) or None)
