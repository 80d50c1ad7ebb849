"""Measures partitioners, the vertex cut, the exchange between hosts and confined recovery."""

import json
import pathlib
import random
import shlex
import shutil
import sys
from functools import partial

from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import ANY_CODE, NoMetrics, generate, run_job, virtual_hosts
from runner.rounds import medians
from runner.tables import print_head, print_row

PAGERANK = "pagerank --iterations 20"
DENSE = "kron:scale=18,degree=64"
AGE = 10  # of the checkpoint when a rank is lost, in supersteps


def pregel(options, words, ranks):
    """The metrics of a run in the working directory."""
    return run_job(options, ranks, "pregel", *shlex.split(words), codes=ANY_CODE)


def in_turns(options, runs, ranks, run=pregel):
    """For each command its metrics, with the medians of the numbers."""
    return medians(options.rounds, [partial(run, options, words, ranks) for words in runs])


def shuffled(options, spec):
    """An edge list whose ids say nothing about the graph."""
    file = pathlib.Path(spec.split(":")[0] + ".txt")
    generate(options, spec, file)
    edges = [tuple(map(int, line.split())) for line in file.read_text().splitlines() if line[0].isdigit()]
    ids = list(range(max(map(max, edges)) + 1))
    random.Random(1).shuffle(ids)
    file.write_text("".join(f"{ids[u]} {ids[v]}\n" for u, v in edges))
    return file


def partitions(options):
    files = [shuffled(options, "grid:rows=500,cols=500"), shuffled(options, "smallworld:n=100000,k=8,p=0.05"), *options.graph]
    tables = [pregel(options, f"partition-stats --graph {shlex.quote(str(file))} --undirected --iterations 100 --repeat {options.rounds}",
                     4)["partitions"] for file in files]
    print_head("edges cut (balance of arcs)", *(f"`{row['partition']}`" for row in tables[0]))
    for file, rows in zip(files, tables):
        print_row(file.stem, *(f"{row['edges_cut']:.1%} ({row['arc_balance']:.2f})" for row in rows))
    print()
    print_head("on the grid", "pays after N supersteps", "whole time, times that of `hash`: N/4", "N", "4 N")
    for row in tables[0]:
        if (supersteps := row["pays_after_supersteps"]) and row["edges_cut"] < tables[0][0]["edges_cut"] / 2:
            runs = [f"pagerank --graph {files[0]} --undirected --iterations {count} --partition {partition}"
                    for count in (supersteps // 4, supersteps, 4 * supersteps) for partition in ("hash", row["partition"])]
            seconds = [m["load_seconds"] + m["run_seconds"] for m in in_turns(options, runs, 4)]
            print_row(f"`{row['partition']}`", supersteps, *(f"{b / a:.2f}" for a, b in zip(seconds[::2], seconds[1::2])))


def hubs(options):
    print_head("graph", "ranks x threads", "hubs cut", "largest rank's arcs / mean: whole", "cut", "PageRank, times faster")
    star, kron = "star:n=1000001", "kron:scale=20"
    for graph, ranks, threads in ((star, 1, 2), (star, 2, 1), (star, 4, 1), (star, 8, 1), (kron, 4, 1), (kron, 8, 1)):
        job = f"{PAGERANK} --generate {graph} --undirected --threads {threads} --repeat 3 --hub-threshold"
        whole, cut = in_turns(options, [f"{job} off", f"{job} auto"], ranks)
        print_row(f"`{graph}`", f"{ranks} x {threads}", cut["cut_hubs"], f"{whole['arc_balance']:.3f}",
                  f"{cut['arc_balance']:.3f}", f"{whole['run_seconds'] / cut['run_seconds']:.2f}")


def network(options):
    techniques = ("compress", "overlap", "relay")
    only = lambda used: " ".join(f"--{name}-exchange {'on' if name == used else 'off'}" for name in techniques)
    with virtual_hosts(options.rate) as launcher:
        options.launcher = launcher
        print_head("algorithm", "ranks", "technique", "seconds", "times that without any", "bytes between hosts, likewise")
        for algorithm, ranks, alone in ((PAGERANK, 4, techniques[:2]), ("wcc", 4, ()), ("sssp --source 1", 4, ()),
                                        (PAGERANK, 8, techniques[2:])):
            job = f"{algorithm} --repeat 3 --generate kron:scale=18{',weights=int' * algorithm.startswith('sssp')}"
            plain, *others = in_turns(options, [*(f"{job} {only(name)}" for name in (None, *alone)), job], ranks)
            for name, m in zip((*alone, "default"), others):
                print_row(m["algorithm"], ranks, name, f"{m['run_seconds']:.3f}",
                          *(f"{m[key] / plain[key]:.2f}" if plain[key] else "-" for key in ("run_seconds", "bytes_between_hosts")))


def recovery_times(timeline, failed):
    """From a timeline: the seconds of restoring and of the supersteps before that which `failed`, without checkpoints;
    and those before them and in all, from the failure or the new launch until that superstep begins again."""
    events = [event for event in json.loads(timeline.read_text())["traceEvents"] if "ts" in event and event["tid"] == 0]
    start = min((event["ts"] for event in events if " lost in " in event["name"]), default=0)
    restoring = min(event["ts"] for event in events if event["name"] == "restore")
    spans = lambda name, superstep: [event for event in events if event["ts"] > restoring and event["name"] == name
                                     and event["args"].get("superstep") == superstep]
    caught_up = max(span["ts"] + span["dur"] for span in spans("exchange", failed - 1))
    saving = max((span["dur"] for span in spans("checkpoint", failed - AGE)), default=0)
    going_on = max(caught_up, min(span["ts"] for span in spans("compute", failed)))
    return {"again_seconds": (caught_up - restoring - saving) / 1e6, "building_seconds": (restoring - start) / 1e6,
            "whole_seconds": (going_on - start) / 1e6}


def lose_a_host(options, words, ranks):
    """AGE supersteps after a checkpoint; goes on in place if the launcher allows it. The metrics, with more times."""
    shutil.rmtree("ck", ignore_errors=True)
    undisturbed = pregel(options, words, ranks)
    shutil.rmtree("ck")
    failed, timeline = options.checkpoint + AGE, pathlib.Path("timeline.json")
    try:
        m = pregel(options, f"{words} --timeline {timeline} --inject rank=1,superstep={failed}", ranks)
    except NoMetrics:
        for log in pathlib.Path("ck").glob("log-*-1"):
            shutil.rmtree(log)
        m = pregel(options, f"{words} --timeline {timeline} --resume", ranks - 1)
    return m | recovery_times(timeline, failed) | {"undisturbed_seconds": undisturbed["run_seconds"] - undisturbed["checkpoint_seconds"]}


def recovery(options):
    if 0 < options.checkpoint <= AGE:
        sys.exit(f"--checkpoint must be 0 or above {AGE}")
    print_head("job", "rollback (s)", "confined (s)", "rollback / confined", "building the graph again (s)",
               "whole recovery, rollback / confined", "upper bound of that ratio",
               "logging overhead")
    graphs, last = ("kron:scale=18", "kron:scale=20", DENSE), options.checkpoint + AGE
    jobs = [f"{algorithm} --iterations {last} --generate {graph}" for algorithm in ("pagerank", "cdlp") for graph in graphs]
    for job in (*jobs, f"gcn --layers {last} --width 8 --generate kron:scale=18"):
        saved = f"{job} --checkpoint-dir ck --checkpoint-every {options.checkpoint or 2 * AGE}"
        full, confined = in_turns(options, [saved, f"{saved} --log-messages"], 4, lose_a_host)
        if confined["confined_recovery"]["supersteps"] != AGE or not confined["confined_recovery"]["vertices"]:
            sys.exit(f"pregel {job} did not recover as planned: {confined['confined_recovery']}")
        faster, faster_in_all = (f"{full[key] / confined[key]:.2f}" for key in ("again_seconds", "whole_seconds"))
        print_row(f"{job.split()[0]}, {job.split()[-1]}", f"{full['again_seconds']:.3f}", f"{confined['again_seconds']:.3f}", faster,
                  f"{full['building_seconds']:.2f}", faster_in_all, f"{full['whole_seconds'] / full['building_seconds']:.2f}",
                  f"{confined['undisturbed_seconds'] / full['undisturbed_seconds']:.2f}")


BENCHMARK = Benchmark(__doc__, {
    partitions: "edges cut, and the pay-back checked by running",
    hubs: "balance and time with and without the vertex cut",
    network: "the exchange on four virtual hosts (root)",
    recovery: "confined recovery beside a full rollback",
}, "pregel graphgen", [
    Option("--graph", [], "one more edge list to partition", type=absolute, action="append"),
    Option("--rate", "200mbit", "of the links of the virtual cluster"),
    Option("--checkpoint", 0, "the superstep that a recovery goes on from"),
    ROUNDS,
], in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
