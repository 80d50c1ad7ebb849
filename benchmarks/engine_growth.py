"""How the engine's costs grow: per edge over the scales of one graph family, and per superstep on long chains.

Costs must grow linearly with the edges, so the columns per edge should stay level; what rises is the share of memory
accesses that miss a cache. On a chain the frontier is one vertex, so a superstep shows its fixed cost, which must not
depend on the number of vertices. growth.json has the times for loading, too.
"""

import json
import sys

from engine_runs import graphgen, pregel, random_sources
from runner.launch import RunFailed
from runner.tables import markdown_table, write_atomically

CHAIN_VERTICES = (10_000, 1_000_000)
CHAIN_SUPERSTEPS = 100_000  # of the long chain only the first so many are run
CHAIN_LIMIT_MICROSECONDS = 50.0
CHAIN_LIMIT_RATIO = 1.3
ALGORITHMS = {"pagerank": ["--iterations", 20], "bfs": [], "wcc": []}


def measure_scale(options, scale):
    """Seconds and bytes per edge of one Kronecker graph; its file is removed afterwards."""
    graph = graphgen(options, f"kron:scale={scale},degree=16", options.work / f"growth{scale}.el")
    row = {"scale": scale}
    try:
        source = random_sources(options, graph, 1)[0]
        for algorithm, arguments in ALGORITHMS.items():
            from_source = ["--source", source] if algorithm == "bfs" else []
            metrics = pregel(
                options, algorithm, ["--graph", graph, "--undirected", "--repeat", options.repeat, *arguments, *from_source])
            edges = metrics["edges"]
            row[f"{algorithm}_ns_per_edge"] = metrics["run_seconds"] / edges * 1e9
            if algorithm == "pagerank":
                row["edges"] = edges
                row["load_ns_per_edge"] = metrics["load_seconds"] / edges * 1e9
                row["peak_bytes_per_edge"] = metrics["peak_rss_bytes"] * metrics["ranks"] / edges
    finally:
        graph.unlink(missing_ok=True)
    return row


def measure_chain(options, vertices):
    """Microseconds a superstep of a search along a chain."""
    metrics = pregel(options, "bfs", ["--generate", f"chain:n={vertices}", "--source", 0, "--max-supersteps",
                                      CHAIN_SUPERSTEPS, "--repeat", options.repeat])
    return {"vertices": vertices, "supersteps": metrics["supersteps"],
            "microseconds_per_superstep": metrics["run_seconds"] / metrics["supersteps"] * 1e6}


def render_scales(rows):
    return markdown_table(["scale", "edges", "PageRank, 20 rounds", "BFS", "components", "peak memory"], [
        [row["scale"], f"{row['edges']:,}", f"{row['pagerank_ns_per_edge']:.1f}", f"{row['bfs_ns_per_edge']:.2f}",
         f"{row['wcc_ns_per_edge']:.1f}", f"{row['peak_bytes_per_edge']:.0f}"] for row in rows])


def render_chains(rows):
    ratio = rows[-1]["microseconds_per_superstep"] / rows[0]["microseconds_per_superstep"]
    slow = rows[-1]["microseconds_per_superstep"] > CHAIN_LIMIT_MICROSECONDS
    table = markdown_table(["vertices of the chain", "microseconds a superstep"],
                           [[f"{row['vertices']:,}", f"{row['microseconds_per_superstep']:.2f}"] for row in rows])
    ok = not slow and ratio <= CHAIN_LIMIT_RATIO
    verdict = (f"long / short chain {ratio:.2f} (<= {CHAIN_LIMIT_RATIO}), at most {CHAIN_LIMIT_MICROSECONDS:.0f} "
               f"microseconds: {'ok' if ok else 'MISSED'}")
    return f"{table}\n\n{verdict}", ok


def growth_tables(options):
    """Measures, prints and writes the tables; true when the chains keep their limits. RunFailed passes through."""
    scales, chains = [], []
    try:
        for scale in options.scales:
            print(f"measuring scale {scale} ...", file=sys.stderr, flush=True)
            scales.append(measure_scale(options, scale))
        for vertices in CHAIN_VERTICES:
            print(f"measuring a chain of {vertices} ...", file=sys.stderr, flush=True)
            chains.append(measure_chain(options, vertices))
    except KeyError as error:
        raise RunFailed(f"metrics lack {error}") from error
    chain_text, ok = render_chains(chains)
    text = (f"Kronecker graphs of degree 16, {options.ranks} ranks: nanoseconds, and bytes of all ranks together, per "
            f"undirected edge\n\n{render_scales(scales)}\n\nBFS along a chain, at most {CHAIN_SUPERSTEPS:,} supersteps"
            f"\n\n{chain_text}\n")
    print(text)
    write_atomically(options.results / "growth.md", text)
    write_atomically(options.results / "growth.json", json.dumps({"scales": scales, "chains": chains}, indent=2) + "\n")
    return ok
