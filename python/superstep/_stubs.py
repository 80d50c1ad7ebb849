"""python3 -m superstep._stubs FILE: writes the stub file of _algorithms.py. All other modules carry their own types."""

import inspect
import sys
import textwrap

from . import _options
from ._algorithms import Algorithms, method_name

HEAD = """\
# Made from the table of algorithms by superstep._stubs.
from os import PathLike
from typing import Any, Hashable, Iterable, Literal

from .result import Result

def method_name(algorithm: str) -> str: ...

class Algorithms:
"""


def stub_of(algorithm: dict) -> str:
    method = getattr(Algorithms, method_name(algorithm["name"]))
    parameters = ["self"]
    for keyword, parameter in list(inspect.signature(method).parameters.items())[1:]:
        if parameter.kind is parameter.KEYWORD_ONLY and "*" not in parameters:
            parameters.append("*")
        annotation = _options.OPTIONS[keyword].annotation
        if keyword == "variant":
            annotation = f"Literal[{', '.join(map(repr, algorithm['variants']))}]"
        parameters.append(f"{keyword}: {annotation}" + ("" if parameter.default is parameter.empty else " | None = None"))
    listed = "".join(f"    {parameter},\n" for parameter in parameters)
    docstring = textwrap.indent(f'"""{method.__doc__}\n"""\n', "    ")
    return textwrap.indent(f"def {method.__name__}(\n{listed}) -> Result:\n{docstring}", "    ")


if __name__ == "__main__":
    with open(sys.argv[1], "w", encoding="utf-8") as file:
        file.write(HEAD + "\n".join(stub_of(algorithm) for algorithm in _options.ALGORITHMS.values()))
