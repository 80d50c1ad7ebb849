"""Command lines of pstrain that make no sense: exit code 2, one line, no file."""

import itertools
import re

from superstep_cli import REPOSITORY, CliTest, main, run

RANKS = itertools.cycle((3, *[1] * 7))
DATA = ["--data", "synthetic:ridge,rows=50,features=3"]
REFUSED = (
    ([], "give --data"),
    ([*DATA], "give a model: ridge"),
    (["forest", *DATA], "unknown model 'forest': one of ridge, logistic"),
    (["rigde", *DATA], "unknown model 'rigde'; did you mean ridge?"),
    (["ridge", *DATA, "--strategy", "asinc"], "unknown strategy 'asinc'; did you mean async?"),
    (["ridge", "--data", "absent.svm"], "absent.svm"),
    (["ridge", "--data", "synthetic:cubes"], "cubes"),
    (["ridge", *DATA, "--strategy", "mostly"], "--strategy mostly: one of sync, async, ssp, local, easgd, gossip"),
    (["ridge", *DATA, "--servers", "0"], "--strategy sync needs a server"),
    (["ridge", *DATA, "--servers", "few"], "--servers few: a number of ranks, or all"),
    (["ridge", *DATA, "--servers", "3"], "--servers 3 leaves no rank for workers"),
    (["ridge", *DATA, "--strategy", "gossip", "--servers", "1"], "--strategy gossip has no servers"),
    (["ridge", *DATA, "--strategy", "allreduce", "--servers", "all"], "--strategy allreduce has no servers"),
    (["ridge", *DATA, "--workers", "0"], "--workers"),
    (["ridge", *DATA, "--workers", "51"], "50 rows for 51 workers"),
    (["ridge", *DATA, "--workers", "18446744073709551615"], "--workers 18446744073709551615: at most 1000000"),
    (["ridge", *DATA, "--staleness", "3"], "--staleness does not go with --strategy sync; it is for ssp"),  # the default
    (["ridge", *DATA, "--strategy", "async", "--topology", "ring"], "--topology does not go with --strategy async"),
    (["ridge", *DATA, "--strategy", "ssp", "--staleness", "-1"], "-1 is neither a whole number of at least 0 nor inf"),
    (["ridge", *DATA, "--momentum", "0.5"], "--momentum does not go with --optimizer sgd; it is for momentum"),
    (["ridge", *DATA, "--hidden", "8"], "--hidden does not go with ridge; it is for mlp"),
    (["ridge", *DATA, "--racy"], "--racy does not go with --strategy sync; it is for async, ssp"),
    (["ridge", *DATA, "--table", "sparse", "--strategy", "local"], "with --strategy local; it is for sync, async, ssp"),
    (["fm", *DATA, "--table", "dense"], "fm does not go with --table dense"),
    (["ridge", *DATA, "--l1", "1", "--optimizer", "adam"], "--l1 needs a sparse table, and --table sparse does not go"),
    (["ridge", *DATA, "--weight", "w"], "not a table, so it has no column 'w'"),
    (["ridge", *DATA, "--factors", "2"], "--factors does not go with ridge; it is for fm"),
    (["cnn", *DATA, "--table", "sparse", "--strategy", "ssp"], "it is for ridge, logistic, softmax"),
    (["ridge", *DATA, "--local-steps", "2"], "--local-steps does not go with --strategy sync"),
    (["ridge", *DATA, "--strategy", "easgd", "--rho", "100"], "--rho 100"),
    (["ridge", *DATA, "--strategy", "gossip", "--topology", "absent.txt"], "--topology absent.txt: neither ring"),
    (["ridge", *DATA, "--epochs", "1", "--gradients", "5"], "either --epochs or --gradients"),
    (["ridge", *DATA, "--batch", "0"], "--batch"),
    (["ridge", *DATA, "--learning-rate", "nan"], "--learning-rate"),
    (["ridge", *DATA, "--learning-rate", "-1"], "--learning-rate"),
    (["ridge", *DATA, "--optimizer", "newton"], "newton"),
    (["ridge", *DATA, "--optimizer", "momentum", "--momentum", "1"], "momentum"),
    (["ridge", *DATA, "--straggler", "3"], "--straggler 3: WORKER:FACTOR"),
    (["ridge", *DATA, "--straggler", "99:4"], "there is no worker 99"),
    (["ridge", "--data", "absent.svm", "--straggler", "99:2"], "there is no worker 99"),  # before a file is opened
    (["ridge", *DATA, "--straggler", "0:0.5"], "--straggler 0:0.5: the factor is a number from 1 to 1e+06"),
    (["ridge", *DATA, "--straggler", "0:1e300"], "--straggler 0:1e+300: the factor is a number from 1 to 1e+06"),
    (["ridge", *DATA, "--straggler", "0:nan"], "--straggler 0:nan: the factor is a number from 1 to 1e+06"),
    (["ridge", *DATA, "--straggler-mode", "compute"], "needs --straggler"),
    (["ridge", *DATA, "--label", "price"], "not a table, so it has no column 'price'"),
    (["mlp", "--data", "synthetic:softmax,rows=50,classes=3", "--hidden", ",".join(["1000000", "1000"] * 500)],
     " parameters needs "),  # terabytes
    (["ridge", *DATA, "--straggler-mode", "compute", "--straggler", "0:2.5"], "a whole number of times"),
    (["ridge", *DATA, "--target-loss", "1", "--loss-sample", "0"], "--target-loss needs a loss"),
    (["ridge", *DATA, "--classes", "3"], "--classes does not go with ridge"),
    (["ridge", *DATA, "--features", "2"], "3 features, the model has 2"),
    (["ridge", *DATA, "--pixel-max", "255"], "--pixel-max is for IDX files"),
    (["ridge", *DATA, "--checkpoint-seconds", "5"], "--checkpoint-seconds needs --checkpoint-dir"),
    (["ridge", *DATA, "--replicas", "3"], "--replicas 3: must be fewer than the servers"),
    (["ridge", *DATA, "--strategy", "gossip", "--replicas", "1"], "leave --replicas out"),
    (["ridge", *DATA, "--backup", "2"], "--backup 2: must be fewer than the workers"),
    (["ridge", *DATA, "--strategy", "async", "--backup", "1"], "it is for sync, local"),
    (["ridge", *DATA, "--workers", "3", "--coding", "repetition"], "3 workers do not form groups of 2"),
    (["ridge", *DATA, "--coding", "cyclic", "--compress", "sign"], "--compress does not go with --coding"),
    (["ridge", *DATA, "--tolerate", "1"], "--tolerate needs --coding"),
    (["ridge", *DATA, "--evict"], "--evict needs --timeout"),
    (["ridge", *DATA, "--compress", "zip"], "--compress zip: one of none, f16"),
    (["ridge", *DATA, "--compress", "topk:2"], "above 0 and at most 1"),
    (["ridge", *DATA, "--compress", "sign:2"], "sign takes no number"),
    (["ridge", *DATA, "--error-feedback", "off"], "needs --compress"),
    (["ridge", *DATA, "--verify", "norm", "--verify-every", "2"], "needs --verify recompute"),
    (["ridge", *DATA, "--strategy", "ssp", "--table", "sparse", "--verify", "all"], "--verify does not go with --table"),
    (["ridge", *DATA, "--checkpoint-memory"], "needs --checkpoint-every"),
    (["ridge", *DATA, "--elastic"], "--elastic needs --checkpoint-dir"),
    (["ridge", *DATA, "--inject", "rank=9,step=1"], "the job has ranks 0 to"),
    (["ridge", *DATA, "--inject", "rank=0"], "either step=S or where=recovery"),
    (["ridge", *DATA, "--inject", "bitflip,step=1"], "worker=W is missing"),
    (["ridge", *DATA, "--inject", "bitflip,worker=0,step=1,bit=64"], "4 elements and 64 bits"),
    (["ridge", *DATA, "--resume"], "--resume needs --checkpoint-dir"),
    (["ridge", *DATA, "--keep", "3"], "--keep needs --checkpoint-dir"),
    (["ridge", *DATA, "--output", "absent/m.h5"], "absent/m.h5"),
    (["ridge", *DATA, "--output", "same", "--metrics", "same"], "name the same file"),
    (["ridge", *DATA, "--metrics", ""], "the value is empty"),
    (["ridge", *DATA, "--output", "m.onnx.gz"], "only text is compressed"),
    (["cnn", *DATA], "targets are real numbers, not classes"),
    (["ridge", *DATA, "--predict", "m.h5", "--output", "p.txt"], "leave 'ridge' out"),
    ([*DATA, "--predict", "absent.h5", "--output", "p.txt"], "absent.h5"),
    ([*DATA, "--predict", "absent.h5"], "--predict needs --output"),
    ([*DATA, "--predict", "absent.h5", "--output", "p.txt", "--workers", "2"], "leave --workers out"),
    (["ridge", *DATA, "--frobnicate"], "--frobnicate"),
)


class OptionsTest(CliTest):

    def test_refusals(self):
        for arguments, reason in REFUSED:
            with self.subTest(arguments):
                finished = run("pstrain", *arguments, ranks=next(RANKS), cwd=self.work)
                self.assertEqual(finished.code, 2, str(finished))
                lines = [line for line in finished.err.splitlines() if "pstrain: " in line]
                self.assertEqual(len(lines), 1, str(finished))
                self.assertTrue(lines[0].startswith("pstrain: error: "), str(finished))
                self.assertIn(reason, lines[0])
                self.assertEqual(list(self.work.iterdir()), [])

    def test_disconnected_topology(self):
        (self.work / "two_pairs.txt").write_text("0 1\n2 3\n")
        finished = run("pstrain", "ridge", *DATA, "--strategy", "gossip", "--workers", "4", "--topology",
                       "two_pairs.txt", ranks=2, cwd=self.work)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn("two_pairs.txt is not connected: worker 2 cannot be reached from worker 0", finished.err)

    def test_help_explains_each_strategy_in_a_line(self):
        for ranks in 1, 2:
            out = self.run_well("pstrain", "--help", ranks=ranks).out
            self.assertEqual(out.count("Usage:"), 1)
            for name in "sync", "async", "ssp", "local", "easgd", "gossip", "allreduce", "ridge", "cnn":
                self.assertRegex(out, rf"(?m)^  {name} +\w.{{20,}}$")
        guide = (REPOSITORY / "docs/reference/strategies.md").read_text(encoding="utf-8")
        for name in re.findall(r"(?m)^  (\w+) ", out.split("\nStrategies:\n")[1]):
            self.assertIn(f"\n| `{name}` | ", guide)
        self.assertRegex(self.run_well("pstrain", "--version", ranks=2).out, r"\Apstrain \d+\.\d+\.\d+\n\Z")


if __name__ == "__main__":
    main()
