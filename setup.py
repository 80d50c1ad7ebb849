"""Builds the Python package for pip: CMake compiles the libraries and the module in build/pip.

With SUPERSTEP_BUILD_DIR=build/release in the environment, a build that is configured already is used instead.
"""

import configparser
import os
import pathlib
import re
import shutil
import subprocess
import sys

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

ROOT = pathlib.Path(__file__).resolve().parent
WORK = "build/pip"


def configure(directory):
    options = ["-DSUPERSTEP_TESTS=OFF", "-DSUPERSTEP_BENCHMARKS=OFF", f"-DPython_EXECUTABLE={sys.executable}"]
    try:
        import pybind11

        options.append(f"-DSUPERSTEP_PYBIND11_INCLUDE_DIR={pybind11.get_include()}")
    except ImportError:
        print("pybind11 is no package of this interpreter: CMake looks for its headers")
    subprocess.run(["cmake", "--fresh", "-S", ROOT, "-B", directory, *options], check=True)


class BuildWithCMake(build_ext):
    def build_extension(self, extension):
        if shutil.which("cmake") is None:
            sys.exit("cmake is not installed: scripts/install_dependencies.sh --python installs what the build needs")
        given = os.environ.get("SUPERSTEP_BUILD_DIR")
        directory = ROOT / (given or f"{WORK}/cmake")
        if not given:
            configure(directory)
        jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(min(len(os.sched_getaffinity(0)), 8))
        subprocess.run(["cmake", "--build", directory, "--target", "superstep_python", "--parallel", jobs], check=True)
        target = pathlib.Path(self.get_ext_fullpath(extension.name))
        built = directory / "python/superstep"
        if not (built / target.name).exists():
            sys.exit(f"{directory} has no {target.name}: it is configured for another Python than {sys.executable}")
        target.parent.mkdir(parents=True, exist_ok=True)
        for name in (target.name, "_algorithms.pyi"):
            shutil.copy(built / name, target.parent)


entry_points = configparser.ConfigParser()
entry_points.read(ROOT / "python/entry_points.txt")
(ROOT / WORK).mkdir(parents=True, exist_ok=True)
setup(
    name="superstep",
    version=re.search(r"project\(Superstep VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"))[1],
    description="Graphs, parameter servers and all-reduce on MPI",
    license="Apache-2.0",
    python_requires=">=3.9",
    install_requires=["numpy>=1.23"],
    extras_require={"learn": ["scikit-learn"], "networkx": ["networkx>=2.8"], "pandas": ["pandas"]},
    package_dir={"": "python"},
    packages=["superstep", "superstep.networkx"],
    package_data={"superstep": ["py.typed"]},
    ext_modules=[Extension("superstep._native", sources=[])],
    cmdclass={"build_ext": BuildWithCMake},
    entry_points={group: [f"{name} = {value}" for name, value in entry_points[group].items()]
                  for group in entry_points.sections()},
    options={"build": {"build_base": WORK}, "egg_info": {"egg_base": WORK}},
)
