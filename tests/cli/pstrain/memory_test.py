"""--memory-limit bounds the peak of a host: rows go to disk, and a model that cannot fit is refused with a limit that works."""

import filecmp
import gzip
import re
import unittest

from superstep_cli import has_sanitizer, main, read_csv, run
from tables import TableTest

try:
    import numpy as np
    import pyarrow as pa
    import pyarrow.parquet as pq
except ImportError:
    pa = None

MANY_ROWS = "ridge --data synthetic:ridge,rows=20000,test=9,features=500 --gradients 40 --workers 2 --loss-sample 0"


class MemoryTest(TableTest):
    def setUp(self):
        super().setUp()
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")

    def unlimited(self, job, **options):
        found = self.pstrain(f"{job} --memory-limit off", **options)
        self.assertLess(sum(found["peak_rss_bytes_by_rank"]), found["estimated_peak_bytes"])
        return found

    def within(self, mebibytes, job, wanted, **options):
        found = self.pstrain(f"{job} --memory-limit {mebibytes}M", **options)
        self.assertLessEqual(sum(found["peak_rss_bytes_by_rank"]), mebibytes << 20)
        self.assertEqual(found["parameters_crc32"], wanted["parameters_crc32"])
        return found

    def named_limit(self, job, **options):
        self.pstrain(job, code=2, **options)
        return int(re.findall(r"--memory-limit (\d+)M", self.said.err)[-1])


class Limits(MemoryTest):
    def test_rows_go_to_disk(self):
        wanted = self.unlimited(MANY_ROWS)
        for ranks in 1, 2:
            self.assertTrue(self.within(72 * ranks, MANY_ROWS, wanted, ranks=ranks)["streamed"])
        found = self.pstrain(MANY_ROWS, environment={"SLURM_MEM_PER_NODE": "100"})
        self.assertEqual((found["streamed"], found["parameters_crc32"]), (True, wanted["parameters_crc32"]))
        self.assertLessEqual(found["peak_rss_bytes"], 100 << 20)

    def test_rows_give_way_to_the_model(self):
        job = "mlp --data synthetic:softmax,rows=8000,test=9,features=1000 --hidden 5000 --gradients 1 --batch 2 --loss-sample 0"
        self.assertTrue(self.within(240, job, self.unlimited(job))["streamed"])

    def test_a_model_that_is_too_large_is_refused(self):
        (self.work / "rows.svm").write_text("".join(f"{i % 2} {' '.join(f'{20 * i + k}:1' for k in range(1, 21))}\n" for i in range(25_000)))
        for job, what in (("mlp --data synthetic:softmax,rows=9,test=9,features=2000 --hidden 2000 --gradients 1", r"mlp with \d+ parameters"),
                          ("logistic --data rows.svm --optimizer lbfgs --gradients 2", r"logistic with about 5\d{5} keys"),
                          ("fm --data rows.svm --epochs 1", r"fm with about 5\d{5} keys")):
            with self.subTest(job):
                limit = self.named_limit(f"{job} --output m.h5 --memory-limit 56M")
                self.assertRegex(self.said.err, f"{what} needs more memory than its limit")
                self.within(limit, f"{job} --output m.h5", self.unlimited(f"{job} --output m.h5"))

    def test_a_model_that_is_too_large_to_predict_with(self):
        self.pstrain("mlp --data synthetic:softmax,rows=9,test=9,features=4000 --hidden 3000 --gradients 1 --output m.h5")
        job = "--predict m.h5 --data synthetic:softmax,rows=9,test=9,features=4000 --output p.txt --memory-limit"
        self.pstrain(f"{job} {self.named_limit(f'{job} 56M')}M")

    def test_categories_that_do_not_fit_are_counted(self):
        lines = (",".join([str(i % 2), *[f"category-{i:09}"] * 12]) + "\n" for i in range(30_000))
        (self.work / "rows.csv").write_text(",".join(["label", *"abcdefghijkl"]) + "\n" + "".join(lines))
        for model in "logistic", "mlp --hidden 2":
            job = f"{model} --data rows.csv --categories {','.join('abcdefghijkl')} --gradients 5 --output m.h5"
            self.within(self.named_limit(f"{job} --memory-limit 56M"), job, self.unlimited(job))

    def test_a_limit_for_rows_alone_is_refused_at_the_start(self):
        job = "ridge --data synthetic:ridge,rows=99"
        limit = self.named_limit(f"{job} --memory-limit 1M", ranks=2)
        self.assertIn("less than any job needs", self.said.err)
        self.pstrain(f"{job} --memory-limit {limit}M", ranks=2)

    def test_a_dry_run_writes_nothing(self):
        said = self.run_well("pstrain", *MANY_ROWS.split(), "--dry-run", "--output", "dry.h5", "--checkpoint-dir", "ck", cwd=self.work)
        self.assertRegex(said.out, r"memory: at most \d+ MB on a host\n$")
        self.assertEqual([path.name for path in self.work.iterdir()], ["m.json"])


class LongRounds(MemoryTest):
    """A compressed part or a row group is read by one rank in one round."""

    def expect_the_same(self, whole, pieces, mebibytes):
        job = "logistic --ignore id --epochs 1 --workers 3 --output m.h5 --data"
        wanted = self.unlimited(f"{job} {whole}")
        self.pstrain(f"--predict m.h5 --data {whole} --output wanted.csv")
        for ranks in 1, 2:
            self.within(mebibytes * ranks, f"{job} {pieces}", wanted, ranks=ranks)
            found = self.pstrain(f"--predict m.h5 --data {pieces} --output found.csv --memory-limit {mebibytes * ranks}M", ranks=ranks)
            self.assertLessEqual(sum(found["peak_rss_bytes_by_rank"]), mebibytes * ranks << 20)
            self.assertTrue(filecmp.cmp(self.work / "wanted.csv", self.work / "found.csv", shallow=False))

    def test_compressed_parts(self):
        head = ",".join(["id", "label", *(f"x{c}" for c in range(200))]) + "\n"
        rows = [f"r{i},{int(i % 97 > 40)},{i % 97}" + ",1" * 199 + "\n" for i in range(30_000)]
        (self.work / "rows.csv").write_text(head + "".join(rows))
        for name, part in ("a", rows[:17_000]), ("b", rows[17_000:]):
            (self.work / f"{name}.csv.gz").write_bytes(gzip.compress((head + "".join(part)).encode(), 1))
        self.expect_the_same("rows.csv", "a.csv.gz,b.csv.gz", 72)
        self.assertEqual([row["id"] for row in read_csv(self.work / "found.csv")], [f"r{i}" for i in range(30_000)])

    @unittest.skipUnless(pa, "needs pyarrow")
    def test_row_groups(self):
        numbers = np.arange(200_000)
        table = pa.table({"id": numbers, "label": numbers % 2, **{f"x{c}": (numbers % (c + 2)).astype("f") for c in range(50)}})
        pq.write_table(table, self.work / "small.parquet", row_group_size=5000)
        pq.write_table(table, self.work / "large.parquet", row_group_size=100_000)
        if "need Apache Arrow" in run("pstrain", "inspect", "--data", self.work / "small.parquet").err:
            self.skipTest("this build lacks Arrow")
        self.expect_the_same("small.parquet", "large.parquet", 128)

    @unittest.skipUnless(pa, "needs pyarrow")
    def test_a_refusal_counts_all_columns(self):
        numbers = np.random.default_rng(1).normal(size=(2000, 3000)).astype("f")
        pq.write_table(pa.table({"label": numbers[0] > 0, **{f"x{c}": column for c, column in enumerate(numbers)}}), self.work / "wide.parquet")
        if "need Apache Arrow" in run("pstrain", "inspect", "--data", self.work / "wide.parquet").err:
            self.skipTest("this build lacks Arrow")
        for job in "logistic --data wide.parquet --gradients 2 --output m.h5", "--predict m.h5 --data wide.parquet --output p.csv":
            limit = self.named_limit(f"{job} --memory-limit 100M")
            self.assertLessEqual(sum(self.pstrain(f"{job} --memory-limit {limit}M")["peak_rss_bytes_by_rank"]), limit << 20)


if __name__ == "__main__":
    main()
