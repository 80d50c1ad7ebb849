"""--config FILE of pregel and pstrain, also under supervise."""

import os

from superstep_cli import BIN, LAUNCHER, PREFIX, REPOSITORY, CliTest, main, read_json

GRID = "grid:rows=4,cols=5"
JOB = f"algorithm = pagerank\ngenerate = {GRID}\niterations = 8\n"


class Config(CliTest):
    def start(self, program, text, *arguments, **options):
        (self.work / "job").write_bytes(text if isinstance(text, bytes) else text.encode())
        return self.run_well(program, *arguments, "--config", "job", cwd=self.work, **options)

    def assert_result(self, name, typed=f"pagerank --generate {GRID} --iterations 8"):
        """The file has what the command line `typed` gives."""
        expected = self.work / f"expected-{name}"
        self.run_well("pregel", *typed.split(), "--output", expected, cwd=self.work)
        self.assertEqual((self.work / name).read_text(), expected.read_text())

    def test_the_example_of_the_reference(self):
        page = (REPOSITORY / "docs/reference/commands.md").read_text(encoding="utf-8")
        (self.work / "edges.txt").write_text("1 2\n3 2\n4 5\n")
        self.start("pregel", page.split("```toml\n")[1].split("```")[0])
        self.assert_result("ranks.csv", "pagerank --graph edges.txt --undirected --iterations 20")
        self.assert_result("hops.csv", "bfs --graph edges.txt --undirected --source 1")

    def test_spellings(self):
        for text, name in (
            ("\ufeff" + JOB.replace("\n", "\r\n") + "output = a#1, b.txt # comment\r\n", "a#1, b.txt"),
            (JOB.replace("\n", "\r") + "\tdirected=False\routput='b\\ #é.txt'", "b\\ #é.txt"),
            (JOB + 'then = []\noutput = "c\\"\\\\.txt"# comment', 'c"\\.txt'),
        ):
            self.start("pregel", text)
            self.assert_result(name)

    def test_the_command_line_wins(self):
        text = "algorithm=wcc\ngraph=missing\ntolerance=.1\ndirected=yes\ndry-run=true\noutput=no\nthen=[bad]\n"
        typed = f"pagerank --generate {GRID} --iterations 8 --undirected --dry-run=false --output r.txt --then wcc"
        self.start("pregel", text, *typed.split())
        self.assert_result("r.txt")
        self.assertFalse((self.work / "no").exists())

    def test_the_file_wins_over_the_environment_and_is_recorded(self):
        self.start("pregel", JOB + "threads = 2\nmetrics = m.json", environment={"SLURM_CPUS_PER_TASK": "3"})
        metrics = read_json(self.work / "m.json")
        self.assertEqual(metrics["threads"], 2)
        self.assertIn(f" pagerank --generate={GRID} --iterations=8 ", metrics["stamp"]["command_line"])

    def test_only_rank_0_needs_the_file(self):
        (self.work / "elsewhere").mkdir()
        first = [*LAUNCHER, "1", *PREFIX, BIN / "pregel", "--config", "job"]
        second = [":", LAUNCHER[-1], "1", "env", "-C", "elsewhere"]
        self.start("pregel", JOB + f"output = {self.work}/r.txt", before=first + second)
        self.assert_result("r.txt")

    def test_errors_name_the_line(self):
        for line, reason in (
            ("max_supersteps = 3", "unknown key 'max_supersteps'; did you mean max-supersteps?"),
            ("damping = 0,5", "--damping: 0,5 is not a number from 0 to 1"),
            ("quiet = maybe", "quiet is true or false, not 'maybe'"),
            ("top = [1, 2]", "top takes one value, not a list"),
            ("iterations = 9", "iterations is set twice"),
            ("output = # none", "the value is empty"),
            ("output = 'a\nb'", "the quote ' is not closed"),
            ("output = 'a' b", "unexpected text"),
            ("output = “a”", "typographic quotes"),
            ('output = "a\\b"', 'only \\"'),
            ("then = [wcc,", "the list is not closed"),
            ("output =\u00a0a", "a no-break space"),
            ("top: 3", "expected `key = value`"),
            ("[pregel]", "sections are not supported"),
            ("config = job", "--config works only on the command line"),
        ):
            self.assertIn(f"pregel: error: job:4: {reason}", self.start("pregel", JOB + line, code=2).err)
        self.assertEqual(self.start("pregel", JOB.encode("utf-16"), code=2, ranks=2).err.count("UTF-16"), 1)

    def test_unreadable_files(self):
        os.mkfifo(self.work / "pipe")
        (self.work / "big").write_text("\n" * (2**20 + 1))
        for name, ranks, reason in ("none", 2, "No such file"), ("pipe", 1, "not a regular"), ("big", 1, "larger"):
            err = self.run_well("pstrain", f"--config={name}", cwd=self.work, ranks=ranks, code=2).err
            self.assertEqual(err.count(f"cannot read {name}: {reason}"), 1, err)

    def test_training_resumes_and_predicts(self):
        data = "synthetic:softmax,rows=64"
        text = f"model = mlp\nhidden = [4, 3]\ndata = {data}\nepochs = 2\ncheckpoint-dir = ck\ncheckpoint-every = 2\n"
        self.start("pstrain", text)
        self.assertIn("resum", self.start("pstrain", text, "--resume", "--gradients=8", "--output=a.h5").err)
        self.start("pstrain", "", "mlp", "--hidden=4,3", "--data", data, "--gradients=8", "--output=b.h5")
        for name in "ab":
            self.start("pstrain", f"predict = {name}.h5\ndata = {data}\noutput = {name}.txt")
        self.assertEqual((self.work / "a.txt").read_text(), (self.work / "b.txt").read_text())

    def test_the_noise_seed_stays_secret(self):
        text = "model=ridge\ndata=synthetic:ridge,rows=64\nfederated=true\nclip=1\nnoise-multiplier=1\nnoise-seed=77\n"
        self.start("pstrain", text, "--metrics=m.json")
        self.assertIn(" --noise-seed=SECRET ", read_json(self.work / "m.json")["stamp"]["command_line"])

    def test_supervise(self):
        command = ["--delay=0", "--", *LAUNCHER, "2", *PREFIX, BIN / "pregel"]
        text = JOB + "checkpoint-dir = ck\ncheckpoint-every = 2\nresume = false\non-failure = abort\noutput = r.txt\n"
        err = self.start("supervise", text, *command, "--inject=rank=1,superstep=7").err
        self.assertIn("succeeded after 1 restart", err)
        self.assertIn("resum", err)
        self.assert_result("r.txt")
        for line, reason in (
            ("inject = rank=0,superstep=1", "job:9: every restart would repeat this fault"),
            ("graph = -", "--graph -: standard input can be read once"),
            ("graph", "job:9: expected"),
        ):
            self.assertIn(f"supervise: error: {reason}", self.start("supervise", text + line, *command, code=2).err)

    def test_supervise_leaves_another_format_to_its_program(self):
        command = ["--", *LAUNCHER, "1", "echo", "--checkpoint-dir=ck"]
        self.assertIn("--checkpoint-dir=ck --config job", self.start("supervise", "rate: 1\n", *command).out)


if __name__ == "__main__":
    main()
