"""The commands of the training pages in docs/reference, what these pages say of them, and what is refused."""

import os
import re
import subprocess

from superstep_cli import AT_ONCE, BIN, REPOSITORY, CliTest, has_sanitizer, main, read_json, real_data, run, session_directory

SMALL = "softmax --data synthetic:softmax,rows=64 --gradients 4"


class Modes(CliTest):

    def run_page(self, page, leave_out=()):
        """Runs the page's blocks of commands, but for those with one of these words; returns their metrics by file name."""
        text = (REPOSITORY / "docs/reference" / page).read_text(encoding="utf-8")
        (self.work / "results").mkdir(exist_ok=True)
        environment = {**os.environ, **AT_ONCE, "PATH": f"{BIN}:{os.environ['PATH']}",
                       "OMPI_MCA_orte_tmpdir_base": session_directory(), "SUPERSTEP_DIGITS": f"{real_data()}/digits"}
        for block in re.findall(r"^```bash\n(.*?)^```", text, re.DOTALL | re.MULTILINE):
            if any(word in block for word in leave_out):
                continue
            ended = subprocess.run(["bash", "-ec", f'source "$0"\n{block}', REPOSITORY / "scripts/lib/mpi_env.sh"],
                                   cwd=self.work, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                   check=False)
            self.assertEqual(ended.returncode, 0, block + ended.stdout + ended.stderr)
            print(ended.stdout)
        return {path.stem: read_json(path) for path in (self.work / "results").glob("*.json")}

    def check_spread_models(self, m):
        self.assertGreater(m["encoder"]["test_accuracy"], 0.95)
        self.run_well("pstrain", "--predict", "results/encoder.h5", "--data", "synthetic:sequences,rows=4000,length=8",
                      "--output", "p.txt", "--metrics", "p.json", cwd=self.work)
        self.assertEqual(read_json(self.work / "p.json")["accuracy"], m["encoder"]["test_accuracy"])
        for name in ("pipeline", "tensor"):
            self.assertEqual(len(m[name]["curve"]), 21)
            for point, expected in zip(m[name]["curve"], m["one_rank"]["curve"]):
                self.assertAlmostEqual(point["loss"], expected["loss"], delta=1e-11)
        pipeline = m["bubble"]["parallel"]
        self.assertEqual(pipeline["bubble_predicted"], 3 / 11)
        self.assertGreater(pipeline["bubble"], 0.8 * 3 / 11)
        self.assertLess(pipeline["bubble"], 1.2 * 3 / 11 if os.getloadavg()[0] < os.cpu_count() else 0.7)  # or ranks wait for cores
        self.assertEqual(m["resumed"]["resumed_from"], 8)
        self.assertEqual(m["resumed"]["parameters_crc32"], m["four_ranks"]["parameters_crc32"])

    def test_parallel_training(self):
        over_the_limit = ["--memory-limit 200M"] if has_sanitizer() else []
        self.run_page("training_data.md", ["--data a9a", *over_the_limit])  # a9a is a file of the reader
        self.run_page("gossip.md")
        m = self.run_page("parallel_training.md")
        self.check_spread_models(m)
        self.assertLessEqual(m["exponential"]["target_reached"]["gradients"], 1.3 * m["complete"]["target_reached"]["gradients"])
        self.assertEqual(m["exponential"]["messages"], m["exponential"]["gradients"])
        self.assertLess(m["pushsum"]["train_loss"], 1.01 * m["optimum"]["train_loss"])
        self.assertGreater(m["gossip"]["train_loss"], 1.2 * m["optimum"]["train_loss"])
        self.assertTrue(m["slow_adpsgd"]["target_reached"] and m["slow_gossip"]["target_reached"])
        if not over_the_limit:
            self.assertEqual((m["in_memory"]["streamed"], m["streamed"]["streamed"]), (False, True))
            self.assertEqual(m["streamed"]["parameters_crc32"], m["in_memory"]["parameters_crc32"])

    def test_federated(self):
        m = self.run_page("federated.md", ["digits"] * (real_data() is None))
        self.assertLess(m["private"]["federated"]["epsilon"], 1.9)
        self.assertGreater(m["private"]["test_accuracy"], 0.55)
        self.assertEqual(m["masked"]["federated"]["vanished"], 3 * m["masked"]["federated"]["rounds"])
        self.assertEqual(m["masked"]["parameters_crc32"], m["plain"]["parameters_crc32"])
        if real_data() is not None:
            self.assertGreaterEqual(m["fedavg"]["test_accuracy"], 0.90)

    def metrics_of(self, words, ranks=1):
        self.run_well("pstrain", *f"{words} --metrics m.json".split(), ranks=ranks, cwd=self.work)
        return read_json(self.work / "m.json")

    def test_noise_stays_secret(self):
        job = "softmax --data synthetic:softmax,rows=200 --workers 6 --federated --local-steps 5 --clip 1 --noise-multiplier 1"
        first = self.metrics_of(f"{job} --gradients 21 --checkpoint-dir saved --checkpoint-every 5")
        second = self.metrics_of(f"{job} --gradients 22 --checkpoint-dir saved --resume")
        self.assertEqual(first["parameters_crc32"], second["parameters_crc32"], "the same noise hides another sum")
        self.assertEqual({path.stat().st_mode & 0o077 for path in (self.work / "saved").rglob("*")}, {0})
        for seed in ("--noise-seed 987654", "--noise-seed=987654"):
            self.assertNotIn("987654", self.metrics_of(f"{job} --gradients 5 {seed} --output m.h5")["stamp"]["command_line"])
            self.assertNotIn(b"987654", (self.work / "m.h5").read_bytes())
        self.assertIn("no epsilon", run("pstrain", *job.split(), "--participation", "0.3", "--secure-aggregation", "--gradients", "5").err)

    def test_a_resumed_pipeline_keeps_its_micro_batches(self):
        job = "mlp --data synthetic:softmax,rows=101 --hidden 12,7,6 --gradients 9"
        whole = self.metrics_of(f"{job} --parallel pipeline=2 --checkpoint-dir saved --checkpoint-every 4", ranks=2)
        resumed = self.metrics_of(f"{job} --parallel pipeline=1 --checkpoint-dir saved --resume")
        self.assertEqual(resumed["parameters_crc32"], whole["parameters_crc32"])

    def test_push_sum_warns_of_small_masses(self):
        (self.work / "chain.txt").write_text("".join(f"{w} -> 0\n{w - 1} -> {w}\n" for w in range(1, 12)))
        ended = self.run_well("pstrain", *SMALL.split(), *"--workers 12 --strategy pushsum --topology chain.txt".split(), cwd=self.work)
        self.assertIn("steps of worker 11", ended.err)

    def test_memory_shrinks(self):
        def most(words, *kinds, ranks=1):
            self.run_well("pstrain", *f"{words} --gradients 1 --loss-sample 0 --metrics m.json".split(), ranks=ranks, cwd=self.work)
            return max(sum(rank[f"{kind}_bytes"] for kind in kinds)
                       for rank in read_json(self.work / "m.json")["parallel"]["memory_by_rank"])

        mlp = "mlp --data synthetic:images,rows=64,size=28 --optimizer adam"
        whole = most(f"{mlp} --zero 0", "gradient", "optimizer")
        self.assertLess(most(f"{mlp} --zero 2", "gradient", "optimizer", ranks=4), 0.35 * whole)
        encoder = "transformer --data synthetic:sequences,rows=64 --width 16 --layers 4 --micro-batches 8"
        gpipe = most(f"{encoder} --schedule gpipe", "activation")
        self.assertLess(most(f"{encoder} --schedule gpipe --recompute", "activation"), gpipe / 4)
        self.assertLess(most(f"{encoder} --schedule 1f1b", "activation"), gpipe / 6)

    def test_refusals(self):
        for words, reason in {"--parallel pipeline=2,pipeline=2": "each at most once",
                              "--parallel tensor=2": "has one layer",
                              "--parallel data=2 --workers 3": "leave --workers out",
                              "--zero 1 --strategy sync": "--zero does not go with --strategy sync",
                              "--recompute --compress sign": "--compress does not go with --parallel",
                              "--clip 1": "it is for federated",
                              "--federated --noise-multiplier 1": "needs --clip",
                              "--federated --proximal 1": "needs --method fedprox",
                              "--federated --workers 4 --drop-outs 4": "fewer than the 4",
                              "--heads 2": "it is for transformer"}.items():
            ended = self.run_well("pstrain", *SMALL.split(), *words.split(), code=2)
            self.assertIn(reason, ended.err)
            self.assertEqual(ended.err.count("\n"), 1, ended)


if __name__ == "__main__":
    main()
