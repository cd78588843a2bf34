"""
Reads and writes the variables that a function holds: its closure, its defaults and its attributes.

A real worker process has its own copy of them. To imitate that, the pools' stand-ins save and restore them
around each call, or give the worker a clone of the function.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterator
from types import CellType, CodeType, FunctionType
from typing import Optional

#: The type of a function with `functools.lru_cache`. It has no public name, so an example supplies it.
CACHED_FUNCTION = type(functools.lru_cache(len))

#: The contents of a closure's cells, by position.
_Cells = dict[int, object]
_Defaults = Optional[tuple[object, ...]]
_KeywordDefaults = Optional[dict[str, object]]
_Attributes = dict[str, object]
#: A plain tuple, because a worker reads and copies one for each of the researcher's functions.
FunctionState = tuple[_Cells, _Defaults, _KeywordDefaults, _Attributes]


def read_function(function: FunctionType) -> FunctionState:
    return read_cells(function), function.__defaults__, function.__kwdefaults__, dict(vars(function))


def write_function(function: FunctionType, state: FunctionState) -> None:
    contents, defaults, keyword_defaults, attributes = state
    function.__defaults__ = defaults
    function.__kwdefaults__ = keyword_defaults
    function.__dict__ = attributes
    cells = function.__closure__ or ()
    for position, content in contents.items():
        cells[position].cell_contents = content


def read_cells(function: FunctionType) -> _Cells:
    """Returns the values in the function's closure, without the variables that have none yet."""
    contents = {}
    for position, cell in enumerate(function.__closure__ or ()):
        # An empty cell raises ValueError.
        with contextlib.suppress(ValueError):
            contents[position] = cell.cell_contents
    return contents


def empty_clone(function: FunctionType) -> FunctionType:
    """Returns a new function with the same code and globals, whose variables `write_function` must set."""
    cells = tuple(CellType() for _ in function.__closure__ or ())
    return FunctionType(function.__code__, function.__globals__, function.__name__, closure=cells)


def names_in(code: CodeType) -> Iterator[str]:
    """Yields the names of the globals and attributes that the code, or code nested in it, mentions."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in(constant)
