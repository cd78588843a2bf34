"""
Finds the state of the researcher's session that importing the same files would not reproduce.

A task imports the researcher's modules anew, so it would miss an assignment such as `config.N = 7`.
`assignments` compares the present variables with the module's text, and yields those to send. Only values
that the sent code may use are sent; the others stay private. Throughout, `own` has the names of the
researcher's modules, and `names` has all names in the sent code, including attributes.

The second half, from `functions_in` on, finds out what code uses, and serves the rest of this package too.
"""

import ast
import contextlib
import enum
import functools
import itertools
import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from types import CodeType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from .bytecode import codes_in
from .members import patched_members
from .source import stored_names

#: The attributes that lead from a module to a value, such as `("Config", "size")`.
_AttributePath = tuple[str, ...]
#: The fields of a `wire.Assignment`: the name of a module, a path in it, and the value at that path.
Assignment = tuple[str, _AttributePath, object]
#: Any value of the researcher's. It is tested with `type()`, because subclasses may behave differently.
_Value = Any

_CONTAINER_TYPES = (list, tuple, set, frozenset, dict)
_SCALAR_TYPES = (int, float, complex, bool, bytes, range, type(None))
_SCALAR_PACKAGES = ("datetime", "decimal", "fractions")
#: Where methods, partials, properties and decorators hold their function.
_WRAPPER_ATTRIBUTES = ("__wrapped__", "__func__", "func", "fget")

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


class _NoLiteral(enum.Enum):
    """The reason why a module's text does not show the initial value of a variable."""

    #: An expression computes it.
    COMPUTED = enum.auto()
    #: It is assigned in a `try`, or in a branch that depends on the platform.
    CONDITIONAL = enum.auto()


class _ModuleText(NamedTuple):
    """What a module's source text shows about its variables."""

    #: The literal that the text assigns to each variable, or a `_NoLiteral`.
    initial_values: dict[str, object]
    #: The names in its `global` statements.
    set_by_functions: set[str]


def assignments(
    modules: Sequence[tuple[ModuleType, bytes]], names: set[str], can_send: Callable[[object], bool]
) -> Iterator[Assignment]:
    """
    Yields the present values of variables in the researcher's modules, as after `config.N = 7`.

    :param modules: each module with its source text
    :param names: the names that the sent code uses. The first step of the iteration extends this set in
        place, through `_add_reached_names`
    :param can_send: whether a value can be pickled for a task
    """
    own = {module.__name__ for module, _source in modules}
    _add_reached_names(names, [module for module, _source in modules], own)
    for module, source in modules:
        for path, value in _used_values(module, _read_module_text(source), names, own, can_send):
            yield module.__name__, path, value
        for path, value in _patched_values(module):
            yield module.__name__, path, value


def _add_reached_names(names: set[str], modules: list[ModuleType], own: set[str]) -> None:
    """
    Extends `names` with the names that the modules' functions use, following one function to the next.

    If the sent code calls `helpers.fit`, which calls `scale`, which reads `N`, this adds `scale` and `N`.
    """
    pending = list(names)
    while pending:
        name = pending.pop()
        mentioned: set[str] = set()
        for module in modules:
            for function in functions_in(vars(module).get(name), own):
                mentioned |= _mentioned_names(codes_in(function.__code__))
        pending += mentioned - names
        names |= mentioned


def _mentioned_names(codes: Iterable[CodeType]) -> set[str]:
    return {name for code in codes for name in code.co_names}


def _used_values(
    module: ModuleType, text: _ModuleText, names: set[str], own: set[str], can_send: Callable[[object], bool]
) -> Iterator[tuple[_AttributePath, object]]:
    """
    Yields each variable among `names` that an import may not reproduce.

    Of a variable that is not sent whole, such as a class with settings, it yields the plain attributes.
    """
    used = {name: value for name, value in vars(module).items() if _is_used(name, names)}
    # The globals that functions set are sent together or not at all, because they may depend on each other: a
    # task must not get `is_connected = True` without the connection.
    interdependent = text.set_by_functions & used.keys()
    can_send_interdependent = all(can_send(used[name]) for name in interdependent)
    for name, value in used.items():
        if name in interdependent:
            is_sent = can_send_interdependent
        else:
            is_sent = _should_send(name, value, text, can_send)
        if is_sent:
            yield (name,), value
        else:
            for attribute, part in _portable_attributes(value, names, own):
                yield (name, attribute), part


def _is_used(name: str, names: set[str]) -> bool:
    return name in names and not name.startswith("__")


def _should_send(name: str, value: object, text: _ModuleText, can_send: Callable[[object], bool]) -> bool:
    """Whether a task needs the present value of a variable that no function of its module sets."""
    if name not in text.initial_values:
        # There is no literal to compare with, so plain data is sent in case it has changed.
        return is_portable(value) or _is_from_script(value)
    initial = text.initial_values[name]
    if initial is _NoLiteral.CONDITIONAL:
        # The task must take the branch that suits its own platform.
        return False
    if initial is _NoLiteral.COMPUTED:
        if type(value) is bool:
            # A computed flag, such as `IS_WINDOWS = os.name == "nt"`, usually describes the platform.
            return False
        return is_portable(value) or _is_from_script(value)
    has_changed = repr(initial) != repr(value)
    return has_changed and can_send(value)


def has_initial_value(source: bytes, name: str, value: object) -> bool:
    """Whether a module's text assigns this value to the variable, as a literal."""
    initial = _read_module_text(source).initial_values.get(name, _NoLiteral.COMPUTED)
    return not isinstance(initial, _NoLiteral) and repr(initial) == repr(value)


def _is_from_script(value: object) -> bool:
    """Whether this is a function, class or instance from the script, which no import can reproduce."""
    return getattr(value, "__module__", None) == "__main__"


def _portable_attributes(value: object, names: set[str], own: set[str]) -> Iterator[tuple[str, object]]:
    """Yields a function's default arguments, or used attributes such as `Config.size`, if they are plain."""
    if isinstance(value, FunctionType) and value.__module__ in own:
        for attribute in ("__defaults__", "__kwdefaults__"):
            defaults = getattr(value, attribute)
            if defaults and is_portable(defaults):
                yield attribute, defaults
    elif may_hold_settings(value, own):
        for attribute, part in getattr(value, "__dict__", {}).items():
            if _is_used(attribute, names) and is_portable(part):
                yield attribute, part


def may_hold_settings(value: object, own: set[str]) -> bool:
    """Whether the value is a namespace, or a class of the researcher's or an instance of one."""
    kind = _class_of(value)
    return (kind.__module__ in own or kind is SimpleNamespace) and not issubclass(kind, enum.Enum)


def _class_of(value: object) -> type:
    """Returns a class itself, and the class of any other value."""
    return value if isinstance(value, type) else type(value)


def _patched_values(module: ModuleType) -> Iterator[tuple[_AttributePath, object]]:
    """
    Yields the members that the script has assigned to any class in a module.

    All classes count, because the module's code may use one that the sent code never names.
    """
    for name, value in vars(module).items():
        if isinstance(value, type) and value.__module__ != "__main__":
            for attribute, member in patched_members(value).items():
                yield (name, attribute), member


@functools.lru_cache(maxsize=256)
def _read_module_text(source: bytes) -> _ModuleText:
    tree = ast.parse(source)
    initial_values: dict[str, object] = {}
    for statement in tree.body:
        if isinstance(statement, (ast.Assign, ast.AnnAssign)) and statement.value is not None:
            value = _literal_value(statement.value)
        elif _is_conditional(statement):
            value = _NoLiteral.CONDITIONAL
        else:
            continue
        initial_values.update(dict.fromkeys(stored_names(statement), value))
    set_by_functions: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Global):
            set_by_functions.update(node.names)
    return _ModuleText(initial_values, set_by_functions)


def _literal_value(expression: ast.expr) -> object:
    try:
        return ast.literal_eval(expression)
    except ValueError, TypeError:
        return _NoLiteral.COMPUTED


def _is_conditional(statement: ast.stmt) -> bool:
    """Whether the statement may take another branch on another machine."""
    if isinstance(statement, ast.If):
        # As in `if sys.platform == "win32":` or `if sys.version_info < (3, 11):`.
        return re.search("platform|version|os.name", ast.unparse(statement.test)) is not None
    return isinstance(statement, ast.Try)


def functions_in(value: object, modules: set[str], depth: int = 4) -> Iterator[FunctionType]:
    """Yields the functions of `modules` in a function, class, instance or table of functions."""
    parts = _parts_with_code(value, modules)
    if isinstance(value, FunctionType) and value.__globals__.get("__name__") in modules:
        yield value
        parts = [*parts, *filter(callable, closure_of(value).values())]
    if depth > 0:
        for part in parts:
            yield from functions_in(part, modules, depth - 1)


def _parts_with_code(value: _Value, modules: set[str]) -> Iterable[object]:
    """Returns the callables in a container, the members of a class of `modules`, or what a wrapper wraps."""
    if type(value) is dict:
        return filter(callable, value.values())
    if type(value) in (list, tuple):
        return filter(callable, value)
    kind = _class_of(value)
    if kind.__module__ in modules:
        return _class_members(kind, modules)
    if kind.__module__ in ("builtins", "functools") and not isinstance(value, (type, ModuleType)):
        # The value may wrap a function, as a bound method, a property or a partial does.
        return [getattr(value, name) for name in _WRAPPER_ATTRIBUTES if hasattr(value, name)]
    return ()


def _class_members(kind: type, modules: set[str]) -> list[object]:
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
    mentioned = _mentioned_names(codes)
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
