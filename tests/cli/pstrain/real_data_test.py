"""Real data: what pstrain's defaults reach in seconds."""

import unittest

from superstep_cli import CliTest, main, read_json, real_data

DATA = real_data()


@unittest.skipUnless(DATA and (DATA / "libsvm").is_dir(), "no real data here")
class RealDataTest(CliTest):

    def accuracy(self, *options, ranks, environment=None):
        path = self.work / "metrics.json"
        self.run_well("pstrain", *options, "--metrics", path, "--quiet", ranks=ranks, environment=environment)
        return read_json(path)["test_accuracy"]

    def test_logistic_regression(self):
        files = DATA / "libsvm"
        for strategy, ranks in ("sync", 5), ("allreduce", 4), ("async", 5):
            with self.subTest(strategy):
                a9a = self.accuracy("logistic", "--data", files / "a9a", "--test", files / "a9a.t", "--strategy",
                                    strategy, ranks=ranks)
                # Nothing bounds the staleness of async: a worker that the system has paused pushes a gradient of any
                # age, also as the last update. So a single run only comes near; the median of five must be as good.
                if strategy == "async":
                    runs = [a9a, *(self.accuracy("logistic", "--data", files / "a9a", "--test", files / "a9a.t",
                                                 "--strategy", strategy, ranks=ranks) for _ in range(4))]
                    self.assertGreaterEqual(a9a, 0.835)
                    a9a = sorted(runs)[2]
                self.assertGreaterEqual(a9a, 0.845)
                agaricus = self.accuracy("logistic", "--data", files / "agaricus.txt.train", "--test",
                                         files / "agaricus.txt.test", "--strategy", strategy, "--epochs", 20, ranks=ranks)
                self.assertGreaterEqual(agaricus, 0.99)

    def test_compression(self):
        def trained(*scheme):
            self.accuracy("logistic", "--data", DATA / "libsvm/a9a", "--test", DATA / "libsvm/a9a.t", "--workers", 4,
                          "--compress", *scheme, ranks=1)
            return read_json(self.work / "metrics.json")

        fixed = ("--prepare", "off")  # bytes and losses are compared after equally many steps
        whole = trained("none", *fixed)
        for scheme, fewer in ("sign", 16), ("topk", 30):
            with self.subTest(scheme):
                self.assertAlmostEqual(trained(scheme)["test_accuracy"], whole["test_accuracy"], delta=0.01)
                found, without = trained(scheme, *fixed), trained(scheme, *fixed, "--error-feedback", "off")
                self.assertAlmostEqual(found["test_accuracy"], whole["test_accuracy"], delta=0.01)
                self.assertLess(fewer * found["bytes_pushed"], whole["bytes_pushed"])
                self.assertGreater(without["train_loss"] - whole["train_loss"],
                                   10 * abs(found["train_loss"] - whole["train_loss"]))

    def test_sparse_table(self):
        files = DATA / "libsvm"
        for strategy, ranks in ("async", 5), ("ssp", 2):
            with self.subTest(strategy):
                self.assertGreaterEqual(
                    self.accuracy("logistic", "--data", files / "agaricus.txt.train", "--test",
                                  files / "agaricus.txt.test", "--strategy", strategy, "--table", "sparse", "--workers",
                                  "4", "--epochs", 20, ranks=ranks), 0.99)

    def test_tables_beside_scikit_learn(self):
        """The figures are those of LogisticRegression and Ridge 1.9 on standardised numbers and one-hot words."""
        if not (DATA / "learning").is_dir():
            self.skipTest("no data/learning")
        regressions = ("ridge", "fm --loss squared")
        for name, columns, models, key, wanted in (
                ("adult", "income", ("logistic", "fm"), "test_loss", 0.318),
                ("adult", "income --categories fnlwgt", ("fm",), "test_loss", 0.318),
                ("wine", "good --ignore quality", ("logistic", "fm"), "test_loss", 0.504),
                ("wine", "quality --ignore good", ("softmax", "mlp"), "test_accuracy", 0.534),
                ("wine", "quality --ignore good", regressions, "test_rmse", 0.769),
                ("beijing", "cbwd", ("softmax",), "test_accuracy", 0.606),
                ("beijing", "pm2.5", regressions, "test_rmse", 78.6),
                ("beijing", "PRES", regressions, "test_rmse", 5.34)):
            for model in models:
                with self.subTest(f"{model} {name} {columns}"):
                    self.accuracy(*model.split(), "--data", DATA / f"learning/{name}-train.csv.gz", "--test",
                                  DATA / f"learning/{name}-test.csv.gz", "--label", *columns.split(), ranks=1)
                    found = read_json(self.work / "metrics.json")[key]
                    self.assertTrue(found >= wanted - 0.01 if key == "test_accuracy" else found <= 1.02 * wanted, found)

    def test_softmax_on_digits(self):
        digits = {"SUPERSTEP_DIGITS": str(DATA / "digits")}
        for strategy, ranks in ("sync", 5), ("ssp", 5):
            with self.subTest(strategy):
                self.assertGreaterEqual(
                    self.accuracy("softmax", "--data", "digits", "--strategy", strategy, ranks=ranks,
                                  environment=digits), 0.90)


if __name__ == "__main__":
    main()
