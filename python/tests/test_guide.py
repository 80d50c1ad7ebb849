"""The code of the README, of docs/guides/python.md and of examples/python/ does what they say."""

import ast
import os
import pathlib
import re
import shlex
import sys

import pytest
import superstep_cli
from superstep_cli import BIN, LAUNCHER, REPOSITORY

pytest.importorskip("pandas")
EXAMPLES = REPOSITORY / "examples/python"


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```", (REPOSITORY / page).read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)


def test_five_lines_from_a_csv_to_ten_names(python, tmp_path):
    lines, *others = blocks("README.md", "python")
    assert set(others) <= set(blocks("docs/guides/python.md", "python")), "the next test runs these"
    assert len(lines.splitlines()) == 5
    fans = "".join(f"fan {star} {i},Star {star}\n" for star in range(1, 13) for i in range(star))
    (tmp_path / "edges.csv").write_text("source,target\n" + fans)
    assert [name for name, _ in ast.literal_eval(python("-c", lines).out)] == [f"Star {star}" for star in range(12, 2, -1)]


def test_the_python_of_the_guide_on_two_ranks(python):
    for module in ("sklearn", "networkx"):
        pytest.importorskip(module)
    code = "\n".join(blocks("docs/guides/python.md", "python"))
    assert re.search(r"def pagerank.*?\n\n", (EXAMPLES / "pagerank.py").read_text(encoding="utf-8"), re.DOTALL)[0] in code
    python("-c", code, ranks=2)


def test_the_drill_of_the_guide(tmp_path):
    (drill,) = [block for block in blocks("docs/guides/python.md", "bash") if "supervise" in block]
    drill = drill.replace("mpirun", LAUNCHER[0])  # the one beside Python may belong to another MPI
    (tmp_path / "results").mkdir()
    (tmp_path / "examples").symlink_to(REPOSITORY / "examples")
    path = os.pathsep.join([str(BIN), str(pathlib.Path(sys.executable).parent), os.environ["PATH"]])
    ended = superstep_cli.run("/bin/bash", "-ec", f"mpi_flags=({shlex.join(LAUNCHER[1:-1])})\n{drill}", cwd=tmp_path,
                              environment={"PATH": path})
    assert ended.out == "same\n" and "resumed from the checkpoint of superstep 5" in ended.err, str(ended)


def test_training_loops(python):
    line = python(EXAMPLES / "fit_a_plane.py", ranks=3).out
    assert line == "parameter server: [ 2.  -1.   0.5] all-reduce: [ 2.  -1.   0.5]\n"


def test_notebook(tmp_path):
    nbclient, nbformat, _ = map(pytest.importorskip, ("nbclient", "nbformat", "ipykernel"))
    notebook = nbformat.read(EXAMPLES / "tour.ipynb", 4)
    client = nbclient.NotebookClient(notebook, timeout=120, startup_timeout=120)
    client.km = client.create_kernel_manager()
    client.km.kernel_spec.argv[0] = sys.executable  # and not the first python3 of the path
    client.execute(cwd=tmp_path, cleanup_kc=True)
    shown = [output.data["text/plain"] for cell in notebook.cells for output in cell.get("outputs", []) if "data" in output]
    assert shown[0] == "(6, 7)" and shown[3] == "[('Essen', 95.0)]"
    assert shown[2] == "['Bonn', 'Köln', 'Essen', 'Dortmund', 'Münster']"
