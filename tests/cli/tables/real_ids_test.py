"""Tables whose ids are hashes, UUIDs or URLs, large enough for many batches, row groups and stretches."""

import hashlib
import random
import re
import shutil
import subprocess
import unittest
import uuid

from superstep_cli import main, read_csv, read_json, run
from table_testing import TableTest

try:
    import pyarrow as pa
    import pyarrow.feather
    import pyarrow.parquet as pq
except ImportError:
    pa = None

VERTICES, ROWS = 50_000, 60_000


def numbers_in_hdf5(path, selection):
    text = subprocess.run(["h5dump", "--noindex", selection, path], check=True, capture_output=True, text=True).stdout
    return [int(number) for number in re.search(r"DATA \{(.*?)\}", text, re.DOTALL)[1].split(",")]


def digest(number):
    return hashlib.md5(str(number).encode()).digest()


KINDS = {
    "signed": lambda n: int.from_bytes(digest(n)[:8], "little", signed=True),
    "unsigned": lambda n: int.from_bytes(digest(n)[:8], "little"),
    "one negative": lambda n: -1 if n == VERTICES else n,
    "uuid": lambda n: str(uuid.UUID(bytes=digest(n))),
    "md5": lambda n: digest(n).hex().upper(),
    "uuid and a word": lambda n: "unknown" if n == VERTICES else str(uuid.UUID(bytes=digest(n))),
    "url": lambda n: f"https://www.site{n // 64}.example/é/{digest(n).hex()[:n % 9]}{n}",
}


def rows_of(kind):
    """Most vertices are in one component. Only the last row has vertex VERTICES."""
    draw = random.Random(1)
    pairs = [(draw.randrange(VERTICES), draw.randrange(VERTICES)) for _ in range(ROWS)] + [(VERTICES, 0)]
    return [(KINDS[kind](u), KINDS[kind](v)) for u, v in pairs]


def components_of(rows):
    """(vertex, the smallest of its component), ascending. The UTF-8 of strings orders as they do."""
    parent = {vertex: vertex for row in rows for vertex in row}

    def root(vertex):
        while parent[vertex] != vertex:
            parent[vertex] = parent[parent[vertex]]
            vertex = parent[vertex]
        return vertex

    for row in rows:
        low, high = sorted(map(root, row))
        parent[high] = low
    return [(vertex, root(vertex)) for vertex in sorted(parent)]


class RealIds(TableTest):

    def write_rows(self, name, rows):
        self.write(name, "source,target\n" + "".join(f"{u},{v}\n" for u, v in rows))


class Text(RealIds):

    def test_each_kind_on_any_threads_and_ranks(self):
        for kind in KINDS:
            rows = rows_of(kind)
            self.write_rows("g.csv", rows)
            wanted = "id,component\n" + "".join(f"{vertex},{label}\n" for vertex, label in components_of(rows))
            for ranks, threads in (1, 32), (3, 2):
                with self.subTest(kind=kind, ranks=ranks):
                    self.command(f"wcc --graph g.csv --output o.csv --threads {threads}", ranks=ranks)
                    self.assertTrue((self.work / "o.csv").read_text() == wanted)

    def test_the_parts_of_a_folder_take_stretches_in_turn(self):
        rows = rows_of("uuid")
        self.write_rows("g.csv", rows)
        self.command("wcc --graph g.csv --output o.csv/ --threads 2", ranks=2)
        wanted = components_of(rows)
        for rank in 0, 1:
            found = [tuple(row.values()) for row in read_csv(self.work / f"o.csv/part-0000{rank}.csv")]
            self.assertTrue(found == [row for i, row in enumerate(wanted) if i // 16384 % 2 == rank])

    def test_values_and_columns_find_their_vertices(self):
        for kind in "signed", "uuid", "url":
            rows = rows_of(kind)
            self.write_rows("g.csv", rows)
            vertices = list({vertex: None for row in rows for vertex in row})
            self.write("v.csv", "id,place\n" + "".join(f"{vertex},{i}\n" for i, vertex in enumerate(vertices)))
            self.command("wcc --graph g.csv --vertices v.csv --vertex-columns id,place --output o.csv --threads 5", ranks=2)
            found = {row["id"]: int(row["place"]) for row in read_csv(self.work / "o.csv")}
            self.assertTrue(found == {str(vertex): i for i, vertex in enumerate(vertices)}, kind)
            stranger = KINDS[kind](VERTICES + 1)
            self.write("v.csv", (self.work / "v.csv").read_text() + f"{stranger},1\n")
            said = self.refused("aggregate --graph g.csv --values v.csv --threads 5", "is not a vertex").err
            self.assertIn(f"v.csv:{len(vertices) + 2}: '{str(stranger)[:24]}", said)

    def test_two_spellings_of_one_uuid_are_refused(self):
        for spell in str.upper, lambda name: name.replace("-", ""):
            self.write_rows("g.csv", [(u, spell(v)) for u, v in rows_of("uuid")])
            for ranks in 1, 3:
                self.refused("wcc --graph g.csv", "may be one id", ranks=ranks)
            self.command("wcc --graph g.csv --ids string")
        self.write_rows("g.csv", rows_of("uuid and a word"))
        self.assertEqual(self.command("wcc --graph g.csv").err, "")

    def test_escapes_in_any_part_decide_on_backslashes(self):
        name, quote = r'"CORP\\ann, jr"', r'"say \"hi\""'
        self.write("g/p0.csv", f"src,dst\n{name},bob\n")
        self.write("g/p1.csv", f"src,dst\n{name},{quote}\n")
        self.expect("bfs --graph g --source bob --undirected --strict", r'CORP\ann, jr:1 bob:0 say "hi":2', ranks=2)

    def test_escapes_that_show_late_are_refused(self):
        between = "".join(f"v{i},v{i + 1},x\n" for i in range(ROWS))
        for first, is_doubted in (r'"CORP\\ann, jr",bob,x', True), (r'ann,bob,"C:\\"', False), (r"CORP\\ann,bob,x", False):
            self.write("g.csv", f"src,dst,note\n{first}\n{between}" + r'bob,eve,"say \"hi\" now"' + "\n")
            for ranks in 1, 3:
                said = self.command("wcc --graph g.csv", ranks=ranks, code=2 if is_doubted else 0).err
                self.assertEqual("one backslash or two in 1 row" in said, is_doubted, said)

    def test_a_byte_order_mark_within_a_file_is_refused(self):
        self.write("g.csv", "src,dst\na@x,b@x\n\ufeffb@x,c@x\n")
        self.refused("wcc --graph g.csv", "may be one id")

    def test_pairs_of_names_may_have_any_header(self):
        self.write_rows("g.csv", [pair.split() for pair in ("a@x b@x", "b@x c@x", "c@x a@x", "a@x d@x", "d@x c@x")])
        for header in "first,second\n", "source,target\n", "":
            self.write("p.csv", header + "b@x,d@x\na@x,c@x\n")
            self.expect("similarity --graph g.csv --undirected --pairs p.csv", "a@x:c@x:0.5 b@x:d@x:1", ranks=2)
        self.write("p.csv", "y@x,z@x\na@x,c@x\n")
        self.refused("similarity --graph g.csv --undirected --pairs p.csv", "p.csv:1: 'y@x' is not a vertex")

    def test_odd_lines_among_plain_ones(self):
        rows = rows_of("url")[:3000]
        wanted = [{"id": vertex, "component": least} for vertex, least in components_of(rows)]
        for separator, end in (",", "\n"), ("\t", "\r\n"), (";", "\r\n"):
            header = separator.join(("source", "note", "target"))
            odd = ["", separator * 2, "# a comment", header, "\ufeff" + header]
            lines = [header]
            for i, (u, v) in enumerate(rows):
                lines.append(separator.join((u, ["", "x", " x", "x ", "a\vb"][i % 7 % 5], v)))
                if i % 100 == 99:
                    lines.append(odd[i // 100 % len(odd)])
            with self.subTest(separator=separator):
                self.write("g.csv", end.join(lines))
                self.command("wcc --graph g.csv --output o.csv --threads 3")
                self.assertTrue(read_csv(self.work / "o.csv") == wanted)
                self.write("g.csv", end.join([*lines, f"a{separator}b", *lines[1:50]]))
                self.refused("wcc --graph g.csv", f"g.csv:{len(lines) + 1}: 2 fields where the header has 3")

    def test_no_vertex_is_told_from_the_name_minus_one(self):
        self.write_rows("g.csv", [("a", "-1"), ("-1", "b"), ("c", "a")])
        for output, is_ambiguous in ("o.txt", True), ("o.h5", True), ("o.csv", False):
            said = self.command(f"bfs --graph g.csv --ids string --source a --parents --output {output}", ranks=2,
                                code=2 if is_ambiguous else 0).err
            self.assertEqual("is also a vertex's name" in said, is_ambiguous, said)

    @unittest.skipUnless(shutil.which("h5dump"), "h5dump is missing")
    def test_no_vertex_is_no_signed_id_in_hdf5(self):
        least = -2**63
        self.write_rows("g.csv", [(least, least + 1), (least + 1, least + 3), (7, least)])
        self.command(f"bfs --graph g.csv --source={least} --parents --output o.h5", ranks=2)
        self.assertEqual(numbers_in_hdf5(self.work / "o.h5", "--attribute=/parent/none"), [least + 2])
        self.assertEqual(numbers_in_hdf5(self.work / "o.h5", "--dataset=/parent")[1:], [least, least + 1, least + 2])

    def test_the_metrics_have_each_phase(self):
        self.write_rows("g.csv", rows_of("url"))
        self.command("wcc --graph g.csv --output o.csv --metrics m.json", ranks=2)
        metrics = read_json(self.work / "m.json")
        self.assertEqual([phase["name"] for phase in metrics["phases"]],
                         ["reading", "numbering", "routing", "building", "running", "fetching names", "writing"])
        for phase in metrics["phases"]:
            self.assertGreater(phase["seconds"], 0)
            self.assertTrue(10**6 < phase["peak_rss_bytes"] <= 1.05 * metrics["peak_rss_bytes"], phase)
        sent = {phase["name"]: phase["bytes_sent"] for phase in metrics["phases"]}
        self.assertGreater(sent["numbering"], sent["routing"])  # URLs are longer than numbers
        self.assertGreater(sent["routing"], 0)

    def test_the_progress_names_the_phase(self):
        self.write("g.csv", "source,target\n" + "".join(f"n{i},n{i * 7 % 1000003}\n" for i in range(1_000_000)))
        said = self.command("wcc --graph g.csv --threads 1", environment={"SUPERSTEP_PROGRESS_SECONDS": "0.01"}).err
        self.assertRegex(said, r"loading g.csv, \d+ s: [\d.]+ GB in memory; reading, \d+ %")


@unittest.skipUnless(pa, "needs pyarrow")
class Columnar(RealIds):

    def setUp(self):
        super().setUp()
        if run("pregel", "wcc", "--generate", "chain:n=2", "--output", "r.parquet", cwd=self.work).code != 0:
            self.skipTest("needs a build with Arrow")

    def test_threads_share_the_row_groups(self):
        for kind, kind_of_ids in ("signed", pa.int64()), ("unsigned", pa.uint64()), ("uuid", pa.string()), ("url", pa.string()):
            rows = rows_of(kind)
            table = pa.table({name: pa.array(ids, kind_of_ids) for name, ids in zip(("source", "target"), zip(*rows))})
            pq.write_table(table, self.work / "one.parquet")
            pq.write_table(table, self.work / "many.parquet", row_group_size=1500)
            pyarrow.feather.write_feather(table, self.work / "one.arrow", chunksize=len(rows))
            wanted = dict(zip(("id", "component"), map(list, zip(*components_of(rows)))))
            for name, ranks in ("one.parquet", 1), ("many.parquet", 2), ("one.arrow", 1):
                with self.subTest(kind=kind, name=name):
                    self.command(f"wcc --graph {name} --output o.parquet --threads {32 // ranks}", ranks=ranks)
                    found = pq.read_table(self.work / "o.parquet")
                    self.assertEqual(found.schema.types, [kind_of_ids] * 2)
                    self.assertTrue(found.to_pydict() == wanted)

    def test_equal_bytes_in_two_types_are_refused(self):
        ids = [b"0123456789abcde" + bytes([letter]) for letter in b"xyz"]
        for other in pa.binary(), pa.uuid():
            pq.write_table(pa.table({"source": pa.array(ids[:2], pa.binary(16)), "target": pa.array(ids[1:], other)}),
                           self.work / "g.parquet")
            self.command("wcc --graph g.parquet", code=2)

    def test_a_float_is_an_id_while_it_is_exact(self):
        for large in 2**24 - 1, 2**25:
            pq.write_table(pa.table({"source": pa.array([1.0, float(large)], pa.float32()), "target": pa.array([2, 2], pa.float32())}),
                           self.work / "g.parquet")
            if large < 2**24:
                self.expect("wcc --graph g.parquet", f"1:1 2:1 {large}:1")
            else:
                self.refused("wcc --graph g.parquet", "row 2")

    def test_the_first_bad_row_is_named_on_any_threads(self):
        sources = [None if i >= 23_456 and i % 1000 == 456 else f"n{i}" for i in range(ROWS)]
        for size in 1500, ROWS:
            pq.write_table(pa.table({"source": sources, "target": sources[::-1][:20] * (ROWS // 20)}), self.work / "g.parquet",
                           row_group_size=size)
            for threads in 1, 32:
                said = self.refused(f"wcc --graph g.parquet --threads {threads}", "there is no vertex").err
                self.assertEqual(re.search(r"g.parquet: row (\d+):", said)[1], "23457")


if __name__ == "__main__":
    main()
