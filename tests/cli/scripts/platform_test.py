"""Whether scripts/install_dependencies.sh takes Debian's packages or conda-forge's, and what the quickstart says of its build.
The package managers are mocks."""

import shutil
import subprocess

from superstep_cli import REPOSITORY, CliTest, main

TOOLS = ("bash", "env", "dirname", "awk", "mkdir", "cmp", "cp", "rm", "ln", "readlink", "grep", "head", "tail", "flock", "mktemp")
CREATE = 'mkdir -p "$5/bin" && ln -s "$0" "$5/bin/c++" && ln -s "$0" "$5/bin/mpicxx" && echo >>"$HOME/created"'


class Platform(CliTest):

    def setUp(self):
        super().setUp()
        shutil.copytree(REPOSITORY / "scripts/lib", self.work / "scripts/lib")
        for name in ("scripts/install_dependencies.sh", "environment.yml"):
            shutil.copy(REPOSITORY / name, self.work / name)
        (self.work / "bin").mkdir()
        for tool in TOOLS:
            (self.work / "bin" / tool).symlink_to(shutil.which(tool))
        (self.work / "created").touch()
        self.mock("id", "echo 1000")
        self.mock("dpkg-query", "echo not-installed")
        self.mock("c++", "")
        self.mock("cmake", "")
        self.prefix = str(self.work / ".cache/superstep/conda")

    def mock(self, name, commands):
        (self.work / "bin" / name).write_text(f"#!/bin/sh\n{commands}\n")
        (self.work / "bin" / name).chmod(0o755)

    def install(self, code=0, option="", **environment):
        """The last line of output: after success, the conda environment that scripts use from now on."""
        script = f'scripts/install_dependencies.sh {option} && source scripts/lib/mpi_env.sh && echo "$CONDA_PREFIX"'
        return self.shell(script, code, **environment).splitlines()[-1]

    def shell(self, script, code=0, **environment):
        run = subprocess.run(["bash", "-c", script], cwd=self.work, text=True, check=False, stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             env={"PATH": f"{self.work}/bin", "HOME": self.work, **environment})
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout

    def created(self):
        return len((self.work / "created").read_text())

    def test_debian_is_the_default(self):
        self.mock("micromamba", CREATE)
        self.mock("sudo", 'echo "$@" >>"$HOME/as_root"')
        self.assertEqual((self.install(), self.created()), ("", 0))
        self.assertRegex((self.work / "as_root").read_text(), "apt-get .* install .*libhdf5-dev")

    def test_a_full_build_takes_conda_forge_where_it_can(self):
        self.mock("sudo", 'echo "$@" >>"$HOME/as_root"')
        self.assertEqual(self.install(option="--full"), "")
        self.assertRegex((self.work / "as_root").read_text(), "apt-get .* install .*pybind11-dev.*python3-numba")
        self.mock("micromamba", CREATE)
        self.assertEqual([self.install(option="--full"), self.install()], [self.prefix, self.prefix])

    def test_the_quickstart_names_what_its_build_lacks(self):
        def said():
            return self.shell('set -eu; for name in common mpi_env missing_features; do source "scripts/lib/$name.sh"; done; '
                              'say_missing_features "$PWD"')

        self.mock("pregel", "")
        self.mock("mpirun", "exit 2")
        self.assertRegex(said(), "(?s)other than pregel.*Python.*Parquet.*in place.*install micromamba.*quickstart.sh --full")
        self.mock("micromamba", CREATE)
        self.mock("pstrain", "")
        self.assertRegex(said(), r"lacks\n +- the Python package\n +- Parquet.*\n +- recovery.*\n.*conda-forge: \S+ --full\n$")
        self.mock("mpirun", "")
        self.mock("ompi_info", "echo FT MPI support: yes")
        self.assertRegex(said(), r"lacks\n +- the Python package\n== to add that: \S+ --full\n$")
        (self.work / "python/superstep").mkdir(parents=True)
        (self.work / "python/superstep/_native.so").touch()
        self.assertIn("this build has all", said())

    def test_an_old_compiler_or_cmake_leads_to_conda_forge(self):
        self.mock("sudo", 'echo "$@" >>"$HOME/as_root"')
        compiler = f'PATH=/usr/bin exec {shutil.which("c++")} -U__GNUC__ -U__clang_major__ "$@" -D__GNUC__='
        self.mock("c++", compiler + "15")
        self.assertIn("Put both in PATH", self.install(1))
        self.mock("c++", compiler + "16")
        self.mock("cmake", "exit 1")
        self.assertIn("Put both in PATH", self.install(1))
        self.assertFalse((self.work / "as_root").exists())
        self.mock("micromamba", CREATE)
        self.assertEqual(self.install(), self.prefix)
        (self.work / "build/environment").unlink()
        self.mock("cmake", f'exec {shutil.which("cmake")} "$@"')
        self.assertEqual(self.install(), "")

    def test_an_environment_is_created_once_for_each_version_of_its_file(self):
        self.mock("sudo", "exit 1")
        for count, program in enumerate(("conda", "mamba", "micromamba"), 1):
            self.mock(program, CREATE)
            (self.work / "environment.yml").write_text(program)
            self.assertEqual([self.install(), self.install(), self.created()], [self.prefix, self.prefix, count])

    def test_an_active_environment_counts_if_it_can_build(self):
        self.assertIn("install micromamba, mamba or conda", self.install(1, CONDA_PREFIX=self.work))
        self.mock("mpicxx", "")
        self.assertEqual(self.install(CONDA_PREFIX=self.work), str(self.work))
        self.mock("micromamba", CREATE)
        self.assertEqual((self.install(option="--full", CONDA_PREFIX=self.work), self.created()), (str(self.work), 0))

    def test_half_an_environment_is_made_again(self):
        self.mock("micromamba", CREATE + "; echo no space left; exit 1")
        self.assertEqual(self.install(1), "no space left")
        self.mock("micromamba", CREATE)
        self.assertEqual((self.install(), self.created()), (self.prefix, 2))


if __name__ == "__main__":
    main()
