"""Finds the state of the researcher's session that importing the same files would not reproduce."""

from __future__ import annotations

import ast
import contextlib
import enum
import functools
import itertools
import os
import re
import types
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from .members import patched_members
from .source import codes_in

#: The name of a module, a path of attributes from the module, and the value at that path.
Assignment = tuple[str, tuple[str, ...], Any]

#: Functions that evaluate text with their caller's variables.
_EVALUATORS = {"dmatrix", "dmatrices", "model_matrix", "eval"}
_FORMULA_USERS = {
    *_EVALUATORS,
    "query",
    "from_formula",
    "ols",
    "wls",
    "gls",
    "glm",
    "gee",
    "rlm",
    "mixedlm",
    "quantreg",
    "phreg",
}
_FORMULA_USERS |= {"logit", "probit", "mnlogit", "poisson", "negativebinomial"}
_COMPUTED, _CONDITIONAL = object(), object()


def assignments(
    modules: Sequence[tuple[Any, bytes]], names: set[str], can_send: Callable[[Any], bool]
) -> Iterator[Assignment]:
    """
    Yields the present values of the variables in the researcher's modules, such as `config.N` after `config.N = 7`.

    :param modules: each module with its source text
    :param names: the names that the sent code uses. The names in the functions that it reaches are added. Other variables
        stay private
    """
    own = {module.__name__ for module, _ in modules}
    pending = list(names)
    while pending:
        name = pending.pop()
        functions = [one for module, _ in modules for one in functions_in(vars(module).get(name), own)]
        found = {
            used for one in functions for code in codes_in(one.__code__) for used in code.co_names
        } - names
        names |= found
        pending += found
    for module, source in modules:
        for path, value in _module_values(module, source, names, own, can_send):
            yield module.__name__, path, value


def _module_values(
    module: Any, source: bytes, names: set[str], own: set[str], can_send: Callable[[Any], bool]
) -> Iterator[tuple[tuple[str, ...], Any]]:
    written, rebound = _written_values(source)
    used = {
        name: value for name, value in vars(module).items() if name in names and not name.startswith("__")
    }
    # Functions that set globals, such as a connection and its flag, must find all of them or none.
    is_complete = all(can_send(used[name]) for name in rebound & used.keys())
    for name, value in used.items():
        initial = written.get(name, _COMPUTED)
        if name in rebound:
            is_sent = is_complete
        elif initial is _COMPUTED:
            # A computed flag usually describes the platform.
            is_flag = type(value) is bool and name in written
            is_sent = (is_portable(value) and not is_flag) or getattr(value, "__module__", None) == "__main__"
        else:
            is_sent = initial is not _CONDITIONAL and repr(initial) != repr(value) and can_send(value)
        if is_sent:
            yield (name,), value
        elif isinstance(value, types.FunctionType) and value.__module__ in own:
            defaults = {key: getattr(value, key) for key in ("__defaults__", "__kwdefaults__")}
            yield from (((name, key), one) for key, one in defaults.items() if one and is_portable(one))
        elif _holds_settings(value if isinstance(value, type) else type(value), own):
            for key, one in getattr(value, "__dict__", {}).items():
                if key in names and not key.startswith("__") and is_portable(one):
                    yield (name, key), one
    # The module's own code may use a class that the sent code never names.
    for name, value in vars(module).items():
        if isinstance(value, type) and value.__module__ != "__main__":
            yield from (((name, key), one) for key, one in patched_members(value).items())


def _holds_settings(kind: type, own: set[str]) -> bool:
    return (kind.__module__ in own or kind is types.SimpleNamespace) and not issubclass(kind, enum.Enum)


@functools.lru_cache(maxsize=256)
def _written_values(source: bytes) -> tuple[dict[str, Any], set[str]]:
    """Returns the literal or the marker that a module's text assigns to each variable, and the names in its `global` statements."""
    tree: Any = ast.parse(source)
    written: dict[str, Any] = {}
    for statement in tree.body:
        if isinstance(statement, (ast.Assign, ast.AnnAssign)) and statement.value is not None:
            value = _COMPUTED
            with contextlib.suppress(ValueError, TypeError):
                value = ast.literal_eval(statement.value)
        elif isinstance(statement, ast.Try) or (
            isinstance(statement, ast.If)
            and re.search("platform|version|os.name", ast.unparse(statement.test))
        ):
            value = _CONDITIONAL
        else:
            continue
        written.update(
            {
                node.id: value
                for node in ast.walk(statement)
                if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
            }
        )
    return written, {name for node in ast.walk(tree) if isinstance(node, ast.Global) for name in node.names}


def functions_in(value: Any, modules: set[str], depth: int = 4) -> Iterator[Any]:
    """Yields the functions of `modules` in a function, class, instance or table of functions."""
    kind = value if isinstance(value, type) else type(value)
    parts: Iterable[Any] = ()
    if type(value) in (dict, list, tuple):
        parts = filter(callable, value.values() if type(value) is dict else value)
    elif kind.__module__ in modules:
        parts = [
            one
            for base in kind.__mro__
            if base.__module__ in modules
            for one in vars(base).values()
            if not isinstance(one, kind)
        ]
    elif kind.__module__ in ("builtins", "functools") and not isinstance(value, (type, types.ModuleType)):
        parts = [
            getattr(value, name)
            for name in ("__wrapped__", "__func__", "func", "fget")
            if hasattr(value, name)
        ]
    if isinstance(value, types.FunctionType) and value.__globals__.get("__name__") in modules:
        yield value
        parts = [*parts, *filter(callable, closure_of(value).values())]
    for part in parts if depth else ():
        yield from functions_in(part, modules, depth - 1)


def closure_of(function: Any) -> dict[str, Any]:
    closure = {}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        # An empty cell raises ValueError.
        with contextlib.suppress(ValueError):
            closure[name] = cell.cell_contents
    return closure


def is_portable(value: Any, depth: int = 10) -> bool:
    """Whether a value is plain data that means the same on another machine."""
    kind = type(value)
    if kind in (list, tuple, set, frozenset, dict):
        return depth > 0 and all(
            is_portable(one, depth - 1)
            for one in (itertools.chain(value, value.values()) if kind is dict else value)
        )
    if kind is str:
        return not os.path.isabs(value)
    package = kind.__module__.partition(".")[0]
    if package in ("numpy", "pandas"):
        return hasattr(value, "shape") and not callable(value)
    return kind in (int, float, complex, bool, bytes, range, type(None)) or package in (
        "datetime",
        "decimal",
        "fractions",
    )


def formula_names(codes: Sequence[types.CodeType], values: Any) -> list[str]:
    """Returns the names in the formulas and queries that code may evaluate: in its own constants, and in `values`."""
    used = {name for code in codes for name in code.co_names}
    if used.isdisjoint(_FORMULA_USERS):
        return []
    names = []
    for text in dict.fromkeys(_texts([[code.co_consts for code in codes], values], 8)):
        is_formula = "~" in text or (not used.isdisjoint(_EVALUATORS) and not re.search(r"\w \w", text))
        names += re.findall(r"(?<![\w.])\w+" if is_formula else r"(?<=@)\w+|(?<![\w.])\w+(?=[\w.]*\()", text)
    return list(dict.fromkeys(names))


def _texts(value: Any, depth: int) -> Iterator[str]:
    if isinstance(value, str) and len(value) < 2000:
        yield value
    elif isinstance(value, functools.partial):
        yield from _texts([value.args, value.keywords], depth)
    elif isinstance(value, (list, tuple, dict)) and depth > 0:
        for part in value.values() if isinstance(value, dict) else value:
            yield from _texts(part, depth - 1)
