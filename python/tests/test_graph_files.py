"""GraphML and GEXF beside NetworkX, and what notebooks show."""

import gzip
import re
from xml.etree import ElementTree

import pytest
import superstep_cli
from superstep import Graph, InputError

nx = pytest.importorskip("networkx")
NAMES = ['<b>"Ann" & \'Bob\'</b>', "]]>", " Zoë\t", "&amp;", "007", "alone"]
READERS = {"graphml": nx.read_graphml, "gexf": nx.read_gexf}


def marked_up(kind):
    graph = kind()
    graph.add_nodes_from((name, {"age": i, "note": f"<i>{i}\n&", "share": i / 7, "old": i > 2}) for i, name in enumerate(NAMES[:-1]))
    graph.add_node(NAMES[-1])
    graph.add_weighted_edges_from((NAMES[u], NAMES[v], w) for u, v, w in [(0, 1, 2), (1, 2, 0.1), (2, 0, 1e-30), (3, 3, 4), (3, 4, 5)])
    return graph


def edges_of(graph):
    return sorted((*((u, v) if graph.is_directed() else sorted((u, v))), weight) for u, v, weight in graph.edges(data="weight"))


@pytest.mark.parametrize("kind", [nx.Graph, nx.MultiDiGraph])
@pytest.mark.parametrize("ending", READERS)
def test_networkx_reads_all_of_it_back(tmp_path, kind, ending):
    graph = marked_up(kind)
    graph.add_edge(*NAMES[:2], weight=3)
    nx.write_graphml(graph, tmp_path / "in.graphml")
    words = ["degree", "--graph=in.graphml", "--weighted", "--vertices=in.graphml", "--vertex-columns=id,age,note,share,old",
             "--count-loops=twice", "--then=wcc", "--then=sssp --source 007"]
    for ranks in (1, 3):
        ended = superstep_cli.run("pregel", *words, f"--joined={ranks}.{ending}", ranks=ranks, cwd=tmp_path)
        assert ended.code == 0 and not ended.err.count("warning"), str(ended)
    assert (tmp_path / f"1.{ending}").read_bytes() == (tmp_path / f"3.{ending}").read_bytes()
    back = READERS[ending](tmp_path / f"3.{ending}")
    assert type(back) is kind and set(back) == set(graph) and edges_of(back) == edges_of(graph)
    for node, attributes in graph.nodes(data=True):
        assert attributes.items() <= back.nodes[node].items()
    assert back.nodes["007"]["wcc_component"] == "&amp;" and back.nodes["007"]["sssp_distance"] == 0
    assert back.nodes["alone"]["degree_degree"] == 0 and "sssp_distance" not in back.nodes["alone"]


@pytest.mark.parametrize("ending", READERS)
def test_results_from_python(tmp_path, ending):
    graph, path = Graph.from_networkx(marked_up(nx.Graph), "weight"), tmp_path / f"out.{ending}"
    ranks, components = graph.pagerank(), graph.wcc()
    graph.write(path, rank=ranks, group=components)
    back = READERS[ending](path)
    assert dict(back.nodes(data="rank")) == ranks.to_dict() and dict(back.nodes(data="group")) == components.to_dict()
    scores = graph.edge_bc(weighted=False, output=path).to_dict()
    assert {tuple(sorted((u, v))): x for u, v, x in READERS[ending](path).edges(data="centrality")} == scores
    with pytest.raises(InputError, match="not the result of an algorithm on this graph"):
        Graph.generate("chain:n=6").write(path, rank=ranks)
    with pytest.raises(InputError, match="XML cannot hold"):
        Graph.from_arrays(["a\x01"], ["b"]).write(tmp_path / f"bad.{ending}")
    assert not list(tmp_path.glob("bad*"))


def document(body, keys="", direction="undirected"):
    return f'<?xml version="1.0"?>\n<graphml>{keys}\n<graph edgedefault="{direction}">\n{body}\n</graph></graphml>\n'


WEIGHT = '<key id="w" for="edge" attr.name="Weight"><default>7</default></key>'


@pytest.mark.parametrize("body, edges", [
    ('<edge source="1" target="2"/><edge source="2" target="3"><data key="w"> 2<!-- & --><![CDATA[.5]]>\n</data></edge>',
     {(1, 2): 7, (2, 3): 2.5}),
    ('<edge source="-1" target="2"/>', {(-1, 2): 7}), ('<edge source="01" target="1"/>', {("01", "1"): 7}),
    ('<node id="g"><graph><node id="a"/><edge source="a" target="&#x67;"/></graph></node>', {("a", "g"): 7})])
def test_what_is_read(tmp_path, body, edges):
    (tmp_path / "g.gz").write_bytes(gzip.compress(document(body, WEIGHT).encode()))
    graph = Graph.read(tmp_path / "g.gz", weighted=True)
    assert not graph.directed and graph.edges().to_dict() == edges


@pytest.mark.parametrize("text, message", [
    (document('<node id="a">\n  </edge>'), "5: column 5: broken XML: start-end tags mismatch"),
    (document('<node id="a"/>')[:-12], "5: column \\d+: broken XML: the file ends too early"),
    (document('<node id="a &b"/>'), "4: column 13: broken XML: & begins no reference"),
    (document('<node id="&#0;"/>'), "4: column 11: broken XML: & begins no reference"),
    (document('<node id="a" id="b"/>'), "4: column 1: broken XML: the attribute id is given twice"),
    (document('<node id="a\udcff"/>'), "4: column 12: this is not UTF-8"),
    (document("") + "<graphml/>", "6: column 1: broken XML: this stands outside"),
    (document("<a>" * 100_000 + "</a>" * 100_000), "4: column 295: elements are nested more than 100 deep"),
    (document('<node id="a"/><node id="a"/>'), "4: column 15: 'a' is the id of an earlier node"),
    (document('<edge source="a"/>'), "4: column 1: <edge> lacks its target"),
    (document("<hyperedge/>"), "4: column 1: <hyperedge> is not read"), (document("</graph><graph>"), "4: column 9: a second graph"),
    (document('<edge source="a" target="b"/><edge source="b" target="c" directed="true"/>'), "4: column 30: .* are mixed"),
    (document('<edge source="a" target="b"><data key="w">1,5</data></edge>', WEIGHT), "4: column 29: .*1,5"),
    ('<?xml version="1.0"?>\n<svg/>', "2: column 1: .* only GraphML is read")], ids=lambda value: value[-40:])
def test_what_is_refused(tmp_path, text, message):
    (tmp_path / "g.graphml").write_text(text, errors="surrogateescape")
    with pytest.raises(InputError, match=f"g.graphml:{message}"):
        Graph.read(tmp_path / "g.graphml", weighted=WEIGHT in text)


def test_summaries_and_drawings():
    graph = Graph.from_networkx(marked_up(nx.Graph))

    def cells(shown):
        return [[cell.text for cell in row] for row in ElementTree.fromstring(f"<a>{shown._repr_html_()}</a>").iter("tr")]

    assert cells(graph)[1][:2] == ["6", "5"]
    assert cells(graph.wcc())[1:] == [[" Zoë\ufffd", "3"], ["&amp;", "2"], ["alone", "1"]]
    assert cells(graph.bfs("007"))[1] == ["&amp;", "1"] and cells(graph.bfs("007"))[-1][1] == "inf"
    assert all(len(cells(result)) > 1 for result in (graph.edges(), graph.biconnected(), graph.matching(), graph.random_walk()))

    def colours(drawing, shape, attribute):
        return [each.get(attribute) for each in ElementTree.fromstring(drawing._repr_svg_()).findall(f"{{*}}{shape}")]

    assert len(set(colours(graph.draw(), "circle", "fill"))) == 1
    assert len(set(colours(graph.draw(graph.wcc()), "circle", "fill"))) == 3
    assert colours(graph.draw(graph.bfs("007")), "circle", "fill").count("#bbbbbb") == 4
    assert len(set(colours(graph.draw(graph.biconnected()), "path", "stroke"))) == 3  # bridge, other edge, loop
    with pytest.raises(InputError, match="too many to draw"):
        Graph.generate("chain:n=3000").draw()


def test_the_guide(python):
    guide = (superstep_cli.REPOSITORY / "docs/guides/notebooks.md").read_text(encoding="utf-8")
    *alone, with_ranks = re.findall(r"^```python\n(.*?)^```", guide, re.DOTALL | re.MULTILINE)
    python("-c", "\n".join(alone))
    pytest.importorskip("ipyparallel")
    pytest.importorskip("mpi4py")
    launcher = f"import ipyparallel\nipyparallel.cluster.launcher.MPILauncher.mpi_cmd.default_args = ({superstep_cli.LAUNCHER[:-1]},)\n"
    printed = python("-c", launcher + with_ranks, environment={"IPYTHONDIR": "ipython"}).out
    assert printed.endswith(f"{Graph.generate('kron:scale=12').harmonic().top(3)}\n")
