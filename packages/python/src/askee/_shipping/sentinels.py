"""
Finds the sentinels that a module creates, such as `MISSING = object()`.

Code compares them by identity. A task that imports the module must use the module's own sentinel, because a
copy would be a different object.
"""

import ast
import contextlib
import functools
from collections.abc import Iterator
from types import ModuleType
from typing import NamedTuple, cast

from .syntax import called_name, list_calls


class Sentinel(NamedTuple):
    #: Holding the value prevents the reuse of its `id`.
    value: object
    module: str
    qualified_name: str


def find_sentinels(module: ModuleType, source: bytes) -> dict[int, Sentinel]:
    """Returns the sentinels among the variables of a loaded module and of its classes, by their `id`."""
    found = {}
    if b"object()" in source:
        for path in _list_paths(ast.parse(source)):
            # The statement may never have run.
            with contextlib.suppress(AttributeError):
                value = functools.reduce(getattr, path, cast(object, module))
                if type(value) is object:
                    found[id(value)] = Sentinel(value, module.__name__, ".".join(path))
    return found


def _list_paths(parent: ast.AST, owner: str = "") -> Iterator[tuple[str, ...]]:
    """Yields the variables of each statement that calls `object()`, with their enclosing classes."""
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, ast.ClassDef):
            yield from ((node.name, *path) for path in _list_paths(node, node.name))
        elif isinstance(node, (ast.Assign, ast.AnnAssign)):
            if "object" in map(called_name, list_calls(node)):
                names = [part for part in ast.walk(node) if isinstance(part, ast.Name)]
                yield from ((_mangle(name.id, owner),) for name in names if isinstance(name.ctx, ast.Store))
        elif not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.expr)):
            yield from _list_paths(node, owner)


def _mangle(name: str, owner: str) -> str:
    """Returns `_Box__size` for the private name `__size` in the class `Box`."""
    is_private = owner and name.startswith("__") and not name.endswith("__")
    return f"_{owner.lstrip('_')}{name}" if is_private else name
