"""Keywords from the tables of the libraries and of the program pregel: `max_supersteps=5` is `--max-supersteps 5`.

The program's own parser checks the values, so both refuse the same with the same words.
"""

from __future__ import annotations

import dataclasses
import difflib
import functools
import json
import os
import re
import textwrap
from typing import Any, Iterable, Mapping

import numpy as np

from . import _native

_TABLES = json.loads(_native.registries())
VERSION: str = _TABLES["version"]
ALGORITHMS = {entry["name"]: entry for entry in _TABLES["algorithms"] if entry["name"] != _native.ARRAY_PROGRAM}
STRATEGIES = {entry["name"]: entry for entry in _TABLES["strategies"]}


@dataclasses.dataclass(frozen=True)
class Option:
    """A row of `pregel --help`."""

    name: str
    group: str
    text: str
    type: str  # empty for a flag
    usual: str = ""
    repeats: bool = False

    @property
    def keyword(self) -> str:
        return self.name.replace("-", "_")

    @property
    def choices(self) -> list[str]:
        found = re.fullmatch(r"TEXT:\{(.*)\}", self.type)
        return found[1].split(",") if found else []

    @property
    def annotation(self) -> str:
        """The type of its values, for the stub file."""
        if self.name in ("source", "target"):
            return "Hashable"
        if self.name in ("sources", "values", "vertices", "columns"):
            return "Any"
        if self.choices:
            switch = " | bool" if {"on", "yes"} & set(self.choices) else ""
            return f"Literal[{', '.join(map(repr, self.choices))}]{switch}"
        if self.repeats:
            return "str | Iterable[str]"
        kinds = {"": "bool", "UINT": "int", "INT": "int", "PORT": "int", "FLOAT": "float"}
        return kinds.get(self.type.split(":")[0], "int | str" if "NUMBER" in self.type else "str | PathLike[str]")

    def words(self, value: Any) -> list[str]:
        """As on the command line."""
        is_truth = isinstance(value, (bool, np.bool_))
        if not self.type:
            if not is_truth:
                raise TypeError(f"{self.keyword} is True or False, not {value!r}")
            return [f"--{self.name}"] if value else []
        if is_truth:
            for pair in (("off", "on"), ("no", "yes")):
                if pair[1] in self.choices:
                    return [f"--{self.name}={pair[bool(value)]}"]
            raise TypeError(f"{self.keyword} takes a value, not {value}")
        if isinstance(value, (list, tuple)):
            if self.repeats:
                return [word for each in value for word in self.words(each)]
            value = ",".join(map(str, value))
        text = os.fsdecode(value) if isinstance(value, (os.PathLike, bytes)) else str(value)
        if "\0" in text:
            raise ValueError(f"{self.keyword}: {text!r} holds a null character")
        return [f"--{self.name}={text}"] if text else [f"--{self.name}", ""]


OPTIONS = {option.keyword: option for option in (Option(**row) for row in _TABLES["options"])}
# What differs from the command line, which takes files here.
OPTIONS["sources"] = Option("sources", "Run", "several source vertices of one run; the same on all ranks", "TEXT")
OPTIONS["target"] = Option("target", "Run", "Result.path becomes a shortest path from the source to this vertex", "TEXT")
OPTIONS["values"] = Option("values", "Run", "start values of all vertices, in any form that superstep.pregel() takes "
                           "but a function", "TEXT")
OPTIONS["progress"] = Option("progress", "Output", "show a progress line on standard error", "")
OPTIONS["threads"] = Option("threads", "Run", "threads of each rank (default: the graph's; for a new graph all cores in "
                            "one process, else SLURM_CPUS_PER_TASK or 1)", "INT")
OPTIONS["max_supersteps"] = Option("max-supersteps", "Run", "stop after so many supersteps; a run that had not ended "
                                   "gives an UnfinishedWarning", "UINT")
OPTIONS["resume"] = Option("resume", "Faults", "go on from the newest whole checkpoint in checkpoint_dir, on any number "
                           "of ranks; from the start if there is none", "")


def _of_groups(*groups: str, without: Iterable[str] = ()) -> list[str]:
    return [keyword for keyword, option in OPTIONS.items() if option.group in groups and keyword not in without]


ARRAY_KEYWORDS = ["directed", "self_loops", "multi_edges", "largest_component", "partition", "threads"]
FILE_KEYWORDS = [*_of_groups("Input", without=("graph", "generate", "save_graph", "undirected", "relabel", "old_ids",
                                               "layout")), "partition", "threads"]
# `timeout` needs a second process of the program itself.
JOB_KEYWORDS = ["max_supersteps", "threads", "progress", "metrics", "timeline", "straggler",
                *(keyword for keyword in OPTIONS if keyword.startswith("monitor")),
                *_of_groups("Distribution", "Faults", without=("partition", "timeout"))]
RUN_KEYWORDS = ["combiner", "layout", "output", "trace", "trace_vertices", *JOB_KEYWORDS]


def own_keywords(algorithm: Mapping[str, Any]) -> list[str]:
    """Those that not every algorithm has, the source first."""
    keywords = ["source"] if algorithm["needs_source"] else ["source", "sources"] if algorithm["takes_sources"] else []
    keywords += [name.replace("-", "_") for name in algorithm["options"]]
    return keywords + ["variant"] * (len(algorithm["variants"]) > 1) + ["weighted"] * algorithm["reads_weights"]


def require_known(function: str, given: Iterable[str], known: list[str]) -> None:
    """TypeError for a keyword that `function` does not have."""
    for keyword in given:
        if keyword in known:
            continue
        readers = [name for name, algorithm in ALGORITHMS.items() if keyword in own_keywords(algorithm)]
        near = difflib.get_close_matches(keyword, known, 1, 0.75)
        if keyword in FILE_KEYWORDS and keyword != "weighted":
            hint = "; it is for " + ("making a graph" if keyword in ARRAY_KEYWORDS else "Graph.read()")
        elif readers:
            hint = f"; it is for {', '.join(readers)}"
        elif keyword in OPTIONS:
            hint = "; the program pregel has it"
        else:
            hint = f"; did you mean {near[0]}?" if near else ""
        raise TypeError(f"{function}() has no option {keyword}{hint}")


def words_of(options: Mapping[str, Any]) -> list[bytes]:
    """The words of a command line; None stands for an option that is not given."""
    words = []
    for keyword, value in options.items():
        if value is None:
            continue
        said = OPTIONS[keyword].words(value)
        words += ["--undirected"] if keyword == "directed" and not said else said
    return [os.fsencode(word) for word in words]


def with_keywords(line: str) -> str:
    """A message or a help text of the command line, with options written as keywords."""
    line = re.sub(r" \(see \S+ --help\)$", "", line)
    line = line.replace("--undirected", "directed=False").replace("--ids string", "ids='string'")
    return re.sub(r"(?<![\w/-])--([a-z][a-z-]*)",
                  lambda found: found[1].replace("-", "_") if found[1].replace("-", "_") in OPTIONS else found[0], line)


@functools.lru_cache(maxsize=None)  # most options are in every docstring
def _entry(keyword: str, text: str | None) -> str:
    option = OPTIONS[keyword]
    usual = f", default {option.usual}" if option.usual not in ("", "[]", "{}") else ""
    paragraph = textwrap.fill(text or with_keywords(option.text), 104, initial_indent="    ", subsequent_indent="    ")
    return f"{keyword} : {option.annotation}{usual}\n{paragraph}"


def describe(keywords: Iterable[str], texts: Mapping[str, str] | None = None) -> str:
    """The options for a docstring; `texts` replace those of the table."""
    return "\n".join(_entry(keyword, (texts or {}).get(keyword)) for keyword in keywords)
