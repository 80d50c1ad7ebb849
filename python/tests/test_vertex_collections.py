"""Vertex programs with lists, sets, dictionaries and rows. Compiled code must do what the interpreter does."""

import math
import runpy
import sys
import types
from typing import NamedTuple

import numpy as np
import pytest
import superstep
from superstep import Graph, InputError, VertexId, vertex_program
from superstep_cli import REPOSITORY

pytest.importorskip("numba")
GALLERY = runpy.run_path(str(REPOSITORY / "examples/python/gallery.py"))


def random_graph(seed=1, **options):
    ends = np.random.default_rng(seed).integers(30, size=(2, 150))
    return Graph.from_arrays(*ends, np.arange(150) % 7 / 4, **options)


def towns():
    return Graph.from_arrays(["a", "a", "b", "d"], ["b", "c", "c", "c"], [0.5, 0.25, 0.5, 0.25])


def rows_of(result):
    return list(zip(result.vertices.tolist(), *(column.tolist() for column in result.columns.values())))


def in_both_modes(program, graph, *arguments, **options):
    compiled, interpreted = (rows_of(program(graph, *arguments, **options, compiled=mode)) for mode in (True, False))
    assert compiled == interpreted
    return compiled


def test_dictionaries_are_those_of_python():
    @vertex_program(value={"counts": dict[tuple[int, VertexId], float], "seen": list[float]}, message=dict[VertexId, int])
    def count(vertex, messages, context, bonus: dict[VertexId, float]):
        random, counts, groups = context.random(vertex.id), vertex.value.counts, {}
        for message in messages:
            for sender, number in message.items():
                counts[number, sender] = counts.get((number, sender), 0) + bonus.get(sender, 0.5)
                groups.setdefault(number, []).append(sender)
        for key in list(counts):
            if random.below(4) == 0:
                del counts[key]
            elif random.below(9) == 0:
                vertex.value.seen.append(counts.pop(key) + counts.pop((-1, 0), 2))
        copy = dict(counts)
        copy.update({(7, vertex.id): 1.0})
        while len(copy) > 20:
            vertex.value.seen.append(copy.popitem()[1])
        best = max(groups, key=lambda number: len(groups[number]), default=-1)
        vertex.value.seen += [float(best), float(copy == counts), sum(copy.values()), float(min(copy, key=copy.get)[0])]
        if context.superstep == 3:
            vertex.value = (copy, [])
        if context.superstep < 5:
            vertex.send_to_neighbors({edge.target: random.below(5) for edge in vertex.edges} if vertex.id % 5 else {})
        else:
            vertex.vote_to_halt()

    rows = in_both_modes(count, random_graph(), {3: 2.0, 4: 0.25})
    assert max(len(counts) for _, counts, _ in rows) > 16


def test_sets_are_those_of_python():
    @vertex_program(value=tuple[set[VertexId], list[int]], message=set[VertexId], combine="or")
    def mix(vertex, messages, context, pairs: set[tuple[VertexId, VertexId]]):
        known, facts = vertex.value
        own, heard = {edge.target for edge in vertex.edges}, messages[0] if messages else set()
        facts += [len(own & heard), len(own - heard), len(own ^ heard), len(own | known), int(own <= heard), int(heard > own),
                  int(own.isdisjoint(known)), int(own != heard), int((vertex.id, 3) in pairs), len(heard.intersection([1, 2, 3]))]
        known |= heard
        known -= {vertex.id, 0}
        known.discard(context.superstep)
        if context.superstep == 2:
            known &= own
            known ^= {1, 2, 3}
        drained, total = known.copy(), 0
        while drained:
            total += drained.pop()
        facts.append(total)
        if context.superstep < 4:
            vertex.send_to_neighbors(own)
        else:
            vertex.vote_to_halt()

    in_both_modes(mix, random_graph(), {(v, 3) for v in range(0, 30, 2)})
    in_both_modes(mix, random_graph(), set())


def test_a_value_is_kept_by_content_and_keys_need_no_lambda():
    @vertex_program(value={"seen": set[int], "last": set[int], "most": int}, message=list[int])
    def grow(vertex, messages, context):
        if context.superstep == 0:
            start = {vertex.degree}
            vertex.value = start, start, 0
            vertex.send_to_neighbors([7] * vertex.degree)
        else:
            vertex.value.seen.add(-1)
            vertex.value.most = max([len(each) for each in sorted(messages, key=len)], default=0)
            vertex.vote_to_halt()

    assert in_both_modes(grow, towns()) == [("a", {2, -1}, {2}, 0), ("b", {1, -1}, {1}, 2), ("c", {0, -1}, {0}, 2), ("d", {1, -1}, {1}, 0)]


def test_a_series_is_not_taken_for_an_array():
    @vertex_program(value=float)
    def look_up(vertex, messages, context, score):
        vertex.value = score[vertex.id]
        vertex.vote_to_halt()

    graph, score = Graph.from_arrays([0], [1]), pytest.importorskip("pandas").Series({1: 0.5, 0: 0.25})
    with pytest.raises(InputError, match="to_dict"):
        look_up(graph, score)
    assert look_up(graph, score.to_dict()).to_dict() == {0: 0.25, 1: 0.5}


class Step(NamedTuple):
    to: VertexId
    cost: float


def test_lists_are_those_of_python_and_sort_stably():
    @vertex_program(value=list[list[Step]], message=tuple[int, list[Step]])
    def walk(vertex, messages, context):
        walks = [steps for _, steps in sorted(messages, key=lambda message: message[0], reverse=True)] if messages else [[Step(vertex.id, 0.0)]]
        walks.reverse()
        walks.sort(key=lambda steps: steps[-1].cost)
        vertex.value = walks[:20]
        walks[0].append(Step(vertex.id, -1.0))  # the value has the same list
        if context.superstep < 3:
            for edge in vertex.edges:
                for steps in vertex.value[:6]:
                    vertex.send(edge.target, (edge.target % 2, steps + [Step(edge.target, edge.weight)]))
        vertex.vote_to_halt()

    assert max(len(walks) for _, walks in in_both_modes(walk, random_graph())) == 20


def test_a_local_dictionary_needs_no_declaration_and_helpers_may_be_in_a_module(monkeypatch):
    helpers = types.ModuleType("votes")
    monkeypatch.setitem(sys.modules, "votes", helpers)
    exec("def commonest(counts):\n    return min(counts, key=lambda label: (-counts[label], label))", vars(helpers))  # noqa: S102

    @vertex_program(value=int)
    def labels(vertex, messages, context):
        counts = {}
        for label in messages:
            counts[label] = counts.get(label, 0) + 1
        vertex.value = helpers.commonest(counts) if counts else vertex.id
        if context.superstep < 3:
            vertex.send_to_neighbors(vertex.value)
        else:
            vertex.vote_to_halt()

    graph = random_graph(directed=False, self_loops="drop", multi_edges="drop")
    assert labels(graph).to_dict() == graph.cdlp(iterations=3, weighted=False).to_dict()


@pytest.mark.parametrize("compiled", [False, True])
def test_membership_in_an_argument(compiled):
    @vertex_program(value=tuple[bool, bool, VertexId], compiled=compiled)
    def marked(vertex, messages, context, seeds: list[VertexId], reals):
        vertex.value = vertex.id in seeds, vertex.id / 2 not in reals, seeds[0] if len(seeds) else 0
        vertex.vote_to_halt()

    graph, random = Graph.generate("chain:n=300"), np.random.default_rng(1)
    for count in (0, 1, 2, 200):
        seeds, reals = random.integers(300, size=count).tolist(), np.append(random.integers(300, size=count) / 2, np.nan)
        assert rows_of(marked(graph, seeds, reals)) == [(v, v in seeds, v / 2 not in reals, (seeds or [0])[0]) for v in range(300)]


def test_lists_and_sets_among_the_arguments_are_no_arrays():
    @vertex_program(value=tuple[bool, bool, bool, bool, bool, int, float])
    def marked(vertex, messages, context, first: list[VertexId], second: list[VertexId], some: set[VertexId], more: set[VertexId], parts):
        vertex.value = (vertex.id in first + second, vertex.id in some | more, not first or vertex.id in first, some <= more,
                        vertex.id in some - more, len(parts * 2 + parts[1:]) + parts.index(3) + (parts == [5, 3]),
                        (parts * np.ones(2))[0] + (1 if first else 0))
        vertex.vote_to_halt()

    rows = in_both_modes(marked, towns(), ["a"], ["c"], {"b", "d"}, {"d"}, [5, 3])
    assert rows == [(v, v in "ac", v in "bd", v == "a", False, v == "b", 7, 6) for v in "abcd"]


@pytest.mark.filterwarnings("ignore:.*is not compiled")
def test_a_value_does_not_share_an_argument():
    @vertex_program(value=list[int])
    def extend(vertex, messages, context, prefix):
        vertex.value = prefix
        vertex.value.append(vertex.degree)
        vertex.vote_to_halt()

    assert extend(towns(), [9]).values.tolist() == [[9, 2], [9, 1], [9, 0], [9, 1]]


def test_rows_are_an_ordinary_result(tmp_path):
    assert in_both_modes(GALLERY["owners"], towns()) == [("b", "a", 0.5), ("c", "a", 0.5), ("c", "d", 0.25)]
    owners = GALLERY["owners"](towns())
    assert rows_of(owners.where("share < 0.5")) == [("c", "d", 0.25)]
    assert owners.totals(by="owner")["share_sum"].tolist() == [1, 0.25]
    owners.write(tmp_path / "owners.csv")
    assert (tmp_path / "owners.csv").read_text() == "id,owner,share\nb,a,0.5\nc,a,0.5\nc,d,0.25\n"


def test_the_items_of_a_value_keep_their_meaning():
    def keep_source(vertex, messages, context, source: VertexId):
        vertex.value[source] = 1.5
        vertex.vote_to_halt()

    program = vertex_program(value=dict[VertexId, float], result_columns={"source": VertexId, "cost": float})(keep_source)
    assert in_both_modes(program, towns(), "d") == [(town, "d", 1.5) for town in "abcd"]
    for value, source in (dict[VertexId, float], int), (dict[int, float], VertexId):
        with pytest.raises(TypeError, match="column 'source'.*VertexId"):
            vertex_program(value=value, result_columns={"source": source, "cost": float})(keep_source)


def test_a_result_function_returns_or_yields_rows():
    def one_or_none(vertex, least: int):
        return (vertex.value, vertex.id) if vertex.degree >= least else None

    def of_edges(vertex, least: int):
        for edge in vertex.edges:
            yield edge.weight * least, edge.target

    def keep_degree(vertex, messages, context):
        vertex.value = vertex.degree
        vertex.vote_to_halt()

    def program(result):
        return vertex_program(value=float, result_columns={"number": float, "other": VertexId}, result=result)(keep_degree)

    assert in_both_modes(program(one_or_none), towns(), least=2) == [("a", 2, "a")]
    assert in_both_modes(program(of_edges), towns(), least=4) == [("a", 2, "b"), ("a", 1, "c"), ("b", 2, "c"), ("d", 1, "c")]
    for compiled in (False, True):
        with pytest.raises(superstep.Error, match="a row has 3 cells, and result_columns has 2"):
            program(lambda vertex: (1, 2, 3))(towns(), compiled=compiled)
    with pytest.raises(InputError, match="column 'number'.*VertexId"):
        program(lambda vertex: [(vertex.id, vertex.id)])(towns(), compiled=False)
    with pytest.raises(TypeError, match="cannot send"):
        program(lambda vertex: vertex.send(0, 1))


def test_collections_reach_parquet_with_their_types(tmp_path):
    parquet = pytest.importorskip("pyarrow.parquet")

    @vertex_program(value={"shares": dict[VertexId, float], "steps": list[Step], "paths": list[list[VertexId]], "pairs": set[tuple[int, bool]],
                           "bounds": list[float]}, compiled=False)
    def fill(vertex, messages, context):
        for target, weight in vertex.edges:
            vertex.value.shares[target] = weight if vertex.degree == 1 else -np.inf
            vertex.value.steps.append(Step(target, weight))
            vertex.value.paths.append([vertex.id, target])
            vertex.value.bounds.append(-np.inf)
            vertex.value.pairs.add((2**60, True))
        vertex.vote_to_halt()

    result = fill(towns())
    result.write(tmp_path / "all.parquet")
    written = parquet.read_table(tmp_path / "all.parquet")
    assert written.to_pylist() == result.to_arrow().rename_columns(written.column_names).to_pylist()
    assert written.to_pylist()[1] == {"id": "b", "shares": [{"key": "c", "value": 0.5}], "steps": [{"to": "c", "cost": 0.5}], "paths": [["b", "c"]],
                                      "pairs": [{"value_1": 2**60, "value_2": True}], "bounds": [-np.inf]}


def test_what_does_not_compile_or_overflows_is_interpreted():
    @vertex_program(value=list[int])
    def spelled(vertex, messages, context):
        vertex.value = [len(f"{vertex.degree:04}")]
        vertex.vote_to_halt()

    @vertex_program(value=list[int])
    def powers(vertex, messages, context):
        vertex.value.append(((vertex.degree + 1) << 70) // 2**69)
        vertex.vote_to_halt()

    with pytest.warns(UserWarning, match="not compiled.*The cause: cannot compile spelled"):
        assert spelled(towns()).values.tolist() == [[4]] * 4
    with pytest.raises(InputError, match="cannot compile"):
        spelled(towns(), compiled=True)
    with pytest.warns(UserWarning, match="does not fit 64 bits"):
        assert powers(towns()).values.tolist() == [[6], [4], [2], [4]]


def test_integers_do_not_wrap_in_a_program_without_collections():
    @vertex_program(value=int)
    def product(vertex, messages, context):
        vertex.value = (vertex.degree + 1) * 2**62 * 4 // 2**60
        vertex.vote_to_halt()

    @vertex_program(value=int)
    def hashed(vertex, messages, context):
        vertex.value = int(np.uint64(vertex.degree) * np.uint64(0x9E3779B97F4A7C15) >> np.uint64(60))
        vertex.vote_to_halt()

    with pytest.warns(UserWarning, match="does not fit 64 bits"):
        assert product(towns()).values.tolist() == [48, 32, 16, 32]
    assert hashed(towns(), compiled=True).values.tolist() == [degree * 0x9E3779B97F4A7C15 % 2**64 >> 60 for degree in (2, 1, 0, 1)]


@pytest.mark.parametrize("large", [lambda messages: sum(messages), lambda messages: sum([m for m in messages], 1),
                                   lambda messages: pow(len(messages), 70), lambda messages: int(len(messages) * 5e18),
                                   lambda messages: math.floor(len(messages) * 5e18)])
def test_functions_do_not_wrap(large):
    @vertex_program(value=int)
    def last_digits(vertex, messages, context):
        if context.superstep == 0:
            vertex.send_to_neighbors(2**62)
        vertex.value = large(messages) % 1000
        vertex.vote_to_halt()

    with pytest.warns(UserWarning, match="64 bits"):
        assert last_digits(superstep.Graph.from_arrays(["a", "b"], ["c", "c"])).to_dict()["c"] == large([2**62] * 2) % 1000


def test_an_unsigned_number_does_not_turn_negative():
    @vertex_program(value=int, message=np.uint64)
    def remainder(vertex, messages, context):
        if context.superstep == 0:
            vertex.send_to_neighbors(np.uint64(2**62 + 777))
        vertex.value = int(sum(messages) % 1000003)
        vertex.vote_to_halt()

    with pytest.warns(UserWarning, match="meets a signed one"):
        assert remainder(Graph.from_arrays(["a", "b"], ["c", "c"])).to_dict()["c"] == (2**63 + 2 * 777) % 1000003


@pytest.mark.parametrize("compiled", [True, False])
def test_a_sum_of_messages_does_not_wrap(compiled):
    @vertex_program(value=int, combine="sum")
    def total(vertex, messages, context):
        if context.superstep == 0:
            vertex.send_to_neighbors(2**62)
        for message in messages:
            vertex.value = message
        vertex.vote_to_halt()

    with pytest.raises(superstep.InputError, match="does not fit 64 bits"):
        total(superstep.Graph.from_arrays(["a", "b"], ["c", "c"]), compiled=compiled)


@pytest.mark.parametrize("compiled", [True, False])
def test_an_aggregated_sum_does_not_wrap(compiled):
    @vertex_program(value=int, aggregators={"total": ("sum", int)})
    def total(vertex, messages, context, addend):
        context.aggregate("total", addend)
        vertex.vote_to_halt()

    graph = superstep.Graph.from_arrays(["a", "b"], ["c", "d"])
    assert total(graph, addend=-2**61, compiled=compiled).report["aggregates"]["total"] == -2**63
    with pytest.raises(superstep.Error, match="`total` does not fit a 64-bit integer"):
        total(graph, addend=2**61, compiled=compiled)


def test_numbers_are_not_rounded_to_fit():
    @vertex_program(value=list[int])
    def latest(vertex, messages, context):
        best = -np.inf
        for number in [2**53 + 1, vertex.degree]:
            if number > best:  # noqa: PLR1730 (the test is of this form)
                best = number
        vertex.value = [int(best)]
        vertex.vote_to_halt()

    @vertex_program(value=list[int], compiled=False)
    def halves(vertex, messages, context):
        vertex.value = [vertex.degree / 2]
        vertex.vote_to_halt()

    with pytest.warns(UserWarning, match="more than 53 bits"):
        assert latest(towns()).values.tolist() == [[2**53 + 1]] * 4
    pytest.importorskip("pyarrow")
    assert halves(towns()).to_arrow()["value"].to_pylist() == [[1], [0.5], [0], [0.5]]


@pytest.mark.parametrize("first", [False, True])
def test_compiled_code_and_the_interpreter_resume_each_other(first, tmp_path):
    cycles, graph = GALLERY["cycles"], random_graph()
    job = {"checkpoint_dir": tmp_path, "checkpoint_every": 3, "resume": True}
    expected = rows_of(cycles(graph, **job, compiled=first))
    (tmp_path / "completed").unlink()  # as if it had been killed after its last checkpoint
    resumed = cycles(graph, **job, compiled=not first)
    assert rows_of(resumed) == expected and resumed.report["resumed_from"] == 3
    networkx = pytest.importorskip("networkx")
    simple = networkx.DiGraph(list(zip(*np.random.default_rng(1).integers(30, size=(2, 150)).tolist())))
    paths = {(v,) for v in simple}
    for _ in range(3):
        paths |= {(*path, v) for path in paths for v in simple[path[-1]] if v > path[0] and v not in path}
    assert sorted(tuple(cycle) for _, _, cycle in expected) == sorted(path for path in paths if len(path) > 1 and path[0] in simple[path[-1]])


RELAY = """
import superstep

def peak():
    return 1024 * int(open("/proc/self/status").read().split("VmHWM:")[1].split()[0])

@superstep.vertex_program(value=int)
def relay(vertex, messages, context):
    if context.superstep == 0:
        vertex.send_to_neighbors(vertex.id)
    for message in messages:
        vertex.value = (vertex.value * 31 + message) % 1000003
        if context.superstep == 1:
            for edge in vertex.edges:
                vertex.send(edge.target, message)
    vertex.vote_to_halt()

relay(superstep.Graph.generate("chain:n=2"))
graph = superstep.Graph.generate("er:n=8000,edges=200000", directed=False)
for limit in peak() + 60 * 2**20, "off":
    before = peak()
    result = relay(graph, memory_limit=limit)
    print(result.values.sum(), result.report["messages_sent"], peak() - before)
"""


def test_messages_are_small_and_keep_the_memory_limit(python):
    (limited, _, within_limit), (unlimited, messages, beyond) = (map(int, line.split()) for line in python("-c", RELAY).out.splitlines())
    assert limited == unlimited
    assert within_limit < 60 * 2**20 < beyond < 20 * messages - within_limit
