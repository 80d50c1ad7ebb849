"""Studies on simulated clusters. They need SimGrid (libsimgrid-dev) and the preset `simulated`."""

import contextlib
import math
import os
import pathlib
import random
import shutil
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from runner.benchmark import ROUNDS, Benchmark, Option, UsageError
from runner.launch import metrics_of, on_ranks, program, run, shell, virtual_hosts
from runner.rounds import medians
from runner.tables import print_head, print_row, size_text
from scaling.jobs import REPOSITORY, numbers

SIMULATE = REPOSITORY / "scripts/simulate.sh"
KIB, MIB = 1 << 10, 1 << 20
LINK = 1.25e9  # bytes a second, unless a study names a rate
GRAPH_JOBS = ["pagerank --iterations 5", "bfs --source {hub}", "wcc"]
GRAPH_HEADINGS = ["PageRank, 5 rounds (ms)", "BFS (ms)", "components (ms)"]


def simulated(hosts, *settings):
    """The words before a program's name."""
    return [SIMULATE, "--hosts", hosts, *settings]


def job_after(options, start, name, *words):
    """The metrics of a program that runs after the words `start`, of a simulation or of a launcher."""
    path = name if start[:1] == [SIMULATE] else program(options, name)
    return metrics_of(options, [*start, path, *words, "--quiet"], option="--json" if name == "ringbench" else "--metrics")


def all_reduces(options, start, algorithms, size, rounds=1, words=()):
    """Seconds by algorithm."""
    found = job_after(options, start, "ringbench", "--algorithms", ",".join(algorithms), "--min", size, "--max", size,
                      "--iterations", rounds, "--warmup", 0, *words)
    return {row["algorithm"]: row["seconds_median"] for row in found["results"]}


def hub_of(options, graph):
    """The vertex with most edges: many others of a Kronecker graph have none."""
    if graph not in options.hubs:
        job_after(options, [], "pregel", "degree", "--generate", graph, "--output", "degrees.txt")
        rows = (line.split() for line in pathlib.Path("degrees.txt").read_text(encoding="ascii").splitlines())
        options.hubs[graph] = max(rows, key=lambda row: int(row[1]))[0]
    return options.hubs[graph]


def graph_jobs(options, start, graph, *words):
    """The metrics of GRAPH_JOBS on one loaded graph, and the bytes of their results."""
    hub = hub_of(options, graph)
    first, *others = (f"{job.format(hub=hub)} --output {number}.txt" for number, job in enumerate(GRAPH_JOBS))
    found = job_after(options, start, "pregel", *first.split(), "--generate", graph, *words,
                      *(word for job in others for word in ("--then", job)))
    return [found, *found["then"]], [pathlib.Path(f"{number}.txt").read_bytes() for number in range(len(GRAPH_JOBS))]


def milliseconds(seconds):
    return f"{seconds * 1e3:.3g}" if seconds < 1 else f"{seconds * 1e3:.0f}"


def all_reduces_in_small(options, hosts, algorithms, size):
    """Seconds for a vector that is too long to simulate: those of 1 MiB, uncut, on links that are as much slower."""
    shrink = size // MIB
    start = simulated(hosts, "--rate", f"{LINK * 8e-6 / shrink}mbit", "--free-computing")
    return all_reduces(options, start, algorithms, MIB, words=["--segment", MIB, "--channels", 1])


def messages_of(algorithm, ranks, size):
    """About how many one call has: what a simulation costs. 0 for the algorithms that are always simulated."""
    segments = max(1, size // (16 * KIB))
    if algorithm == "all_to_all":  # all at once, which costs the simulator much more
        return 8 * ranks * max(ranks, segments)
    return 2 * ranks * max(ranks, segments) if algorithm == "chunked_ring" else 0


def least_seconds(hosts, ranks, size):
    """Of chunked_ring and all_to_all: a rank sends a message to each chunk twice, and the bytes pass a host's link."""
    return max(2 * (min(ranks, size // 4) - 1) * 1e-6, 2 * (hosts - 1) / hosts * size / LINK)


def choices_of_automatic(options, start):
    """The sizes of the study, each with the algorithm that `automatic` takes."""
    printed = run(options, [*start, "ringbench", "--dry-run", "--min", "1K", "--max", "256M", "--factor", 4]).stdout
    return [(int(size), algorithm) for size, algorithm in map(str.split, printed.splitlines())]


def allreduce(options):
    flat = options.ranks_per_host == 1
    names = ["naive_ring", "reduce_broadcast", "all_to_all", "all_to_all_2d", "recursive_doubling", "halving_doubling",
             "binomial_trees", "chunked_ring", *["hierarchical"] * (not flat)]
    print_head("hosts", "bytes", *names, "automatic takes", "its time / best")
    for hosts in options.hosts or (4, 16, 24, 64, 256, 1024):
        ranks = hosts * options.ranks_per_host
        start = simulated(hosts, "--ranks-per-host", options.ranks_per_host, "--free-computing")
        for size, chosen in choices_of_automatic(options, start):
            fits = ranks * size <= options.bytes
            if not fits and not flat:  # ranks of a host would be too fast beside the slower links
                break
            true_size = fits or size <= MIB
            affordable = [name for name in names
                          if name == chosen or messages_of(name, ranks, size if true_size else 0) <= options.messages]
            seconds = all_reduces(options, start, affordable, size) if true_size else all_reduces_in_small(options, hosts, affordable, size)
            bound = least_seconds(hosts, ranks, size)
            print_row(hosts, size_text(size) + "*" * (not true_size),
                      *(milliseconds(seconds[name]) if name in seconds else f"> {milliseconds(bound)}" for name in names),
                      chosen, f"{seconds[chosen] / min(seconds.get(name, bound) for name in names):.2f}")


def graphs(options):
    failed = False
    print_head("scaling", "hosts", "scale", *GRAPH_HEADINGS, "bits of one real rank")
    for scaling in ("strong", "weak"):
        for hosts in options.hosts or (8, 32, 256):
            scale = 16 if scaling == "strong" else 12 + round(math.log2(hosts))
            if scaling == "weak" and scale > options.largest_scale:
                break
            found, results = graph_jobs(options, simulated(hosts), f"kron:scale={scale}")
            same = results == graph_jobs(options, [], f"kron:scale={scale}")[1]
            print_row(scaling, hosts, scale, *(milliseconds(job["run_seconds"]) for job in found), "yes" if same else "NO")
            failed |= not same
    return int(failed)


def training(options):
    """The time to a target loss, because a run of a fixed length waits for its slowest worker under every strategy.

    The learning rates are matched: async and ssp apply each gradient in full, where the others apply the mean of a round.
    """
    rate_of_mean = 0.5
    job = ["logistic", "--data", "synthetic:logistic,rows=16384,features=32", "--batch", 8, "--gradients", 100,
           "--target-loss", 0.48, "--loss-every", 1]
    print_head("workers", "strategy", "learning rate", "slowest worker / median", "gradients to the target", "time (ms)", "test loss")
    for workers in options.hosts or (64, 128, 256, 512):
        draw = random.Random(1)
        factors = [draw.paretovariate(2) for _ in range(workers)]
        slow = [word for worker, factor in enumerate(factors) for word in ("--straggler", f"{worker}:{factor:.3f}")]
        for strategy in ("sync", f"sync --backup {workers // 16}", "ssp --staleness 3", "async", "gossip"):
            hosts = workers + (strategy != "gossip")  # a server
            rate = rate_of_mean / workers if strategy.startswith(("ssp", "async")) else rate_of_mean
            found = job_after(options, simulated(hosts, "--free-computing"), "pstrain", *job, "--strategy", *strategy.split(),
                              "--learning-rate", rate, "--gradient-seconds", 0.001, *slow)
            reached = found["target_reached"]
            print_row(workers, f"`{strategy}`", f"{rate:.2g}", f"{max(factors) / statistics.median(factors):.1f}",
                      *((reached["gradients"], milliseconds(reached["seconds"])) if reached else ("not reached", "-")),
                      f"{found['test_loss']:.3f}")


def bits_of_training(options):
    job = ["softmax", "--data", "synthetic:softmax,classes=4,rows=4096,features=16", "--strategy", "sync", "--workers", 64,
           "--gradients", 5, "--loss-sample", 0, "--output", "model.h5"]
    predictions = []
    for start in (simulated(65), on_ranks(options, 2)):
        job_after(options, start, "pstrain", *job)
        run(options, [program(options, "pstrain"), "--predict", "model.h5", "--data", job[2], "--output", "predicted.txt"])
        predictions.append(pathlib.Path("predicted.txt").read_bytes())  # probabilities with all their digits
    failed = predictions[0] != predictions[1]
    print(f"64 simulated workers give the bits of 2 real ranks: {'NO' if failed else 'yes'}")
    return int(failed)


@contextlib.contextmanager
def plain_virtual_hosts(rate, hosts, burst):
    """Virtual hosts without two effects that the simulator lacks: a link saves up little in a pause, and Open MPI sends long
    messages without a handshake, whose answer would wait in the link's queue."""
    with virtual_hosts(rate, hosts, burst) as launcher:
        yield [*launcher, "--mca", "btl_tcp_eager_limit", 4 * MIB, "--mca", "btl_tcp_max_send_size", 4 * MIB]


def ping_pong(options, launcher, hosts, size, rounds=200):
    """Seconds in which pairs of hosts exchange a message, all pairs at once: a step of recursive doubling."""
    return all_reduces(options, [*launcher, "--hosts", hosts], ["recursive_doubling"], size, rounds)["recursive_doubling"] / math.log2(hosts)


def simulation_of(options, launcher, hosts, rate, unlimited):
    """The words that start a simulation of these virtual hosts, which share this machine's cores. `rate`: bytes a second.
    `unlimited` launches on two hosts whose links take no time: what remains is the processor's."""
    short, long = (ping_pong(options, unlimited, 2, size) for size in (8, 128 * KIB))
    cores = min(hosts, len(os.sched_getaffinity(0)))
    per_message, per_byte = (cost * hosts / cores for cost in (short, max(0, long - short) / (128 * KIB)))
    latency = max(1e-6, ping_pong(options, launcher, hosts, 8) - per_message)  # mostly the wait for a core
    print(f"{hosts} hosts: {rate * 8e-6:.0f} Mbit/s, latency {latency * 1e6:.0f} us, "
          f"{per_message * 1e6:.0f} us a message and {per_byte * 1e9:.2f} ns a byte", file=sys.stderr)
    return simulated(hosts, "--rate", f"{rate * 8e-6:.1f}mbit", "--latency", f"{latency * 1e6:.1f}us", "--shared-cores", cores,
                     *(f"--cfg=smpi/{end}:0:{per_message / 2}:{per_byte / 2}" for end in ("os", "ois", "or")))


def validation(options):
    plain = ["--compress-exchange", "off", "--overlap-exchange", "off", "--undirected"]
    sizes = options.hosts or (2, 4, 8)
    if min(sizes) < 2:
        sys.exit("simulated.py: error: validation needs 2 hosts or more")

    def seconds_of(start):
        works = {"all-reduce, 4 MiB": all_reduces(options, start, ["chunked_ring"], 4 * MIB, 3)["chunked_ring"]}
        found, _ = graph_jobs(options, start, options.graph, *plain, "--repeat", 3)
        return works | {job["algorithm"]: job["run_seconds"] for job in found}

    print_head("links", "hosts", "work", "simulated (ms)", "virtual hosts (ms)", "error")
    for megabits in options.rates:
        links, burst = f"{megabits}mbit", max(16, megabits * 16 // 200)  # KiB: what a link carries in 0.65 ms
        with plain_virtual_hosts(links, max(sizes), burst) as launcher, plain_virtual_hosts("100gbit", 2, burst) as unlimited:
            rate = 4 * MIB / ping_pong(options, launcher, 2, 4 * MIB, 5)
            for hosts in sizes:
                # The machine's speed varies, so each round measures the processor's costs anew, before its jobs.
                simulation, measured = medians(options.rounds, [
                    lambda: seconds_of(simulation_of(options, launcher, hosts, rate, unlimited)),
                    lambda: seconds_of([*launcher, "--hosts", hosts])])
                for work, predicted, real in zip(measured, simulation.values(), measured.values()):
                    print_row(links, hosts, work, milliseconds(predicted), milliseconds(real), f"{predicted / real - 1:+.0%}")


def build(options):
    if options.builds:
        if not shutil.which("smpirun"):
            raise UsageError("SimGrid is not installed (Debian: libsimgrid-dev)")
        shell("build_preset", "simulated")
        shell("build_preset", options.preset, "pregel", "pstrain", "ringbench")


BENCHMARK = Benchmark(__doc__, {
    allreduce: "every algorithm on many hosts and sizes; --ranks-per-host 4 for the node-aware one",
    graphs: "PageRank, BFS and components: strong and weak scaling, compared bit by bit with one real rank",
    training: "strategies with workers whose speeds have a long tail, at matched learning rates",
    bits_of_training: "64 simulated workers against the same on 2 real ranks",
    validation: "simulated against virtual hosts; needs root",
}, "", [
    Option("--hosts", None, "instead of the study's own: 4,16,64", type=numbers),
    Option("--ranks-per-host", 1, "of allreduce"),
    Option("--messages", 150000, "allreduce gives a lower bound for calls with more"),
    Option("--bytes", 256 * MIB, "allreduce shrinks vectors that have more on all ranks together"),
    Option("--largest-scale", 20, "of the weak scaling of graphs"),
    Option("--rates", "200,1000", "of validation, in Mbit/s", type=numbers),
    Option("--graph", "kron:scale=20", "of validation"),
    ROUNDS,
], defaults={"rounds": 9, "limit": 7200, "hubs": {}}, prepare=build, in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
