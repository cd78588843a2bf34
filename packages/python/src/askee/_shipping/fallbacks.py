"""
Finds the modules whose failed import some code handles, and whether the code can really do without them.

Here, the *fallback* for `ujson` is the handler, which needs `json`:

    try:
        import ujson as json
    except ImportError:
        import json

After `except ImportError: ujson = None`, it depends on the rest of the code. The fallback is *complete* only
if a test of that variable or of a flag guards each use, and no such test makes the code give up.

The `askee` command loads this module too, so it imports only the standard library and `syntax`.
"""

from __future__ import annotations

import ast
import builtins
import functools
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from .syntax import called_name, imported_names, last_name

_IMPORT_ERRORS = {"ImportError", "ModuleNotFoundError"}
_ANY_ERRORS = {"Exception", "BaseException"}
_EXITS = ("exit", "_exit", "quit")
_REPORTS = ("print", "warn", "warning", "error")
_IMPORTS = (ast.Import, ast.ImportFrom)
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


class Fallback(NamedTuple):
    #: The top-level modules that the fallback itself imports.
    imports: list[str]
    #: Whether the code seems to do its whole work without the module.
    is_complete: bool


class _Attempt(NamedTuple):
    """A `try` or a `with suppress`, which continues after an import has failed."""

    #: The statements that run if the imports succeed.
    body: Sequence[ast.stmt]
    #: Those that run otherwise.
    fallback: Sequence[ast.stmt]


def find_fallbacks(tree: ast.AST) -> dict[str, Fallback]:
    """Returns the fallback of each top-level module whose failed import does not end the program."""
    fallbacks: dict[str, Fallback] = {}
    # This walks the whole tree, so it runs only if it is needed, and at most once.
    variables = functools.cache(lambda: _Variables(tree))
    for node in ast.walk(tree):
        attempt = _read_attempt(node)
        if attempt is None or any(map(_ends_program, _walk(attempt.fallback))):
            continue
        tops = _top_level_modules(_walk(attempt.body))
        needed = _top_level_modules(part for part in attempt.fallback if isinstance(part, _IMPORTS))
        is_complete = bool(tops) and _is_complete(attempt, variables())
        for top in tops:
            other = fallbacks.get(top, Fallback([], is_complete=True))
            fallbacks[top] = Fallback([*other.imports, *needed], other.is_complete and is_complete)
    return fallbacks


def _is_complete(attempt: _Attempt, variables: _Variables) -> bool:
    """Whether each imported variable has a substitute, or is used only where the import has succeeded."""
    stubs = [part for part in attempt.fallback if isinstance(part, _FUNCTIONS)]
    if any(_ends_with_error(stub.body) for stub in stubs):
        # The handler defines a function that only reports the missing package.
        return False
    imported = _imported_variables(_walk(attempt.body))
    flags = imported | _stored_names(_walk([*attempt.body, *attempt.fallback]))
    returns_nothing = any(isinstance(part, ast.Return) for part in attempt.fallback) and _gives_up(
        attempt.fallback
    )
    if returns_nothing or not flags.isdisjoint(variables.demanded):
        return False
    missing = imported - variables.with_value - _imported_variables(attempt.fallback)
    inside = set(_walk(attempt.body))
    for name in missing:
        uses = variables.uses.get(name, [])
        # A variable that this code never uses is there for another module, whose needs are unknown.
        if not uses or any(node not in inside and flags.isdisjoint(guards) for node, guards in uses):
            return False
    return True


class _Variables:
    """How a syntax tree uses its variables. Scopes are not told apart."""

    def __init__(self, tree: ast.AST) -> None:
        #: The names that get a value other than by an import, and other than a constant such as `None`.
        self.with_value = set(vars(builtins))
        #: The places that read each name, with the names in the tests that decide whether the place runs.
        self.uses: dict[str, list[tuple[ast.AST, frozenset[str]]]] = {}
        #: The names in the tests after which the code may give up, as in `if not HAS_TQDM: sys.exit(1)`.
        self.demanded: set[str] = set()
        pending: list[tuple[ast.AST, frozenset[str]]] = [(tree, frozenset())]
        while pending:
            node, guards = pending.pop()
            self._record(node, guards)
            if isinstance(node, (ast.If, ast.IfExp, ast.BoolOp)):
                guards |= _tested_names(node)
            previous = None
            for child in ast.iter_child_nodes(node):
                if isinstance(previous, ast.If) and isinstance(previous.body[-1], (ast.Return, ast.Continue)):
                    # `if tqdm is None: return items` guards the statements after it.
                    guards |= _tested_names(previous)
                    if isinstance(child, ast.stmt) and _ends_with_error([child]):
                        self.demanded |= _tested_names(previous)
                pending.append((child, guards))
                previous = child

    def _record(self, node: ast.AST, guards: frozenset[str]) -> None:
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load):
            self.uses.setdefault(node.id, []).append((node, guards))
        elif isinstance(node, (*_FUNCTIONS, ast.ClassDef)):
            self.with_value.add(node.name)
        elif isinstance(node, ast.Assign) and not isinstance(node.value, ast.Constant):
            if not (isinstance(node.value, ast.Tuple) and all(map(_is_constant, node.value.elts))):
                self.with_value |= _stored_names(part for target in node.targets for part in ast.walk(target))
        elif isinstance(node, (ast.Assert, ast.If, ast.IfExp)) and _may_give_up(node):
            self.demanded |= _tested_names(node)


def _may_give_up(node: ast.Assert | ast.If | ast.IfExp) -> bool:
    if isinstance(node, ast.If):
        return _gives_up(node.body) or _gives_up(node.orelse)
    return isinstance(node, ast.Assert) or _is_constant(node.body) or _is_constant(node.orelse)


def _tested_names(node: ast.If | ast.IfExp | ast.BoolOp | ast.Assert) -> frozenset[str]:
    """Returns the variables that a condition tests directly: `a` in `a is None`, but not in `a.size > 1`."""
    pending = list(node.values[:-1]) if isinstance(node, ast.BoolOp) else [node.test]
    names = set()
    while pending:
        test = pending.pop()
        if isinstance(test, ast.Name):
            names.add(test.id)
        elif isinstance(test, (ast.BoolOp, ast.UnaryOp, ast.Compare)):
            pending += [part for part in ast.iter_child_nodes(test) if isinstance(part, ast.expr)]
    return frozenset(names)


def _gives_up(branch: Sequence[ast.stmt]) -> bool:
    """Whether a branch ends the program, or only prints fixed text and gives a constant as its result."""
    return _ends_with_error(branch) or (bool(branch) and all(map(_does_no_work, branch)))


def _ends_with_error(branch: Sequence[ast.stmt]) -> bool:
    return any(_ends_program(part.value if isinstance(part, ast.Expr) else part) for part in branch)


def _does_no_work(statement: ast.stmt) -> bool:
    if isinstance(statement, (ast.Return, ast.Assign)):
        return statement.value is None or _is_constant(statement.value)
    call = statement.value if isinstance(statement, ast.Expr) else None
    return isinstance(call, ast.Call) and called_name(call) in _REPORTS and all(map(_is_constant, call.args))


def _is_constant(expression: ast.expr) -> bool:
    return isinstance(expression, ast.Constant)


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


def _top_level_modules(nodes: Iterable[ast.AST]) -> list[str]:
    """Returns the modules that the nodes import, with `scipy` for `import scipy.stats`."""
    return [name.partition(".")[0] for node in nodes for name in imported_names(node)]


def _imported_variables(statements: Iterable[ast.AST]) -> set[str]:
    aliases = (alias for node in statements if isinstance(node, _IMPORTS) for alias in node.names)
    return {alias.asname or alias.name.partition(".")[0] for alias in aliases}


def _stored_names(nodes: Iterable[ast.AST]) -> set[str]:
    return {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


def _walk(statements: Sequence[ast.stmt]) -> Iterator[ast.AST]:
    """Yields the nodes of these statements, without those of the functions that they define."""
    pending: list[ast.AST] = list(statements)
    while pending:
        node = pending.pop()
        if not isinstance(node, _FUNCTIONS):
            yield node
            pending += ast.iter_child_nodes(node)
