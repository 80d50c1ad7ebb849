"""Parquet and Arrow files, written and read back by pyarrow and DuckDB; and what a build without Arrow says."""

import datetime
import decimal
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import uuid

from superstep_cli import BIN, LAUNCHER, main, read_json, real_data, run
from table_testing import TableTest

try:
    import numpy as np
    import pyarrow as pa
    import pyarrow.dataset
    import pyarrow.feather
    import pyarrow.parquet as pq
    from scipy.sparse import coo_matrix, csgraph
except ImportError:
    pa = None


def build_has_arrow():
    with tempfile.TemporaryDirectory() as work:
        return run("pregel", "wcc", "--generate", "chain:n=2", "--output", "r.parquet", cwd=work).code == 0


HAS_ARROW = build_has_arrow()
FOREIGN = real_data() / "parquet" if real_data() else None
LINKAGE = "wcc --graph pairs/ --columns left,right --where score>=0.9 --vertices records.parquet --output clusters.parquet"


@unittest.skipIf(HAS_ARROW, "this build has Arrow")
class WithoutArrow(TableTest):

    def test_the_message_says_how_to_get_it(self):
        self.write("g.parquet", b"PAR1\x15\x04 and more PAR1")
        for line in "wcc --graph g.parquet", "wcc --generate chain:n=2 --output r.arrow", "wcc --generate chain:n=2 --output r/":
            self.refused(line, "need Apache Arrow, which this build lacks; build in the conda-forge environment")


@unittest.skipUnless(HAS_ARROW and pa, "needs a build with Arrow, and pyarrow and SciPy")
class Columnar(TableTest):

    def table(self, name, **columns):
        (self.work / name).parent.mkdir(exist_ok=True)
        pq.write_table(pa.table(columns), self.work / name)

    def result(self, line, name="r.parquet", **options):
        self.command(f"{line} --output {name}", **options)
        return pyarrow.feather.read_table(self.work / name) if name.endswith(".arrow") else pq.read_table(self.work / name)

    def linkage(self, records, pairs):
        """Writes records.parquet; returns the pairs, and the clusters by SciPy."""
        draw = np.random.default_rng(1)
        ids = np.array(sorted(str(uuid.UUID(bytes=draw.bytes(16))) for _ in range(records)))
        left, right, score = draw.integers(records, size=pairs), draw.integers(records, size=pairs), draw.integers(80, 100, pairs) / 100
        self.table("records.parquet", id=draw.permutation(ids))
        kept = score >= 0.9
        labels = csgraph.connected_components(coo_matrix((score[kept], (left[kept], right[kept])), (records, records)), directed=False)[1]
        smallest = np.unique(labels, return_index=True)[1]
        return pa.table({"score": score, "right": ids[right], "left": ids[left], "part": np.arange(pairs) % 16}), \
            {"id": ids.tolist(), "component": ids[smallest[labels]].tolist()}

    def test_linkage_equals_scipy_also_after_a_kill(self):
        pairs, clusters = self.linkage(140_000, 160_000)
        pyarrow.dataset.write_dataset(pairs, self.work / "pairs", format="parquet", partitioning=["part"], partitioning_flavor="hive")
        self.command(LINKAGE, ranks=4)
        first = (self.work / "clusters.parquet").read_bytes()
        self.assertEqual(pq.read_table(self.work / "clusters.parquet").to_pydict(), clusters)
        (self.work / "clusters.parquet").unlink()
        job = f"{LINKAGE} --checkpoint-dir ck --checkpoint-every 1"
        run("pregel", *job.split(), "--on-failure", "abort", "--inject", "rank=1,superstep=2", ranks=4, cwd=self.work)
        self.assertFalse((self.work / "clusters.parquet").exists())
        self.assertIn("resumed", self.command(job + " --resume --threads 2", ranks=3).err)
        self.assertEqual((self.work / "clusters.parquet").read_bytes(), first)
        self.assertEqual(self.result(LINKAGE.rsplit(" ", 2)[0], "r.arrow", ranks=2).to_pydict(), clusters)
        self.assertEqual(self.result(LINKAGE.rsplit(" ", 2)[0], "r/", ranks=2).sort_by("id").to_pydict(), clusters)

    @unittest.skipUnless(shutil.which("duckdb"), "no duckdb here")
    def test_folders_of_duckdb(self):
        def sql(text):
            return subprocess.run(["duckdb", "-csv", "-noheader", "-c", text], cwd=self.work, check=True, capture_output=True, text=True).stdout

        pairs, clusters = self.linkage(3000, 4000)
        pq.write_table(pairs, self.work / "all.parquet")
        sql("""copy (select "left"::uuid as "left", "right"::uuid as "right", score::float as score, part from 'all.parquet')
               to 'pairs' (format parquet, partition_by part);
               create table r as select id::uuid as id from 'records.parquet'; copy r to 'records.parquet'""")
        self.command(LINKAGE, ranks=4)
        self.assertEqual(sql("select distinct typeof(id), typeof(component) from 'clusters.parquet'"), "UUID,UUID\n")
        self.assertEqual(sql("from 'clusters.parquet'").split(), list(map(",".join, zip(*clusters.values()))))

    @unittest.skipUnless(sys.platform == "linux", "counts by /proc")
    def test_each_rank_reads_its_share(self):
        pairs, _ = self.linkage(200_000, 400_000)
        pyarrow.dataset.write_dataset(pairs, self.work / "pairs", format="parquet", partitioning=["part"])
        size = sum(part.stat().st_size for part in self.work.glob("pairs/*/*"))

        def most_bytes_read(*words):
            shell = ["sh", "-c", '"$@" >/dev/null; grep rchar /proc/$$/io', "sh", BIN / "pregel", "wcc", *words]
            out = subprocess.run([*LAUNCHER, "4", *shell], cwd=self.work, check=True, capture_output=True, text=True, timeout=100).stdout
            return max(map(int, re.findall(r"\d+", out)))

        self.assertLess(most_bytes_read("--graph", "pairs", "--columns", "left,right") - most_bytes_read("--generate", "chain:n=2"), 0.35 * size)

    def test_ids_keep_their_type(self):
        for kind, (a, b, c) in ((pa.int64(), (-2**63, -1, 2**63 - 1)), (pa.int32(), (1, 2, 3)), (pa.int8(), (-7, 0, 9)),
                                (pa.uint64(), (0, 2**63, 2**64 - 2)), (pa.binary(), (b"a", b"b", b"\xff")),
                                (pa.binary(2), (b"\0\0", b"\0\n", b"\xff\0")), (pa.string(), ("10", "9", "=ä")),
                                (pa.decimal128(20, 0), tuple(map(decimal.Decimal, (-3, 4, 10))))):
            with self.subTest(kind):
                self.table("g.parquet", source=pa.array([c, a], kind), target=pa.array([b, a], kind))
                self.assertEqual(self.result("wcc --graph g.parquet"), pa.table({"id": pa.array([a, b, c], kind), "component": pa.array([a, b, b], kind)}))

    def test_columns_are_carried_with_their_types(self):
        when = datetime.datetime(1969, 7, 20, 20, 17, 40, 5000, datetime.timezone.utc)
        vertices = pa.table({"id": [1, 2, 3], "f": pa.array([0.1, None, float("inf")], pa.float32()), "b": [True, False, None],
                             "t": pa.array([when, None, when], pa.timestamp("ms", "Europe/Rome")), "d": [when.date()] * 3,
                             "m": pa.array([decimal.Decimal("-0.05"), None, 12], pa.decimal128(9, 2)), "s": ["", "a\nb", None],
                             "l": [[1], [], None], "r": [{"x": 1}] * 3})
        pq.write_table(vertices, self.work / "v.parquet")
        self.table("g.parquet", source=[1], target=[2])
        job = "bfs --source 1 --graph g.parquet --vertices v.parquet --vertex-columns "
        found = self.result(job + "id,f,b,t,d,m,s,l", ranks=2)
        self.assertEqual(found["depth"].to_pylist(), [0, 1, None])
        self.assertEqual(found.drop_columns("depth"), vertices.drop_columns("r"))
        self.expect(job + "id,f,b,t,d,m,s", "1:0:0.1:true:1969-07-20T20:17:40.005Z:1969-07-20:-0.05: 2:1::false::1969-07-20::a\nb "
                    "3::inf::1969-07-20T20:17:40.005Z:1969-07-20:12.00:")
        self.refused(job + "id,r", "column 'r' has the type struct<x: int64>, which cannot be carried")

    def test_nulls_and_parts_that_differ(self):
        self.table("p/0.parquet", source=[1, 2], target=[2, 3])
        self.table("p/1.parquet", target=[5, None, None], source=[4, 6, 7])
        self.table("p/2.parquet", other=pa.array([], pa.string()))
        for ranks in 1, 3:
            self.refused("wcc --graph p", "p/1.parquet: row 2: column 'target' (int64): there is no vertex; --skip-nulls", ranks=ranks)
        self.expect("wcc --graph p --skip-nulls", "1:1 2:1 3:1 4:4 5:4", ranks=2)
        self.table("p/3.parquet", source=["8"], target=[9])
        self.refused("wcc --graph p", "p/3.parquet: this part differs from p/0.parquet: column 'source' has the type string, not int64")

    def test_parts_that_have_grown(self):
        self.table("p/0.parquet", src=pa.array([1], pa.int32()), dst=pa.array([2], pa.int32()), at=["x"])
        self.table("p/1.parquet", note=["new"], src=[2], dst=[2**40], at=[1])
        self.assertEqual(self.result("wcc --graph p", ranks=2), pa.table({"id": [1, 2, 2**40], "component": [1, 1, 1]}))
        self.expect("wcc --graph p --where 'note is null'", "1:1 2:1")
        self.refused("wcc --graph p --where at=1", "column 'at' has the type int64, not string")

    def test_types_and_zones(self):
        for kind in pa.decimal256(50, 10), pa.decimal128(3, 1):
            self.table("g.parquet", src=[1], dst=[2], weight=pa.array([decimal.Decimal("1.5")], kind))
            self.expect("sssp --graph g.parquet --source 1 --weighted", "1:0 2:1.5")
        utc = [datetime.datetime(2024, 2, 1, hour, tzinfo=datetime.timezone.utc) for hour in (2, 6)]
        for zone in "America/New_York", "-05:00":
            self.table("g.parquet", src=[1, 3], dst=[2, 4], at=pa.array(utc, pa.timestamp("us", zone)), x=[float("nan"), 0])
            self.expect("wcc --graph g.parquet --where 'at < 2024-02-01'", "1:1 2:1")
        self.expect("wcc --graph g.parquet --where 'at > 2024-02-01T03:00Z'", "3:3 4:3")
        self.expect("wcc --graph g.parquet --where 'x != 0'", "1:1 2:1")

    def test_all_inputs_take_parquet(self):
        day = [datetime.date(2024, 1, k) for k in (1, 2)]
        self.table("g.parquet", on=day, a=["x", "y"], b=["y", "z"], w=[2.5, 1])
        self.table("s.parquet", id=["y"])
        self.table("d.parquet", op=["+", "-"], source=["z", "x"], target=["n", "y"])
        self.table("v.parquet", id=["x", "y", "z"], value=[1, 2, 3])
        self.write("v.txt", "x 1\ny 2\nz 3\n")
        graph = "--graph g.parquet --columns a,b"
        self.expect(f"sssp {graph},w --sources s.parquet", "x:: y:0:y z:1:y")
        self.expect(f"wcc {graph} --delta d.parquet", "n:n x:x y:n z:n")
        self.expect(f"wcc {graph} --window 86400", "x:x y:y z:y")
        self.expect(f"wcc {graph} --where on<2024-01-02", "x:x y:x")
        self.command(f"aggregate {graph} --values v.txt --output list.csv")
        self.expect(f"aggregate {graph} --values v.parquet", self.values("list.csv"))
        self.command("--convert g.parquet c.arrow --columns a,b,w", "graphgen", ranks=2)
        self.assertEqual(pyarrow.feather.read_table(self.work / "c.arrow").to_pydict(), {"source": ["x", "y"], "target": ["y", "z"], "weight": [2.5, 1]})
        self.table("t.parquet", x=[0.5, 1, 2], red=[True, False, True], label=["oak", "elm", "ash"])
        self.write("t.csv", "x,red,label\n0.5,1,2\n1,0,1\n2,1,0\n")
        for name in "t.parquet", "t.csv":
            self.command(f"softmax --data {name} --metrics {name}.json", "pstrain", ranks=2)
        self.assertEqual(*(read_json(self.work / f"{name}.json")["parameters_crc32"] for name in ("t.parquet", "t.csv")))

    def test_int96_of_spark_is_in_utc(self):
        noon = datetime.datetime.fromisoformat("2024-02-01T12:30")
        table = pa.table({"id": [1], "seen": [noon], "visits": [[noon]]})
        for metadata, zone in ({}, None), ({"org.apache.spark.version": "4.1.0"}, datetime.timezone.utc):
            with pq.ParquetWriter(self.work / "v.parquet", table.schema, use_deprecated_int96_timestamps=True, store_schema=False) as writer:
                writer.write_table(table)
                writer.add_key_value_metadata(metadata)
            row, = self.result("degree --graph v.parquet --columns id,id --where 'seen = 2024-02-01T12:30' "
                               "--vertices v.parquet --vertex-columns id,seen,visits").to_pylist()
            self.assertEqual((row["seen"], row["visits"]), (noon.replace(tzinfo=zone), [noon.replace(tzinfo=zone)]))

    def test_slices_of_arrow_batches_have_the_values_of_parquet(self):
        rows, draw = 17_001, random.Random(5)

        def column(make, kind=None):
            return pa.array([None if draw.random() < 0.1 else make(row) for row in range(rows)], kind)

        words = column(lambda row: f"word {row % 1000}" * (row % 4))
        read = {"id": pa.array(range(rows)), "flag": column(lambda row: row % 3 == 0), "small": column(lambda row: row % 99, pa.int8()),
                "text": words, "large": words.cast(pa.large_string()), "view": words.cast(pa.string_view()), "coded": words.dictionary_encode(),
                "uuid": column(lambda row: uuid.UUID(int=row).bytes, pa.binary(16)).cast(pa.uuid()), "price": column(decimal.Decimal),
                "flags": column(lambda row: [True, None, False][:row % 4]), "tags": column(lambda row: ["a", None, "bc"][row % 3:], pa.large_list(pa.string())),
                "pair": pa.array([[row, -row] for row in range(rows)], pa.list_(pa.int32(), 2))}
        ones = pa.array([0] * rows, pa.int8())
        skipped = {"none": pa.nulls(rows), "record": pa.StructArray.from_arrays([read["view"], read["coded"]], ["a", "b"]),
                   "union": pa.UnionArray.from_sparse(ones, [words]), "map": column(lambda row: [(row, 1)], pa.map_(pa.int32(), pa.int8())),
                   "runs": pa.RunEndEncodedArray.from_arrays([rows], [1])}
        self.table("t.parquet", **{**read, "view": words})
        job = "degree --graph e.csv --vertices {} --vertex-columns " + ",".join(read)
        self.write("e.csv", "source,target\n0,1\n")
        wanted, table = self.result(job.format("t.parquet")), pa.table({**skipped, **read})
        for make, compression, most_rows in (pa.ipc.new_file, "lz4", rows), (pa.ipc.new_file, None, 999), (pa.ipc.new_stream, "zstd", rows):
            with make(self.work / "t.arrow", table.schema, options=pa.ipc.IpcWriteOptions(compression=compression)) as writer:
                writer.write_table(table, most_rows)
            self.assertTrue(self.result(job.format("t.arrow") + " --threads 3").equals(wanted), compression)

    def test_pages_of_columns_may_end_in_different_rows(self):
        rows = range(9000)
        table = pa.table({"id": rows, "flag": [row % 3 == 0 for row in rows], "note": ["x" * (row % 50) for row in rows],
                          "single": pa.array(rows, pa.float32())})
        pq.write_table(table, self.work / "v.parquet", data_page_size=999, write_batch_size=7, use_dictionary=False)
        found = self.result("degree --graph v.parquet --columns id,id --vertices v.parquet --vertex-columns id,flag,note,single")
        self.assertEqual(found.select(table.column_names).to_pydict(), table.to_pydict())

    def test_dictionaries_of_a_stream_may_grow_or_be_replaced(self):
        batches = [pa.record_batch({"source": pa.DictionaryArray.from_arrays([len(names) - 1], list(names)), "target": ["z"]})
                   for names in ("a", "ab", "abc", "d", "de")]
        with pa.ipc.new_stream(self.work / "s.arrows", batches[0].schema, options=pa.ipc.IpcWriteOptions(emit_dictionary_deltas=True)) as writer:
            for batch in batches:
                writer.write_batch(batch)
        self.assertEqual(self.result("wcc --graph s.arrows --threads 2", ranks=2)["id"].to_pylist(), list("abcdez"))
        self.write("cut.arrows", (self.work / "s.arrows").read_bytes()[:-20])
        self.refused("wcc --graph cut.arrows", "cut.arrows: cannot read this Arrow file: it ends within a message")

    def test_damaged_files_are_refused_or_read(self):
        table = pa.table({"source": [f"v{i}" for i in range(50)], "target": ["w"] * 50})
        pq.write_table(table, self.work / "g.parquet")
        pyarrow.feather.write_feather(table, self.work / "g.arrow", compression="uncompressed")
        draw = random.Random(3)
        for name in ["g.parquet", "g.arrow"] * 4:
            damaged = bytearray((self.work / name).read_bytes())
            for _ in range(6):
                damaged[draw.randrange(8, len(damaged))] = draw.randrange(256)
            self.write("bad", bytes(damaged))
            finished = run("pregel", "wcc", "--graph", "bad", cwd=self.work)
            self.assertIn(finished.code, (0, 2), str(finished))

    @unittest.skipUnless(FOREIGN and FOREIGN.is_dir(), "no Parquet files of other writers here")
    def test_files_of_other_writers(self):
        """The first column of each as ids; python/tests/test_tables.py tries all columns."""
        for file in sorted(FOREIGN.glob("*.parquet")):
            table = pq.read_table(file)
            name, column = table.column_names[0], table.column(0)
            job = f"degree --graph {file} --columns 1,1 --skip-nulls --output r.parquet"
            with self.subTest(file.name):
                if pa.types.is_integer(column.type) or column.type in (pa.string(), pa.binary()):
                    self.command(job)
                    self.assertEqual(pq.read_table(self.work / "r.parquet")["id"].to_pylist(), sorted(set(column.drop_null().to_pylist())))
                else:
                    self.refused(job, f"column '{name}' has the type")


if __name__ == "__main__":
    main()
