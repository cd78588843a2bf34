"""
Finds a script's calls that fail in a task, such as `subprocess.run(...)`, before `askee run` sends it.

Here a *call* is an expression in the source text, and a *step* is a statement or one context manager of a
`with`. The *table* lists the functions that fail, in rows that share one piece of advice.

- `find_failing_calls` finds such calls, and tells whether every run of the script reaches them.
- `may_avoid_calls` finds code, in the script or a module, that may skip or replace such a call.
"""

from __future__ import annotations

import ast
import collections
from collections.abc import Iterable, Iterator, Sequence
from typing import TypedDict

from ..failing_calls import (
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
from ..syntax import called_name, last_name

#: Code that uses one of these names may end before a call, or may have replaced the function.
_AVOIDING_NAMES = ("exit", "_exit", "quit", "SystemExit", "setattr", "patch", "exec")
#: Assigning to an attribute of one of these modules or classes may replace a failing function.
_PATCHED_OWNERS = (
    "os",
    "subprocess",
    "socket",
    "requests",
    "threading",
    "Thread",
    "multiprocessing",
    "mp",
    "Process",
)
#: A context manager with one of these words in its source text may catch the failure.
_CATCHING_WORDS = ("suppress", "raises")


class _Functions:
    """The functions that the script has defined so far, and whose bodies have not been searched yet."""

    def __init__(self, rebound: set[str]) -> None:
        """Starts empty. A function whose name is in `rebound` is ignored: a call may mean something else."""
        self._rebound = rebound
        self._by_name: dict[str, ast.FunctionDef] = {}

    def add(self, function: ast.FunctionDef) -> None:
        if function.name not in self._rebound:
            self._by_name[function.name] = function

    def take(self, name: str) -> ast.FunctionDef | None:
        """Removes and returns a function, so that the search enters a recursive function only once."""
        return self._by_name.pop(name, None)


class FailingCalls(TypedDict):
    """A script's first calls of one row of the table, as source text."""

    #: A call that every successful run reaches, unless `may_avoid_calls` holds for the script or a module.
    certain: str | None
    #: A call anywhere in the script, even in a branch that may never run.
    possible: str | None


def find_failing_calls(tree: ast.Module, table: Iterable[Unsupported]) -> list[FailingCalls]:
    """Returns an entry for each row of the table."""
    rebound = _rebound_names(tree)
    steps = list(_certain_steps(tree.body, _Functions(rebound)))
    calls = _named_calls(tree)
    return [
        FailingCalls(certain=_find_certain(steps, row, rebound), possible=_find_possible(calls, row))
        for row in table
    ]


def may_avoid_calls(tree: ast.Module, nodes: Iterable[ast.AST]) -> bool:
    """
    Whether a file may end the script early or replace a failing function.

    :param nodes: all nodes of `tree`, each before its children, as from `ast.walk`
    """
    # A final `sys.exit(main())` skips nothing. The loop reaches that call first, and remembers its child
    # `sys.exit` in order to pass over that node later.
    harmless_exit = None
    for node in nodes:
        if isinstance(node, ast.Call) and _is_final_exit(node, tree):
            harmless_exit = node.func
        if _is_avoiding_name(node) and node is not harmless_exit:
            return True
        if _patches_module(node):
            return True
    return False


def _is_avoiding_name(node: ast.AST) -> bool:
    """Whether a node spells one of `_AVOIDING_NAMES`, as in `exit`, `sys.exit` or `from sys import exit`."""
    name = node.name if isinstance(node, ast.alias) else last_name(node)
    return name in _AVOIDING_NAMES


def _rebound_names(tree: ast.Module) -> set[str]:
    """Returns the names that the script gives several meanings. Which one holds at a call is not known."""
    # A meaning is the full name of an import, or the node that binds the name. Equal imports thus count once.
    meanings: dict[str, set[object]] = collections.defaultdict(set)
    for node in ast.walk(tree):
        for name, imported in imported_aliases(node).items():
            meanings[name].add(imported)
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            meanings[node.name].add(node)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            meanings[node.id].add(node)
        elif isinstance(node, ast.arg):
            meanings[node.arg].add(node)
    return {name for name, found in meanings.items() if len(found) > 1}


def _find_certain(steps: Iterable[Step], row: Unsupported, rebound: set[str]) -> str | None:
    """Returns the text of the row's first call among the steps. Names in `rebound` are not followed."""
    failing = failing_names(row)
    aliases: Aliases = {}
    for step in steps:
        for name, imported in imported_aliases(step).items():
            if name not in rebound:
                aliases[name] = imported
        for call in outer_calls(step):
            if full_name(call.func, aliases) in failing:
                return quote(call)
        for variable, value in assigned_aliases(step, aliases).items():
            # After `worker = Thread(...)`, the alias lets `worker.start()` be recognized.
            if f"{value}.start" in failing and variable not in rebound:
                aliases[variable] = value
    return None


def _find_possible(calls: Iterable[tuple[str, ast.Call]], row: Unsupported) -> str | None:
    """Returns the text of the first call of a failing function, or of a class whose `start` fails."""
    for name, call in calls:
        if name in row["calls"] or name in row["starts"]:
            return quote(call)
    return None


def _named_calls(tree: ast.Module) -> list[tuple[str, ast.Call]]:
    """Returns every call with the full name of its callee, in the order of the source."""
    aliases: Aliases = {}
    calls = []
    for node in ast.walk(tree):
        aliases.update(imported_aliases(node))
        if isinstance(node, ast.Call):
            calls.append(node)
    calls.sort(key=lambda call: (call.lineno, call.col_offset))
    return [(full_name(call.func, aliases), call) for call in calls]


def _certain_steps(statements: Sequence[ast.stmt], functions: _Functions) -> Iterator[Step]:
    """
    Yields the steps of every successful run, including those of the functions that they call.

    Each `def` on the way is added to `functions`, so that the search can follow a later call. The only blocks
    that count as certain are a `with` that catches no error, and `if __name__ == "__main__"`.
    """
    for statement in statements:
        if isinstance(statement, ast.FunctionDef):
            functions.add(statement)
            continue
        if isinstance(statement, ast.With):
            if not any(map(_may_catch, statement.items)):
                for item in statement.items:
                    yield from _step_and_called_steps(item, functions)
                yield from _certain_steps(statement.body, functions)
        elif isinstance(statement, ast.If) and _is_main_guard(statement.test):
            yield from _certain_steps(statement.body, functions)
        else:
            yield from _step_and_called_steps(statement, functions)
        # The function may have returned by now, so no later statement is certain.
        if _contains(statement, ast.Return):
            return


def _step_and_called_steps(step: Step, functions: _Functions) -> Iterator[Step]:
    """Yields a step, and then the steps of the script's functions that it calls."""
    yield step
    for call in outer_calls(step):
        callee = _callee_behind_exit(call)
        function = functions.take(callee.id) if isinstance(callee, ast.Name) else None
        if function is not None and _runs_when_called(function):
            yield from _certain_steps(function.body, functions)


def _callee_behind_exit(call: ast.Call) -> ast.expr:
    """Returns `main` for both `main()` and `sys.exit(main())`."""
    if called_name(call) == "exit" and call.args and isinstance(call.args[0], ast.Call):
        return call.args[0].func
    return call.func


def _runs_when_called(function: ast.FunctionDef) -> bool:
    """Whether a call certainly runs the body. A decorator may replace it, and a generator defers it."""
    return not function.decorator_list and not _contains(function, ast.Yield, ast.YieldFrom)


def _contains(tree: ast.AST, *kinds: type[ast.AST]) -> bool:
    return any(isinstance(node, kinds) for node in ast.walk(tree))


def _may_catch(item: ast.withitem) -> bool:
    text = ast.unparse(item).lower()
    return any(word in text for word in _CATCHING_WORDS)


def _is_main_guard(condition: ast.expr) -> bool:
    return isinstance(condition, ast.Compare) and ast.unparse(condition) == "__name__ == '__main__'"


def _is_final_exit(call: ast.Call, tree: ast.Module) -> bool:
    """Whether a call is like `sys.exit(main())` in the file's last line, where it skips nothing."""
    is_in_last_line = call.end_lineno == tree.body[-1].end_lineno
    return is_in_last_line and called_name(call) in _AVOIDING_NAMES and _wraps_bare_call(call)


def _wraps_bare_call(call: ast.Call) -> bool:
    """Whether the only positional argument is a call without positional arguments, as in `f(main())`."""
    if len(call.args) != 1:
        return False
    argument = call.args[0]
    return isinstance(argument, ast.Call) and not argument.args


def _patches_module(node: ast.AST) -> bool:
    """Whether a node is the target of an assignment such as `os.system = print`."""
    if not isinstance(node, ast.Attribute) or not isinstance(node.ctx, ast.Store):
        return False
    # The module may be anywhere in the chain of attributes, as in `os.path.join` or `tools.os.system`.
    owner = node.value
    while isinstance(owner, ast.Attribute):
        if owner.attr in _PATCHED_OWNERS:
            return True
        owner = owner.value
    return last_name(owner) in _PATCHED_OWNERS
