"""The command lines and the keys of ringbench's releases still work."""

from superstep_cli import CliTest, main, read_json

QUICK = ["--iterations", 1, "--warmup", 0, "--quiet"]
KEYS = "op operation place topology results stamp"
STAMP = "version commit build_type build_flags compiler native mpi ulfm hostname started command_line load_average"
COLUMNS = (
    "op,algorithm,runs_as,ranks,bytes,count,type,seconds_median,seconds_min,seconds_p99,algbw,busbw,times_mpi,"
    "bytes_sent,steps,errors"
)
ROW = {*COLUMNS.split(",")[1:], "rounds", "calls_in_a_round", "bytes_sent_by_rank"}


class ReleasedTest(CliTest):
    def bench(self, *arguments):
        return self.run_well("ringbench", *QUICK, *arguments, cwd=self.work).err

    def test_keys(self):
        for op in "allreduce", "reducescatter", "allgather":
            self.bench("--op", op, "--max", 8, "--json", "r.json", "--csv", "r.csv")
            document = read_json(self.work / "r.json")
            self.assertLessEqual(set(KEYS.split()), set(document))
            self.assertLessEqual(set(STAMP.split()), set(document["stamp"]))
            self.assertLessEqual({"ranks", "nodes", "shared_memory"}, set(document["topology"]))
            self.assertLessEqual(ROW, set(document["results"][0]))
            self.assertEqual((self.work / "r.csv").read_text().splitlines()[0], COLUMNS)

    def test_options_of_reductions_with_an_all_gather(self):
        err = self.bench("--op", "allgather", "--max", 8, "--operation", "average", "--exact", "--reproducible", "--check")
        for option in "--operation", "--exact", "--reproducible":
            self.assertIn(f"warning: {option} has no effect with --op allgather", err)

    def test_sizes_that_no_vector_has(self):
        for least, most, measured in (3, 7, 8), (100, 100, 96):
            err = self.bench("--min", least, "--max", most, "--type", "f64", "--json", "r.json")
            self.assertIn(f"no vector of f64 is of such a size; measuring {measured} bytes", err)
            self.assertEqual({row["bytes"] for row in read_json(self.work / "r.json")["results"]}, {measured})

    def test_endings_of_other_formats(self):
        err = self.bench("--max", 8, "--csv", "r.json", "--json", "r.csv", "--tune=t.csv")
        self.assertEqual(err.count("the file is written as"), 3)
        self.assertIn("results", read_json(self.work / "r.csv"))
        self.assertIn("tuning", read_json(self.work / "t.csv"))


if __name__ == "__main__":
    main()
