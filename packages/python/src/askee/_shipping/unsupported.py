"""Refuses a function that always does what a task cannot. The table is in packages/jobs/src/python/unsupported.ts."""

from __future__ import annotations

import ast
import functools
import inspect
import re
import sys
import types
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._errors import AskeeError
from .source import function_source

#: The flags of generators and coroutines, whose code a call does not run.
_DEFERRED = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
#: The words of a statement after which the function may have ended, or may have replaced what it calls.
_MAY_AVOID = re.compile(r"Return\(|Raise\(|'(?:_?exit|setattr|patch|suppress)'|attr='\w+', ctx=Store")


def refuse_unsupported(function: Any, table: Iterable[Mapping[str, Any]]) -> None:
    """Raises `askee/unsupported` if no call of the function can succeed. Anything less certain is left to the task."""
    while isinstance(function, functools.partial):
        function = function.func
    if not isinstance(function, types.FunctionType) or function.__code__.co_flags & _DEFERRED:
        return
    names = set(function.__code__.co_names)
    aliases = {name: function.__globals__[name] for name in names & function.__globals__.keys()}
    failing = {
        name: kind
        for kind in table
        for name in (*kind["calls"], *(f"{one}().start" for one in kind["starts"]))
    }
    imported = {
        alias: name
        for alias, value in aliases.items()
        for name in failing
        if _is_named(value, name.removesuffix("().start"))
    }
    if not imported and names.isdisjoint(name.rpartition(".")[2] for name in failing):
        return
    meanings = {alias: name.removesuffix("().start") for alias, name in imported.items()}
    meanings.update(
        {alias: value.__name__ for alias, value in aliases.items() if isinstance(value, types.ModuleType)}
    )
    try:
        node = function_source(function.__code__, function.__globals__).node
    except AskeeError:
        return
    for statement in _certain(node.body if isinstance(node.body, list) else [ast.Return(node.body)]):
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            prefix = f"{statement.module}." if isinstance(statement, ast.ImportFrom) else ""
            meanings.update({one.asname or one.name: prefix + one.name for one in statement.names})
            continue
        value = (
            statement.context_expr
            if isinstance(statement, ast.withitem)
            else getattr(statement, "value", None)
        )
        for call in _chain(value):
            if kind := failing.get(_name_of(call.func, meanings)):
                text = f"{function.__name__} runs `{ast.unparse(call)[:120]}`. {kind['advice']}. Nothing was sent"
                raise AskeeError("askee/unsupported", text)
        for target in getattr(statement, "targets", ()):
            meanings[getattr(target, "id", "")] = _name_of(value, meanings)


def _certain(statements: list[Any]) -> Iterator[Any]:
    for statement in statements:
        may_avoid = _MAY_AVOID.search(ast.dump(statement))
        if not isinstance(statement, ast.With):
            yield statement
        elif not any(_MAY_AVOID.search(ast.dump(item)) for item in statement.items):
            yield from (*statement.items, *_certain(statement.body))
        if may_avoid:
            return


def _chain(node: Any) -> Iterator[ast.Call]:
    """Yields the calls in an expression such as `run(...).stdout.decode()`."""
    while isinstance(node, (ast.Call, ast.Attribute)):
        if isinstance(node, ast.Call):
            yield node
        node = node.func if isinstance(node, ast.Call) else node.value


def _name_of(node: Any, meanings: Mapping[str, str]) -> str:
    if isinstance(node, ast.Attribute):
        return f"{_name_of(node.value, meanings)}.{node.attr}"
    return (
        f"{_name_of(node.func, meanings)}()"
        if isinstance(node, ast.Call)
        else meanings.get(getattr(node, "id", None) or "?", "?")
    )


def _is_named(value: Any, name: str) -> bool:
    module, _, attribute = name.rpartition(".")
    return value is not None and getattr(sys.modules.get(module), attribute, None) is value
