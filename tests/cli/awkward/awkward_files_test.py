"""Files as other people's tools write them, and the right answers: table in the README.md beside the files.

One launch a file and number of ranks: results of several algorithms come from one reading (--then).
"""

import re
import unittest

from superstep_cli import CliTest, main, read_csv, read_json, read_results, real_data, run

FILES = real_data() / "awkward" if real_data() else None
RANKS = (1, 2)


@unittest.skipUnless(FILES and FILES.is_dir(), "no awkward files here")
class AwkwardGraphs(CliTest):

    def components(self, name, *options):
        """Vertices, edges and the component of each vertex; the same on all numbers of ranks."""
        seen = []
        for ranks in RANKS:
            self.run_well("pregel", "wcc", "--graph", FILES / name, *options, "--output", self.work / "wcc.csv",
                          "--metrics", self.work / "metrics.json", ranks=ranks)
            metrics = read_json(self.work / "metrics.json")
            rows = {row["id"]: row["component"] for row in read_csv(self.work / "wcc.csv")}
            seen.append((metrics["vertices"], metrics["edges"], rows))
        self.assertEqual(seen[0], seen[1])
        return seen[0]

    def results(self, algorithm, name, *options):
        self.run_well("pregel", algorithm, "--graph", FILES / name, *options, "--output", self.work / "result.txt",
                      ranks=2)
        return read_results(self.work / "result.txt")

    def expect_refusal(self, pattern, *arguments, code=2):
        for ranks in RANKS:
            finished = run("pregel", *arguments, "--output", self.work / "none.txt", ranks=ranks, timeout=30)
            self.assertEqual(finished.code, code, str(finished))
            self.assertRegex(finished.err, pattern)
            self.assertFalse((self.work / "none.txt").exists())

    def test_skippable_frame_first(self):
        vertices, edges, component = self.components("skippable-frame-first.txt.zst")
        self.assertEqual((vertices, edges, len(set(component.values()))), (4, 4, 1))

    def test_no_header(self):
        vertices, edges, component = self.components("no-header.csv")
        self.assertEqual((vertices, edges), (6, 3))
        self.assertEqual(component, {"1": "1", "2": "1", "3": "3", "4": "3", "5": "5", "6": "5"})

    def test_blanks_as_separator(self):
        self.assertEqual(self.results("sssp", "blanks-as-separator.csv", "--weighted", "--source", 1),
                         {"0": "1", "1": "0", "2": "3.5"})

    def test_separator_in_quotes(self):
        self.assertEqual(self.results("bfs", "separator-in-quotes.csv", "--source", 1), {"1": "0", "2": "1", "3": "2"})

    def test_names_with_blanks(self):
        vertices, edges, component = self.components("names-with-blanks.csv", "--ids", "string")
        self.assertEqual((vertices, edges), (3, 3))
        self.assertEqual(set(component), {"Meyer, Ann", "Lee Ray", "Bo"})

    def test_comment_signs_in_names(self):
        vertices, edges, component = self.components("comment-signs-in-names.csv", "--ids", "string")
        self.assertEqual((vertices, edges, len(set(component.values()))), (4, 3, 1))
        self.assertEqual(set(component), {"#b", "%d", "a", "c"})

    def test_banner_in_lower_case(self):
        self.assertEqual(self.results("bfs", "banner-in-lower-case.txt", "--source", 1),
                         {"1": "0", "2": "1", "3": "2", "4": "3"})

    def test_blank_after_key(self):
        finished = self.run_well("pregel", "wcc", "--graph", FILES / "blank-after-key.e")
        self.assertIn("undirected", finished.out)

    def test_konect_bipartite(self):
        vertices, edges, component = self.components("konect-bipartite.txt")
        self.assertEqual((vertices, edges, len(set(component.values()))), (4, 3, 1))

    def test_sum_over_the_largest_double(self):
        self.expect_refusal(re.compile("largest double|too large", re.I), "sssp", "--graph",
                            FILES / "sum-over-the-largest-double.txt", "--weighted", "--source", 1, code=1)

    def test_cycle_with_a_tail(self):
        finished = self.run_well("pregel", "pagerank", "--graph", FILES / "cycle-with-a-tail.txt", "--damping", 1, code=3)
        self.assertIn("warning: with --damping 1", finished.err)


@unittest.skipUnless(FILES and FILES.is_dir(), "no awkward files here")
class AwkwardTrainingData(CliTest):

    def test_three_rows_on_two_workers(self):
        for strategy in (("sync", "--servers", "all"), ("allreduce",)):
            self.run_well("pstrain", "ridge", "--data", FILES / "three-rows.svm", "--strategy", *strategy, "--batch", 2,
                          "--learning-rate", 0.5, "--gradients", 200, "--metrics", self.work / "metrics.json", ranks=2)
            self.assertAlmostEqual(read_json(self.work / "metrics.json")["train_loss"], 1, places=9)

    def test_labels_that_the_model_does_not_know(self):
        model, classes = self.work / "model.h5", self.work / "classes.txt"
        self.run_well("pstrain", "logistic", "--data", FILES / "two-classes.svm", "--output", model)
        self.run_well("pstrain", "--data", FILES / "no-known-label.svm", "--predict", model, "--output", classes,
                      "--metrics", self.work / "metrics.json")
        metrics = read_json(self.work / "metrics.json")
        self.assertEqual((metrics["loss"], metrics["accuracy"]), (None, None))
        self.assertEqual([line.split()[0] for line in classes.read_text(encoding="utf-8").splitlines()], ["1", "-1"])


if __name__ == "__main__":
    main()
