"""A list of algorithms goes on after a kill, in the algorithm that it had reached."""

import shutil
import unittest

from superstep_cli import CliTest, main, read_json, run

GRAPH = ["--generate", "er:n=300,edges=900,weights=real", "--directed"]
# Several graphs, a result of edges, and only `hits` reaches superstep 45.
THEN = ["msf --output 1.txt", "bfs --source 1 --target 7 --parents --output 2.txt", "hits --iterations 30 --output 3.txt"]
LIST = ["pagerank", "--iterations", 5, "--output", "0.txt", *(f"--then={step}" for step in THEN), "--metrics", "m.json"]
SAVING = ["--checkpoint-dir", "saved", "--checkpoint-every", 20]
KILL = ["--inject", "rank=1,superstep=45"]
ULFM = ["sh", "-c", 'launcher=$1; shift; exec "$launcher" --with-ft ulfm "$@"', "sh"]


class Recovery(CliTest):
    def outcome(self, *words, **options):
        """The files that the job writes, which are removed; and what it prints."""
        ended = self.run_well("pregel", *words, cwd=self.work, **options)
        files = {path.name: path.read_bytes() for path in self.work.glob("*.txt")}
        self.remove_results()
        return files, ended.out + ended.err

    def remove_results(self):
        for path in self.work.glob("*.txt"):
            path.unlink()

    def kill(self, *words):
        self.assertNotEqual(run("pregel", *words, *SAVING, *KILL, ranks=3, cwd=self.work).code, 0)
        self.remove_results()

    def test_resume_on_other_ranks_without_the_input(self):
        wanted, _ = self.outcome(*LIST, *GRAPH)
        plain = read_json(self.work / "m.json")
        self.kill(*LIST, *GRAPH)
        for ranks, superstep in ((2, 40), (4, 60)):
            found, said = self.outcome(*LIST, *SAVING, "--resume", ranks=ranks)
            self.assertEqual((found, len(found), said.count("its result is restored")), (wanted, 4, 3))
            metrics = read_json(self.work / "m.json")
            self.assertEqual(metrics["resumed_from"], superstep)
            self.assertEqual(metrics["aggregates"], plain["aggregates"])
            self.assertEqual(metrics["then"][1]["path"], plain["then"][1]["path"])

    def test_names_a_shared_graph_logs_and_a_joined_table(self):
        (self.work / "edges").write_text("".join(f"v{v} v{(v * v + 1) % 90}\n" for v in range(90)))
        job = ["diameter", "--graph", "edges", "--ids", "string", "--undirected", "--joined", "all.txt"]
        job += ["--then", "pagerank --iterations 60", "--then", "bfs --source v1 --parents"]
        wanted, _ = self.outcome(*job)
        self.kill(*job, "--log-messages")
        found, said = self.outcome(*job, *SAVING, "--log-messages", "--resume", ranks=2)
        self.assertEqual(found, wanted)
        self.assertIn("confined recovery", said)
        self.assertEqual(len(list(self.work.glob("saved/**/graph-*"))), 1)

    def test_another_list_is_refused(self):
        self.kill(*LIST, *GRAPH)
        other = [str(word).replace("--source 1", "--source 2") for word in LIST]
        for words, reason in (
            (LIST, "holds checkpoints of an earlier job"),
            ([*LIST[:5], "--resume"], "--then was"),
            ([*other, "--resume"], "--source was"),
        ):
            self.assertIn(reason, self.run_well("pregel", *words, *GRAPH, *SAVING, code=2, cwd=self.work).err)

    def test_a_lost_graph_or_result_is_made_again(self):
        wanted, _ = self.outcome(*LIST, *GRAPH)
        self.kill(*LIST, *GRAPH)
        for name in ("then-1", "result-1"):
            shutil.rmtree(self.work / "saved" / name)
        found, said = self.outcome(*LIST, *GRAPH, *SAVING, "--resume", ranks=2)
        self.assertEqual((found, said.count("its result is restored")), (wanted, 2))

    def test_two_deaths_in_place(self):
        if run("pregel", "degree", *GRAPH, "--on-failure", "shrink", ranks=2, before=ULFM).code != 0:
            raise unittest.SkipTest("this MPI has no ULFM")
        wanted, _ = self.outcome(*LIST, *GRAPH)
        kills = [*KILL, "--inject", "rank=2,superstep=55"]
        for saving in (SAVING, ["--checkpoint-memory", *SAVING[2:]]):
            found, said = self.outcome(*LIST, *GRAPH, *saving, *kills, ranks=4, before=ULFM)
            self.assertEqual((found, said.count("its result is restored")), (wanted, 6))
            self.assertEqual([each["restored_from"] for each in read_json(self.work / "m.json")["recoveries"]], [40, 40])


if __name__ == "__main__":
    main()
