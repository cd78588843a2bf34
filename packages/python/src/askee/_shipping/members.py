"""Finds the members of a class that were assigned or deleted after its `class` statement ran."""

from __future__ import annotations

import ast
import enum
import functools
import types
from collections.abc import Callable, Collection, Iterator
from typing import Any

from .source import has_source

_DESCRIPTORS = (staticmethod, classmethod, property, functools.cached_property, functools.partialmethod)


def changed_members(
    kind: type, statement: ast.ClassDef, own: Collection[str], can_send: Callable[[Any], bool]
) -> dict[str, Any]:
    """
    Returns the methods and other callables of a class that running its statement again may not reproduce.

    :param own: the top-level names of the researcher's modules
    :param can_send: asked only for members that the statement may well reproduce, which then need not be sendable
    """
    definitions: dict[str, list[Any]] = {}
    for node in _definitions(statement):
        definitions.setdefault(_mangled(node.name, statement), []).append(node)
    changed = {}
    for name, value in vars(kind).items():
        if not (callable(value) or isinstance(value, _DESCRIPTORS)):
            continue
        nodes = definitions.get(name, [])
        is_decorated = any(node.decorator_list for node in nodes)
        functions = [
            one
            for one in _functions(value)
            if _is_own(one, {*own, kind.__module__}) and (nodes or not _is_generated(one))
        ]
        written = [one for one in functions if any(_is_defined_by(one, node, kind) for node in nodes)]
        if isinstance(value, type) and nodes:
            is_changed = value.__qualname__ != f"{kind.__qualname__}.{nodes[-1].name}" and not is_decorated
        elif written:
            # A wrapper may come from one of the statement's decorators, or from a later assignment.
            is_changed = len(written) < len(functions) and (not is_decorated or can_send(value))
        elif functions:
            is_changed = not (is_decorated or name in _assigned_names(statement)) or can_send(value)
        else:
            # Metaclasses and class decorators add private helpers.
            is_changed = (bool(nodes) and not is_decorated) or (not name.startswith("_") and can_send(value))
        if is_changed:
            changed[name] = value
    return changed


def deleted_members(kind: type, statement: ast.ClassDef) -> list[str]:
    """Returns the names that the statement defines and the class no longer has."""
    if issubclass(kind, (enum.Enum, tuple)):
        return []
    methods = [
        node.name for node in statement.body if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef))
    ]
    names = (_mangled(name, statement) for name in (*methods, *_assigned_names(statement)))
    return [name for name in names if name not in vars(kind)]


def patched_members(kind: type) -> dict[str, Any]:
    """Returns the members of an imported class that consist of code from the researcher's script or notebook."""
    members = (
        (name, value)
        for name, value in vars(kind).items()
        if isinstance(value, (types.FunctionType, *_DESCRIPTORS))
    )
    return {name: value for name, value in members if any(_is_own(one, ()) for one in _functions(value))}


def _definitions(statement: ast.AST) -> Iterator[Any]:
    for node in ast.iter_child_nodes(statement):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            yield node
        elif isinstance(node, (ast.stmt, ast.excepthandler)):
            yield from _definitions(node)


def _mangled(name: str, statement: ast.ClassDef) -> str:
    return (
        f"_{statement.name.lstrip('_')}{name}" if name.startswith("__") and not name.endswith("__") else name
    )


def _functions(value: Any, depth: int = 5) -> Iterator[types.FunctionType]:
    """Yields a member's function and the functions that it wraps."""
    if isinstance(value, types.FunctionType):
        yield value
    if depth > 0 and value is not None and not isinstance(value, type):
        for name in (
            ("__func__", "func", "fget", "fset", "fdel", "fn")
            if not isinstance(value, types.FunctionType)
            else ()
        ):
            yield from _functions(getattr(value, name, None), depth - 1)
        if not hasattr(value, "__func__"):
            yield from _functions(getattr(value, "__wrapped__", None), depth - 1)


def _is_own(function: types.FunctionType, own: Collection[str]) -> bool:
    module = str(function.__globals__.get("__name__"))
    return module in ("__main__", "__mp_main__") or module in own or module.partition(".")[0] in own


def _is_generated(function: types.FunctionType) -> bool:
    """Whether a class decorator such as `dataclass` compiled the function from a string."""
    code = function.__code__
    is_compiled = code.co_filename == "<string>" or code.co_filename.startswith("<attrs ")
    return is_compiled and code.co_name.startswith("__") and not has_source(code, function.__globals__)


def _is_defined_by(function: types.FunctionType, node: Any, kind: type) -> bool:
    code = function.__code__
    lines = [one.lineno for one in (node, *node.decorator_list)]
    # The line may be that of another notebook cell, so the names must match too.
    return (
        code.co_name == node.name
        and code.co_firstlineno == min(lines)
        and function.__qualname__ == f"{kind.__qualname__}.{node.name}"
    )


def _assigned_names(statement: ast.ClassDef) -> list[str]:
    nodes = (
        one
        for node in statement.body
        if isinstance(node, (ast.Assign, ast.AnnAssign))
        for one in ast.walk(node)
    )
    return [one.id for one in nodes if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store)]
