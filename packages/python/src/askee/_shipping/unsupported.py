"""
Refuses a function before it is sent if it always does what a task cannot, such as `subprocess.run(...)`.

It follows the *steps* that every run of the function reaches: its statements, and the context managers of
`with`. Each callee there is expanded to its *full name*, with *aliases* such as `{"sp": "subprocess"}`, and
is looked up among the names that fail. `failing_calls.py` has the parts that the check of scripts shares.
"""

import ast
import functools
import inspect
import re
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping
from types import FunctionType, ModuleType
from typing import cast

from .._errors import AskeeError
from .failing_calls import (
    START,
    Aliases,
    Step,
    Unsupported,
    assigned_aliases,
    failing_names,
    full_name,
    imported_aliases,
    outer_calls,
    quote,
)
from .source import function_source

#: The flags of generators and coroutines, whose code a call does not run.
_DEFERRED_FLAGS = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
#: Matches the `ast.dump` of a step after which the function may have ended, or may have replaced what it
#: calls.
_MAY_AVOID = re.compile(
    r"Return\(|Raise\("
    r"|'(?:_?exit|setattr|patch|suppress)'"  # One of these names, as in `sys.exit()`.
    r"|attr='\w+', ctx=Store"  # An assignment to an attribute, as in `os.system = print`.
)


def refuse_unsupported(function: object, table: Iterable[Mapping[str, object]]) -> None:
    """
    Raises `askee/unsupported` if no call can succeed. Anything less certain is left to the task.

    :param table: rows of the type `Unsupported`, each with functions that fail and the advice for them
    """
    while isinstance(function, functools.partial):
        function = function.func
    if not isinstance(function, FunctionType):
        # Classes, built-in functions and other callables are not checked.
        return
    if function.__code__.co_flags & _DEFERRED_FLAGS:
        return
    rows = cast("Iterable[Unsupported]", table)
    advice_by_name = {name: row["advice"] for row in rows for name in failing_names(row)}

    used_globals = _used_globals(function)
    failing_aliases = _failing_aliases(used_globals, advice_by_name)
    is_suspect = bool(failing_aliases) or _mentions_any(function, advice_by_name)
    if not is_suspect:
        # Most functions are cleared here, without reading their source.
        return

    global_aliases = {**failing_aliases, **_module_aliases(used_globals)}
    for name, call in _certain_calls(function, global_aliases):
        advice = advice_by_name.get(name)
        if advice is not None:
            text = f"{function.__name__} runs `{quote(call)}`. {advice}. Nothing was sent"
            raise AskeeError("askee/unsupported", text)


def _certain_calls(function: FunctionType, global_aliases: Aliases) -> Iterator[tuple[str, ast.Call]]:
    """Yields the calls that every run of the function makes, each after the full name of its callee."""
    aliases = dict(global_aliases)
    # Follow the statements in order, because imports and assignments change what a name refers to.
    for step in _certain_steps(_read_body(function)):
        aliases.update(imported_aliases(step))
        for call in outer_calls(step):
            yield full_name(call.func, aliases), call
        aliases.update(assigned_aliases(step, aliases))


def _used_globals(function: FunctionType) -> dict[str, object]:
    scope = function.__globals__
    return {name: scope[name] for name in function.__code__.co_names if name in scope}


def _module_aliases(variables: Mapping[str, object]) -> Aliases:
    """Returns the variables that hold a module, as after `import subprocess as sp`."""
    return {name: value.__name__ for name, value in variables.items() if isinstance(value, ModuleType)}


def _failing_aliases(variables: Mapping[str, object], failing: Collection[str]) -> Aliases:
    """Returns the variables that hold a failing function or class, as after `from subprocess import run`."""
    # Without its suffix, `threading.Thread().start` names the class.
    names = [name.removesuffix(START) for name in failing]
    aliases = {}
    for variable, value in variables.items():
        for name in names:
            if _is_named(value, name):
                aliases[variable] = name
    return aliases


def _is_named(value: object, name: str) -> bool:
    """Whether a value is what this full name refers to in a loaded module."""
    module, _, attribute = name.rpartition(".")
    return value is not None and getattr(sys.modules.get(module), attribute, None) is value


def _mentions_any(function: FunctionType, failing: Iterable[str]) -> bool:
    """Whether the function's code has the last part of a failing name: `run` for `subprocess.run`."""
    last_parts = {name.rpartition(".")[2] for name in failing}
    return not last_parts.isdisjoint(function.__code__.co_names)


def _read_body(function: FunctionType) -> list[ast.stmt]:
    """Returns the function's statements, or none if its source is not available."""
    source = function_source(function)
    if source is None:
        return []
    node = source.node
    if isinstance(node, ast.Lambda):
        return [ast.Return(node.body)]
    return list(node.body)


def _certain_steps(statements: Iterable[ast.stmt]) -> Iterator[Step]:
    """
    Yields the steps that every run reaches. It stops after a statement such as `if x: return`, because a
    later failing call may then be avoided.

    Only `with` is entered. Any other compound statement is one step, whose inner calls do not count.
    """
    for statement in statements:
        if isinstance(statement, ast.With):
            if any(map(_may_avoid, statement.items)):
                # Under `with suppress(OSError):` or `with patch(...):`, not even the body is certain to fail.
                return
            yield from statement.items
            yield from _certain_steps(statement.body)
        else:
            yield statement
        if _may_avoid(statement):
            return


def _may_avoid(step: Step) -> bool:
    """Whether a step, or anything within it, may skip a later call, replace its callee or hide its error."""
    return _MAY_AVOID.search(ast.dump(step)) is not None
