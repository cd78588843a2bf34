"""Resolves the relative imports of code that is sent as text, such as that of `python -m study.sweep`."""

import ast
import contextlib
import importlib.util

from .syntax import called_name, last_name


def list_relative_imports(tree: ast.AST, package: str) -> list[str]:
    """Returns the full names of what code imports relatively. That of `from . import b` may be no module."""
    names = []
    for node in ast.walk(tree):
        for name in _relative_names(node):
            # A name above the top-level package fails in a task as it does here.
            with contextlib.suppress(ImportError):
                names.append(importlib.util.resolve_name(name, package))
    return names


def _relative_names(node: ast.AST) -> list[str]:
    if isinstance(node, ast.ImportFrom) and node.level > 0:
        module = "." * node.level + (f"{node.module}." if node.module else "")
        return [module + alias.name for alias in node.names]
    is_import_call = isinstance(node, ast.Call) and called_name(node) == "import_module"
    if isinstance(node, ast.Call) and is_import_call and "__package__" in map(last_name, ast.walk(node)):
        name = node.args[0] if node.args else None
        return [str(name.value) if isinstance(name, ast.Constant) else "."]
    return []
