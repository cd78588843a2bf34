"""
Recognizes calls that fail in a task, such as `subprocess.run()`, in both functions and scripts.

`unsupported.py` and `scripts/unsupported.py` decide which statements are certain to run. The table of such
calls is in packages/jobs/src/python/unsupported.ts.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from typing import TypedDict, Union

#: A statement, or one context manager of a `with` statement.
Step = Union[ast.stmt, ast.withitem]
#: The full name that each variable stands for, such as `multiprocessing` for `mp`.
Aliases = dict[str, str]

#: The end of the full name of a thread's or process's method `start`.
START = "().start"
#: Begins the full name of an expression whose origin is unknown, so that it matches no row of the table.
_UNKNOWN = "?"
_MAX_QUOTE_LENGTH = 120


class Unsupported(TypedDict):
    """One row of the table."""

    #: The functions that always fail.
    calls: list[str]
    #: The classes whose method `start` always fails.
    starts: list[str]
    advice: str


def failing_names(kind: Unsupported) -> list[str]:
    """Returns the full names of the functions and methods that fail, as `full_name` spells them."""
    return [*kind["calls"], *(name + START for name in kind["starts"])]


def full_name(node: ast.expr | None, aliases: Mapping[str, str]) -> str:
    """
    Spells an expression without aliases and arguments.

    After `import threading as th`, `th.Thread(target=f).start` becomes `threading.Thread().start`.
    """
    # The syntax tree has the last attribute or call outermost, so the name is built from its end.
    suffix = ""
    while isinstance(node, (ast.Attribute, ast.Call)):
        if isinstance(node, ast.Attribute):
            suffix = f".{node.attr}{suffix}"
            node = node.value
        else:
            suffix = f"(){suffix}"
            node = node.func
    root = aliases.get(node.id, _UNKNOWN) if isinstance(node, ast.Name) else _UNKNOWN
    return root + suffix


def imported_aliases(node: ast.AST) -> Aliases:
    """Returns the variables that a node binds, if it is an import statement."""
    if not isinstance(node, (ast.Import, ast.ImportFrom)):
        return {}
    prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
    return {alias.asname or alias.name: prefix + alias.name for alias in node.names}


def assigned_aliases(step: Step, aliases: Mapping[str, str]) -> Aliases:
    """Returns the variables that a step assigns or deletes, each with the full name of its new value."""
    if not isinstance(step, (ast.Assign, ast.Delete)):
        return {}
    # `del` has no value, so its variables become unknown.
    value = full_name(_value_of(step), aliases)
    return {target.id: value for target in step.targets if isinstance(target, ast.Name)}


def outer_calls(step: Step) -> Iterator[ast.Call]:
    """Yields the calls that a step always makes, such as both in `text = run(...).stdout.decode()`."""
    node = _value_of(step)
    while isinstance(node, (ast.Attribute, ast.Call)):
        if isinstance(node, ast.Attribute):
            node = node.value
        else:
            yield node
            node = node.func


def quote(call: ast.Call) -> str:
    """Returns the start of a call's source text, for a message."""
    return ast.unparse(call)[:_MAX_QUOTE_LENGTH]


def _value_of(step: Step) -> ast.expr | None:
    """Returns the expression of a context manager, an assignment, a `return` or an expression statement."""
    if isinstance(step, ast.withitem):
        return step.context_expr
    return getattr(step, "value", None)
