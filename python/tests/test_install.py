"""The package as `cmake --install` and `pip install .` leave it."""

import subprocess
import sys

import pytest
from superstep_cli import BIN, REPOSITORY

USE = """
import importlib.metadata, pathlib, sys, superstep
package = pathlib.Path(superstep.__file__).resolve().parent
assert package.parent == pathlib.Path(sys.argv[1]).resolve(), package
assert all((package / name).exists() for name in ("py.typed", "_algorithms.pyi", "networkx/paths.py"))
distribution = importlib.metadata.distribution("superstep")
assert distribution.version == superstep.__version__ and len(distribution.entry_points) == 2
print(superstep.Graph.generate("star:n=5").degree().top(1))
"""


def require_usable(python, directory):
    assert python("-c", USE, directory, environment={"PYTHONPATH": str(directory)}).out == "[(0, 4)]\n"


def test_cmake(python, tmp_path):
    # The directory of the package alone: the whole build would also write its list of installed files.
    subprocess.run(["cmake", "--install", BIN.parent / "python", "--component", "python", "--prefix", tmp_path], check=True)
    require_usable(python, next(tmp_path.rglob("superstep-*.dist-info")).parent)


def test_pip(python, tmp_path):
    for module in ("pip", "wheel"):
        pytest.importorskip(module)
    source = tmp_path / "source"  # pip writes into the tree that it builds
    (source / "python").mkdir(parents=True)
    for name in ("setup.py", "pyproject.toml", "CMakeLists.txt"):
        (source / name).write_bytes((REPOSITORY / name).read_bytes())
    for name in ("python/superstep", "python/entry_points.txt"):
        (source / name).symlink_to(REPOSITORY / name)
    subprocess.run(["env", f"SUPERSTEP_BUILD_DIR={BIN.parent}", sys.executable, "-m", "pip", "install", "--no-index",
                    "--no-deps", "--no-build-isolation", "--no-compile", "--no-cache-dir", "--target", tmp_path / "site",
                    source], check=True)
    require_usable(python, tmp_path / "site")
