"""Batches, pages and trees that are larger than the memory limit; long rows, many columns and long lists."""

import gzip
import re
import shlex
import sys
import unittest

from columnar_test import HAS_ARROW, pa
from superstep_cli import has_sanitizer, main, read_csv, read_json, run
from table_testing import TableTest

if pa:
    import numpy as np
    import pyarrow.feather
    import pyarrow.parquet as pq

LIMIT_MEBIBYTES = 130
NEEDS_ARROW = unittest.skipUnless(HAS_ARROW and pa, "needs a build with Arrow, and pyarrow")
# A small process of its own, as a child's peak memory begins at that of its parent.
METER = """import resource, subprocess, sys
code = subprocess.call(sys.argv[1:])
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024)
sys.exit(code)"""


def long_names(rows, distinct):
    return pa.array([f"{name:01000}" for name in range(distinct)]).take(np.arange(rows) % distinct)


class LargeInputs(TableTest):

    def measured(self, line, mebibytes=LIMIT_MEBIBYTES):
        """How the job ends under a limit, which it must keep."""
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        finished = run("pregel", *shlex.split(line), "--memory-limit", f"{mebibytes}M", cwd=self.work, before=[sys.executable, "-c", METER])
        self.assertLessEqual(int(finished.out.split()[-1]), mebibytes, str(finished))
        return finished

    def keeps_limit(self, line, mebibytes=LIMIT_MEBIBYTES):
        finished = self.measured(line, mebibytes)
        self.assertEqual(finished.code, 0, str(finished))
        return finished

    def names_a_limit_that_works(self, line):
        finished = self.measured(line)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn("Parquet in small row groups", finished.err)
        self.keeps_limit(line, int(re.search(r"--memory-limit (\d+)M", finished.err).group(1)))

    def is_estimated(self, line):
        number, unit = re.search(r"at most ([\d.]+) (MB|GB) at once", self.command(line + " --dry-run").out).groups()
        self.command(line + " --metrics m.json")
        self.assertLess(read_json(self.work / "m.json")["peak_rss_bytes"], float(number) * {"MB": 1e6, "GB": 1e9}[unit])

    @NEEDS_ARROW
    def test_an_arrow_batch_is_read_in_pieces(self):
        names = long_names(100_000, 999)
        table = pa.table({"source": names, "target": names})
        pyarrow.feather.write_feather(table, self.work / "e.arrow", chunksize=len(table))
        with pa.ipc.new_stream(self.work / "e.arrows", table.schema, options=pa.ipc.IpcWriteOptions(compression="zstd")) as stream:
            stream.write_table(table)
        for name in "e.arrow", "e.arrows":
            self.keeps_limit(f"wcc --graph {name} --threads 4 --output o.csv")
            self.assertEqual(len(read_csv(self.work / "o.csv")), 999)
        self.assertIn("about 999 vertices, about 100000 edges", self.keeps_limit("wcc --graph e.arrow --dry-run").out)

    @NEEDS_ARROW
    def test_what_cannot_be_read_in_pieces_is_counted(self):
        names = long_names(150_000, 999)
        pq.write_table(pa.table({"source": names, "target": ["hub"] * len(names), "a": range(len(names)), "b": [0] * len(names)}),
                       self.work / "page.parquet", use_dictionary=False, data_page_size=1 << 30, max_rows_per_page=1 << 30)
        pyarrow.feather.write_feather(pa.table({"source": pa.DictionaryArray.from_arrays([0, 1], names), "target": ["hub"] * 2}),
                                      self.work / "dictionary.arrow")
        for name in "page.parquet", "dictionary.arrow":
            with self.subTest(name):
                self.names_a_limit_that_works(f"wcc --graph {name}")
                self.keeps_limit(f"wcc --graph {name} --dry-run")
                self.is_estimated(f"wcc --graph {name}")
        self.keeps_limit("wcc --graph page.parquet --columns a,b")

    @NEEDS_ARROW
    def test_row_groups_of_long_rows_are_short(self):
        rows = 60_000
        pq.write_table(pa.table({"id": range(rows), "note": long_names(rows, 999)}), self.work / "v.parquet")
        self.write("e.csv", "source,target\n0,1\n")
        job = "degree --graph e.csv --vertices v.parquet --vertex-columns id,note --output "
        self.command(job + "free.parquet", ranks=2)
        self.keeps_limit(job + "o.parquet", 160)
        self.assertEqual((self.work / "o.parquet").read_bytes(), (self.work / "free.parquet").read_bytes())
        self.assertEqual(pq.read_metadata(self.work / "o.parquet").num_row_groups, 4)

    @NEEDS_ARROW
    def test_a_row_group_of_many_columns_is_counted(self):
        self.write("sources.txt", "".join(f"{v}\n" for v in range(100)))
        self.is_estimated("bfs --generate er:n=100000,edges=300000 --sources sources.txt --sources-as columns --threads 1 --output o.parquet")

    @NEEDS_ARROW
    def test_row_groups_of_many_columns_on_many_threads_are_counted(self):
        self.write("sources.txt", "".join(f"{v}\n" for v in range(300)))
        self.is_estimated("bfs --generate er:n=100000,edges=300000 --sources sources.txt --sources-as columns --threads 16 --output o.parquet")

    @NEEDS_ARROW
    def test_a_large_footer_is_counted(self):
        columns = {name: pa.array(range(2000)) for name in ("source", "target", *(f"x{c}" for c in range(1000)))}
        pq.write_table(pa.table(columns), self.work / "wide.parquet", row_group_size=20)
        self.is_estimated("degree --graph wide.parquet --unweighted --threads 32")
        job = "degree --graph wide.parquet --unweighted --threads 32"
        self.keeps_limit(job, int(re.search(r"--memory-limit (\d+)M", self.measured(job).err)[1]))
        self.keeps_limit(job, 280)

    def test_graphml_is_refused_before_its_tree_is_built(self):
        self.write("a.graphml.gz", gzip.compress(b"<graphml>" + b"<a/>" * 8_000_000 + b"<graph/></graphml>", 1))
        self.assertEqual(self.measured("wcc --graph a.graphml.gz").code, 2)
        self.write("e.csv", "source,target\n0,1\n")
        self.assertEqual(self.measured("wcc --graph e.csv --vertices a.graphml.gz --vertex-columns id").code, 2)

    def test_graphml_is_counted(self):
        elements = "".join(f'<node id="n{v}"/>\n<edge source="n{v}" target="n{v // 2}">\n <data key="w">1</data>\n</edge>\n' for v in range(150_000))
        self.write("g.graphml", f"<graphml><graph>{elements}</graph></graphml>")
        self.assertIn("150000 vertices, 150000 edges", self.keeps_limit("wcc --graph g.graphml --dry-run").out)
        self.names_a_limit_that_works("wcc --graph g.graphml")
        self.is_estimated("wcc --graph g.graphml")

    def test_xml_has_a_limit_of_depth(self):
        for depth, code in (100, 0), (101, 2):
            self.write("d.graphml", "<graphml><graph/>" + "<a>" * (depth - 1) + "</a>" * (depth - 1) + "</graphml>")
            self.assertEqual("nested more than 100 deep" in self.command("wcc --graph d.graphml", code=code).err, code == 2)

    # At a quadratic cost, each of the next two would take many minutes.

    def test_many_carried_columns(self):
        names = [f"c{c}" for c in range(30_000)]
        rows = [[str(v), *("" if (v + c) % 7 == 0 else str(v * c) for c in range(len(names)))] for v in range(20)]
        self.write("v.csv", "".join(",".join(row) + "\n" for row in [["id", *names], *rows]))
        self.write("e.csv", "source,target\n0,1\n")
        self.write("job.toml", f'vertex-columns = "id,{",".join(reversed(names))}"')
        self.command("wcc --graph e.csv --vertices v.csv --config job.toml --output o.csv")
        self.assertEqual([[row["id"], *(row[name] for name in names)] for row in read_csv(self.work / "o.csv")], rows)

    def test_a_long_list_after_in(self):
        self.write("e.csv", "source,target,shop\n" + "".join(f"{row},0,{row * 31}\n" for row in range(200_000)))
        self.write("job.toml", f'where = "shop in ({",".join(map(str, range(0, 850_000, 17)))})"')
        self.command("wcc --graph e.csv --config job.toml --output o.csv")
        self.assertEqual([int(row["id"]) for row in read_csv(self.work / "o.csv")], list(range(0, 850_000 // 31 + 1, 17)))


if __name__ == "__main__":
    main()
