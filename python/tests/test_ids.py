"""Ids of several columns, and programs on graphs whose vertices have other numbers inside."""

import collections
import dataclasses
import functools
import heapq
import importlib.util
import io
import re
import uuid
from typing import NamedTuple

import numpy as np
import pytest
import superstep
from superstep import MISSING, Graph, InputError, VertexId, vertex_program

pd = pytest.importorskip("pandas")
pytestmark = pytest.mark.filterwarnings("error::UserWarning")

LINKS = """match_weight,source_dataset_l,source_dataset_r,unique_id_l,unique_id_r
9.5,crm,web,1,2
8.5,crm,web,2,3
7.5,crm,web,3,1
"""
CLUSTERS = {"crm:1": "crm:1", "crm:2": "crm:2", "crm:3": "crm:3", "web:1": "crm:3", "web:2": "crm:1", "web:3": "crm:2"}
LEFT, RIGHT = ["source_dataset_l", "unique_id_l"], ["source_dataset_r", "unique_id_r"]


@pytest.fixture(params=["csv", "parquet", "pandas", "arrow"])
def graph_of(request, tmp_path):
    """From a frame, its source and its target."""
    if request.param in ("parquet", "arrow"):
        pa = pytest.importorskip("pyarrow")

    def make(frame, source, target, **options):
        if request.param == "pandas":
            return Graph.from_pandas(frame, source, target, **options)
        if request.param == "arrow":
            return Graph.from_arrow(pa.table(frame), source, target, **options)
        path = tmp_path / f"links.{request.param}"
        getattr(frame, f"to_{request.param}")(path, index=False)
        try:
            return Graph.read(path, columns=[source, target], **options)
        except InputError as error:
            if "Apache Arrow" in str(error):
                pytest.skip(str(error))
            raise

    return make


def test_two_systems_are_kept_apart_or_merged_on_request(graph_of):
    links = pd.read_csv(io.StringIO(LINKS))
    with pytest.raises(InputError, match="an id has two kinds") as refusal:
        graph_of(links, "unique_id_l", "unique_id_r")
    assert graph_of(links, *re.findall(r"\w+\+\w+", str(refusal.value))).wcc().to_dict() == CLUSTERS
    assert graph_of(links, LEFT, RIGHT).wcc().to_dict() == CLUSTERS
    assert graph_of(links, "unique_id_l", "unique_id_r", unipartite=True).wcc().to_dict() == {1: 1, 2: 1, 3: 1}
    assert graph_of(links.assign(unique_id_r=[4, 5, 6]), "unique_id_l", "unique_id_r").vertex_count() == 6


def test_one_shared_id_among_many_is_found(graph_of):
    links = pd.DataFrame({"src": np.arange(70_000), "dst": np.arange(70_000) + 10**6, "src_type": "user", "dst_type": "film"})
    links.loc[69_999, "dst"] = 12_345
    with pytest.raises(InputError, match="an id has two kinds"):
        graph_of(links, "src", "dst")


def test_different_fields_give_different_names(graph_of):
    frame = pd.DataFrame({"a": ["x:y", "x", "x\\"], "b": ["z", "y:z", "y:z"], "c": "to", "d": [1.0, -2.0, 3.0]})
    names = {"x\\:y:z", "x:y:z", "x\\\\:y:z"}
    assert set(graph_of(frame, ["a", "b"], ["c", "b"]).vertices()) == names | {"to:z", "to:y:z"}
    assert set(graph_of(frame.astype({"d": int}), ["c", "a", "d"], ["c", "c", "d"]).vertices()) >= {"to:x\\:y:1", "to:to:-2"}
    with pytest.raises(InputError, match="differ in their number of columns"):
        graph_of(frame, ["a", "b"], "c")
    assert "a+b:x:y:z" in graph_of(frame, ["a", "b"], "c", bipartite=True).vertices()
    assert set(graph_of(frame.assign(**{"a+b": "own"}), "a+b", "c").vertices()) == {"own", "to"}


def test_the_rules_for_ids_hold_for_each_field(graph_of):
    def made(targets, **options):
        return graph_of(pd.DataFrame({"t": "crm", "from": ["ann", "7"], "to": targets}), ["t", "from"], ["t", "to"], **options)

    for ids, reason in (["bob", None], "skip_nulls"), (["bob", "NULL"], "missing value"):
        with pytest.raises(InputError, match=reason):
            made(ids)
        assert made(ids, skip_nulls=True).vertices().tolist() == ["crm:ann", "crm:bob"]
    with pytest.raises(InputError, match="may be one id"):
        made(["bob", "007"])
    assert made(["NULL", "007"], ids="string").vertex_count() == 4


def test_typed_fields(tmp_path):
    pa = pytest.importorskip("pyarrow")
    frame = pd.DataFrame({"t": pd.Categorical(["a"]), "from": [1.0], "to": [2], "km": [5]})
    for graph in Graph.from_pandas(frame, ["t", "from"], ["t", "to"]), Graph.from_arrow(pa.table(frame), ["t", "from"], ["t", "to"]):
        assert graph.sssp("a:1").to_dict() == {"a:1": 0, "a:2": 5}
    with pytest.raises(InputError, match="whole number"):
        Graph.from_pandas(frame.assign(to=2.0**60), ["t", "from"], ["t", "to"])
    key = uuid.UUID(int=1)
    assert Graph.from_pandas(frame.assign(to=[key]), ["t", "from"], ["t", "to"]).vertices().tolist() == [f"a:{key}", "a:1"]


def test_a_table_of_vertices_and_columns_of_edges(tmp_path):
    (tmp_path / "links.csv").write_text(LINKS)
    (tmp_path / "records.csv").write_text("age,system,key\n" + "".join(f"{i},{name.replace(':', ',')}\n" for i, name in enumerate([*CLUSTERS, "web:4"])))
    graph = Graph.read(tmp_path / "links.csv", columns=[LEFT, RIGHT], vertices=tmp_path / "records.csv", vertex_columns=[["system", "key"], "age"])
    assert graph.wcc().to_pandas()["age"].tolist() == list(range(7))
    assert graph.subgraph(where="age > 4").vertices().tolist() == ["web:3", "web:4"]
    assert graph.edges(["match_weight"])["match_weight"].tolist() == [9.5, 8.5, 7.5]


CHAINS = {"plain": [5, 10, 20, 30], "signed": [-1, 10, 20, 30], "names": ["a", "b", "c", "d"]}
ROOT = 10
ASK, REPLY = 100, 200


def chain(kind):
    ids = CHAINS[kind]
    return Graph.from_pandas(pd.DataFrame({"source": ids[:-1], "target": ids[1:]}), vertices=pd.DataFrame({"id": ids, "boss": 10}))


def run(function, kind, compiled=False, **declared):
    return vertex_program(**{"value": int, **declared}, compiled=compiled)(function)(chain(kind))


def stores(vertex, messages, context):
    for edge in vertex.in_edges:
        vertex.value = edge.source
    vertex.vote_to_halt()


def least_label(vertex, messages, context):
    best = vertex.id if context.superstep == 0 else min(messages)
    if context.superstep == 0 or best < vertex.value:
        vertex.value = best
        vertex.send_to_neighbors(best)
    vertex.vote_to_halt()


def in_a_field(vertex, messages, context):
    if context.superstep == 0:
        vertex.send_to_neighbors((1.0, vertex.id))
    for message in messages:
        vertex.value.parent = message.parent
    vertex.vote_to_halt()


def add_targets(found, edges):
    found.extend(sorted(edge.target for edge in edges))


def in_a_list(vertex, messages, context):
    add_targets(vertex.value, vertex.edges)
    vertex.vote_to_halt()


def by_an_aggregator(vertex, messages, context):
    context.aggregate("last", vertex.id)
    if context.superstep == 20:
        vertex.value = context.aggregated("last")
        vertex.vote_to_halt()


def doubles(vertex, messages, context):
    vertex.value = 2.0 * float(vertex.id)
    vertex.vote_to_halt()


def with_a_literal(vertex, messages, context):
    vertex.value = int(vertex.id == -1)
    vertex.vote_to_halt()


def with_a_global(vertex, messages, context):
    vertex.value = len([edge for edge in vertex.edges if edge.target >= ROOT])
    vertex.vote_to_halt()


def with_a_set(vertex, messages, context):
    vertex.value = int(vertex.id in {10, 20})
    vertex.vote_to_halt()


def with_an_array(vertex, messages, context):
    vertex.value = 1 if (ARRAY == vertex.id).any() else 0
    vertex.vote_to_halt()


def with_a_column(vertex, messages, context):
    vertex.value = int(vertex.boss == vertex.id)
    vertex.vote_to_halt()


def with_a_parameter(vertex, messages, context, roots: list[int] = (10,)):
    vertex.value = int(vertex.id in roots)
    vertex.vote_to_halt()


def to_a_column(vertex, messages, context):
    if context.superstep == 0:
        vertex.send(vertex.boss, 1)
    vertex.value = len(messages)
    vertex.vote_to_halt()


def zero_for_nobody(vertex, messages, context):
    vertex.value = 0
    stores(vertex, messages, context)


BOSS = {"vertex_columns": {"boss": int}}
LEAKS = [(stores, {}), (least_label, {"combine": "min"}), (in_a_field, {"value": {"cost": float, "parent": int}}), (in_a_list, {"value": list}),
         (in_a_list, {"value": list[int]}), (by_an_aggregator, {"aggregators": {"last": ("max", int)}}), (doubles, {"value": float}),
         (with_a_literal, {}), (with_a_global, {}), (with_a_set, {}), (with_a_column, BOSS), (with_a_parameter, {}), (to_a_column, BOSS),
         (zero_for_nobody, {"value": VertexId})]


@pytest.mark.parametrize(("function", "declared"), LEAKS)
def test_internal_numbers_are_refused(function, declared):
    run(function, "plain", **declared)
    for kind in "signed", "names":
        with pytest.raises(InputError, match="VertexId"):
            run(function, kind, **declared)


@pytest.mark.skipif(not importlib.util.find_spec("numba"), reason="needs Numba")
def test_compiled_programs_are_checked_too():
    with pytest.raises(InputError, match="VertexId"):
        run(stores, "signed", compiled=True)
    with pytest.raises(InputError, match="VertexId"):
        run(with_an_array, "signed", compiled=True)
    assert run(stores, "signed", compiled=True, value=VertexId).to_dict() == {-1: None, 10: -1, 20: 10, 30: 20}


def asks_and_counts(vertex, messages, context):
    if context.superstep == 0:
        vertex.send_to_neighbors(vertex.id)
    elif context.superstep == 1:
        for sender in messages:
            vertex.send(sender, vertex.degree + 1)
    else:
        vertex.value = sum(messages)
    vertex.vote_to_halt()


class Note(NamedTuple):
    kind: int
    payload: int


def asks_by_tags(vertex, messages, context):
    if not messages:
        vertex.send_to_neighbors(Note(ASK, payload=vertex.id))
    for kind, payload in messages:
        if kind == ASK:
            vertex.send(payload, (REPLY, vertex.degree + 1))
        else:
            vertex.value += payload
    vertex.vote_to_halt()


def breaks_ties(vertex, messages, context):
    best, least = -1, (np.inf, MISSING)
    for edge in vertex.edges:
        if edge.target > best:
            best = int(edge.target)
        least = min(least, (edge.weight, edge.target))
    if context.superstep == 0 and best != -1 and least[1] != MISSING and vertex.id < best:
        vertex.send(best, {"from": vertex.id, "count": 2})
    vertex.value = sum(message["count"] for message in messages)
    vertex.vote_to_halt()


@pytest.mark.parametrize("kind", CHAINS)
def test_ids_that_stay_ids_work(kind):
    ids = CHAINS[kind]
    assert run(least_label, kind, value=VertexId, message=int, combine="min").values.tolist() == [ids[0]] * 4
    assert run(in_a_list, kind, value=list[VertexId]).values.tolist() == [[each] for each in ids[1:]] + [[]]
    assert run(asks_and_counts, kind).values.tolist() == run(asks_by_tags, kind, message=Note).values.tolist() == [2, 2, 1, 0]
    assert run(breaks_ties, kind, message=dict).values.tolist() == [0, 2, 2, 2]


SEEDS, ARRAY, RISK = {-1, 20}, np.array([-1, 20]), pd.Series({-1: 0.5, 20: 0.2})


@dataclasses.dataclass
class Offer:
    sender: int
    price: float


class Rules:
    def seeds_among(self, ids):
        found = set(ids)
        found &= SEEDS
        return len(found)

    def cost(self, edges, factor):
        return factor * sum(edge.weight for edge in edges)


RULES = Rules()
TRIPLE = functools.partial(RULES.cost, factor=3)


def popped(edges):
    heap = []
    for edge in edges:
        heapq.heappush(heap, (edge.weight, edge.target))
    return heapq.heappop(heap)


def tally(ids):
    counts = np.zeros(40)
    for each in ids:
        counts[each] += 1
    return counts


def updated(ids):
    counts = collections.Counter()
    counts.update(ids)
    return counts


def evaluated(expression, kind):
    """Stores an expression of the vertex `v` and its neighbours `ids`, in a graph where each vertex has two."""
    names = dict(globals())
    exec("import bisect, itertools, math, numpy as np, operator, random, statistics\n"  # noqa: S102
         "def program(v, messages, context, given: list[int] = (10,), k: int = 2):\n"
         f"    ids = [e.target for e in v.edges]; v.value = float({expression}); v.vote_to_halt()", names)
    ids = CHAINS[kind]
    graph = Graph.from_pandas(pd.DataFrame({"source": ids, "target": ids[1:] + ids[:1], "weight": [1.0, 2.0, 4.0, 8.0]}), directed=False)
    return vertex_program(value=float, compiled=False)(names["program"])(graph).values.tolist()


@pytest.mark.parametrize("expression", [
    "len(SEEDS & {e.target for e in v.edges})", "len(set(ids) - SEEDS)", "len(SEEDS.intersection(ids))", "SEEDS.isdisjoint(ids)",
    "len(set(given) & set(ids))", "np.isin(v.id, ARRAY)", "np.isin(ids, test_elements=given).sum()", "np.intersect1d(ids, ARRAY).size",
    "(ARRAY == v.id).any()", "(np.array(ids) == 20).sum()", "(np.array([20]) == v.id).any()", "ids == [10, 30]", "'a' in ids",
    "operator.eq(v.id, 20)", "bisect.bisect(ids, 15)", "v.id in range(5, 15)", "v.id == abs(k)", "v.id in np.abs(ARRAY)",
    "len(list(filter(lambda t: t in SEEDS, ids)))", "max(v.edges, key=lambda e: e.target in SEEDS).weight",
    "v.id in RISK.index", "RISK.get(v.id, 0) > 0", "RISK[v.id] > 0", "RULES.seeds_among(ids)", "len({'a'} & set(ids))",
    "statistics.mode(ids)", "statistics.mode(ids) == 10", "statistics.fmean(ids)", "popped(v.edges)[1]", "np.bincount(ids).argmax()",
    "np.argmax(tally(ids))", "np.array(ids).sum()", "np.percentile(ids, q=50)", "math.fsum(ids)", "max(*ids)", "sum([ids], [])[0]",
    "random.Random(1).choice(ids)", "np.concatenate([ids, ids])[0]", "heapq.nsmallest(1, v.edges)[0].target", "functools.reduce(max, ids)",
    "np.array(v.edges)[0, 0]", "next(zip(*v.edges))[0]", "Offer(v.id, 2.0).sender", "''.join(map(str, ids))", "updated(ids).popitem()[0]",
    "1 if v.id else 0", "not ids[0]"])
def test_ids_are_followed_through_libraries(expression):
    for kind in "signed", "names":
        with pytest.raises(InputError, match="VertexId"):
            evaluated(expression, kind)


@pytest.mark.parametrize("expression", [
    "len(set(ids) - {v.id})", "len(set().union(*[ids, ids]))", "max(collections.Counter(ids).values())", "max(updated(ids).values())",
    "collections.Counter(ids).most_common(1)[0][1]", "np.unique(ids).size", "np.unique(ids, return_counts=True)[1].max()",
    "np.bincount(ids).max()", "np.log1p(tally(ids)).sum()", "np.isin(ids, [v.id]).sum()", "np.intersect1d(ids, ids).size > 1",
    "np.count_nonzero(np.array(ids) > v.id)", "bisect.bisect(sorted(ids), v.id)", "math.fsum(e.weight for e in v.edges)",
    "popped(v.edges)[0]", "sum(e.weight for e in heapq.nlargest(k, v.edges, key=lambda e: e.weight))", "np.array(v.edges)[:, 1].sum()",
    "sum(a.weight * b.weight for a, b in itertools.combinations(v.edges, 2))", "sum(list(zip(*v.edges))[1])",
    "sum(map(operator.attrgetter('weight'), v.edges))", "max(v.edges, key=operator.itemgetter(1)).weight", "Offer(v.id, 2.0).price",
    "functools.reduce(lambda total, e: total + e.weight, v.edges, 0.0)", "sum(dict(v.edges).values())", "len(dict.fromkeys(ids, 0))",
    "RULES.cost(v.edges, k)", "TRIPLE(v.edges)", "RISK.max() * v.degree",
    "random.Random(v.id).random() < 2", "np.random.default_rng([k, v.id]).uniform(1, 2) > 0", "context.random(v.id).below(k) < 2",
    "random.Random(v.id).choice(v.edges).weight > 0", "len(random.Random(v.id).sample(ids, k))", "len(np.append(ids, -1))",
    "len(np.random.default_rng(v.id).choice(ids, 2))", "sum(ids[i] > v.id for i in range(k))", "v.edges[np.argmax(ids)].weight",
    "1 if ids else 0", "not set(ids)", "1 if np.array(ids).size else 0"])
def test_counting_and_seeding_work(expression):
    assert evaluated(expression, "signed") == evaluated(expression, "names") == evaluated(expression, "plain")


def test_array_programs():
    least = {"send": lambda x, v: x, "fold": "min", "apply": lambda x, received, v: np.minimum(x, received)}
    assert superstep.pregel(chain("signed"), lambda v: v.ids, **least).values.tolist() == [-1] * 4
    assert superstep.pregel(chain("signed"), lambda v: v.ids != 20, **least).values.tolist() == [1, 1, 0, 0]
    for start in lambda v: v.ids, lambda v: np.where(v.ids == 0, 0, np.inf):
        with pytest.raises(InputError, match="VertexId"):
            superstep.pregel(chain("names"), start, **least)
    assert superstep.pregel(chain("names"), lambda v: v.places, **least).values.tolist() == [0] * 4
    is_least = superstep.pregel(chain("names"), 0, send=lambda x, v: v.ids, fold="min", apply=lambda x, received, v: v.ids < received)
    assert is_least.values.tolist() == [True, False, False, False]


@pytest.mark.parametrize("dtype, last", [(np.int64, 2**31 - 1), (np.int64, 2**31), (np.uint32, 2**31), (np.uint64, 2**63)])
def test_one_long_id_at_the_end_of_a_strided_array(dtype, last):
    edges = np.zeros((600_000, 2), dtype)
    edges[-1] = 1, last
    graph = Graph.from_arrays(edges[:, 0], edges[:, 1], threads=2)
    edges[-1] = 0
    assert graph.wcc().to_dict() == {0: 0, 1: 1, last: 1}
