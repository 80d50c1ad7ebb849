"""Jobs at a usual size and at ten times that size, on one thread. The larger may take 15 times the processor time, and 11
times the memory. Parquet and Arrow need pyarrow, and a build with Arrow."""

from __future__ import annotations

import argparse
import os
import re
import shlex
import sys
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.costs import costs
from runner.launch import program, run
from runner.rounds import medians
from runner.tables import print_head, print_row

MOST_TIME, MOST_MEMORY = 15, 11
ROWS_OF_WIDE_TABLES = 100


class Case(NamedTuple):
    title: str
    size: int
    job: Callable[[Inputs, int], str]  # writes the input, and returns the command


def write(name: str, lines: Iterable[object]) -> str:
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return name


def titles(count: int) -> str:
    return ",".join(f"c{i}" for i in range(count))


def in_format(csv: str, ending: str, **options: object) -> str:
    if ending == "csv":
        return csv
    from pyarrow import csv as text
    from pyarrow import feather, parquet

    table, name = text.read_csv(csv), f"{Path(csv).with_suffix('')}.{ending}"
    (parquet.write_table if ending == "parquet" else feather.write_feather)(table, name, **options)
    return name


class Inputs:
    """Writes files into the working directory, and returns their names."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options

    def edges(self, rows: int, ending: str = "csv") -> str:
        name = f"edges.{ending}"
        run(self.options, [program(self.options, "graphgen"), f"er:n={rows // 8},edges={rows}", "--output", name, "--quiet"])
        return name

    def named(self, rows: int, ending: str = "csv") -> str:
        lines = (f"user{row // 4},user{row * 7919 % (rows // 4)},{row},w{row}" for row in range(rows))
        return in_format(write("named.csv", ["source,target,shop,word", *lines]), ending)

    def categories(self, rows: int, ending: str) -> str:
        """The ids have one dictionary, and a column of another type is read beside them."""
        from pyarrow import csv, feather, parquet, table

        plain = csv.read_csv(self.named(rows))
        columns = {end: plain[end].combine_chunks().dictionary_encode() for end in ("source", "target")}
        coded, name = table({**columns, "weight": plain["shop"].cast("float32")}), f"coded.{ending}"
        parquet.write_table(coded, name, row_group_size=rows) if ending == "parquet" else feather.write_feather(coded, name, chunksize=1024)
        return name

    def wide(self, columns: int, ending: str = "csv") -> str:
        """A table of edges and of vertices at once."""
        lines = (f"{row},{row},{(row + 1) % ROWS_OF_WIDE_TABLES}," + ",".join(str((row + c) % 97) for c in range(columns))
                 for row in range(ROWS_OF_WIDE_TABLES))
        if ending != "graphml":
            return in_format(write("wide.csv", ["id,source,target," + titles(columns), *lines]), ending)
        keys = (f'<key id="k{c}" for="node" attr.name="c{c}" attr.type="int"/>' for c in range(columns))
        values = "".join(f'<data key="k{c}">{c}</data>' for c in range(columns))
        nodes = (f'<node id="{row}">{values}</node><edge source="{row}" target="0"/>' for row in range(ROWS_OF_WIDE_TABLES))
        return write("wide.graphml", ["<graphml>", *keys, "<graph>", *nodes, "</graph></graphml>"])

    def parts(self, count: int, pattern: str, ending: str = "csv") -> str:
        for part in range(count):
            name = write(f"parts/{pattern.format(part)}.csv", ["source,target", *(f"{part},{row}" for row in range(20))])
            if in_format(name, ending) != name:
                os.remove(name)
        return "parts"

    def labels(self, vertices: int, classes: int = 4, features: int = 4) -> str:
        lines = (f"{v},k{v % classes}," + ",".join(str((v * 31 + c) % 17) for c in range(features)) for v in range(vertices))
        return write("labels.csv", ["id,label," + titles(features), *lines])


def configured(*settings: str) -> str:
    return "--config " + write("job.toml", settings)


def carrying(given: str, written: str) -> Case:
    def job(inputs: Inputs, count: int) -> str:
        table = inputs.wide(count, given)
        return f"pregel degree --graph {table} --vertices {table} --output o.{written} " + configured(f'vertex-columns = "id,{titles(count)}"')

    return Case(f"columns carried from {given} to {written}", 1000, job)


def with_rows(ending: str, rows: int = 200_000) -> Case:
    return Case(f"rows of {ending}", rows, lambda inputs, count: f"pregel wcc --graph {inputs.edges(count, ending)} --output o.{ending}")


def converting(ending: str, rows: int = 200_000) -> Case:
    return Case(f"rows that graphgen converts to {ending}", rows, lambda inputs, count: f"graphgen --convert {inputs.named(count)} o.{ending}")


def with_columns(ending: str) -> Case:
    return Case(f"columns of {ending} that are not used", 1000, lambda inputs, count: f"pregel wcc --graph {inputs.wide(count, ending)}")


def with_parts(title: str, pattern: str, ending: str = "csv", options: str = "") -> Case:
    return Case(title, 500, lambda inputs, count: f"pregel wcc --graph {inputs.parts(count, pattern, ending)} {options}")


def with_sources(job: str, count: int) -> Case:
    def command(inputs: Inputs, size: int) -> str:
        sources = write("sources.txt", range(size))
        return f"pregel {job} --generate records:n={10 * round(count * inputs.options.scale)} --sources {sources}"

    return Case(f"sources of `{job}`", count, command)


def listing(title: str, column: str, value: str, ending: str = "csv") -> Case:
    """The rows grow with the values."""
    def job(inputs: Inputs, count: int) -> str:
        values = ",".join(value.format(3 * i) for i in range(count))
        return f"pregel degree --graph {inputs.named(4 * count, ending)} " + configured(f'where = "{column} in ({values})"')

    return Case(f"{title} after `in`, and rows of {ending}", 5000, job)


def with_steps(options: str) -> Case:
    def job(_: Inputs, count: int) -> str:
        steps = ", ".join(f'"bfs --source {step}"' for step in range(count))
        return f"pregel degree --generate star:n=2000 {options} " + configured(f"then = [{steps}]")

    return Case(f"steps of `--then` {options}".strip(), 200, job)


def classifying(title: str, size: int, shape: Callable[[int], tuple[int, int, int]]) -> Case:
    def job(inputs: Inputs, count: int) -> str:
        vertices, classes, features = shape(count)
        return (f"graphlearn classify --graph {write('ring.csv', ['source,target', *(f'{v},{(v + 1) % vertices}' for v in range(vertices))])} "
                f"--vertices {inputs.labels(vertices, classes, features)} --epochs 3 --output o.csv")

    return Case(f"{title} of `classify`", size, job)


def script(title: str, size: int, code: str, table: Callable[[Inputs, int], str]) -> Case:
    """The code has the `size`, the `table`, and the `titles` of wide tables."""
    def job(inputs: Inputs, count: int) -> str:
        head = f"import superstep; size = {count}; table = {table(inputs, count)!r}; titles = [f'c{{i}}' for i in range(size)]"
        return "python " + write("job.py", [head, code])

    return Case(f"{title} in Python", size, job)


READ_WIDE = "graph = superstep.Graph.read(table, vertices=table, vertex_columns=['id', *titles])\n"
CASES = [
    *map(with_rows, ("csv", "parquet", "arrow", "h5")), with_rows("graphml", 20_000),
    Case("rows with names", 100_000, lambda inputs, count: f"pregel wcc --graph {inputs.named(count)} --output o.parquet"),
    Case("rows of arrow with dictionaries", 100_000, lambda inputs, count: f"pregel sssp --source user0 --graph {inputs.categories(count, 'arrow')}"),
    Case("rows of parquet with dictionaries", 200_000, lambda inputs, count: f"pregel sssp --source user0 --graph {inputs.categories(count, 'parquet')}"),
    converting("parquet", 100_000), converting("graphml", 20_000),
    *map(with_columns, ("csv", "parquet", "arrow", "graphml")),
    carrying("csv", "csv"), carrying("csv", "parquet"), carrying("parquet", "arrow"), carrying("arrow", "graphml"), carrying("graphml", "gexf"),
    Case("columns joined into ids", 500, lambda inputs, count: f"pregel degree --graph {inputs.wide(count)} --bipartite "
         + configured(f'columns = "{titles(count).replace(",", "+")},target"')),
    Case("columns in a condition", 1000, lambda inputs, count: f"pregel degree --graph {inputs.wide(count, 'parquet')} "
         + configured(f'where = "{titles(count).replace(",", " >= 0 and ")} >= 0"')),
    with_parts("parts of csv", "part-{}"), with_parts("parts of parquet", "part-{}", "parquet"),
    with_parts("folders of partitions", "day={}/part", options="--where 'day > 3'"),
    Case("parts in a list", 500, lambda inputs, count: inputs.parts(count, "{}") and "pregel wcc "
         + configured(f'graph = "{",".join(f"parts/{part}.csv" for part in range(count))}"')),
    Case("row groups of parquet", 500, lambda inputs, count: f"pregel wcc --graph {in_format(inputs.named(20 * count), 'parquet', row_group_size=20)}"),
    Case("batches of arrow", 500, lambda inputs, count: f"pregel wcc --graph {in_format(inputs.named(20 * count), 'arrow', chunksize=20)}"),
    Case("row groups of a result in a folder", 4, lambda _, count: f"pregel degree --generate star:n={count << 17} --output o/"),
    with_sources("bfs --sources-as set", 20_000), with_sources("bfs --sources-as runs", 1000), with_sources("bfs --sources-as rows --output o.csv", 2000),
    *(with_sources(f"bfs --sources-as columns --output o.{ending}", 200) for ending in ("csv", "parquet", "h5")),
    with_sources("sssp --sources-as columns", 200), with_sources("ppr --sources-as columns", 100), with_sources("bc", 2000),
    listing("numbers", "shop", "{}"), listing("texts", "word", "'w{}'"), listing("words", "word", "w{}", "parquet"),
    with_steps(""), with_steps("--joined o.csv"), with_steps("--metrics m.json"),
    Case("supersteps of `toposort`", 30_000, lambda _, count: f"pregel toposort --generate chain:n={count} --directed --output o.csv"),
    Case("supersteps of `sssp`", 30_000, lambda _, count: f"pregel sssp --source 0 --variant textbook --generate chain:n={count}"),
    classifying("vertices", 10_000, lambda count: (count, 4, 4)), classifying("classes", 200, lambda count: (4000, count, 4)),
    classifying("features", 1000, lambda count: (ROWS_OF_WIDE_TABLES, 4, count)),
    Case("vertices of `embed`", 500, lambda _, count: f"graphlearn embed --generate er:n={count},degree=4 --walks 2 --walk-length 20 --output o.csv"),
    script("rows of a frame", 100_000, "import pandas; superstep.Graph.from_pandas(pandas.read_csv(table)).wcc().to_pandas()", Inputs.named),
    script("columns of a frame", 1000, "import pandas; superstep.Graph.from_pandas(pandas.read_csv(table)).wcc()", Inputs.wide),
    script("carried columns", 500, READ_WIDE + "graph.degree().to_pandas(); graph.degree().to_arrow()", Inputs.wide),
    script("joined columns", 500, "superstep.Graph.read(table).degree().join(table).write('o.parquet')", Inputs.wide),
    script("columns of edges", 500, "superstep.Graph.read(table).edges(titles).to_pandas()", Inputs.wide),
    script("values after `in`, and rows", 5000, "superstep.Graph.generate(f'chain:n={4 * size}').degree().where(f'id in {tuple(range(0, 3 * size, 3))}')",
           lambda *_: ""),
    script("sources as columns", 100, "superstep.Graph.generate('records:n=1000').bfs(sources=range(size), sources_as='columns').to_pandas()", lambda *_: ""),
]


def cost_of(options: argparse.Namespace, case: Case, size: int) -> dict[str, float]:
    folder = options.work / f"{CASES.index(case)}-{size}"
    folder.mkdir()
    os.chdir(folder)
    name, *words = shlex.split(case.job(Inputs(options), size))
    command = [sys.executable, *words] if name == "python" else [program(options, name), *words, "--threads", 1, "--quiet"]
    environment = {**os.environ, "PYTHONPATH": str(options.bin.parent / "python"), "SLURM_CPUS_PER_TASK": "1"}
    measured: dict[str, float] = medians(options.rounds, [partial(costs, options, command, env=environment)])[0]
    return measured


def growth(options: argparse.Namespace) -> int:
    print_head("ten times the", "from", "processor seconds", "ratio", "MB", "ratio")
    misses = 0
    for case in (case for case in CASES if re.search(options.only, case.title)):
        size = round(case.size * options.scale)
        usual, large = (cost_of(options, case, count) for count in (size, 10 * size))
        time, memory = large["cpu"] / usual["cpu"], large["mb"] / usual["mb"]
        misses += time > MOST_TIME or memory > MOST_MEMORY
        print_row(case.title, f"{size:,}", f"{usual['cpu']:.2f} → {large['cpu']:.2f}", f"**{time:.1f}**" if time > MOST_TIME else f"{time:.1f}",
                  f"{usual['mb']:.0f} → {large['mb']:.0f}", f"**{memory:.1f}**" if memory > MOST_MEMORY else f"{memory:.1f}")
    return int(misses != 0)


BENCHMARK = Benchmark(__doc__, growth, "pregel graphgen graphlearn superstep_python", [
    Option("--only", "", "the cases whose titles match this regular expression"), Option("--scale", 1.0, "of all sizes"), ROUNDS], in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
