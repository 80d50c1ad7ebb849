"""The programs and options of the benchmarks that measure the engine beside references."""

import json

from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import on_ranks, program, run, run_job
from scaling.jobs import REPOSITORY

UNFINISHED = 3  # pregel's exit code when a limit on supersteps ended the run


def graphgen(options, spec, output):
    """Writes the graph once; a file that is there already is complete, because graphgen renames at the end."""
    if not output.exists():
        run(options, [*on_ranks(options, options.ranks), program(options, "graphgen"), spec, "--output", output])
    return output


def pregel(options, algorithm, arguments):
    """One job of the engine; returns its metrics."""
    return run_job(options, options.ranks, "pregel", algorithm, *arguments, codes=(0, UNFINISHED))


def run_reference(options, kernel, arguments):
    """One run of a reference kernel; returns what it prints."""
    return json.loads(run(options, [program(options, "engine_reference"), kernel, "--threads", options.ranks, *arguments]).stdout)


def random_sources(options, graph, count):
    """Vertices that have edges, the same for the same graph."""
    command = [program(options, "engine_reference"), "sources", "--graph", graph, "--count", count]
    return [int(line) for line in run(options, command).stdout.split()]


def probe(options, pairs):
    """The bare MPI PageRank on as many ranks as the engine gets."""
    command = [*on_ranks(options, options.ranks), program(options, "pagerank_limit"), pairs, "--repeat", options.repeat]
    return json.loads(run(options, command).stdout)


def engine_benchmark(about, study, folder, options):
    """A benchmark that writes its tables to results/FOLDER."""
    return Benchmark(about, study, "pregel graphgen engine_reference pagerank_limit", [
        *options,
        ROUNDS,
        Option("--ranks", 2, "ranks of the engine, threads of the references"),
        Option("--results", REPOSITORY / "results" / folder, "directory for the tables", type=absolute),
        Option("--work", REPOSITORY / "build/benchmark-graphs", "directory for graphs", type=absolute),
        Option("--keep", False, "keep the graph files for the next time", action="store_true"),
    ], defaults={"limit": 600})
