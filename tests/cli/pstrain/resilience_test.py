"""Signals, frozen ranks, other numbers of workers and compressed networks, from the shell."""

from superstep_cli import CliTest, main, read_json, run

LINE = ["ridge", "--data", "synthetic:ridge,rows=640,features=3"]
NETWORK = ["mlp", "--data", "synthetic:softmax,rows=256,features=300,classes=4", "--workers", 4, "--gradients", 6]


class ResilienceTest(CliTest):

    def metrics(self, *options, ranks):
        self.run_well("pstrain", *options, "--metrics", self.work / "m.json", ranks=ranks)
        return read_json(self.work / "m.json")

    def test_compression_has_the_same_bits_on_any_ranks(self):
        """The first layer has three blocks, which the borders of shards cut."""
        for scheme, strategy in ("powersgd", ["sync", "--servers", "all"]), ("topk", ["allreduce"]):
            with self.subTest(scheme):
                one, five = (self.metrics(*NETWORK, "--compress", scheme, "--strategy", *strategy, ranks=n) for n in (1, 5))
                self.assertEqual(one["parameters_crc32"], five["parameters_crc32"])

    def test_compressed_all_reduce_overlaps_the_backward_pass(self):
        found = self.metrics(*NETWORK, "--hidden", "4,256,256", "--compress", "sign", "--strategy", "allreduce", ranks=4)
        self.assertGreater(found["bytes_overlapped"], 0.45 * found["bytes_pushed"])  # nearly all of the reduce-scatter

    def test_a_frozen_rank_is_named_and_killed(self):
        ended = run("pstrain", *LINE, "--timeout", 2, "--on-failure", "abort", "--inject", "rank=1,step=5,signal=STOP", ranks=3)
        self.assertRegex(ended.err, r"rank 1 \(process \d+\): silent for [\d.]+ s in step \d+ \(stopped\); killed")
        self.assertNotIn("train loss", ended.out)

    def test_sigterm_of_any_rank_stops_all(self):
        for rank in range(3):  # the worker, one without work, the server
            with self.subTest(rank):
                self.run_well("pstrain", *LINE, "--workers", 1, "--gradients", 10**9, "--checkpoint-dir", self.work / str(rank),
                              "--inject", f"rank={rank},step=5,signal=TERM", ranks=3, code=75)

    def test_workers_join(self):
        job = [*LINE, "--strategy", "allreduce", "--epochs", 6, "--checkpoint-dir", self.work / "ck", "--checkpoint-every", 45]
        two = self.metrics(*job, ranks=2)
        three = self.metrics(*job, "--resume", "--elastic", "--learning-rate", 0.075, ranks=3)
        self.assertEqual((three["workers"], three["resumed_from"], three["gradients"]), (3, 45, two["gradients"]))
        self.assertAlmostEqual(three["train_loss"] / two["train_loss"], 1, delta=0.1)

    def test_faults_that_never_strike_are_named(self):
        ended = self.run_well("pstrain", *LINE, "--inject", "rank=0,step=999", "--inject", "bitflip,worker=0,step=999")
        self.assertEqual(ended.err.count("the job ended without step 999"), 2)


if __name__ == "__main__":
    main()
