"""Stored data that is newer, older, moved or unreadable."""

import shutil
import struct
import unittest
import zlib

from releases import HAS_PACKAGE, PACKAGE, interpreter, unpack
from superstep_cli import CliTest, main, read_json, run

GRAPH = "--generate chain:n=9"
SAVING = "--checkpoint-dir ck --checkpoint-every 1"
EDGES = "1 2\n2 3\n3 4\n"


class StoredTest(CliTest):

    def pregel(self, words, **options):
        return self.run_well("pregel", *words.split(), cwd=self.work, **options)

    def edit_indexes(self, pattern, old, new):
        """Replaces text of the metadata, and renews the checksum of the index."""
        indexes = list(self.work.glob(pattern + "/checkpoint.h5"))
        self.assertTrue(indexes)
        for index in indexes:
            head, body = index.read_bytes()[:512], index.read_bytes()[512:]
            edited = body.replace(old.encode(), new.encode())
            self.assertTrue(edited != body and len(edited) == len(body), f"{index} lacks {old}")
            index.write_bytes(head.replace(b"%08x" % zlib.crc32(body), b"%08x" % zlib.crc32(edited)) + edited)

    def files(self):
        return {path: path.is_file() and zlib.crc32(path.read_bytes()) for path in self.work.rglob("*")}

    def expect_untouched(self, words, reason, code=2, **options):
        before = self.files()
        self.assertRegex(self.pregel(words, code=code, **options).err, reason)
        self.assertEqual(self.files(), before)

    def resumed_from(self):
        return read_json(self.work / "m.json")["resumed_from"]


class Versions(StoredTest):

    def test_newer_checkpoints(self):
        for job, store, key, version, kind in (
                ("pagerank --iterations 2", "superstep", '"state_version":', 1, "state of pagerank"),
                ("wcc", "superstep", '"format_version":', 5, "job"),
                ("wcc", "graph", '"format_version":', 5, "job"),
                ("pagerank --iterations 2 --log-messages", "superstep", '"log":{"format_version":', 1, "message log"),
                ("bfs --source 0 --mode block", "superstep", '"layout":', 2, "snapshot")):
            with self.subTest(f"{kind} in {store}"):
                shutil.rmtree(self.work / "ck", ignore_errors=True)
                self.pregel(f"{job} {GRAPH} {SAVING}")
                self.edit_indexes(f"ck/{store}-*", f"{key}{version}", f"{key}9")
                (self.work / "ck/superstep-000000000099").mkdir()  # only its own release can call it incomplete
                self.expect_untouched(f"{job} {GRAPH} {SAVING} --resume", rf"ck/{store}-\d+/checkpoint.h5: the {kind} "
                                      f"has format version 9; this program reads versions up to {version}",
                                      ranks=2 if store == "graph" else 1)

    def test_a_new_job_keeps_a_newer_graph(self):
        self.pregel(f"wcc {GRAPH} {SAVING}")
        for state in list(self.work.glob("ck/superstep-*")):
            shutil.rmtree(state)
        self.edit_indexes("ck/graph-*", '"format_version":5', '"format_version":9')
        self.expect_untouched(f"wcc {GRAPH} {SAVING}", "the job has format version 9")

    def test_newer_prepared_graph(self):
        self.pregel(f"wcc {GRAPH} --save-graph g")
        self.edit_indexes("g/*", '"layout":2', '"layout":9')
        for words in "--graph g", f"{GRAPH} --save-graph g":
            self.expect_untouched(f"wcc {words}", "g/.*: the prepared graph has format version 9")

    def test_newer_journal(self):
        (self.work / "in").mkdir()
        (self.work / "in/a").write_text("- 1 2\n")
        job = f"wcc {GRAPH} {SAVING} --watch in --batches 1"
        self.pregel(job)
        version = self.work / "ck/batches/.format_version"
        self.assertEqual(version.read_text(), "1\n")
        version.write_text("9\n")
        self.expect_untouched(f"{job} --resume", "ck/batches: the journal has format version 9")

    def test_newer_result(self):
        self.pregel(f"wcc {GRAPH} --output r.h5")
        image = bytearray((self.work / "r.h5").read_bytes())
        # An attribute message of version 1: three lengths, then name, type and shape, each padded to eight bytes.
        name = image.index(b"format_version\0")
        if image[name - 8] != 1:
            self.skipTest("this HDF5 writes object headers with checksums")
        value = name + sum((length + 7) // 8 * 8 for length in struct.unpack_from("<3H", image, name - 6))
        self.assertEqual(image[value], 1)
        image[value] = 9
        (self.work / "r.h5").write_bytes(image)
        (self.work / "d").write_text("- 1 2\n")
        self.expect_untouched(f"wcc {GRAPH} --delta d --from r.h5", "r.h5: the result has format version 9")

    def test_an_older_state_is_computed_again_once(self):
        job = f"bfs --source 0 {SAVING} --log-messages --metrics m.json"
        self.pregel(f"{job} {GRAPH} --output wanted.txt")
        self.edit_indexes("ck/superstep-*", '"state_version":2', '"state_version":0')
        self.expect_untouched(f"bfs --source 1 {SAVING} --resume", "--source was 0, now it is 1")
        for again in True, False:
            finished = self.pregel(f"{job} --resume --output r.txt", ranks=2)
            self.assertEqual(("computes again" in finished.err, self.resumed_from() is None), (again, again))
            self.assertEqual((self.work / "r.txt").read_text(), (self.work / "wanted.txt").read_text())

    def test_a_state_whose_ties_were_decided_by_rounding_begins_again(self):
        (self.work / "real").write_text("1 2 0.1\n2 3 0.2\n")
        (self.work / "whole").write_text("1 2 1\n2 3 2\n")
        for job, version, earlier, again in (("bc --weighted --graph real", 5, 3, True), ("bc --graph real", 5, 3, False),
                                             ("edge-bc --weighted --graph real", 2, 1, True),
                                             ("bc --weighted --graph whole", 5, 3, False),
                                             ("biconnected --graph real", 2, 1, False)):
            with self.subTest(job):
                shutil.rmtree(self.work / "ck", ignore_errors=True)
                self.pregel(f"{job} {SAVING}")
                self.edit_indexes("ck/superstep-*", f'"state_version":{version}', f'"state_version":{earlier}')
                finished = self.pregel(f"{job} {SAVING} --resume --metrics m.json")
                self.assertEqual(("earlier version" in finished.err, self.resumed_from() is None), (again, again))

    def test_a_graph_with_merged_edges_is_read_again(self):
        (self.work / "g").write_text("1 2\n1 2\n2 3\n")
        job = "biconnected --undirected --graph g --multi-edges"
        self.pregel(f"{job} keep --output wanted.txt")
        self.pregel(f"{job} drop {SAVING} --output merged.txt")
        self.assertNotEqual((self.work / "merged.txt").read_text(), (self.work / "wanted.txt").read_text())
        self.edit_indexes("ck/graph-*", '"--multi-edges":"drop"', '"--multi-edges":"keep"')
        self.edit_indexes("ck/superstep-*", '"state_version":2', '"state_version":1')
        shutil.copytree(self.work / "ck", self.work / "alone")
        self.assertIn("name the input", self.pregel("biconnected --checkpoint-dir alone --resume").err)
        for words in f"{job} keep", "biconnected":
            self.pregel(f"{words} {SAVING} --resume --output r.txt", ranks=2)
            self.assertEqual((self.work / "r.txt").read_text(), (self.work / "wanted.txt").read_text())

    def test_changed_values_count_without_a_checksum(self):
        unpack("0.1.0", self.work)
        values = self.work / "graphs/values.txt"
        values.write_text("1 5\n2 7\n")
        for job in "aggregate", "gcn --layers 2 --width 1":
            with self.subTest(job):
                job += " --values graphs/values.txt"
                if job.startswith("aggregate"):
                    (self.work / "checkpoints/resume-aggregate").rename(self.work / "ck")
                else:
                    self.pregel(f"{job} --generate er:n=60,edges=130 {SAVING}")
                    self.edit_indexes("ck/*", '"format_version":5', '"format_version":1')
                    values.write_text("1 6\n3 8\n")
                self.pregel(f"{job} --generate er:n=60,edges=130 --output wanted.txt")
                self.pregel(f"{job} {SAVING} --resume --output r.txt", ranks=2)
                self.assertEqual((self.work / "r.txt").read_text(), (self.work / "wanted.txt").read_text())
                shutil.rmtree(self.work / "ck")

    def test_walks_that_ignored_the_weights_begin_again(self):
        for graph, again in ("kron:scale=6", False), ("kron:scale=6,weights=int", True):
            with self.subTest(graph):
                shutil.rmtree(self.work / "ck", ignore_errors=True)
                job = f"random-walk --generate {graph} {SAVING}"
                self.pregel(f"{job} --output wanted.txt")
                self.edit_indexes("ck/superstep-*", '"state_version":2', '"state_version":1')
                finished = self.pregel(f"{job} --resume --metrics m.json --output r.txt")
                self.assertEqual(("computes again" in finished.err, self.resumed_from() is None), (again, again))
                self.assertEqual((self.work / "r.txt").read_text(), (self.work / "wanted.txt").read_text())

    def test_earlier_weights_count_for_pagerank_only_on_request(self):
        (self.work / "g").write_text("1 2 1\n2 3 1\n1 3 10\n")
        self.pregel("wcc --graph g --weighted --save-graph p")
        self.edit_indexes("p/*", '"weights":', '"unknown":')
        for job in "pagerank", "pagerank --weighted", "degree", "sssp --source 1":
            for graph in "g", "p":
                self.pregel(f"{job} --graph {graph} --output {graph}.txt")
            self.assertEqual((self.work / "p.txt").read_text(), (self.work / "g.txt").read_text(), job)

    def test_a_converted_state_is_saved_as_current(self):
        unpack("0.1.0", self.work)
        job = "pagerank --iterations 8 --checkpoint-dir checkpoints/resume-pagerank --checkpoint-every 3 --resume"
        for name, superstep in ("a", 4), ("b", 6):
            self.pregel(f"{job} --metrics m.json --output {name}")
            self.assertEqual(self.resumed_from(), superstep)
        self.assertEqual((self.work / "a").read_text(), (self.work / "b").read_text())


class Moved(StoredTest):

    def setUp(self):
        super().setUp()
        (self.work / "a").mkdir()
        for name, text in {"g": EDGES, "g.e": EDGES, "v": "1\n2\n3\n4\n", "x": "1 5\n", "d": "- 1 2\n"}.items():
            (self.work / "a" / name).write_text(text)

    def move(self):
        shutil.copytree(self.work / "a", self.work / "b", copy_function=shutil.copyfile)  # with new times
        shutil.rmtree(self.work / "a")

    def test_content_decides(self):
        self.pregel("wcc --graph a/g --save-graph a/p")
        jobs = ["aggregate --graph @/g.e --vertices @/v --values @/x", "wcc --graph @/g --delta @/d", "degree --graph @/p"]
        jobs = [f"{job} --checkpoint-dir @/ck{n} --checkpoint-every 1 --metrics m.json" for n, job in enumerate(jobs)]
        for job in jobs:
            self.pregel(job.replace("@", "a") + f" --output {job.split()[0]}")
        self.move()
        jobs = [job.replace("@", "b") + " --resume --output r" for job in jobs]
        for job in jobs:
            self.pregel(job)
            self.assertEqual(self.resumed_from(), 1)
            self.assertEqual((self.work / "r").read_text(), (self.work / job.split()[0]).read_text())
        for job, name, option in (0, "g.e", "graph"), (0, "v", "vertices"), (0, "x", "values"), (1, "d", "delta"):
            file = self.work / "b" / name
            text = file.read_text()
            file.write_text(text.replace("1", "3"))
            self.expect_untouched(jobs[job], f"the content of --{option} was")
            file.write_text(text)
        self.expect_untouched(jobs[0].replace("--values b/x", ""), "--values was a/x, now it is not given")

    def test_without_checksums_the_fingerprint_decides(self):
        """Jobs of version 1 recorded paths alone."""
        self.pregel(f"degree --graph a/g {SAVING}")
        self.edit_indexes("ck/*", '"format_version":5', '"format_version":1')
        (self.work / "a/g").write_text(EDGES + "1 4\n")
        self.expect_untouched(f"degree --graph a/g {SAVING} --resume", "its job ran on another graph")
        (self.work / "a/g").write_text(EDGES)
        self.move()
        job = f"degree --graph b/g {SAVING} --resume --metrics m.json"
        self.pregel(job, ranks=2)
        self.assertEqual(self.resumed_from(), 1)
        (self.work / "b/g").write_text(EDGES + "1 4\n")
        self.expect_untouched(job, "its job ran on another graph")

    @unittest.skipUnless(HAS_PACKAGE, "this build has no Python package")
    def test_python(self):
        program = ("import superstep; print(superstep.Graph.read('@/g').pagerank(iterations=3, checkpoint_dir='@/ck', "
                   "checkpoint_every=2, resume=True).report['resumed_from'])")

        def run_in(name):
            return run(interpreter(), "-c", program.replace("@", name), cwd=self.work,
                       environment={"PYTHONPATH": str(PACKAGE)})

        self.assertEqual(run_in("a").out, "None\n")
        self.move()
        self.assertEqual(run_in("b").out, "4\n")  # its stored result, after the last superstep
        (self.work / "b/ck/completed").unlink()
        self.assertEqual(run_in("b").out, "2\n")
        (self.work / "b/g").write_text(EDGES + "1 4\n")
        self.assertIn("its job ran on another graph", run_in("b").err)


class Unreadable(StoredTest):
    """A symbolic link to itself is neither absent nor readable, even for root."""

    def spoil(self, pattern):
        path = min(self.work.glob(pattern))
        path.unlink()
        path.symlink_to(path.name)
        return path.name + ": Too many levels of symbolic links"

    def test_stored_graph(self):
        self.pregel(f"wcc {GRAPH} {SAVING}")
        self.expect_untouched(f"wcc {GRAPH} {SAVING} --resume", self.spoil("ck/graph-*/part-*"), code=1, ranks=2)

    def test_prepared_graph(self):
        self.pregel(f"wcc {GRAPH} --save-graph g")
        self.expect_untouched(f"wcc {GRAPH} --save-graph g", self.spoil("g/*/checkpoint.h5"), code=1)

    def test_message_log(self):
        unpack("0.2.0", self.work)
        directory = "checkpoints/resume-message-logs"
        self.expect_untouched(f"pagerank --iterations 10 --log-messages --checkpoint-dir {directory} --resume",
                              self.spoil(f"{directory}/log-*/sent-2"), code=1, ranks=2)

    def test_a_batch_is_not_passed_over(self):
        (self.work / "in").mkdir()
        for name in "ab":
            (self.work / "in" / name).write_text("- 1 2\n")
        reason = self.spoil("in/a")
        self.assertIn(reason, self.pregel(f"wcc {GRAPH} {SAVING} --watch in --batches 1", code=1).err)


if __name__ == "__main__":
    main()
