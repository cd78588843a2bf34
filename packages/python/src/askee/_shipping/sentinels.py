"""
Finds the sentinels that a module creates, such as `MISSING = object()`.

Code compares them by identity. A task that imports the module must use the module's own sentinel, because a
copy would be a different object.
"""

from __future__ import annotations

import ast
import contextlib
import functools
from collections.abc import Iterator, Sequence
from types import ModuleType
from typing import NamedTuple, cast

from .syntax import called_name


class Sentinel(NamedTuple):
    #: Holding the value prevents the reuse of its `id`.
    value: object
    module: str
    qualified_name: str


def find_sentinels(module: ModuleType, source: bytes) -> dict[int, Sentinel]:
    """Returns the sentinels among the variables of a loaded module and of its classes, by their `id`."""
    found = {}
    if b"object()" in source:
        for path in _list_paths(ast.parse(source).body):
            # The variable may have been deleted or assigned again.
            with contextlib.suppress(AttributeError):
                value = functools.reduce(getattr, path, cast(object, module))
                if type(value) is object:
                    found[id(value)] = Sentinel(value, module.__name__, ".".join(path))
    return found


def _list_paths(statements: Sequence[ast.AST]) -> Iterator[tuple[str, ...]]:
    """Yields the variables to which the statements assign `object()`, with their enclosing classes."""
    for node in statements:
        if isinstance(node, ast.ClassDef):
            yield from ((node.name, *path) for path in _list_paths(node.body))
        elif isinstance(node, (ast.Assign, ast.AnnAssign)) and _creates_object(node.value):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            yield from ((target.id,) for target in targets if isinstance(target, ast.Name))


def _creates_object(node: ast.AST | None) -> bool:
    return isinstance(node, ast.Call) and called_name(node) == "object"
