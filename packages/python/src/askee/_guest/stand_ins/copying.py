"""Copies values as sending them to another process does. Code, and what cannot be pickled, is passed by reference."""

from __future__ import annotations

import contextlib
import copyreg
import functools
import io
import pickle
import sys
import types
from collections.abc import Callable, Iterator
from typing import Any

from . import hooks
from .shared import Shared

CACHED_FUNCTION = type(functools.lru_cache(len))
_CODE = (
    type,
    types.FunctionType,
    types.ModuleType,
    types.CodeType,
    CACHED_FUNCTION,
    property,
    staticmethod,
    classmethod,
)
#: The packages whose objects stand for something outside of the process, or register themselves when they are unpickled.
_SHARED_PACKAGES = ("logging", "tempfile", "tqdm", "threading")


def copy(value: Any, replace: Callable[[Any], Any] | None = None) -> Any:
    """:param replace: returns what stands for an object in the copy, or `NotImplemented` for the default"""
    file = io.BytesIO()
    pickler = _Pickler(file, replace)
    pickler.dump(value)
    file.seek(0)
    return _Unpickler(file, pickler.references).load()


def names_in(code: types.CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from names_in(constant)


def read_cells(function: Any) -> dict[int, Any]:
    contents = {}
    for at, cell in enumerate(function.__closure__ or ()):
        # An empty cell raises ValueError.
        with contextlib.suppress(ValueError):
            contents[at] = cell.cell_contents
    return contents


def read_function(function: Any) -> tuple[Any, ...]:
    """Returns the variables that a function holds."""
    return read_cells(function), function.__defaults__, function.__kwdefaults__, dict(vars(function))


def write_function(function: Any, state: tuple[Any, ...]) -> None:
    cells, function.__defaults__, function.__kwdefaults__, function.__dict__ = state
    for at, content in cells.items():
        function.__closure__[at].cell_contents = content


class Clone:
    """As the result of `replace`, asks for a new function with copies of the original's variables."""


def _clone(function: Any) -> Any:
    cells = tuple(types.CellType() for _ in function.__closure__ or ())
    return types.FunctionType(function.__code__, function.__globals__, function.__name__, None, cells)


def _reference(index: int) -> None:
    """The only global name in a pickle. `_Unpickler` resolves it to its table of references."""


def _is_library_object(value: Any) -> bool:
    """Whether a library knows the object by name, as it knows `mpmath.mp` or the generator behind `np.random.rand`."""
    module = str(type(value).__module__)
    if module.partition(".")[0] in _SHARED_PACKAGES:
        return True
    if module.startswith("numpy"):
        return value is getattr(sys.modules.get("numpy.random.mtrand"), "_rand", None)
    return id(value) in _library_objects(module)


@functools.cache
def _library_objects(module: str) -> dict[int, Any]:
    scopes = [
        vars(sys.modules[name])
        for name in (module, module.partition(".")[0])
        if name in sys.modules and name != "__main__"
    ]
    own = set(map(id, hooks.own_scopes()))
    return {id(value): value for scope in scopes if id(scope) not in own for value in list(scope.values())}


class _Pickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO, replace: Callable[[Any], Any] | None) -> None:
        super().__init__(file, 5)
        self.references: list[Any] = []
        self._replace = replace

    def reducer_override(self, value: Any) -> Any:
        if value is _reference:
            return NotImplemented
        kind = type(value)
        other = NotImplemented if self._replace is None else self._replace(value)
        if other is Clone:
            return *self._refer(_clone(value)), read_function(value), None, None, write_function
        if other is not NotImplemented:
            return self._refer(other)
        if isinstance(value, (*_CODE, Shared)) or kind is object or _is_library_object(value):
            return self._refer(value)
        if kind is types.MethodType:
            return kind, (value.__func__, value.__self__)
        if kind.__name__ == "ndarray" and kind.__module__ == "numpy" and not value.dtype.hasobject:
            return self._refer(value.copy("A"))
        try:
            reduced = (
                copyreg.dispatch_table[kind](value)
                if kind in copyreg.dispatch_table
                else value.__reduce_ex__(4)
            )
        except (TypeError, ValueError, RuntimeError, pickle.PicklingError):
            return self._refer(value)
        return self._refer(value) if isinstance(reduced, str) else reduced

    def _refer(self, value: Any) -> Any:
        self.references.append(value)
        return _reference, (len(self.references) - 1,)


class _Unpickler(pickle.Unpickler):
    def __init__(self, file: io.BytesIO, references: list[Any]) -> None:
        super().__init__(file)
        self._references = references

    def find_class(self, module: str, name: str) -> Any:
        return self._references.__getitem__
