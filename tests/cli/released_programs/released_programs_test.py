"""Programs that follow the manual of the last release, against today's installed package.

The archive in tests/install/released has that release's examples, its pages with code, and its documented header paths.
"""

import os
import re
import subprocess
import sys

from superstep_cli import BIN, REPOSITORY, UNFINISHED, CliTest, main

INSTALL = REPOSITORY / "tests/install"
[ARCHIVE] = INSTALL.glob("released/*.tar.xz")
BUILD = BIN.parent
CACHE = dict(re.findall(r"^(\w+):\w+=(.*)$", (BUILD / "CMakeCache.txt").read_text(encoding="utf-8"), re.MULTILINE))
CMAKE = CACHE["CMAKE_COMMAND"]

INPUTS = {
    "web.txt": "1 2\n2 3\n1 3\n3 4\n",
    "names.txt": "ann bob\nbob eve\n",
    "roads.txt": "0 1 300\n1 2 300\n0 2 900\n",
    "rides.csv": "source,target,departure,arrival,kind\n1,2,10,20,rail\n2,3,30,40,rail\n1,3,15,90,bus\n",
    "people.csv": "id,age,town\n1,30,Bern\n2,,Bern\n3,40,Chur\n",
    "pairs.csv": "user,item,label\n" + "".join(f"u{i % 47},i{i % 53},{(i % 47 + i % 53) % 2}\n" for i in range(3000)),
}
# Each command runs on two ranks, and leaves this in the file that it names last.
RESULTS = (
    ("largest_in_component largest --graph web.txt --undirected --output largest.txt", "1 4\n2 4\n3 4\n4 4\n"),
    ("pointer_jumping jump --graph web.txt --output jump.txt", "1 4\n2 4\n3 4\n4 4\n"),
    ("shortest_paths paths --source 0 --graph roads.txt --weighted --output paths.txt", "0 0\n1 300\n2 600\n"),
    ("delta_stepping distances --graph roads.txt --weighted --output distances.txt", "0 0\n1 300\n2 600\n"),
    ("core_numbers web.txt cores.txt", "1 2\n2 2\n3 2\n4 1\n"),
    ("gallery arrival --graph rides.csv --source 1 --start 5 --output arrivals.csv",
     "id,arrival\n1,1970-01-01T00:00:05\n2,1970-01-01T00:00:20\n3,1970-01-01T00:00:40\n"),
    ("gallery labels --graph rides.csv --values people.csv --label-column town --output labels.csv",
     "id,label,hops\n1,Bern,0\n2,Bern,0\n3,Chur,0\n"),
    ("vertex_programs travellers --graph rides.csv --values people.csv --output asked.csv",
     "id,distance,path\n1,70,[]\n2,70,[1]\n3,70,[]\n"),
    ("vertex_programs prune --graph web.txt --unknown-target drop --output pruned.txt", "1 2\n2 2\n3 2\n"),
    ("vertex_programs largest --graph web.txt --undirected --mode async --output async.txt", "1 4\n2 4\n3 4\n4 4\n"),
    ("library degrees.csv", "id,degree\nann,1\nbob,2\neve,1\n"),
    ("pipeline depths.csv", "id,rides,town\n1,0,Bern\n3,2,Chur\n"),
)
# These print a line that matches.
LINES = (
    ("with_servers", r"y = 3 x \+ 1"),
    ("with_all_reduce", r"y = 3 x \+ 1"),
    ("with_a_model", r"y = 3 x \+ 1"),
    ("node_classification classes.csv", r"test_accuracy (0\.9[5-9]\d*|1)"),
    ("recommender pairs.csv model.h5 training", r"accuracy (0\.99\d*|1)"),
)


def text_of(path):
    return path.read_text(encoding="utf-8") if path.is_file() else ""


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```", text_of(page), re.DOTALL | re.MULTILINE)


def has_changed(example):
    return any(text_of(file) != text_of(REPOSITORY / "examples" / example.name / file.name) for file in example.iterdir())


class ReleasedPrograms(CliTest):
    def setUp(self):
        super().setUp()
        self.call(CMAKE, "-E", "tar", "xf", ARCHIVE)
        self.examples = [text_of(file) for file in self.work.glob("examples/*/*.?pp")]
        self.sources = [text_of(file) for file in INSTALL.glob("released/*.cpp")]

    def call(self, *command):
        environment = {**os.environ, "CCACHE_BASEDIR": str(self.work)}
        ended = subprocess.run(command, cwd=self.work, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)

    def write_blocks(self):
        """A block of C++ that no source includes must be an example's whole program."""
        for page in self.work.rglob("*.md"):
            for number, block in enumerate(blocks(page, "cpp")):
                name = f"{page.stem}_{number}.inc"
                is_included = any(f'"{name}"' in source for source in self.sources)
                self.assertTrue(is_included or any(example.endswith(block) for example in self.examples), name)
                (self.work / name).write_text(block.replace("…", ""), encoding="utf-8")

    def write_a_source_for_each_header(self):
        """Except for those that a source already includes first."""
        first_includes = {re.search(r"#include (?!<cassert>).(.*).", source)[1] for source in self.examples + self.sources}
        (self.work / "alone").mkdir()
        for header in set(text_of(self.work / "headers.txt").split()) - first_includes:
            (self.work / "alone" / f"{header.replace('/', '_')}.cpp").write_text(f'#include "{header}"\n')

    def build(self):
        self.write_blocks()
        self.write_a_source_for_each_header()
        self.call(CMAKE, "--install", BUILD, "--prefix", self.work / "prefix")
        settings = {
            "CMAKE_CXX_COMPILER": CACHE["CMAKE_CXX_COMPILER"],
            "CMAKE_PREFIX_PATH": self.work / "prefix",
            "CMAKE_BUILD_TYPE": "Release",
            "CMAKE_CXX_FLAGS_RELEASE": "-O0",  # which takes half the time, and keeps assertions
            "RELEASE": ARCHIVE.name.removesuffix(".tar.xz"),
            "UNPACKED": self.work,
        }
        definitions = [f"-D{name}={value}" for name, value in settings.items()]
        self.call(CMAKE, "-S", INSTALL / "released", "-B", "build", "-G", CACHE["CMAKE_GENERATOR"], *definitions)
        self.call(CMAKE, "--build", "build", "--parallel", "2")

    def start(self, command, ranks=2, **options):
        program, *words = command.split()
        return self.run_well(self.work / "build/bin" / program, *words, ranks=ranks, cwd=self.work, **options)

    def test_cpp_compiles_and_runs(self):
        self.build()
        for name, text in INPUTS.items():
            (self.work / name).write_text(text)
        for command, wanted in RESULTS:
            with self.subTest(command):
                self.start(command)
                self.assertEqual(text_of(self.work / command.split()[-1]), wanted)
        for command, line in LINES:
            with self.subTest(command):
                self.assertRegex(self.start(command).out, f"(?m)^{line}$")
        for command, ranks in ("ancestors_test", 1), ("vertex_programs try", 1), ("all_reduce", 2), ("parameter_server", 2):
            with self.subTest(command):
                self.start(command, ranks)

        job = "part_programs operations --graph web.txt --undirected --partition modulo --checkpoint-dir parts --checkpoint-every 1"
        self.start(f"{job} --max-supersteps 2", code=UNFINISHED)
        self.assertIn("resumed from", self.start(f"{job} --resume --output steps.txt", ranks=3).err)
        self.assertEqual(text_of(self.work / "steps.txt"), "1 3\n2 3\n3 3\n4 3\n")

        self.call(sys.executable, "examples/python/make_payments.py", "bank")
        self.start("suspects bank/payments.csv bank/accounts.csv found")
        self.assertRegex(text_of(self.work / "found/suspects.csv"), r"^id,exposure,community,place\n\w")

    def test_python_runs(self):
        if not any(BUILD.glob("python/superstep/*.so")):
            self.skipTest("the Python package is not built")
        pages = ("README.md", "docs/guides/python.md")
        same_pages = all(blocks(self.work / page, "python") == blocks(REPOSITORY / page, "python") for page in pages)
        if same_pages and not has_changed(self.work / "examples/python"):
            self.skipTest("it is today's, which python_guide runs")
        code = "import pathlib, pytest, superstep_cli; superstep_cli.REPOSITORY = pathlib.Path.cwd(); exit(pytest.main())"
        path = f"PYTHONPATH={BUILD / 'python'}:{os.environ['PYTHONPATH']}"
        guide = REPOSITORY / "python/tests/test_guide.py"
        self.call("env", path, CACHE["Python_EXECUTABLE"], "-c", code, "-p", "no:cacheprovider", guide)


if __name__ == "__main__":
    main()
