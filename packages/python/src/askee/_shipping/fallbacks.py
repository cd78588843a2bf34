"""
Finds the modules whose failed import some code handles, such as `ujson` here:

    try:
        import ujson as json
    except ImportError:
        import json

The `askee` command loads this module too, so it imports only the standard library and `syntax`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence

from .syntax import called_name, imported_names, last_name

_IMPORT_ERRORS = {"ImportError", "ModuleNotFoundError"}
_ANY_ERRORS = {"Exception", "BaseException"}
_EXITS = ("exit", "_exit", "quit")


def find_fallbacks(tree: ast.AST) -> set[str]:
    """Returns the top-level modules whose failed import does not end the program."""
    guarded = (part for node in ast.walk(tree) for part in _walk(_guarded_statements(node)))
    return {name.partition(".")[0] for part in guarded for name in imported_names(part)}


def _guarded_statements(node: ast.AST) -> Sequence[ast.stmt]:
    """Returns what a `try` or a `with suppress` skips if a module is missing."""
    if isinstance(node, ast.Try):
        for handler in node.handlers:
            # A bare `except:` has no type, and catches everything.
            caught = handler.type or ast.Name("BaseException")
            if _is_meant_for_imports(caught.elts if isinstance(caught, ast.Tuple) else [caught], node.body):
                return [] if any(map(_ends_program, _walk(handler.body))) else [*node.body, *node.orelse]
    elif isinstance(node, ast.With):
        for call in (item.context_expr for item in node.items):
            if isinstance(call, ast.Call) and called_name(call) == "suppress":
                return node.body if _is_meant_for_imports(call.args, node.body) else []
    return []


def _is_meant_for_imports(errors: Iterable[ast.AST], body: Sequence[ast.stmt]) -> bool:
    """Whether code that catches these errors of `body` does so because a module may be missing."""
    names = set(map(last_name, errors))
    if names & _IMPORT_ERRORS:
        return True
    # `except Exception` around a call is there for that call's failures.
    return bool(names & _ANY_ERRORS) and not any(isinstance(node, ast.Call) for node in _walk(body))


def _ends_program(node: ast.AST) -> bool:
    return isinstance(node, ast.Raise) or (isinstance(node, ast.Call) and called_name(node) in _EXITS)


def _walk(statements: Sequence[ast.stmt]) -> Iterator[ast.AST]:
    """Yields the nodes of these statements, without those of the functions that they define."""
    pending: list[ast.AST] = list(statements)
    while pending:
        node = pending.pop()
        if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield node
            pending += ast.iter_child_nodes(node)
