"""
Finds the modules that some code can do without, because it handles the failure of their import.

Askee need not send such a module. Here, the *fallback* for `ujson` is the handler, which needs `json`:

    try:
        import ujson as json
    except ImportError:
        import json

The `askee` command loads this module too, so it imports only the standard library and `syntax`.
"""

from __future__ import annotations

import ast
import builtins
import functools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from .syntax import called_name, imported_names, last_name

_IMPORT_ERRORS = {"ImportError", "ModuleNotFoundError"}
_ANY_ERRORS = {"Exception", "BaseException"}
_EXITS = ("exit", "_exit", "quit")
_IMPORTS = (ast.Import, ast.ImportFrom)
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


class _Attempt(NamedTuple):
    """A `try` or a `with suppress`, which continues after an import has failed."""

    #: The statements that run if the imports succeed.
    body: Sequence[ast.stmt]
    #: Those that run otherwise.
    fallback: Sequence[ast.stmt]


def find_fallbacks(tree: ast.AST) -> dict[str, list[str]]:
    """Returns each top-level module that has a fallback, with those that the fallback itself imports."""
    fallbacks: dict[str, list[str]] = {}
    # This walks the whole tree, so it runs only if it is needed, and at most once.
    defined_names = functools.cache(lambda: _defined_names(tree))
    for node in ast.walk(tree):
        attempt = _read_attempt(node)
        if attempt is None or not _survives_failed_import(attempt, defined_names):
            continue
        fallback_imports = [statement for statement in attempt.fallback if isinstance(statement, _IMPORTS)]
        needed = _top_level_modules(fallback_imports)
        for top in _top_level_modules(_walk(attempt.body)):
            fallbacks.setdefault(top, []).extend(needed)
    return fallbacks


def _survives_failed_import(attempt: _Attempt, defined_names: Callable[[], set[str]]) -> bool:
    """Whether the code can go on working after the attempt's fallback has run."""
    if any(map(_ends_program, _walk(attempt.fallback))):
        return False
    if _only_imports_and_reports(attempt):
        # `except ImportError: print("Install tqdm")` leaves the variable `tqdm` undefined, unless another
        # line, such as `tqdm = None`, gives it a value.
        return _imported_variables(attempt.body).issubset(defined_names())
    return True


def _read_attempt(node: ast.AST) -> _Attempt | None:
    """Returns None unless the node is a `try` or `with suppress` that is there for a missing module."""
    if isinstance(node, ast.Try):
        return _read_try(node)
    if isinstance(node, ast.With):
        return _read_suppress(node)
    return None


def _read_try(node: ast.Try) -> _Attempt | None:
    """The fallback is the first handler that is there for a missing module."""
    for handler in node.handlers:
        # A bare `except:` has no type, and catches everything.
        caught = handler.type or ast.Name("BaseException")
        errors = caught.elts if isinstance(caught, ast.Tuple) else [caught]
        if _is_meant_for_imports(errors, node.body):
            return _Attempt(body=[*node.body, *node.orelse], fallback=handler.body)
    return None


def _read_suppress(node: ast.With) -> _Attempt | None:
    """Only the statement's first `suppress(...)` counts. Its fallback is to do nothing."""
    calls = [item.context_expr for item in node.items if isinstance(item.context_expr, ast.Call)]
    suppress = next((call for call in calls if called_name(call) == "suppress"), None)
    if suppress is not None and _is_meant_for_imports(suppress.args, node.body):
        return _Attempt(body=node.body, fallback=[])
    return None


def _is_meant_for_imports(errors: Iterable[ast.AST], body: Sequence[ast.stmt]) -> bool:
    """Whether code that catches these errors of `body` does so because a module may be missing."""
    names = set(map(last_name, errors))
    if names & _IMPORT_ERRORS:
        return True
    if names & _ANY_ERRORS:
        # `except Exception` around a call is there for that call's failures.
        has_call = any(isinstance(node, ast.Call) for node in _walk(body))
        return not has_call
    return False


def _ends_program(node: ast.AST) -> bool:
    return isinstance(node, ast.Raise) or (isinstance(node, ast.Call) and called_name(node) in _EXITS)


def _only_imports_and_reports(attempt: _Attempt) -> bool:
    only_imports = all(isinstance(statement, _IMPORTS) for statement in attempt.body)
    return only_imports and all(isinstance(statement, (ast.Pass, ast.Expr)) for statement in attempt.fallback)


def _top_level_modules(nodes: Iterable[ast.AST]) -> list[str]:
    """Returns the modules that the nodes import, with `scipy` for `import scipy.stats`."""
    return [name.partition(".")[0] for node in nodes for name in imported_names(node)]


def _imported_variables(statements: Iterable[ast.stmt]) -> set[str]:
    aliases = (alias for node in statements if isinstance(node, _IMPORTS) for alias in node.names)
    return {alias.asname or alias.name.partition(".")[0] for alias in aliases}


def _defined_names(tree: ast.AST) -> set[str]:
    """Returns the names that have a value without an import."""
    names = set(vars(builtins))
    for node in ast.walk(tree):
        if isinstance(node, (*_FUNCTIONS, ast.ClassDef)):
            names.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
    return names


def _walk(statements: Sequence[ast.stmt]) -> Iterator[ast.AST]:
    """Yields the nodes of these statements, without those of the functions that they define."""
    pending: list[ast.AST] = list(statements)
    while pending:
        node = pending.pop()
        if not isinstance(node, _FUNCTIONS):
            yield node
            pending += ast.iter_child_nodes(node)
