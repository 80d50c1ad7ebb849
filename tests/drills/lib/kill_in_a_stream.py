"""The drill of kill_in_a_stream.sh."""

import signal

import drill
import processes
from jobs import Failed


class StreamDrill(drill.Drill):

    def watching(self, work, *more):
        o = self.options
        (work / "in").mkdir(exist_ok=True)
        return [drill.programs() / "pregel", *o.algorithm.split(), *self.graph_words(), "--watch", work / "in", "--batches", o.batches,
                "--output", work / "r.txt", "--checkpoint-dir", work / "ck", "--checkpoint-every", o.checkpoint_every, *more]

    def batches(self):
        """Each deletes edges that earlier ones have inserted: so one that is lost or doubled is soon refused."""
        edges = []
        for _ in range(self.options.batches):
            gone = [edges.pop(self.random.randrange(len(edges))) for _ in range(len(edges) // 4)]
            new = [(self.random.randrange(5000), self.random.randrange(300)) for _ in range(100)]
            edges += new
            yield "".join(f"{sign} {u} {v}\n" for sign, some in (("-", gone), ("+", new)) for u, v in some)

    def undisturbed(self):
        work = self.work("undisturbed")
        words = self.watching(work, *["--recompute"] * (self.options.algorithm != "pagerank"))
        for number, text in enumerate(self.batches(), 1):
            (work / f"in/{number:06}").write_text(text)
        self.expect_success(self.start(self.mpirun(words, ranks=2), work))
        return work

    def launch(self, work):
        words = self.watching(work, "--resume")
        if self.options.recovery == "in-place":
            return self.start(self.mpirun(words), work)
        return self.start(self.supervised(words, "--replace", "--max-restarts", 1000, "--max-repeats", 0, delay=0), work)

    def stream(self, wanted):
        o, work = self.options, self.work("disturbed")
        job, written = self.launch(work), {}
        blows = self.random.sample(range(3, o.batches - 1, 2), o.times)  # the batch between two shows that the job goes on
        for number in range(1, o.batches + 1):
            batch, result = work / f"in/{number:06}", work / f"r-{number:06}.txt"
            ranks = list(job.ranks().values()) if number in blows else []
            (wanted / "in" / batch.name).rename(batch)
            if ranks:
                self.wait_seconds(job, self.random.uniform(0, 0.02), "the blow")
                processes.kill(ranks.pop(self.random.randrange(len(ranks))), signal.SIGKILL)
            job.until(result.exists, f"the result of batch {number}")
            batch.unlink()
            written[result] = result.stat().st_mtime_ns
            if len(ranks) == 1 and o.recovery == "in-place":
                processes.kill(ranks[0], signal.SIGTERM)
                job.wait()
                job = self.launch(work)
        self.expect_success(job)
        for result, moment in written.items():
            if result.stat().st_mtime_ns != moment or result.read_bytes() != (wanted / result.name).read_bytes():
                raise Failed(f"{result.name} was written twice, or differs\n{job.tail()}")
        return [o.algorithm, len(written), len(blows)]


def main():
    parser = drill.parser(algorithm="kcore", graph="kron:scale=12", times=20, checkpoint_every=7)
    parser.add_argument("--batches", type=int, default=200)
    options = drill.parse(parser)
    if options.batches < 2 * options.times + 3:
        parser.error("--batches needs twice --times, and 3 more")
    with StreamDrill("stream", options, ["algorithm", "batches", "kills"]) as d:
        d.once("stream", d.stream, d.undisturbed())
        return d.finish()


if __name__ == "__main__":
    drill.run(main)
