"""Measures incremental results, trusses and communities on 2 ranks."""

import concurrent.futures
import ctypes
import ctypes.util
import os
import pathlib
import random
import shlex
import shutil
import sys
import time
from functools import partial
from statistics import median

from distribution_table import pregel
from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import generate
from runner.rounds import medians, seconds_of
from runner.tables import print_head, print_row

BATCHES = 20


def kronecker_edges(options, spec):
    generate(options, spec, "kron.txt")
    with open("kron.txt", encoding="ascii") as file:
        ends = (map(int, line.split()[:2]) for line in file if line[0].isdigit())
        return list({(min(u, v), max(u, v)) for u, v in ends if u != v})


def random_batches(edges, share):
    """Half deletions of any edges; half insertions between ends of any edges, so that degrees keep their distribution."""
    numbers, half = random.Random(1), max(1, round(len(edges) * share / 2))
    gone = iter(numbers.sample(edges, half * BATCHES))
    end = lambda: numbers.choice(numbers.choice(edges))
    return ["".join("- {} {}\n+ {} {} {}\n".format(*next(gone), end(), end(), numbers.randint(1, 255)) for _ in range(half))
            for _ in range(BATCHES)]


def watch(options, job, texts, name):
    """The metrics of a job that gets each batch when the result before is there. The first batch is empty."""
    for directory in "in", "ck", name:
        shutil.rmtree(directory, ignore_errors=True)
        os.mkdir(directory)
    words = f"{job} --watch in --checkpoint-dir ck --checkpoint-every 1000 --batches {len(texts) + 1} --output {name}/r.txt"
    latencies = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(pregel, options, words, 2)
        for number, text in enumerate(["", *texts], 1):
            pathlib.Path("batch").write_text(text, encoding="ascii")
            os.rename("batch", f"in/{number}")
            begin = time.monotonic()
            while not os.path.exists(f"{name}/r-{number:06}.txt") and not running.done():
                time.sleep(0.005)
            latencies.append(time.monotonic() - begin)
    done = running.result()["batches"][1:]
    return {"all": median(b["graph_seconds"] + b["compute_seconds"] for b in done),
            "values": median(b["compute_seconds"] for b in done), "latency": median(latencies[1:])}


def largest_difference(found, wanted):
    largest = 0
    for path in pathlib.Path(wanted).iterdir():
        a, b = pathlib.Path(found, path.name).read_bytes(), path.read_bytes()
        if a != b:
            largest = max(largest, *(abs(float(x) - float(y)) for x, y in zip(a.split(), b.split(), strict=True) if x != y))
    return largest


def batches(options):
    spec = f"kron:scale={options.scale}"
    edges = kronecker_edges(options, spec)
    print_head("algorithm", "batch", "update (ms)", "build and run (ms)", "times faster", "the run alone (ms)",
               "file to result (ms): updated", "recomputed", "largest difference")
    for algorithm in options.only:
        job = f"{algorithm} --generate {spec}" + ",weights=int" * (algorithm == "sssp")
        job += f" --source {edges[0][0]}" * (algorithm in ("sssp", "bfs"))
        for share in options.shares:
            texts = random_batches(edges, share)
            ours, again = watch(options, job, texts, "updated"), watch(options, f"{job} --recompute", texts, "again")
            if algorithm == "pagerank":
                watch(options, f"{job} --recompute --tolerance 1e-11", texts, "again")
            print_row(f"`{algorithm}`", f"{100 * share:g} %", f"{1e3 * ours['all']:.1f}", f"{1e3 * again['all']:.0f}",
                      f"{again['all'] / ours['all']:.1f}", *(f"{1e3 * s:.0f}" for s in (again["values"], ours["latency"], again["latency"])),
                      f"{largest_difference('updated', 'again'):.1g}")


def tolerances(options):
    """What accuracy costs incremental PageRank, for the smallest batches."""
    spec = f"kron:scale={options.scale}"
    job, texts = f"pagerank --generate {spec}", random_batches(kronecker_edges(options, spec), min(options.shares))
    watch(options, f"{job} --recompute --tolerance 1e-12", texts, "exact")
    print_head("`--tolerance`", "update (ms)", "build and run (ms)", "times faster", "largest error: updated", "recomputed")
    for tolerance in "1e-9", "3e-9", "1e-8", "3e-8":
        ours = watch(options, f"{job} --tolerance {tolerance}", texts, "updated")
        again = watch(options, f"{job} --tolerance {tolerance} --recompute", texts, "again")
        print_row(tolerance, f"{1e3 * ours['all']:.1f}", f"{1e3 * again['all']:.0f}", f"{again['all'] / ours['all']:.0f}",
                  *(f"{largest_difference(name, 'exact'):.0e}" for name in ("updated", "again")))


def largest_truss_by_igraph(graph):
    """By its C library: the Python module of 0.10 lacks the function."""
    # PyDLL keeps the interpreter lock, which igraph needs when it checks for signals.
    library = ctypes.PyDLL(ctypes.util.find_library("igraph") or sys.exit("igraph's C library is missing (libigraph3)"))
    trusses = ctypes.byref((ctypes.c_void_p * 3)())
    if library.igraph_vector_int_init(trusses, ctypes.c_int64(0)) or library.igraph_trussness(ctypes.c_void_p(graph._raw_pointer()), trusses):
        sys.exit("igraph_trussness failed")
    return library.igraph_vector_int_max(trusses)


def kernels(options):
    import igraph
    spec = f"kron:scale={options.scale}"
    graph = igraph.Graph(kronecker_edges(options, spec))
    leiden = lambda: graph.community_leiden("modularity", n_iterations=2).modularity
    print_head("algorithm", "seconds", "igraph, one thread", "times that", "result", "igraph's")
    for algorithm, aggregate, peer in (("louvain", "modularity", leiden), ("leiden", "modularity", leiden),
                                       ("ktruss", "largest_truss", lambda: largest_truss_by_igraph(graph))):
        found = []
        metrics, theirs = medians(options.rounds, [partial(pregel, options, f"{algorithm} --generate {spec}", 2),
                                                   partial(seconds_of, lambda: found.append(peer()))])
        print_row(f"`{algorithm}`", f"{metrics['run_seconds']:.2f}", f"{theirs:.2f}", f"{metrics['run_seconds'] / theirs:.2f}",
                  f"{aggregate} {metrics['aggregates'][aggregate]:.4g}", f"{found[-1]:.4g}")


def modularity(options):
    import networkx
    networkx.write_edgelist(networkx.karate_club_graph(), "karate.txt", data=False)
    print_head("modularity: median of 5 seeds (least)", "`louvain`", "`leiden`", "NetworkX's Louvain")
    for path in pathlib.Path("karate.txt"), *options.graph:
        graph, seeds = networkx.read_edgelist(path, nodetype=int), range(1, 6)
        job = f"--graph {shlex.quote(str(path))} --undirected --multi-edges drop --seed"
        found = [[pregel(options, f"{name} {job} {seed}", 2)["aggregates"]["modularity"] for seed in seeds] for name in ("louvain", "leiden")]
        found.append([networkx.community.modularity(graph, networkx.community.louvain_communities(graph, seed=s)) for s in seeds])
        print_row(path.stem, *(f"{median(values):.4f} ({min(values):.4f})" for values in found))


BENCHMARK = Benchmark(__doc__, {
    batches: "results that follow batches, beside recomputed ones",
    tolerances: "time and error of PageRank that follows small batches",
    kernels: "ktruss, louvain, leiden beside igraph (python3-igraph, libigraph3), whose trusses take minutes",
    modularity: "beside NetworkX (python3-networkx)",
}, "pregel graphgen", [
    Option("--scale", 18, "of the Kronecker graph"),
    Option("--only", ["wcc", "bfs", "sssp", "kcore", "triangles", "pagerank"], "for batches", nargs="+"),
    Option("--shares", [1e-3, 1e-5], "of the edges that a batch changes", type=float, nargs="+"),
    Option("--graph", [], "one more edge list for modularity", type=absolute, action="append"),
    ROUNDS,
], defaults={"rounds": 1}, in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
