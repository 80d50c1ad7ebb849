"""A graph over all ranks: where it comes from, and how an algorithm of the table is run on it."""

from __future__ import annotations

import functools
import hashlib
import itertools
import json
import os
import textwrap
import warnings
from typing import Any, Callable, Hashable, Iterable, Literal, Mapping, Sequence, TypeVar

import numpy as np

from . import _arrow, _display, _frames, _inputs, _learning, _native, _options, _seeds, _steps, _subgraphs, _views, _weights
from ._algorithms import Algorithms, method_name
from ._attributes import names_in
from ._edge_rows import edge_rows
from ._edges import CALL, Edges, edges_of
from ._id_rules import IdRules, with_separate_ends
from ._pairs import ends_of
from ._rows.numbering import objects
from ._rows.rows import Rows
from ._rows.sources import groups_of
from ._runtime import Error, InputError, agree, collective, gather_for, rank, size, warn
from ._values import VertexValues, digest_of
from .result import Result, UnfinishedWarning, holds_graph

F = TypeVar("F", bound=Callable[..., Any])
GENERATOR_KEYWORDS = [*(keyword for keyword in _options.ARRAY_KEYWORDS if keyword != "bipartite"), "memory_limit", "temp_dir"]
_numbers = itertools.count(1)  # of graphs, which all ranks make in the same order


def _with_options(keywords: list[str]) -> Callable[[F], F]:
    """Appends the help of these options to a docstring."""
    texts = {"directed": "whether edges have a direction (default: yes, unless the file or the generator says no)",
             "weighted": "True: weights are required, and every algorithm uses them. False: they are left out. By default, "
                         "declared weights are read, and sssp, msf, pagerank, ppr, louvain and leiden use them"}

    def document(function: F) -> F:
        section = "\nOther Parameters\n----------------\n" + _options.describe(keywords, texts)
        function.__doc__ = (function.__doc__ or "").rstrip(" ") + textwrap.indent(section, " " * 8)
        return function

    return document


def _kept_table(vertices: Any) -> Any:
    """For the columns of vertex programs; None if `vertices` is no table, or a stream that can be read only once."""
    if _frames.is_data_frame(vertices):
        kept = vertices.copy()
        kept.index = kept.index.copy(deep=True)  # it may be a view of the user's array
        return kept
    return _arrow.copy_of_table(vertices) if hasattr(vertices, "__arrow_c_stream__") and hasattr(vertices, "columns") else None


class Graph(Algorithms):
    """A graph whose vertices are dealt to the ranks. Vertices are whole numbers or strings.

    It is made by read(), generate() or one of the from_ functions, and never changes. Every algorithm of the program
    pregel is a method. The first algorithm that needs the edges in a new form sorts them. The graph keeps each form, but a large
    one only the latest and those that were needed again.
    """

    def __init__(self, options: dict[str, Any], edges: Edges | _subgraphs.Derived | None = None, vertices: Any = None) -> None:
        """For the functions below."""
        if not isinstance(options, dict) or not {"graph", "generate"} & set(options):
            raise TypeError("a Graph is made by Graph.read(), .generate(), .from_arrays(), .from_pandas(), "
                            ".from_arrow(), .from_scipy() or .from_networkx()")
        self._made_with = options
        self._read_from = options.get("graph") and os.path.realpath(options["graph"])
        self._labels: np.ndarray | None = None  # by id, for vertices that are neither numbers nor strings
        self._table_options = options  # of the graph whose table has the columns of the edges
        self._is_subgraph = False
        self._contractions = 0  # see VertexNaming in libpregel
        if isinstance(edges, Edges) and options.get("bipartite") and options.get("directed") is None:
            options["directed"] = False
        asked = _options.values_of(options)
        if isinstance(edges, Edges) and asked.pop("bipartite", None):
            edges = with_separate_ends(edges)
        with collective(CALL) as runtime:
            self._native = edges.native if isinstance(edges, _subgraphs.Derived) else _native.Graph(runtime, asked, edges)
            self._name = f"graph {next(_numbers)}"
        self._edges, self._first_ranks = edges if isinstance(edges, Edges) else None, size()
        self._edge_titles = [] if self._edges is None else list(self._edges.columns)
        self._vertex_table = _kept_table(vertices)
        self._directed, self._weighted, self._description = self._native.facts()
        self._asks_for_weights = self._native.weight_origin() == "requested" and options.get("generate", "arrays") == "arrays"
        options["threads"] = self._native.threads()
        self._inherited = {keyword: options.get(keyword) for keyword in ("threads", "partition", "memory_limit", "temp_dir")}

    @classmethod
    @_with_options(_options.FILE_KEYWORDS)
    def read(cls, path: str | os.PathLike[str] | Sequence[str | os.PathLike[str]], *, edge_columns: Iterable[str] = (),
             **options: Any) -> Graph:
        """Reads a file in any format of the program pregel, each rank a part; or a directory that save() has made.

        An edge list or a table may be a folder of parts, a pattern or a list of files. Collective. InputError, with file
        and line, for what cannot be read or has several readings. `edge_columns` are those that edges() returns; vertex
        programs can read any. An id of several columns is written "dataset+id", or as a list within `columns`.
        """
        _options.require_known("read", options, _options.FILE_KEYWORDS)
        for keyword in "columns", "vertex_columns":
            if isinstance(options.get(keyword), (list, tuple)):
                options[keyword] = [_frames.title_of(each) if isinstance(each, (list, tuple)) else each for each in options[keyword]]
        paths = [path] if isinstance(path, (str, bytes, os.PathLike)) else path
        graph = cls({"graph": ",".join(map(os.fsdecode, paths)), **options})
        graph._edge_titles = names_in(edge_columns)
        if graph._edge_titles:
            with collective(f"the columns {graph._edge_titles}") as runtime:
                graph._native.types_of_edge_columns(runtime, graph._edge_titles, False)
        return graph

    @classmethod
    @_with_options(GENERATOR_KEYWORDS)
    def generate(cls, spec: str, **options: Any) -> Graph:
        """Generates a graph: "kron:scale=16", "er:n=1000,edges=5000", "grid:rows=9,cols=9,weights=int", ...

        Collective. InputError for an unknown generator or parameter.
        """
        _options.require_known("generate", options, GENERATOR_KEYWORDS)
        return cls({"generate": spec, **options})

    @classmethod
    @_with_options(_options.ARRAY_KEYWORDS)
    def from_arrays(cls, source: Any, target: Any, weight: Any = None, *, vertices: Any = None,
                    whole: bool | None = None, edge_columns: Mapping[str, Any] | None = None, **options: Any) -> Graph:
        """The graph with the edges source[i] -> target[i]. Each rank brings its share, which may be empty.

        The arrays are copied. Collective. InputError on all ranks for negative ids, missing values and unequal lengths.

        Parameters
        ----------
        source, target : arrays of shape (edges,)
            Whole numbers from 0, or strings.
        weight : array of shape (edges,), optional
            Finite numbers.
        vertices : array, table or int, optional
            Vertices that exist even without an edge; a number n stands for 0 .. n-1. Of a table, the column called id
            or the like, else its index if that has a name or holds strings, else the first.
        whole : bool, optional
            True: every rank brings all edges, and each edge counts once. False: the ranks' edges add up. By default
            it is true if all ranks bring the same edges, in any order.
        edge_columns : dict from name to array of shape (edges,), optional
            Copies of these are kept for vertex programs. The other from_ functions take a list of names.
        """
        _options.require_known("from_arrays", options, _options.ARRAY_KEYWORDS)
        listed = _arrow.vertices_in(vertices)
        edges = edges_of(source, target, weight, listed.ids, whole, options, edge_columns)
        graph = cls({"generate": "arrays", **options}, edges, vertices)
        listed.require_ends(graph._native, edges)
        return graph

    @classmethod
    def from_pandas(cls, frame: Any, source: _frames.End = "source", target: _frames.End = "target",
                    weight: Hashable | None = _frames.Weight.DECLARED, *, vertices: Any = None, weighted: bool | None = None,
                    ids: Literal["auto", "number", "string"] = "auto", skip_nulls: bool = False, unipartite: bool = False,
                    whole: bool | None = None, edge_columns: Iterable[Hashable] = (), **options: Any) -> Graph:
        """The graph with an edge for each row of a DataFrame; `source`, `target` and `weight` name columns or index levels.

        The frame is read by the rules for a table in a file, and `weighted`, `ids`, `skip_nulls` and `unipartite` are those of
        read(). If the default names do not exist, the ends are found by these rules. A column called weight is read unless
        `weight` is None. Ids are integers, which may be negative, or strings. A list of columns as `source` and as `target`
        gives names such as "crm:17". Other options, and the shares of ranks, are those of from_arrays().
        Collective. InputError for a missing column or value, and for a frame with several readings.
        """
        _options.require_known("from_pandas", options, _options.ARRAY_KEYWORDS)
        rules, listed = IdRules(ids, skip_nulls, bool(options.get("bipartite")), unipartite), _arrow.vertices_in(vertices)
        edges = _frames.pandas_edges(frame, (source, target, weight, weighted), listed.ids, rules, whole, options, names_in(edge_columns))
        graph = cls({"generate": "arrays", **options}, edges, vertices)
        rules.require_plain_ids(graph._native, edges)
        listed.require_ends(graph._native, edges)
        return graph

    @classmethod
    def from_arrow(cls, data: Any, source: str | Sequence[str] = "source", target: str | Sequence[str] = "target",
                   weight: str | _frames.Weight | None = _frames.Weight.DECLARED, *, vertices: Any = None,
                   weighted: bool | None = None, ids: Literal["auto", "number", "string"] = "auto", skip_nulls: bool = False,
                   unipartite: bool = False, whole: bool | None = None, edge_columns: Iterable[str] = (), **options: Any) -> Graph:
        """The graph with an edge for each row of a table of polars, DuckDB, pyarrow or any other with the Arrow stream protocol.

        The arguments and the rules are those of from_pandas(). Ids may also be UUIDs, and keep their type in
        Result.to_arrow(). Needs pyarrow. Collective.
        """
        _options.require_known("from_arrow", options, _options.ARRAY_KEYWORDS)
        if isinstance(data, Result) and data._is_undirected and (source, target) == ("source", "target") and options.get("directed") is None:
            options["directed"] = False
        rules, listed = IdRules(ids, skip_nulls, bool(options.get("bipartite")), unipartite), _arrow.listed_vertices(vertices)
        edges = _arrow.arrow_edges(data, (source, target, weight, weighted), listed.ids, rules, whole, options, names_in(edge_columns))
        graph = cls({"generate": "arrays", **options}, edges, vertices)
        rules.require_plain_ids(graph._native, edges)
        listed.require_ends(graph._native, edges)
        return graph

    @classmethod
    def from_scipy(cls, matrix: Any, *, weighted: bool = True, **options: Any) -> Graph:
        """The graph on 0 .. n-1 with an edge i -> j for each stored entry of a sparse matrix of the shape (n, n).

        Entries are weights unless `weighted` is false. With `directed=False`, the entries (i, j) and (j, i) are one
        edge, with the smaller weight. Other options, and the shares of ranks, are those of from_arrays(). Collective.
        """
        def entries() -> Any:
            if not hasattr(matrix, "tocoo") or matrix.shape != (matrix.shape[0],) * 2:
                raise InputError(f"a square sparse matrix is wanted, not {type(matrix).__name__} of {np.shape(matrix)}")
            may_repeat = not getattr(matrix, "has_canonical_format", False)
            found = matrix.tocoo(copy=may_repeat)
            if may_repeat:
                found.sum_duplicates()
            return found

        found = agree(CALL, entries)
        if options.get("directed") is False:
            options.setdefault("multi_edges", "drop")
        made = cls.from_arrays(found.row, found.col, found.data if weighted else None, vertices=matrix.shape[0], **options)
        made._asks_for_weights = weighted and any(gather_for(CALL, bool((found.data != 1).any())))
        return made

    @classmethod
    def from_networkx(cls, graph: Any, weight: Hashable | None = _frames.Weight.DECLARED, *,
                      edge_columns: Iterable[str] = (), **options: Any) -> Graph:
        """The nodes and edges of a graph of NetworkX; `weight` names an attribute of edges, 1 where one lacks it.

        By default the attribute "weight" counts as in a file that declares weights; None leaves it out.
        Nodes that are not all strings or all whole numbers from 0 are kept as they are, in the graph's order; then
        every rank must bring the whole graph, in the same order. With `directed=True` an undirected edge leads both
        ways. Options are those of from_arrays(). Collective.
        """
        if options.get("directed") and not graph.is_directed():
            graph = graph.to_directed(as_view=True)
        nodes = list(graph)
        edges = list(graph.edges())
        ends = [[edge[side] for edge in edges] for side in (0, 1)]
        columns = {name: [edge[2] for edge in graph.edges(data=name)] for name in names_in(edge_columns)}
        if not options.get("symmetrise"):
            options.setdefault("directed", graph.is_directed())
        whole = options.pop("whole", None)
        _options.require_known("from_networkx", options, _options.ARRAY_KEYWORDS)

        def made_of(source: Any, target: Any, vertices: Any, whole: bool | None) -> Graph:
            found = _weights.networkx_edges(graph, weight, lambda weights: edges_of(source, target, weights, vertices, whole, options, columns))
            return cls({"generate": "arrays", **options}, found)

        if (all(isinstance(node, str) and node for node in nodes)
                or all(isinstance(node, (int, np.integer)) and not isinstance(node, bool) and 0 <= node < 2**63 for node in nodes)):
            return made_of(ends[0], ends[1], nodes, whole)
        if size() > 1 and not all(gather_for(CALL, gather_for(CALL, nodes if rank() == 0 else None)[0] == nodes)):
            raise InputError("nodes that are not strings or whole numbers must be the same, and in the same order, on all ranks")
        ids = {node: i for i, node in enumerate(nodes)}
        source, target = (np.array([ids[node] for node in side], np.int64) for side in ends)
        made = made_of(source, target, len(nodes), True)
        made._labels = objects([*nodes, None])  # -1 is no vertex
        return made

    def save(self, directory: str | os.PathLike[str]) -> None:
        """Saves a prepared graph, which read() and `pregel --graph` load without sorting. Collective."""
        self._require_no_labels("save()")
        path = os.fspath(directory)

        def check() -> None:
            if not path or (os.path.exists(path) and not os.path.isdir(path)):
                raise InputError(f"cannot save the graph in {path!r}: that is no directory")
            if os.path.realpath(path) == self._read_from:
                raise InputError(f"cannot save the graph in {path!r}: it reads the graph that is there")

        agree("saving a graph", check)
        with collective(f"saving {self._name} to {path!r}") as runtime:
            self._native.save(runtime, os.fsencode(directory))

    def write(self, path: str | os.PathLike[str], /, **results: Result) -> None:
        """Writes the graph as GraphML or GEXF, by the name of the file, for Gephi or Cytoscape. Collective.

        Each result becomes an attribute of the nodes, called as its keyword; further columns are called keyword_column.
        The columns of read(vertex_columns=...) follow. For a result whose rows are edges, give its run `output=path`.
        """
        self._require_no_labels("write()")
        _views.write(self._native, self._name, self._own_vertices(), path, results)

    def draw(self, result: Result | None = None, column: str | None = None) -> _display.Drawing:
        """A picture of a graph of up to 2,000 vertices, with vertices or edges coloured by a column of `result`.

        Groups get a hue each, and numbers go from yellow for the smallest to dark blue. Needs NetworkX. Collective.
        """
        _views.require_drawable(self.vertex_count())
        vertices = self._own_vertices().gather().vertices.tolist()
        return _views.draw(self._name, vertices, self.edges([]).gather()._keys(), self._directed, result, column)

    def _repr_html_(self) -> str:
        """A notebook may show a graph on one rank alone, which must not start a collective call."""
        facts: dict[str, Any] = {"directed": self._directed, "weighted": self._weighted, "ranks": size()}
        if size() == 1:
            report = self._own_vertices().report
            facts = {"vertices": f"{report['vertices']:,}", "edges": f"{report['edges']:,}", **facts}
        return _display.table(f"Graph: {self._description}", list(facts), [list(facts.values())])

    @property
    def directed(self) -> bool:
        """Whether edges have a direction. Local."""
        return self._directed

    @property
    def weighted(self) -> bool:
        """Whether edges have weights. Local."""
        return self._weighted

    def vertices(self) -> np.ndarray:
        """This rank's vertices, ascending: the rows of its results. Collective."""
        return self._own_vertices().vertices

    def vertex_columns(self, *columns: str) -> Result:
        """A row for each vertex, with these columns of the graph's table of vertices, or with all of them. Collective."""
        found = _subgraphs.sources_by_title(self, [], _subgraphs.own_source(self))
        if not found:
            raise InputError("the graph has no columns of vertices; make it with vertices=TABLE")
        own = self._own_vertices()
        return own._with_rows(_subgraphs.with_vertex_columns(own._table(), list(columns or found), found))

    def edges(self, columns: Iterable[str] | None = None) -> Result:
        """The edges that begin at this rank's vertices, after clean-up; an undirected one at its smaller end. Collective.

        The sources are Result.vertices. The columns are "to", in a graph with weights "weight", and then `columns` of the
        table of edges, which by default are the graph's `edge_columns`.
        """
        titles = None if columns is None else names_in(columns)
        rows, metrics = edge_rows(_subgraphs.with_each_row(self) if (self._edge_titles if titles is None else titles) else self, titles)
        result = self._result_of(rows, metrics, of_edges=True)
        result._main_name, result._is_undirected = "weight" if self._weighted else "to", not self._directed
        return result

    def subgraph(self, vertices: Iterable[Hashable] | Result | os.PathLike[str] | None = None, *, where: str | None = None, values: Any = None,
                 edges_where: str | None = None) -> Graph:
        """The graph of some vertices and the edges between them. It keeps the columns of both. Collective.

        Parameters
        ----------
        vertices : list, mask, Result, table or path, optional
            Each rank lists any of the vertices, or all. An array of booleans chooses among this rank's vertices(), as
            `result.values > 1` does, and a dict of booleans among its keys. Of a Result, the vertices of its rows count.
            InputError for one that does not exist; but a table or a file may have other vertices, and several rows for one.
        where : str, optional
            A condition on the vertices, as in Result.where().
        values : table, or list of tables, optional
            Have the columns of `where`, before the graph's table of vertices.
        edges_where : str, optional
            A condition on the rows of the table of edges, which is read again if it is a file. It removes no vertex.
        """
        if vertices is None and where is None and edges_where is None:
            raise TypeError("subgraph() needs vertices, where= or edges_where=")
        return _subgraphs.subgraph_of(self, _subgraphs.kept_vertices(self, vertices, where, values), edges_where)

    def largest_component(self, *, strong: bool = False) -> Graph:
        """The subgraph of the weak, or strong, component with the most vertices; of several, that with the smallest one. Collective."""
        components = self._run("scc" if strong and self._directed else "wcc", {}, identity=[[], None])
        return _subgraphs.subgraph_of(self, components._table().largest_group(), None)

    def contract(self, by: Any, *, self_loops: Literal["drop", "keep"] = "drop") -> Graph:
        """The graph with a vertex for each group. Collective.

        Two groups have one edge if their vertices have any. Its weight is the exact sum of theirs, or their number.
        Vertices without a group are left out, with a warning.

        Parameters
        ----------
        by : Result, name of a column of the vertices, dict, Series or array
            As in Result.totals().
        self_loops : "drop" or "keep"
            What becomes of the edges within a group.
        """
        if self_loops not in ("drop", "keep"):
            raise InputError(f'self_loops is "drop" or "keep", not {self_loops!r}')
        if isinstance(by, list) and any(isinstance(key, Result) for key in by):
            raise InputError("the groups of contract() become vertices, so by is a single key")
        groups = groups_of(self.vertex_columns(by) if isinstance(by, str) else by, self._own_rows())
        made = _subgraphs.derived(self, "contract", groups, self_loops == "keep")
        made._labels = groups.labels_of_groups()
        return made

    def vertex_count(self) -> int:
        """The vertices of all ranks. Collective."""
        return self._own_vertices().report["vertices"]

    def edge_count(self) -> int:
        """The edges of all ranks, after clean-up; undirected ones count once. Collective."""
        return self._own_vertices().report["edges"]

    def __repr__(self) -> str:
        return (f"<Graph: {self._description}, {'directed' if self._directed else 'undirected'}"
                f"{', weighted' if self._weighted else ''}>")

    def __reduce__(self) -> Any:
        raise TypeError("a Graph lies in the memory of all ranks and cannot be pickled or copied; save() writes it")

    def _own_vertices(self) -> Result:
        with collective(f"the vertices of {self._name}") as runtime:
            returned, metrics, _ = self._native.vertices(runtime)
        return self._result_of(Rows.of_native(returned, self._labels), metrics)

    def _own_rows(self) -> Rows:
        """This rank's vertices. Collective."""
        with collective(f"the vertices of {self._name}") as runtime:
            return Rows.of_native(self._native.vertices(runtime)[0], self._labels)

    def _require_no_labels(self, what: str) -> None:
        if self._labels is not None:
            raise InputError(f"{what} has vertices in a file, so they must be strings or whole numbers from 0")

    @functools.cached_property
    def _ids_of_labels(self) -> dict[Hashable, int]:
        return {} if self._labels is None else {label: i for i, label in enumerate(self._labels[:-1])}

    def _word_of(self, role: str, vertex: Hashable) -> str:
        if self._labels is None:
            return str(vertex)
        if vertex not in self._ids_of_labels:
            raise InputError(f"{role} vertex {vertex!r} does not exist in the graph")
        return str(self._ids_of_labels[vertex])

    def _result_of(self, rows: Rows, metrics: str, of_edges: bool = False) -> Result:
        result = Result._of(rows, metrics, of_edges)
        result._graph_name, result._contractions = self._name, self._contractions
        return result

    @_inputs.within_scope
    def _run(self, algorithm: str, options: Mapping[str, Any], *, identity: Any, sources: Iterable[str] = (),
             values: tuple | None = None, program: Any = None, pairs: Any = None, of_edges: bool = False,
             texts: Mapping[str, str] | None = None, source_weights: Sequence[float] = (), is_step: bool = True) -> Result:
        """`identity`: what options do not say of the run; equal on all ranks, and for a run that is resumed.

        A `program` says what it `depends_on()`. Its `outcome()` is columns and notes to be stored with the rows, and it makes
        the result's rows in `finish()`.
        """
        options = {**self._inherited, **{keyword: value for keyword, value in options.items() if value is not None}}
        step = None
        if is_step and _steps.has_checkpoints(options):
            title, further, files = program.depends_on() if program else (method_name(algorithm), None, [])
            if not program and _options.ALGORITHMS[algorithm]["reads_vertex_table"] and values is None:
                further, files = _steps.options_with_effect(self._table_options), [self._native.vertex_file()[0]]
            version = 1 if program else _options.ALGORITHMS[algorithm]["result_version"]
            step = _steps.Step(self, title, version, options, [algorithm, identity, further, texts], files)
        output = {"path": options.get("output"), "raw_names": bool(options.get("raw_names"))}
        stored = step and step.load(not of_edges)
        if stored:
            rows, notes = Rows.of_native(stored[0], self._labels), stored[1]
            report = json.loads(notes["metrics"])
            notes["metrics"] = json.dumps({**report, "restored": True, "resumed_from": report["supersteps"]})
        else:
            arguments = ([os.fsencode(word) for word in sources], values, program, pairs, dict(texts or {}), source_weights)
            rows, notes = self._compute(algorithm, options, identity, arguments, stores_graph=not step or step.needs_stored_graph)
            if program:
                columns, notes["program"] = program.outcome()
                rows.columns.update(columns)
        for line in notes["warnings"]:
            warn(line)
        is_cut_short = '"cut_short":true' in notes["metrics"]
        if step and not stored and not is_cut_short:
            step.save(rows, notes)
        result = self._result_of(program.finish(rows, notes["program"]) if program else rows, notes["metrics"], of_edges)
        if not program:
            has_vectors, main_columns, *directed = notes["layout"]
            result._file_layout = list(rows.columns), has_vectors, main_columns
            result._is_undirected = of_edges and directed == [False]
        if stored and output["path"]:
            _learning.as_in_files(result).write(output["path"], raw_names=output["raw_names"])
        if '"failure":' in notes["metrics"] and "failure" in result.report:
            error = Error(result.report["failure"])
            error.result = result
            raise error
        if is_cut_short:
            warnings.warn(f"{method_name(algorithm)} was stopped after {result.report['supersteps']} supersteps, before "
                          "its end; see max_supersteps", UnfinishedWarning, stacklevel=4 if program else 5)
        return result

    def _compute(self, algorithm: str, options: dict[str, Any], identity: Any, arguments: tuple,
                 stores_graph: bool) -> tuple[Rows, dict[str, Any]]:
        options = {**options, "quiet": not options.get("progress")}
        weighted = options.pop("weighted", None)
        with_weights = bool(weighted or weighted is None)
        declined = False if self._made_with.get("weighted") is False else None
        source = {**self._made_with, "weighted": declined} if "window" in options else {"generate": "graph"}  # has the times
        asked = _options.values_of({**source, **options})
        digest = digest_of(identity, with_weights)
        with collective(f"{method_name(algorithm)} of {self._name} (arguments {digest})") as runtime:
            returned, metrics, lines = self._native.run(runtime, algorithm, asked, *arguments[:2],
                                                        None if weighted is None else with_weights, digest, *arguments[2:], stores_graph)
        return Rows.of_native(returned, self._labels), {"metrics": metrics, "warnings": lines, "layout": returned[-1]}

    def _check_output(self, path: str | os.PathLike[str]) -> None:
        """Of a vertex program, before it runs. Collective."""
        self._require_no_labels("output")
        with collective(f"checking {os.fsdecode(path)!r}") as runtime:
            self._native.check_output(runtime, os.fsencode(path))

    def _write_output(self, result: Result, path: str | os.PathLike[str], raw_names: bool) -> None:
        if holds_graph(path):
            self.write(path, **{title: result.select(title) for title in result._titles()})
        else:
            result.write(path, raw_names=raw_names)

    def _run_algorithm(self, algorithm: Mapping[str, Any], options: dict[str, Any]) -> Result:
        _weights.require_usable_weights(self, algorithm, options)
        weighted = options.get("weighted")
        if self._native.has_unread_lengths() and algorithm["uses_lengths"] and (weighted is None or weighted) and "window" not in options:
            return _weights.with_lengths(self)._run_algorithm(algorithm, options)
        for role in ("source", "target"):
            if options.get(role) is not None:
                options[role] = self._word_of(role, options[role])
        for keyword in ("output", "trace_vertices", "delta", "watch"):
            if options.get(keyword) is not None:
                self._require_no_labels(keyword)
        sources, values, fingerprint = options.pop("sources", None), options.pop("values", None), None
        sources = _seeds.plain_sources(sources, takes_weights=algorithm["name"] == "ppr")
        words = [] if sources is None else [self._word_of("source", vertex) for vertex in sources]
        if sources is not None and (not words or isinstance(sources, str) or options.get("source") is not None):
            raise InputError("sources is a list of at least one vertex, and does not go with source")
        if words and algorithm["needs_source"]:
            options["sources_as"] = options.get("sources_as") or "set"
        weights = []
        if isinstance(sources, Mapping) and algorithm["name"] == "ppr" and options["sources_as"] == "set":
            weights = [float(weight) for weight in sources.values()]
        start = classes = texts = None
        if options.get("vertices") is not None:
            start, classes, meaning = _learning.labelled_rows(self, options.pop("vertices"), options)
            texts = {"meaning of rows": meaning}
        elif values is not None:
            start = (_learning.earlier_vectors if algorithm["reads_earlier_rows"] else VertexValues)(self, values)
        if start is not None:
            values = start.as_start_values(rows=algorithm["reads_rows"])
            fingerprint = start.fingerprint()
        pairs = None
        if isinstance(options.get("pairs"), (str, bytes, os.PathLike)):
            self._require_no_labels("pairs")
        elif options.get("pairs") is not None:
            pairs = ends_of(options.pop("pairs"), self._word_of, has_names=self._own_rows().numbering.native.has_names,
                            has_labels=self._labels is not None)
            fingerprint = hashlib.sha1(b"\0".join(pairs) if isinstance(pairs, list) else pairs.tobytes()).hexdigest()
        result = self._run(algorithm["name"], options, identity=[words, fingerprint, *weights], sources=words, values=values,
                           pairs=pairs, of_edges=algorithm["gives_edges"] or options.get("sources_as") == "rows", texts=texts,
                           source_weights=weights)
        if algorithm["name"] == "degree" and options.get("weighted"):
            result._change_columns(lambda columns: {"weighted_degree": columns["weighted_degree"], **columns})
        result._has_no_main_column = options.get("sources_as") == "columns" and len(result._titles()) > 1
        _learning.complete(algorithm, result, classes)
        if options.get("target") is not None and "path" in result.report:
            path = result.report["path"]["vertices"]
            named = result._has_names and not result._rows.vertex.names.are_signed
            numbers = [] if named else list(map(int, path))
            result.path = path if named else numbers if self._labels is None else self._labels[numbers].tolist()
        return result
