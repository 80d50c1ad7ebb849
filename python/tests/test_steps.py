"""Jobs of several steps: the operations between them, and what they do with their results."""

import copy
import datetime
import filecmp
import importlib.util
import json
import pickle
import shutil
import subprocess
import warnings
from typing import Optional

import numpy as np
import pytest
import superstep
from superstep import Category, Graph, InputError, VertexId, vertex_program
from superstep_cli import REPOSITORY

pandas = pytest.importorskip("pandas")
networkx = pytest.importorskip("networkx")
EXAMPLES = REPOSITORY / "examples/python"


def people():
    links = pandas.DataFrame({"source": ["ann", "bob", "dan"], "target": ["bob", "cy", "eve"], "amount": [1, 2, 3]})
    ages = pandas.DataFrame({"id": ["ann", "bob", "cy", "dan", "eve"], "age": [12, 10, 35, 40, 50]})
    return Graph.from_pandas(links, vertices=ages, edge_columns=["amount"])


def assert_same_files(first, second):
    names = sorted(path.name for path in first.iterdir())
    assert names and filecmp.cmpfiles(first, second, names, shallow=False)[0] == names


@pytest.mark.parametrize("kind, ranks", [("names", 3), ("signed", 4), ("numbers", 2)])
def test_operations_agree_with_pandas_and_networkx_on_any_ranks(python, tmp_path, kind, ranks):
    python("step_operations.py", "one", kind)
    python("step_operations.py", "several", kind, ranks=ranks, timeout=150)
    assert_same_files(tmp_path / "one", tmp_path / "several")


@pytest.mark.parametrize("ranks", [1, 3])
def test_no_value_is_lost(python, ranks):
    pytest.importorskip("pyarrow.parquet")
    python("step_values.py", ranks=ranks, timeout=150)


def test_the_example_agrees_with_duckdb(python, tmp_path):
    if not shutil.which("duckdb"):
        pytest.skip("needs the program duckdb")
    python(EXAMPLES / "make_payments.py", ".")
    python(EXAMPLES / "suspects.py", "payments.csv", "accounts.csv", ".", "--format", "parquet", ranks=2)
    core = Graph.read(tmp_path / "payments.csv", where="amount > 900", vertices=tmp_path / "accounts.csv", directed=False,
                      multi_edges="keep").largest_component()
    core.louvain().join(core.pagerank()).write(f"{tmp_path}/known/")
    query = """
        create table v as from 'known/*.parquet' join 'accounts.csv' using (id) join 'risk.parquet' using (id);
        create table p as from 'payments.csv' where amount > 900;
        create table e as select a.id, sum(amount * b.risk) * a.rank as expected
          from (from p union all select target, source, amount from p) join v a on a.id = source join v b on b.id = target
          where a.community != b.community group by a.id, a.rank;
        create table best as select id, exposure, community, row_number() over (partition by community order by exposure desc, id) as place
          from v qualify place <= 3;
        select (select count(*) from v) as vertices,
          (select count(*) from v left join e using (id) where abs(exposure - coalesce(expected, 0)) > 1e-12) as exposures,
          (select count(*) from ((from best except from 'suspects.parquet') union all (from 'suspects.parquet' except from best))) as suspects,
          (select count(*) from (select community as id, count(*) n, sum(exposure) s, min(exposure) low, max(exposure) high from v group by all)
             full join 'communities.parquet' using (id)
             where (n = count and abs(s - exposure_sum) < 1e-9 and low = exposure_min and high = exposure_max) is not true) as totals"""
    printed = subprocess.run(["duckdb", "-json", "-c", query], cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    assert json.loads(printed) == [{"vertices": core.vertex_count(), "exposures": 0, "suspects": 0, "totals": 0}]


@pytest.mark.parametrize("name", ["ranks.csv", "ranks.txt", "ranks.tsv.gz"])
def test_write_gives_the_file_of_output(tmp_path, name):
    (tmp_path / "edges.csv").write_text("source,target,weight\n=a,b,2\nb,c,3\nd,c,1\n")
    graph = Graph.read(tmp_path / "edges.csv", weighted=True)
    calls = [graph.pagerank, graph.wcc, graph.msf, lambda **more: graph.degree(weighted=True, **more),
             lambda **more: graph.sssp("b", parents=True, **more), lambda **more: graph.embed(dimensions=4, **more)]
    for call in calls:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            call(output=tmp_path / name).write(tmp_path / f"again_{name}")
        assert (tmp_path / name).read_bytes() == (tmp_path / f"again_{name}").read_bytes()


def test_what_cannot_be_written_is_refused_before_the_run(tmp_path):
    (tmp_path / "edges.csv").write_text("source,target\na,b\n")
    graph = Graph.read(tmp_path / "edges.csv")
    fails = vertex_program(value=int, compiled=False)(lambda vertex, messages, context: vertex.vote_to_halt() or 1 / 0)
    for path, reason in ((tmp_path / "edges.csv", "edges.csv"), (tmp_path / "a.xlsx", "xlsx"), (tmp_path / "no/such/a.csv", "no/such")):
        with pytest.raises(InputError, match=reason):
            fails(graph, output=path)
        with pytest.raises(InputError, match=reason):
            graph.largest_component().wcc().totals("component").write(path)
    assert (tmp_path / "edges.csv").read_text() == "source,target\na,b\n"
    with pytest.raises(InputError, match=r"Graph\.write"):
        graph.wcc().write(tmp_path / "a.graphml")


def test_the_declared_type_decides_the_schema(tmp_path):
    pa, parquet = pytest.importorskip("pyarrow"), pytest.importorskip("pyarrow.parquet")

    @vertex_program(value={"path": list[VertexId], "counts": dict[str, int], "note": str, "parent": VertexId}, compiled=False)
    def nothing(vertex, messages, context):
        vertex.vote_to_halt()

    result = nothing(people(), output=f"{tmp_path}/folder/")
    counts = pa.list_(pa.struct([("key", pa.string()), ("value", pa.int64())]))
    assert result.to_arrow().schema.types == [pa.string(), pa.list_(pa.string()), counts, pa.string(), pa.string()]
    assert result.where("id = 'eve'").to_arrow().schema == result.to_arrow().schema
    assert parquet.read_table(tmp_path / "folder")["path"].type.value_type == pa.string()


def test_subgraphs_and_operations_keep_carried_columns(tmp_path):
    (tmp_path / "edges.csv").write_text("source,target,day,note\nann,bob,2024-01-02,x\nbob,cy,,7\ndan,eve,2024-01-03,y\n")
    (tmp_path / "people.csv").write_text("id,town\nann,Bonn\nbob,Köln\ncy,Bonn\ndan,Ulm\neve,Ulm\n")
    graph = Graph.read(tmp_path / "edges.csv", vertices=tmp_path / "people.csv", vertex_columns="id,town", edge_columns=["day", "note"])
    core = graph.largest_component()
    degrees = core.degree()
    assert degrees.attributes["town"].tolist() == ["Bonn", "Köln", "Bonn"]
    assert degrees.where("town = 'Bonn'").to_pandas()["town"].to_dict() == {"ann": "Bonn", "cy": "Bonn"}
    assert degrees.totals("town").to_dict() == {"Bonn": 2, "Köln": 1}
    degrees.top_per_group(1, "town").write(tmp_path / "best.csv")
    assert [line.split(",")[::len(degrees.columns) + 2] for line in (tmp_path / "best.csv").read_text().splitlines()] == [
        ["id", "town"], ["ann", "Bonn"], ["bob", "Köln"]]
    core.degree(output=tmp_path / "plain.txt")  # which has no room for them
    edges = core.edges()
    assert edges.values.tolist() == ["bob", "cy"] and edges["note"].tolist() == ["x", "7"]
    assert edges["day"].astype("M8[D]").astype(str).tolist() == ["2024-01-02", "NaT"]
    with pytest.raises(InputError, match="dya"):
        Graph.read(tmp_path / "edges.csv", edge_columns=["dya"])


@pytest.mark.parametrize("compiled", [False, None])
def test_columns_of_vertices_and_arrays(compiled):
    @vertex_program(value={"size": int, "sum": float}, message=int, combine="sum", compiled=compiled,
                    vertex_columns={"pair": (float, 2), "component": VertexId, "parent": Optional[VertexId], "age": int})
    def size(vertex, messages, context):
        if context.superstep == 0:
            vertex.send(vertex.component, 1)
        vertex.value.size = sum(messages)
        vertex.value.sum = vertex.pair[0] + vertex.pair[1] + vertex.age + (0.5 if vertex.parent is None else 0.0)
        vertex.vote_to_halt()

    graph = people()
    pairs = superstep.pregel(graph, np.arange(10.0).reshape(5, 2), send=lambda x, v: x, fold="sum", apply=None, iterations=0)
    result = size(graph, values=[pairs.select(pair="value"), graph.wcc(), graph.bfs("ann", parents=True)])
    assert result.to_dict() == {"ann": 3, "bob": 0, "cy": 0, "dan": 2, "eve": 0}
    assert result["sum"].tolist() == [13, 15, 44, 53.5, 67.5]
    part = graph.subgraph(["bob", "cy"])
    with pytest.raises(InputError, match="vertices that the graph lacks"), warnings.catch_warnings():
        warnings.simplefilter("ignore")
        size(part, values=[pairs.select(pair="value"), graph.wcc(), graph.bfs("ann", parents=True)])


def test_a_category_is_no_vertex():
    def direct(vertex, messages, context):
        vertex.send(vertex.component, 1)
        vertex.vote_to_halt()

    def by_variable(vertex, messages, context):
        leader = vertex.component
        vertex.send(leader, 1)
        vertex.vote_to_halt()

    def hidden(vertex, messages, context):
        if context.superstep == 0:
            vertex.send(min(vertex.component, 1), 1)
        vertex.vote_to_halt()

    def compared(vertex, messages, context):
        vertex.value = vertex.component == vertex.id
        vertex.vote_to_halt()

    def counts_its_like(vertex, messages, context):
        if context.superstep == 0:
            for edge in vertex.edges:
                vertex.send(edge.target, vertex.component)
        vertex.value = sum(message == vertex.component for message in messages)
        vertex.vote_to_halt()

    decorate = vertex_program(value=int, vertex_columns={"component": Category}, compiled=False)
    for graph in people(), Graph.from_arrays([5, 7], [6, 8]):
        for function in (direct, by_variable, hidden, compared):
            with pytest.raises(InputError, match="a Category is no vertex"):
                decorate(function)(graph, values=graph.wcc())
    assert decorate(counts_its_like)(graph, values=graph.wcc()).to_dict() == {5: 0, 6: 1, 7: 0, 8: 1}


def test_refusals():
    graph = people()
    ranks = graph.pagerank()
    flags = ranks.select()
    flags.columns["is_high"] = ranks.values > ranks.values.mean()
    cases = [(lambda: ranks.totals(ranks), "fractions"), (lambda: ranks.top_per_group(-1, graph.wcc()), "negative"),
             (lambda: graph.wcc().top_per_group(1, graph.wcc()), "holds vertices"), (lambda: ranks.select("rnak"), "but 'rank'"),
             (lambda: ranks.join(graph.edges()), "edges"), (lambda: ranks.join(3), "table"), (lambda: ranks.where("rank >"), "rank >"),
             (lambda: graph.subgraph(flags), "is_high"), (lambda: graph.contract("town"), "but 'age'"),
             (lambda: ranks.totals([1, 2]), "2 groups"), (lambda: pickle.loads(pickle.dumps(ranks)).where("rank > 0"), "unpickled")]
    for call, reason in cases:
        with pytest.raises(InputError, match=reason):
            call()
    assert graph.subgraph(flags.where("is_high")).vertices().tolist() == ranks.vertices[flags.values].tolist()
    assert copy.copy(ranks).totals(graph.wcc()).to_dict() == {"ann": 3, "dan": 2}


def test_a_join_finds_the_ids_of_a_frame():
    ranks = people().pagerank()
    assert ranks.join(pandas.DataFrame({"age": [3]}, index=["bob"])).to_dict("age", nulls=True)["bob"] == 3
    assert list(ranks.join(pandas.DataFrame({"twin": ["bob"], "id": ["bob"]})).columns) == ["rank", "twin"]
    with pytest.raises(InputError, match="'town' has none of these vertices"):
        ranks.join(pandas.DataFrame({"town": ["Bonn"], "person": ["bob"]}))


def test_a_first_column_of_integers_beside_an_index_is_refused():
    ranks = Graph.from_arrays([1, 2], [2, 3]).pagerank().select()
    frame = pandas.DataFrame({"age": [3, 1, 2], "score": [0.1, 0.2, 0.3]}, index=[1, 2, 3])
    with pytest.raises(InputError, match="'age' or the index"):
        ranks.join(frame)
    assert ranks.join(frame.rename_axis("id")).to_dict("score") == {1: 0.1, 2: 0.2, 3: 0.3}
    assert ranks.join(pandas.DataFrame({"id": ["1", "02"], "x": [5, 6]})).to_dict(nulls=True) == {1: 5, 2: None, 3: None}


@pytest.mark.parametrize("kind", ["uuid", "fixed", "binary"])
def test_ids_of_bytes_in_arrow_tables(kind):
    pa = pytest.importorskip("pyarrow", "18")

    def ids(*numbers):
        array = pa.array([bytes([200 + number]) * 16 for number in numbers], pa.binary() if kind == "binary" else pa.binary(16))
        return array.cast(pa.uuid()) if kind == "uuid" else array

    @vertex_program(value={"age": int, "leader": VertexId}, vertex_columns={"age": int, "component": VertexId}, compiled=False)
    def read(vertex, messages, context):
        vertex.value = (vertex.age, vertex.component)
        vertex.vote_to_halt()

    graph = Graph.from_arrow(pa.table({"source": ids(1), "target": ids(2)}), vertices=pa.table({"id": ids(1, 2, 3), "age": [10, 20, 30]}))
    assert graph.vertex_columns().values.tolist() == [10, 20, 30]
    assert graph.wcc().join(graph.degree().to_arrow())["degree"].tolist() == [1, 1, 0]
    result = read(graph, values=graph.wcc().to_arrow())
    assert result.values.tolist() == [10, 20, 30] and result["leader"].tolist() == graph.wcc().values.tolist()


def test_times_keep_their_zone(tmp_path):
    times = pandas.to_datetime(["2023-12-31 23:30", "2024-01-01 00:30"]).tz_localize("+01:00")
    days = [datetime.date(2024, 5, 1), None]
    edges, vertices = pandas.DataFrame({"source": [1, 2], "target": [2, 1], "t": times}), pandas.DataFrame({"id": [1, 2], "t": times, "day": days})
    graphs = [Graph.from_pandas(edges, vertices=vertices, edge_columns=["t"])]
    if importlib.util.find_spec("pyarrow"):
        edges.to_parquet(tmp_path / "edges.parquet")
        vertices.to_parquet(tmp_path / "vertices.parquet")
        graphs.append(Graph.read(tmp_path / "edges.parquet", vertices=tmp_path / "vertices.parquet", edge_columns=["t"]))
    for graph in graphs:
        new_year = "t >= '2024-01-01'"
        assert graph.subgraph(where=new_year).vertices().tolist() == [2] == graph.subgraph(edges_where=new_year).edges().vertices.tolist()
        assert graph.edges().where(new_year).vertices.tolist() == [2]
        columns = graph.vertex_columns()
        assert columns.to_pandas()["t"].tolist() == list(times) and columns.totals([1, 1]).to_pandas()["t_max"].tolist() == [times[1]]
        columns.write(tmp_path / "times.csv")
        assert (tmp_path / "times.csv").read_text().split()[1:] == ["1,2023-12-31T22:30:00Z,2024-05-01", "2,2023-12-31T23:30:00Z,"]
        if len(graphs) > 1:
            columns.write(tmp_path / "times.parquet")
            for table in (columns.to_arrow(), pytest.importorskip("pyarrow.parquet").read_table(tmp_path / "times.parquet")):
                assert list(map(str, table.schema.types[1:])) == ["timestamp[us, tz=+01:00]", "date32[day]"]
                assert (table["t"].to_pylist(), table["day"].to_pylist()) == (list(times), days)


def test_extreme_numbers_stay_what_they_are(tmp_path):
    rows = Graph.from_arrays([1, 2], [2, 3]).wcc().select()
    ratios = pandas.DataFrame({"id": [1, 2, 3], "ratio": [-np.inf, np.inf, 5]})
    tables = [ratios]
    if importlib.util.find_spec("pyarrow"):
        ratios.to_parquet(tmp_path / "ratios.parquet")
        tables.append(tmp_path / "ratios.parquet")
    for table in tables:
        assert rows.join(table).to_dict(nulls=True) == {1: -np.inf, 2: np.inf, 3: 5}
    for cells in ([2**63 + 1, None, 0], [2**63 + 1, 7, 0]):
        # pandas.array() of pandas 1.5 would round these numbers through float64.
        large = pandas.arrays.IntegerArray(np.array([cell or 0 for cell in cells], np.uint64), pandas.isna(cells))
        joined = rows.join(pandas.DataFrame({"id": [1, 2, 3], "large": large}))
        assert joined.values.tolist() == cells
        assert len(tables) == 1 or joined.to_arrow()["large"].to_pylist() == cells
        with pytest.raises(InputError, match="does not fit"):
            joined.totals([1, 1, 1])


def test_conditions_and_groups_of_edges(tmp_path):
    edges = pandas.DataFrame({"from": ["a", "a", "b"], "to": ["b", "c", "c"], "amount": [1, 2, 4], "kind": ["x", "x", "y"], "id": [7, 8, 9]})
    graph = Graph.from_pandas(edges, "from", "to", "amount", edge_columns=["kind", "id"])
    assert graph.subgraph(edges_where='"from" = \'a\' and amount > 1 and id = 8').edges().to_dict() == {("a", "c"): 2}
    assert graph.edges().totals("kind").to_dict("weight_sum") == {"x": 3, "y": 4}
    assert graph.edges().top_per_group(1, "kind").to_dict() == {("a", "c"): 2, ("b", "c"): 4}
    assert graph.edges().totals(graph.wcc()).to_dict() == {"a": 3}
    with pytest.raises(InputError, match="one string"):
        graph.subgraph("ab")
    (tmp_path / "edges.csv").write_text("source,target,amount\n1,2,5\n2,3,5\n")
    read = Graph.read(tmp_path / "edges.csv").subgraph([1, 2, 3])
    (tmp_path / "edges.csv").write_text("source,target,amount\n1,3,55\n")
    with pytest.raises(InputError, match="has changed"):
        read.subgraph(edges_where="amount > 1")


def test_nodes_of_networkx_keep_their_labels():
    grid = networkx.disjoint_union(networkx.path_graph(3), networkx.path_graph(2))
    graph = Graph.from_networkx(networkx.relabel_nodes(grid, {node: (node, "x") for node in grid}))
    core = graph.largest_component()
    assert core.vertices().tolist() == [(0, "x"), (1, "x"), (2, "x")]
    assert graph.degree().select("degree").totals(graph.wcc()).to_dict() == {(0, "x"): 3, (3, "x"): 2}
    assert graph.contract(graph.wcc(), self_loops="keep").edges().to_dict() == {((0, "x"), (0, "x")): 2, ((3, "x"), (3, "x")): 1}
    other = Graph.from_networkx(networkx.Graph([((2, "x"), (9, "y"))]))
    assert core.wcc().join(other.degree()).to_dict("degree", nulls=True) == {(0, "x"): None, (1, "x"): None, (2, "x"): 1}


def test_an_uncompiled_program_says_so_once():
    @vertex_program(value=list)
    def lists(vertex, messages, context):
        vertex.vote_to_halt()

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        lists(people(), compiled=False)
        assert not caught
        lists(people())
        lists(people())
    assert ["lists() is not compiled" in str(each.message) for each in caught] == [True]
