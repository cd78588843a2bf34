"""
Reads facts from syntax trees, for the analysis of both functions and scripts.

The `askee` command loads this module without the rest of the package, so it imports only the standard
library. Nothing here is recursive, because generated code can be nested too deeply for that.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import NamedTuple

#: The syntax nodes whose parts may never run.
_CONDITIONAL = (
    ast.Try,
    ast.If,
    ast.IfExp,
    ast.BoolOp,
    ast.Match,
    ast.Lambda,
    ast.FunctionDef,
    ast.AsyncFunctionDef,
)


class Import(NamedTuple):
    """One name of an absolute import statement."""

    #: The full name, such as `a.b` for `from a import b`. In that form, `b` need not be a module.
    name: str
    #: Whether the code may run without the module, as with an import inside `if`, `try` or a function.
    is_conditional: bool
    #: Whether the statement is inside any block, including a loop, a class or a `with`.
    is_nested: bool


def list_imports(tree: ast.AST) -> Iterator[Import]:
    """Yields the imports in the order of the source. If the root is a function, it is assumed to run."""
    # Each entry has a node, whether it is conditional, and whether it is nested.
    pending = [(child, False, False) for child in _reversed_children(tree)]
    while pending:
        node, is_conditional, is_nested = pending.pop()
        for name in imported_names(node):
            yield Import(name, is_conditional, is_nested)
        may_skip_children = is_conditional or isinstance(node, _CONDITIONAL) or _suppresses_errors(node)
        pending += [(child, may_skip_children, True) for child in _reversed_children(node)]


def imported_names(node: ast.AST) -> list[str]:
    """Returns the full names that a node imports, if it is an absolute import statement."""
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    if isinstance(node, ast.ImportFrom) and node.level == 0:
        return [f"{node.module}.{alias.name}" for alias in node.names]
    return []


def list_calls(tree: ast.AST) -> list[ast.Call]:
    return [node for node in ast.walk(tree) if isinstance(node, ast.Call)]


def list_literal_arguments(tree: ast.AST, functions: tuple[str, ...], position: int) -> Iterator[str]:
    """Yields the strings that calls of these functions have as their argument at `position`."""
    for call in list_calls(tree):
        if called_name(call) in functions and len(call.args) > position:
            argument = call.args[position]
            if isinstance(argument, ast.Constant) and isinstance(argument.value, str):
                yield argument.value


def called_name(call: ast.Call) -> str:
    """Returns `f` for both `f()` and `a.f()`, and an empty string if the callee has no name."""
    return last_name(call.func)


def last_name(node: ast.AST) -> str:
    """Returns `b` for both `b` and `a.b`, and an empty string for any other node."""
    if isinstance(node, ast.Attribute):
        return node.attr
    return node.id if isinstance(node, ast.Name) else ""


def _reversed_children(node: ast.AST) -> list[ast.AST]:
    """Returns the children that can contain a statement, in the order in which a stack needs them."""
    children = [child for child in ast.iter_child_nodes(node) if not isinstance(child, ast.expr)]
    return children[::-1]


def _suppresses_errors(node: ast.AST) -> bool:
    if not isinstance(node, ast.With):
        return False
    managers = [item.context_expr for item in node.items]
    return any(isinstance(manager, ast.Call) and called_name(manager) == "suppress" for manager in managers)
