"""
Lets a pure package load although it imports a module that a task cannot have, if only its functions use that.

The import statement is replaced in the copy that is sent. No other code sees the stand-in, so a library that
looks for the same module still finds that it is missing. For example, `import numba as nb` becomes

    nb = __import__('_askee_unsent').stand_in('ImportError: this call of ...')

where `_askee_unsent` is a copy of `unsent_module.py`. A *top* is a top-level module.
"""

from __future__ import annotations

import ast
import contextlib
import io
import tokenize
from collections.abc import Iterator
from pathlib import Path
from typing import Union

from ..syntax import imported_names
from .installed import top_of

_STAND_IN_MODULE = "_askee_unsent"
#: What a task needs for the replaced statements, by path.
STAND_IN_FILES = {f"{_STAND_IN_MODULE}.py": Path(__file__).with_name("unsent_module.py")}

_ImportStatement = Union[ast.Import, ast.ImportFrom]


def replace_imports(source: bytes, top: str, message: str) -> bytes | None:
    """
    Returns the source with stand-ins for a top-level module, and with the same line numbers.

    Returns None if the source may need the module in order to load.

    :param message: the error of a task that uses a stand-in
    """
    tree = _parse(source)
    if tree is None:
        return None
    loading = list(_nodes_run_while_loading(tree))
    statements = [
        node for node in tree.body if isinstance(node, (ast.Import, ast.ImportFrom)) and _imports(node, top)
    ]
    # Only unindented statements are replaced. An import under an `if` or in a class would still fail.
    import_count = sum(_imports(node, top) for node in loading)
    has_nested_import = import_count > len(statements)
    if has_nested_import or not statements:
        return None
    if not all(_is_only_for_functions(statement, top, tree, loading) for statement in statements):
        return None
    return _replace_statements(source, statements, top, message)


def _replace_statements(source: bytes, statements: list[_ImportStatement], top: str, message: str) -> bytes:
    lines = source.splitlines(keepends=True)
    # Going backwards keeps the positions of the remaining statements valid.
    for statement in reversed(statements):
        first, last = statement.lineno - 1, (statement.end_lineno or statement.lineno) - 1
        before, after = lines[first][: statement.col_offset], lines[last][statement.end_col_offset :]
        lines[first : last + 1] = [before + _replacement(statement, top, message).encode() + after]
    return b"".join(lines)


def _parse(source: bytes) -> ast.Module | None:
    """Returns None for invalid source, and for any encoding but UTF-8: `ast` counts UTF-8 bytes."""
    with contextlib.suppress(SyntaxError, ValueError, RecursionError):
        encoding, _ = tokenize.detect_encoding(io.BytesIO(source).readline)
        if encoding == "utf-8":
            return ast.parse(source)
    return None


def _nodes_run_while_loading(tree: ast.Module) -> Iterator[ast.AST]:
    """Skips the bodies and annotations of functions."""
    pending: list[ast.AST] = [tree]
    while pending:
        node = pending.pop()
        yield node
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            defaults = filter(None, [*node.args.defaults, *node.args.kw_defaults])
            pending += [*defaults, *getattr(node, "decorator_list", ())]
        else:
            pending += ast.iter_child_nodes(node)


def _imports(node: ast.AST, top: str) -> bool:
    return top in map(top_of, imported_names(node))


def _aliases_of(statement: _ImportStatement, top: str) -> list[ast.alias]:
    return [alias for alias, name in zip(statement.names, imported_names(statement)) if top_of(name) == top]


def _variable_of(alias: ast.alias) -> str:
    return alias.asname or top_of(alias.name)


def _is_only_for_functions(
    statement: _ImportStatement, top: str, tree: ast.Module, loading: list[ast.AST]
) -> bool:
    """Whether the module uses what the statement imports from `top`, but never while the module loads."""
    aliases = _aliases_of(statement, top)
    # A package imports `__version__` in order to check it while it loads.
    if any(alias.name in ("*", "__version__") for alias in aliases):
        return False
    variables = set(map(_variable_of, aliases))
    if any(isinstance(node, ast.Name) and node.id in variables for node in loading):
        return False
    # An import that is neither used nor listed in `__all__` is there for its effects, such as a registration.
    return any(_mentioned_name(node) in variables for node in ast.walk(tree))


def _mentioned_name(node: ast.AST) -> object:
    """Returns a variable's name, or the value of a constant, which may be a name in `__all__`."""
    if isinstance(node, ast.Name):
        return node.id
    return node.value if isinstance(node, ast.Constant) else None


def _replacement(statement: _ImportStatement, top: str, message: str) -> str:
    """
    Returns the code that takes a statement's place, and has as many lines.

    If `top` is `numba`, then `import os, numba as nb` becomes `import os; nb = <the stand-in>`.
    """
    replaced = _aliases_of(statement, top)
    kept = [f"import {ast.unparse(alias)}; " for alias in statement.names if alias not in replaced]
    targets = [f"{_variable_of(alias)} = " for alias in replaced]
    line_ends = "\n" * ((statement.end_lineno or statement.lineno) - statement.lineno)
    # The line ends go inside the parentheses, where they do not end the statement.
    stand_in = f"__import__({_STAND_IN_MODULE!r}).stand_in({message!a}{line_ends})"
    return "".join([*kept, *targets, stand_in])
