"""Vertex programs as in the Pregel paper: a function of one vertex, which Numba compiles and the C++ engine runs."""

from __future__ import annotations

import contextlib
import functools
import os
from collections.abc import Callable, Mapping
from typing import Any

from . import _native, _options, _steps, _subgraphs  # type: ignore[attr-defined]
from ._digests import digest_of
from ._earlier_hashes import hash_vertex_program
from ._manifests import Manifest
from ._reads import Read, watch_reads
from ._runtime import Error, InputError, agree, gather_for, rank, warn
from ._vertex.arguments import Arguments
from ._vertex.constants import form_of
from ._vertex.definition import Definition, columns_of, result_columns_of
from ._vertex.kinds import kind_of
from ._vertex.mistakes import check_for_mistakes
from ._vertex.reductions import aggregator_of, reduction_of
from ._vertex.run import Code, Run
from .graph import Graph
from .result import Result
from .vertex import Vertex

OLDEST_NUMBA = (0, 56)
_read_by_compiler: set[Read] = set()  # through the user's extensions of Numba, whose outcome it keeps for later programs
KEYWORDS = ["seed", "unknown_target", "weighted", "output", "raw_names", "memory_limit", "temp_dir",
            *(keyword for keyword in _options.JOB_KEYWORDS if keyword != "hub_threshold")]


@functools.cache
def _has_numba() -> bool:
    """Says so once if not."""
    try:
        import numba

        if numba.version_info.short < OLDEST_NUMBA:
            raise ImportError(f"version {numba.__version__} is older than {'.'.join(map(str, OLDEST_NUMBA))}")
    except ImportError as error:
        if rank() == 0:
            warn(f"vertex programs run uncompiled, which is hundreds of times slower, until Numba is installed ({error})")
        return False
    return not numba.config.DISABLE_JIT


class VertexProgram:
    """What vertex_program() makes of a function."""

    def __init__(self, definition: Definition, compiled: bool | None) -> None:
        functools.update_wrapper(self, definition.compute)
        self._definition, self._compiled = definition, compiled
        self._code: dict[Any, Code | str] = {}  # or why there is none
        self._has_said_it_is_slow = False

    def __call__(self, graph: Graph, /, *arguments: Any, **keywords: Any) -> Result:
        """Runs the program, with the arguments that follow `context` in its function and in its master. Collective.

        Parameters
        ----------
        values : table, Result, dict or path, or a list of tables, optional
            Have the `vertex_columns`. A column that they lack comes from the graph's `vertices`.
        compiled : bool, optional
            Overrides that of the decorator.
        identity : str, optional
            Stands for the code in checkpoints, so that a changed function can resume them.

        Other Parameters
        ----------------
        """
        definition, name = self._definition, self._definition.compute.__name__
        if not isinstance(graph, Graph):
            raise TypeError(f"{name}() takes a superstep.Graph, not {type(graph).__name__}")
        if definition.edge_columns:
            graph = _subgraphs.with_each_row(graph)
        given = agree(name, lambda: Arguments(definition, graph, arguments, keywords))
        _options.require_known(name, keywords, [*KEYWORDS, "values", "compiled", "identity"])
        check_for_mistakes(definition, keywords.get("max_supersteps") is not None)
        output = {"path": keywords.pop("output", None), "raw_names": bool(keywords.pop("raw_names", None))}
        if output["path"] is not None:
            graph._check_output(output["path"])
        compiled = keywords.pop("compiled", self._compiled)
        code = agree(name, lambda: self._code_for(given, compiled))
        if len(set(gather_for(name, bool(code.compute)))) > 1:
            raise InputError(f"{name}() is compiled on some ranks only; install Numba on all hosts")
        values = keywords.pop("values", None)
        run = Run(definition, graph, given, code, values, has_own_checkpoints=bool(keywords.get("checkpoint_dir")))
        try:
            result = self._run(graph, run, dict(keywords))
        except Error:
            if compiled or not (code.compute and (overflow := max(gather_for(name, run.overflow)))):
                raise
            self._say_it_is_slow(overflow)
            run = Run(definition, graph, given, Code(), values, run.has_own_checkpoints)
            result = self._run(graph, run, {**keywords, "resume": True} if run.has_own_checkpoints else keywords)
        result.state = run.final_state
        if output["path"] is not None:
            graph._write_output(result, **output)
        return result

    def _run(self, graph: Graph, run: Run, keywords: dict[str, Any]) -> Result:
        definition, name, given = self._definition, self._definition.compute.__name__, run.arguments
        of_code, manifest = keywords.pop("identity", None), None
        if of_code is None and _steps.has_checkpoints(keywords):
            used = [*definition.functions, definition.master, given.given, repr(given.kinds), sorted(_read_by_compiler)]
            manifest = Manifest(name, [digest_of(used)], keywords)
            run.digest = manifest.key
            of_code = manifest.token or gather_for(name, hash_vertex_program([*definition.functions, definition.master]))[0]
        elif _steps.has_checkpoints(keywords):
            digest = digest_of([given.given, None])
            run.digest = " ".join(sorted(set(gather_for(name, digest.text + digest.draws))))
        of_columns = [table.fingerprint for table in run.vertex_tables] or [0]
        identity = [str(of_code), repr(definition), given.digest(), *of_columns, run.edge_table.fingerprint]
        keywords.setdefault("weighted", None if run.reads_weights else False)
        if not run.code.compute:
            keywords.setdefault("threads", 1)
        with manifest.recording() if manifest else contextlib.nullcontext():
            return graph._run(_native.VERTEX_PROGRAM, keywords, identity=identity, program=run)

    def _say_it_is_slow(self, reason: str) -> None:
        if rank() == 0 and not self._has_said_it_is_slow:
            warn(f"{self._definition.compute.__name__}() is not compiled, and so about a hundred times slower; compiled=False says that "
                 f"this is meant. The cause: {reason}")
        self._has_said_it_is_slow = True

    def _code_for(self, arguments: Arguments, compiled: bool | None) -> Code:
        """A program with collections that does not compile is interpreted, unless `compiled` says otherwise."""
        definition = self._definition
        os.environ.setdefault("NUMBA_DISABLE_ERROR_MESSAGE_HIGHLIGHTING", "1")  # or it adds a colour code to what a rank prints
        if compiled is False or (compiled is None and not definition.why_not_compiled and not _has_numba()):
            return Code()
        try:
            if definition.why_not_compiled:
                raise InputError(f"cannot compile {definition.compute.__name__}(): {definition.why_not_compiled}")
            return self._compiled_code(arguments)
        except InputError as error:
            if compiled or not (definition.has_collections or definition.why_not_compiled):
                raise
            self._say_it_is_slow(str(error).partition("\nChange that")[0])
            return Code()

    def _compiled_code(self, arguments: Arguments) -> Code:
        definition = self._definition
        from ._vertex.compiler import compile_program

        forms = {name: form_of(name, arguments.samples[name], arguments.kinds[name]) for name in definition.compiled_parameters}
        for name, form in forms.items():
            if definition.has_collections and isinstance(form, tuple) and form[1] > 1 and form[2]:
                raise InputError(f"{name}: a list of lists or tuples would be read as an array; pass an array, a set or a dictionary")
        key = digest_of([repr(forms), definition.functions])
        if key not in self._code or key.unknown:
            with watch_reads(_read_by_compiler.add):
                try:
                    self._code[key] = compile_program(definition, forms)
                except InputError as error:
                    self._code[key] = str(error)
        code = self._code[key]
        if isinstance(code, str):
            raise InputError(code)
        return code


def vertex_program(*, value: Any, message: Any = None, combine: str | Callable[[Any, Any], Any] | None = None,
                   combine_in_any_order: bool = False, only_improves: bool = False, priority: Callable[[Any], float] | None = None,
                   aggregators: Mapping[str, Any] | None = None, master: Callable[..., None] | None = None, state: Any = int,
                   vertex_columns: Mapping[str, Any] | None = None, edge_columns: Mapping[str, Any] | None = None,
                   result_columns: Mapping[str, Any] | None = None, result: Callable[..., Any] | None = None,
                   both_ways: bool = False, simple: bool = False,
                   compiled: bool | None = None) -> Callable[[Callable[..., None]], VertexProgram]:
    """Decorates a function (vertex, messages, context, parameters...). Calling it with a graph and the parameters gives a Result.

    Parameters
    ----------
    value, message : type
        float, int, bool, np.uint64, VertexId, Category or Time; a record, as a dict of such types; an array, as (float, 8); or a
        collection, as list[int], set[VertexId] or dict[VertexId, float]. With str or object the program is not compiled. By default
        a message has the type of a value.
    combine : "sum", "min", "max", "and", "or", or function (a, b), optional
        With it, a vertex gets at most one message. Without it, it gets all, in ascending order of their senders.
    combine_in_any_order : bool
        Declares that the order of the calls of your own combiner cannot change its result.
    only_improves : bool
        Declares that the result does not depend on when a message arrives. The engine then runs the best messages first.
    priority : function (message) -> float, optional
        Lower for better messages. "min" and "max" need none.
    aggregators : dict from name to "sum", "min", "max", "count", "and", "or", or to (one of these or a function, type)
    master : function (context, parameters...), optional
        Runs uncompiled on every rank after each superstep, with a MasterContext.
    state : type
        Of `context.state`, which the master sets and the vertices read.
    vertex_columns, edge_columns : dict from name to type, or to (name in the table, type)
        float, int, bool, str, VertexId, Category or Time, or Optional[] of one where values may be missing. A column of
        the vertices may be an array, as (float, 8).
    result_columns : dict from name to type, optional
        The result then has these columns, and any number of rows for a vertex: by default one for each item of its value.
    result : function (vertex, parameters...), optional
        Runs after the last superstep. It returns a row as a tuple, None, or a list, set or dict of rows, or it yields them.
    both_ways : bool
        Each edge of a directed graph also leads back.
    simple : bool
        Leaves out self-loops and repeated edges.
    compiled : bool, optional
        False runs the function in the interpreter. True makes it an error if that would be needed.
    """
    def decorate(compute: Callable[..., None]) -> VertexProgram:
        combiner = reduction_of("", combine, kind_of(value if message is None else message))
        definition = Definition(
            compute, master, priority, kind_of(value), kind_of(state), combiner,
            aggregators=tuple(aggregator_of(name, declared) for name, declared in (aggregators or {}).items()),
            vertex_columns=columns_of(vertex_columns, [name for name in dir(Vertex) if name != "name"], takes_arrays=True),
            edge_columns=columns_of(edge_columns, ["source", "target", "weight"], takes_arrays=False),
            in_any_order=combine_in_any_order or combiner.is_exact, only_improves=only_improves, both_ways=both_ways, simple=simple,
            result=result, result_columns=result_columns_of(result_columns))
        return VertexProgram(definition, compiled)

    return decorate


VertexProgram.__call__.__doc__ = (VertexProgram.__call__.__doc__ or "") + _options.describe(KEYWORDS).replace("\n", "\n        ")
