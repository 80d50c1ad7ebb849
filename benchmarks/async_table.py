"""Compares supersteps with the modes without barriers."""

import pathlib
import shlex
import shutil

from distribution_table import in_turns, pregel
from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import virtual_hosts
from runner.tables import print_head, print_row

SIXTY = pathlib.Path(__file__).resolve().parents[1] / "tests/data/smallworld60.el"
GRAPHS = {"kron": "--generate kron:scale=17{weights}",
          "grid": "--generate grid:rows=500,cols=500{weights} --partition range",
          "small world 60": f"--graph {shlex.quote(str(SIXTY))} --repeat 21",
          "small world 10^6": "--generate smallworld:n=1000000,k=4,p=0.1{weights} --partition range"}
MODES = ("sync", "block", "async", "adaptive")


def job_of(algorithm, graph):
    if algorithm == "sssp":
        return "sssp --source 1 " + GRAPHS[graph].format(weights=",weights=int")
    return "pagerank " + GRAPHS[graph].format(weights="")


def millions(count):
    return f"{count / 1e6:.2f} M" if count >= 1e5 else f"{count:.0f}"


def modes(options):
    print_head("graph", "algorithm", "mode", "ms", "vertex computations", "messages", "of these between ranks",
               "ms with rank 1 slowed 4 x", "times the best mode then")
    for graph in GRAPHS:
        for algorithm in ("sssp", "pagerank"):
            if options.only not in f"{graph} {algorithm}":
                continue
            runs = [f"{job_of(algorithm, graph)} --mode {mode}{slow}" for slow in ("", " --straggler 1:4") for mode in MODES]
            measured = in_turns(options, runs, options.ranks)
            slowed = [m["run_seconds"] for m in measured[len(MODES):]]
            for mode, m, seconds in zip(MODES, measured, slowed):
                print_row(graph, algorithm, f"`{mode}`", f"{1e3 * m['run_seconds']:.4g}",
                          *(millions(m[key]) for key in ("vertex_computations", "messages_sent", "values_sent")),
                          f"{1e3 * seconds:.4g}", f"{seconds / min(slowed):.2f}")


def hosts(options):
    with virtual_hosts(options.rate) as options.launcher:
        options.ranks = 4
        modes(options)


def schedules(options):
    print_head("PageRank on", "threshold", "ranks", "vertex computations: `sync`", "`async`, fifo", "lifo", "priority", "`sync` / fifo",
               "lifo / fifo")
    for graph, numbers_of_ranks in (("small world 60", (1, 2, 4)), ("small world 10^6", (2,))):
        if options.only not in f"{graph} pagerank":
            continue
        job = job_of("pagerank", graph)
        for threshold, option in (("falling", ""), ("fixed", "--fixed-threshold")):
            for ranks in numbers_of_ranks:
                runs = [f"{job} --mode async {option} --schedule {schedule}" for schedule in ("fifo", "lifo", "priority")]
                counts = [m["vertex_computations"] for m in in_turns(options, [job, *runs], ranks)]
                print_row(graph, threshold, ranks, *map(millions, counts), f"{counts[0] / counts[1]:.2f}",
                          f"{counts[2] / counts[1]:.2f}")


def snapshots(options):
    def saving(options, words, ranks):
        shutil.rmtree("ck", ignore_errors=True)
        m = pregel(options, f"{words} --checkpoint-dir ck", ranks)
        return {"seconds": m["checkpoint_seconds"] / len(m["checkpoints"]), "bytes": m["checkpoints"][-1]["bytes"]}

    print_head("job", "state saved", "MB", "ms each", "times that at a barrier")
    ways = {"at a barrier": "", "by markers": "--mode async", "by quiescence": "--mode async --snapshot quiescence"}
    for algorithm, graph, every in (("pagerank", "small world 10^6", 3), ("sssp", "grid", 100)):
        job = f"{job_of(algorithm, graph)} --checkpoint-every {every}"
        measured = in_turns(options, [f"{job} {way}" for way in ways.values()], options.ranks, saving)
        for way, m in zip(ways, measured):
            print_row(f"{algorithm}, {graph}", way, f"{m['bytes'] / 1e6:.1f}", f"{1e3 * m['seconds']:.1f}",
                      f"{m['seconds'] / measured[0]['seconds']:.2f}")


BENCHMARK = Benchmark(__doc__, {
    modes: "sync, block, async and adaptive on this host",
    hosts: "the same on four virtual hosts (root)",
    schedules: "vertex computations of PageRank on small worlds, by schedule",
    snapshots: "what a snapshot costs beside a checkpoint at a barrier",
}, "pregel", [
    Option("--ranks", 2, "of modes and snapshots; at least 2"),
    Option("--only", "", "the rows whose `graph algorithm` contains this"),
    Option("--rate", "1gbit", "of the links of the virtual cluster"),
    ROUNDS,
], in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
