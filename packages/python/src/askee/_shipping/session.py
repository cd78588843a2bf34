"""Finds out what code uses: the functions in a value, plain data, and the variables in formulas."""

import contextlib
import functools
import itertools
import os
import re
from collections.abc import Container, Iterable, Iterator, Sequence
from types import CodeType, FunctionType, ModuleType
from typing import Any

#: The names under which the researcher's script or notebook runs.
MAIN_MODULES = ("__main__", "__mp_main__")

#: Any value of the researcher's. It is tested with `type()`, because subclasses may behave differently.
_Value = Any

_CONTAINER_TYPES = (list, tuple, set, frozenset, dict)
_SCALAR_TYPES = (int, float, complex, bool, bytes, range, type(None))
_SCALAR_PACKAGES = ("datetime", "decimal", "fractions")
#: Where methods, partials, properties and decorators hold their function.
_WRAPPER_ATTRIBUTES = ("__wrapped__", "__func__", "func", "fget", "fset", "fdel")

#: Functions that evaluate text with their caller's variables.
_EVALUATORS = {"dmatrix", "dmatrices", "model_matrix", "eval"}
#: The functions of statsmodels that take a formula.
_MODEL_FUNCTIONS = {
    *("from_formula", "ols", "wls", "gls", "glm", "gee", "rlm", "mixedlm", "quantreg", "phreg"),
    *("logit", "probit", "mnlogit", "poisson", "negativebinomial"),
}
_FORMULA_USERS = {*_EVALUATORS, *_MODEL_FUNCTIONS, "query"}
#: A text of this length or more does not count as a formula.
_MAX_FORMULA_LENGTH = 2000
#: A name that is not an attribute: `y`, `np` and `x` in `y ~ np.log(x)`.
_ANY_VARIABLE = r"(?<![\w.])\w+"
#: The variables of a query of pandas: `limit` and `np` in `size > @limit + np.log(weight)`.
_QUERY_VARIABLE = r"(?<=@)\w+|(?<![\w.])\w+(?=[\w.]*\()"


def functions_in(value: object, modules: Container[str], depth: int = 4) -> Iterator[FunctionType]:
    """Yields the functions of `modules` in a function, class, instance or table of functions."""
    parts = _parts_with_code(value, modules)
    if isinstance(value, FunctionType) and value.__globals__.get("__name__") in modules:
        yield value
        parts = [*parts, *filter(callable, closure_of(value).values())]
    if depth > 0:
        for part in parts:
            yield from functions_in(part, modules, depth - 1)


def _parts_with_code(value: _Value, modules: Container[str]) -> Iterable[object]:
    """Returns the callables in a container, the members of a class of `modules`, or what a wrapper wraps."""
    if type(value) is dict:
        return filter(callable, value.values())
    if type(value) in (list, tuple):
        return filter(callable, value)
    kind = value if isinstance(value, type) else type(value)
    members = _class_members(kind, modules) if kind.__module__ in modules else []
    return [*members, *wrapped_parts(value).values()]


def wrapped_parts(value: object) -> dict[str, object]:
    """Returns what a method, a property, a partial or a decorator's wrapper wraps, by attribute."""
    if isinstance(value, (type, ModuleType)):
        return {}
    if type(value).__module__ in ("builtins", "functools") or isinstance(value, property):
        parts = {name: getattr(value, name, None) for name in _WRAPPER_ATTRIBUTES}
    else:
        # Another object may run code for any attribute that is read.
        parts = {
            "__wrapped__": getattr(value, "__dict__", {}).get("__wrapped__") if callable(value) else None
        }
    # A `staticmethod`, for example, has one function under two names.
    by_identity = {id(part): (name, part) for name, part in parts.items() if part is not None}
    return dict(by_identity.values())


def _class_members(kind: type, modules: Container[str]) -> list[object]:
    """
    Returns the members of a class, and of its bases in `modules`.

    Instances of the class itself, such as `Color.RED` in an enum, are left out: searching an instance would
    only search the class again.
    """
    members: list[object] = []
    for base in kind.__mro__:
        if base.__module__ in modules:
            for member in vars(base).values():
                # `isinstance(member, kind)` would raise an error if `kind` is a `TypedDict`.
                is_instance = kind in type(member).__mro__
                if not is_instance:
                    members.append(member)
    return members


def closure_of(function: FunctionType) -> dict[str, object]:
    """Returns the variables that a function takes from the functions around it."""
    closure = {}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        # An empty cell raises ValueError.
        with contextlib.suppress(ValueError):
            closure[name] = cell.cell_contents
    return closure


def is_portable(value: _Value, depth: int = 10) -> bool:
    """Whether a value is plain data that means the same on another machine."""
    kind = type(value)
    if kind in _CONTAINER_TYPES:
        items = itertools.chain(value.keys(), value.values()) if kind is dict else value
        return depth > 0 and all(is_portable(item, depth - 1) for item in items)
    if kind is str:
        # An absolute path is valid only on this machine.
        return not os.path.isabs(value)
    package = kind.__module__.partition(".")[0]
    if package in ("numpy", "pandas"):
        # Arrays, tables and NumPy's scalars have a shape.
        return hasattr(value, "shape") and not callable(value)
    return kind in _SCALAR_TYPES or package in _SCALAR_PACKAGES


def formula_names(codes: Sequence[CodeType], values: object) -> list[str]:
    """
    Returns the variables in the formulas and queries that code may evaluate, such as `"y ~ scale(x)"`.

    Libraries such as statsmodels and pandas look these up in their caller's variables, so the bytecode does
    not show them. This searches the strings among the code's constants and in `values`.
    """
    mentioned = {name for code in codes for name in code.co_names}
    if mentioned.isdisjoint(_FORMULA_USERS):
        return []
    has_evaluator = not mentioned.isdisjoint(_EVALUATORS)
    constants = [code.co_consts for code in codes]
    texts = dict.fromkeys(_short_texts([constants, values], depth=8))
    names = []
    for text in texts:
        names += re.findall(_variable_pattern(text, has_evaluator), text)
    return list(dict.fromkeys(names))


def _variable_pattern(text: str, has_evaluator: bool) -> str:
    """Returns the pattern of a string's variables. `has_evaluator`: the code uses one of `_EVALUATORS`."""
    if "~" in text:
        # A model's formula, as in `ols("y ~ scale(x)")`.
        return _ANY_VARIABLE
    # Two words with only a space between them, as in "no data", are a sentence and no expression.
    is_prose = re.search(r"\w \w", text) is not None
    if has_evaluator and not is_prose:
        # An expression, as in `eval("x + offset")`.
        return _ANY_VARIABLE
    # Any other string may be a query, in which a bare name is a column and no variable.
    return _QUERY_VARIABLE


def _short_texts(value: object, depth: int) -> Iterator[str]:
    """Yields the strings that are short enough for a formula, from nested containers and partials."""
    if isinstance(value, str) and len(value) < _MAX_FORMULA_LENGTH:
        yield value
    elif isinstance(value, functools.partial):
        yield from _short_texts([value.args, value.keywords], depth)
    elif isinstance(value, (list, tuple, dict)) and depth > 0:
        parts = value.values() if isinstance(value, dict) else value
        for part in parts:
            yield from _short_texts(part, depth - 1)
