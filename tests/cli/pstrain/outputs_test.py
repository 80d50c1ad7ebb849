"""What pstrain prints and writes: the screen, metrics, models, predictions."""

import re

from superstep_cli import CliTest, main, read_json, run

RIDGE = ["ridge", "--data", "synthetic:ridge,rows=300,features=4,noise=0.1,seed=2", "--gradients", "40"]
KEYS = """model strategy workers servers train_loss test_loss test_accuracy train_seconds gradients messages bytes_pushed
bytes_pulled clock_lead version_staleness wait_seconds samples_per_second curve stamp""".split()


class OutputsTest(CliTest):

    def test_metrics_of_every_strategy(self):
        listed = self.run_well("pstrain", "--help").out.split("\nStrategies:\n")[1]
        strategies = re.findall(r"(?m)^  (\w+) ", listed)
        self.assertIn("sync", strategies)
        for strategy in strategies:
            with self.subTest(strategy):
                path = self.work / f"{strategy}.json"
                self.run_well("pstrain", *RIDGE, "--strategy", strategy, "--workers", "4", "--metrics", path, ranks=3)
                metrics = read_json(path)
                for key in KEYS:
                    self.assertIn(key, metrics)
                self.assertEqual(metrics["gradients"], 160)
                self.assertEqual(metrics["workers"], 4)
                self.assertEqual(metrics["servers"], 0 if strategy in ("gossip", "allreduce", "pushsum", "adpsgd") else 1)
                self.assertIsNone(metrics["test_accuracy"])
                self.assertGreater(metrics["test_loss"], 0)
                for staleness in metrics["clock_lead"], metrics["version_staleness"]:
                    self.assertEqual(set(staleness), {"mean", "max", "histogram"})
                curve = metrics["curve"]
                self.assertEqual(curve[0]["gradients"], 0)
                self.assertEqual(curve[-1]["gradients"], 160)
                self.assertLess(curve[-1]["loss"], curve[0]["loss"])
                self.assertEqual(metrics["stamp"]["seed"], 1)

    def test_screen(self):
        out = self.run_well("pstrain", *RIDGE, "--target-loss", "1e-9", ranks=2).out
        self.assertRegex(out, r"(?m)^synthetic ridge: 300 rows.*; ridge with 5 parameters; 1 worker and 1 server on 2 ranks$")
        self.assertRegex(out, r"(?m)^sync: 40 gradients of 32 rows in [\d.]+ s, \d+ samples/s, 80 messages$")
        self.assertRegex(out, r"(?m)^  target loss 1e-09 not reached$")
        self.assertRegex(out, r"(?m)^  train loss [\d.]+; test loss [\d.]+$")
        self.assertEqual(self.run_well("pstrain", *RIDGE, "--quiet", ranks=2).out, "")
        self.assertRegex(self.run_well("pstrain", *RIDGE, "--progress", ranks=2).err,
                         r"^training, \d+ s: gradient 40 of 40, loss [\d.]+; 100 %\n$")

    def test_model_and_predictions(self):
        softmax = ["--data", "synthetic:softmax,rows=400,features=5,classes=3,seed=4"]
        model, text = self.work / "model.h5", self.work / "predictions.txt"
        metrics, again = self.work / "metrics.json", self.work / "again.json"
        self.run_well("pstrain", "softmax", *softmax, "--output", model, "--metrics", metrics, ranks=2)
        out = self.run_well("pstrain", "--predict", model, *softmax, "--output", text, "--metrics", again, ranks=2).out
        rows = [line.split() for line in text.read_text().splitlines()]
        self.assertEqual(len(rows), 80)  # the test part: a fifth as many again
        for row in rows:
            probabilities = list(map(float, row[1:]))
            self.assertEqual(len(probabilities), 3)
            self.assertAlmostEqual(sum(probabilities), 1, places=6)
            self.assertEqual(int(row[0]), probabilities.index(max(probabilities)))
        self.assertEqual(read_json(again)["accuracy"], read_json(metrics)["test_accuracy"])
        self.assertIn("accuracy", out)

    def test_a_test_file_of_fewer_rows_than_workers(self):
        rows, metrics = self.work / "two.svm", self.work / "metrics.json"
        rows.write_text("1 1:2\n0.5 4:1\n")
        self.run_well("pstrain", *RIDGE, "--workers", "5", "--test", rows, "--metrics", metrics, ranks=3)
        self.assertGreater(read_json(metrics)["test_loss"], 0)
        rows.write_text("# nothing\n")
        finished = run("pstrain", *RIDGE, "--test", rows, ranks=2)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn("two.svm: no rows", finished.err)

    def test_a_model_refuses_other_data(self):
        model = self.work / "model.h5"
        self.run_well("pstrain", *RIDGE, "--output", model)
        wide = self.work / "wide.svm"
        wide.write_text("1 1:2 9:1\n")
        finished = run("pstrain", "--predict", model, "--data", wide, "--output", self.work / "p.txt")
        self.assertEqual(finished.code, 0, str(finished))
        self.assertIn("wide.svm: 1 value is skipped, of features beyond the 4 that the model has", finished.err)
        text = self.work / "text.h5"
        text.write_text("not a model")
        finished = run("pstrain", "--predict", text, "--data", wide, "--output", self.work / "p.txt", ranks=2)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn("text.h5", finished.err)

    def test_divergence_is_an_error_that_keeps_the_metrics(self):
        metrics, model = self.work / "metrics.json", self.work / "model.h5"
        for options in [], ["--loss-sample", "0", "--progress"]:  # seen on the way, and by the final loss
            with self.subTest(options):
                finished = run("pstrain", *RIDGE, "--learning-rate", "50", "--metrics", metrics, "--output", model, *options,
                               ranks=2)
                self.assertEqual(finished.code, 1, str(finished))
                self.assertIn("pstrain: error: the training has diverged", finished.err)
                self.assertTrue(read_json(metrics)["diverged"])
                self.assertFalse(model.exists())
        self.assertRegex(finished.err, r"(?m)^training, \d+ s: gradient 40 of 40; 100 %$")

    def test_uneven_shares_count_by_their_rows(self):
        rows, metrics = self.work / "three.svm", self.work / "metrics.json"
        rows.write_text("0 1:0\n3 1:0\n0 1:0\n")
        for strategy, ranks in ("sync", 3), ("allreduce", 2):
            with self.subTest(strategy):
                self.run_well("pstrain", "ridge", "--data", rows, "--workers", "2", "--gradients", "200", "--batch", "2",
                              "--learning-rate", "0.5", "--strategy", strategy, "--metrics", metrics, ranks=ranks)
                self.assertAlmostEqual(read_json(metrics)["train_loss"], 1, places=12)

    def test_a_straggler_is_slow_by_its_factor(self):
        path = self.work / "metrics.json"
        self.run_well("pstrain", *RIDGE, "--straggler", "0:3", "--metrics", path, ranks=2)
        self.assertLess(read_json(path)["train_seconds"], 40 * 0.05, "a gradient of microseconds was stretched to 50 ms")

    def test_labels_that_a_model_does_not_know(self):
        train, other = self.work / "two.svm", self.work / "other.svm"
        train.write_text("1 1:1\n-1 1:-1\n")
        other.write_text("99 1:2\n99 1:-2\n")
        model, text, metrics = self.work / "model.h5", self.work / "p.txt", self.work / "metrics.json"
        for kind in "logistic", "softmax":
            with self.subTest(kind):
                self.run_well("pstrain", kind, "--data", train, "--output", model)
                out = self.run_well("pstrain", "--predict", model, "--data", other, "--output", text, "--metrics",
                                    metrics).out
                self.assertEqual([line.split()[0] for line in text.read_text().splitlines()], ["1", "-1"])
                self.assertNotRegex(out, "accuracy|loss")
                self.assertIsNone(read_json(metrics)["accuracy"])
                self.assertIsNone(read_json(metrics)["loss"])

    def test_a_table_with_names(self):
        """Trained on one table, applied to another with other columns in another order, and without labels."""
        train, houses = self.work / "train.csv", self.work / "houses.csv"
        train.write_text("size,price,rooms\n" + "".join(f"{s},{2 * s - r},{r}\n" for s in range(5) for r in range(4)))
        houses.write_text("rooms;town;size\n1;Rome;3\n2;\"Ulm; old\";4\n")
        model, text = self.work / "model.h5", self.work / "p.txt"
        finished = run("pstrain", "ridge", "--data", train, ranks=2)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn("train.csv:1: no column 'label' for the labels; there are 'size', 'price', 'rooms'", finished.err)
        self.run_well("pstrain", "ridge", "--data", train, "--label", "price", "--epochs", "3000", "--l2", "0", "--output", model,
                      ranks=2)
        self.run_well("pstrain", "--predict", model, "--data", houses, "--output", text)
        for predicted, price in zip(map(float, text.read_text().split()), (5, 6), strict=True):
            self.assertAlmostEqual(predicted, price, places=3)
        numbered = self.work / "houses.svm"  # without names: the columns in the model's order, size and rooms
        numbered.write_text("0 1:3 2:1\n")
        self.run_well("pstrain", "--predict", model, "--data", numbered, "--output", text)
        self.assertAlmostEqual(float(text.read_text()), 5, places=3)

    def test_target_loss(self):
        path = self.work / "metrics.json"
        self.run_well("pstrain", "ridge", "--data", "synthetic:ridge,rows=300,features=4,noise=0.1,seed=2", "--gradients",
                      "100000", "--target-loss", "0.1", "--loss-every", "1", "--metrics", path, ranks=3)
        metrics = read_json(path)
        self.assertLessEqual(metrics["target_reached"]["loss"], 0.1)
        self.assertLess(metrics["gradients"], 20000)


if __name__ == "__main__":
    main()
