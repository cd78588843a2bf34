"""Runs here and in the sandbox. Reads and writes the settings of the interpreter and of its libraries."""

from __future__ import annotations

import contextlib
import functools
import importlib
import sys
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

#: The settings that are not at their defaults, by their group's name in `GROUPS` and their key.
Changes = dict[str, dict[str, Any]]
#: A filter of `warnings`: its action, message pattern, category name, module pattern and line.
Filter = tuple[str, str, str, str, int]
#: A module's name, a path from the module, the value at that path, and whether a container was changed in place.
#: A step of the path is the name of an attribute, or a tuple with the key of an item.
Variable = tuple[str, tuple[Any, ...], Any, bool]

#: Warnings about the state that a task has received. Each of its calls issues them.
problems: list[str] = []


class Group(NamedTuple):
    """Some settings of a module, which each function gets as its first argument."""

    module: str
    read: Callable[[Any], Mapping[str, Any]]
    defaults: Callable[[Any], Mapping[str, Any]]
    write: Callable[[Any, str, Any], object]


def _attributes(module: str, owner: Callable[[Any], Any], **defaults: Any) -> Group:
    def write(loaded: Any, key: str, value: Any) -> None:
        setattr(owner(loaded), key, value)

    return Group(
        module,
        lambda loaded: {key: getattr(owner(loaded), key) for key in defaults},
        lambda _: defaults,
        write,
    )


def _accessors(module: str, getter: str, setter: str, default: Any) -> Group:
    def write(loaded: Any, _: str, value: Any) -> None:
        getattr(loaded, setter)(value)

    return Group(
        module, lambda loaded: {setter: getattr(loaded, getter)()}, lambda _: {setter: default}, write
    )


def _flattened(options: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for key, value in options.items():
        yield from (
            _flattened(value, f"{prefix}{key}.") if isinstance(value, dict) else [(prefix + key, value)]
        )


def _write_field_limit(csv: Any, _: str, limit: int) -> None:
    # The usual limit is the researcher's `sys.maxsize`.
    csv.field_size_limit(min(limit, 2**31 - 1))


def _write_rc_param(mpl: Any, key: str, value: Any) -> None:
    # Another package, such as seaborn, may have registered it.
    if key == "image.cmap" and isinstance(value, str) and value not in mpl.colormaps:
        raise ValueError("Matplotlib has no such colormap")
    mpl.rcParams[key] = value


_PRINT_OPTIONS = {
    "edgeitems": 3,
    "threshold": 1000,
    "floatmode": "maxprec",
    "precision": 8,
    "suppress": False,
    "linewidth": 75,
}
_PRINT_OPTIONS |= {"nanstr": "nan", "infstr": "inf", "sign": "-", "formatter": None, "legacy": False}
_DECIMAL_SIGNALS = (
    "Clamped",
    "DivisionByZero",
    "FloatOperation",
    "Inexact",
    "InvalidOperation",
    "Overflow",
    "Rounded",
    "Subnormal",
    "Underflow",
)

GROUPS = {
    "the recursion limit": Group(
        "sys",
        # Askee's own frames need room too.
        lambda _: {"limit": max(1000, sys.getrecursionlimit())},
        lambda _: {"limit": 1000},
        lambda _, __, limit: sys.setrecursionlimit(max(limit, sys.getrecursionlimit())),
    ),
    "the limit of digits": _accessors("sys", "get_int_max_str_digits", "set_int_max_str_digits", 4300),
    "calendar": _accessors("calendar", "firstweekday", "setfirstweekday", 0),
    "csv": _accessors("csv", "field_size_limit", "field_size_limit", 131_072)._replace(
        write=_write_field_limit
    ),
    "decimal": _attributes(
        "decimal",
        lambda decimal: decimal.getcontext(),
        prec=28,
        rounding="ROUND_HALF_EVEN",
        Emin=-999_999,
        Emax=999_999,
        capitals=1,
        clamp=0,
    ),
    "decimal's traps": Group(
        "decimal",
        lambda decimal: {
            signal.__name__: bool(is_set) for signal, is_set in decimal.getcontext().traps.items()
        },
        lambda _: {
            name: name in ("DivisionByZero", "InvalidOperation", "Overflow") for name in _DECIMAL_SIGNALS
        },
        lambda decimal, key, is_set: decimal.getcontext().traps.__setitem__(getattr(decimal, key), is_set),
    ),
    "mpmath": _attributes("mpmath", lambda mpmath: mpmath.mp, prec=53, pretty=False, trap_complex=False),
    "NumPy's print options": Group(
        "numpy",
        lambda np: np.get_printoptions(),
        lambda _: _PRINT_OPTIONS,
        # Each call resets the formatter.
        lambda np, key, value: np.set_printoptions(
            **{"formatter": np.get_printoptions()["formatter"], key: value}
        ),
    ),
    "np.seterr": Group(
        "numpy",
        lambda np: np.geterr(),
        lambda _: {"divide": "warn", "over": "warn", "under": "ignore", "invalid": "warn"},
        lambda np, key, value: np.seterr(**{key: "warn" if value in ("call", "log") else value}),
    ),
    "scipy.special.seterr": Group(
        "scipy.special",
        lambda special: special.geterr(),
        lambda special: {key: "ignore" for key in special.geterr() if key != "memory"},
        lambda special, key, value: special.seterr(**{key: value}),
    ),
    "pandas": Group(
        "pandas",
        lambda _: dict(_flattened(sys.modules["pandas._config.config"]._global_config)),
        lambda _: {
            key: one.defval for key, one in sys.modules["pandas._config.config"]._registered_options.items()
        },
        lambda pd, key, value: pd.set_option(key, value),
    ),
    "scikit-learn": Group(
        "sklearn",
        lambda sklearn: sklearn.get_config(),
        lambda sklearn: sklearn._config._global_config,
        lambda sklearn, key, value: sklearn.set_config(**{key: value}),
    ),
    "SymPy": _attributes(
        "sympy.core.parameters",
        lambda module: module.global_parameters,
        evaluate=True,
        distribute=True,
        exp_is_pow=False,
    ),
    "Matplotlib": Group(
        "matplotlib",
        # Reading the backend through `rcParams` would load it.
        lambda mpl: dict(dict.items(mpl.rcParams)),
        lambda mpl: {
            key: one
            for key, one in dict.items(mpl.rcParamsDefault)
            if key not in ("backend", "backend_fallback", "interactive")
        },
        _write_rc_param,
    ),
}
#: The groups that are reset after each call. Importing a package may change the others, which must then last.
PRECISION = ("decimal", "decimal's traps", "mpmath")


def read_changes(names: Iterable[str] = GROUPS) -> Changes:
    """Returns the settings of the loaded modules, as this thread sees them."""
    changes: Changes = {}
    for name in names:
        group = GROUPS[name]
        if (module := sys.modules.get(group.module)) is None:
            continue
        # Another version may lack these settings, or another thread may be importing the module.
        with contextlib.suppress(AttributeError, KeyError, TypeError, RuntimeError):
            values = group.read(module)
            if changed := {
                key: values[key]
                for key, one in group.defaults(module).items()
                if not is_equal(values.get(key, one), one)
            }:
                changes[name] = changed
    return changes


def is_equal(value: Any, other: Any) -> bool:
    try:
        return value is other or bool(value == other)
    except ValueError:
        # An array has no truth value.
        return False


def apply_state(changes: Changes, variables: Iterable[Variable]) -> None:
    for name, changed in changes.items():
        for key, value in changed.items():
            with _reporting(f"{key}={value!r} ({name})"):
                GROUPS[name].write(importlib.import_module(GROUPS[name].module), key, value)
    for module, path, value, is_in_place in variables:
        with _reporting(format_path(module, path)):
            owner = functools.reduce(follow, path[:-1], importlib.import_module(module))
            if is_in_place:
                container = follow(owner, path[-1])
                container.clear()
                (container.extend if isinstance(container, list) else container.update)(value)
            elif isinstance(path[-1], str):
                setattr(owner, path[-1], value)
            else:
                owner[path[-1][0]] = value


def reset_precision(wanted: Changes) -> None:
    """:param wanted: an earlier result of `read_changes(PRECISION)`"""
    present = read_changes(PRECISION)
    for name in (one for one in PRECISION if present.get(one) != wanted.get(one)):
        group, module = GROUPS[name], sys.modules[GROUPS[name].module]
        for key, value in {**group.defaults(module), **wanted.get(name, {})}.items():
            group.write(module, key, value)


def follow(owner: Any, step: Any) -> Any:
    return getattr(owner, step) if isinstance(step, str) else owner[step[0]]


def format_path(module: str, path: Iterable[Any]) -> str:
    return module + "".join(f".{step}" if isinstance(step, str) else f"[{step[0]!r}]" for step in path)


@contextlib.contextmanager
def _reporting(setting: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        problems.append(
            f"your setting {setting} does not apply in a task, so results may differ: {type(error).__name__}: {error}"
        )


def category_name(kind: type) -> str:
    """Omits submodules, because libraries move their classes between versions."""
    return f"{kind.__module__.partition('.')[0]}.{kind.__name__}"


class _NamedCategory(type):
    """Matches warnings by the name of their class, so that a filter needs no import."""

    def __subclasscheck__(cls, kind: type) -> bool:
        return cls.__name__ in map(category_name, kind.__mro__)


_category = functools.cache(lambda name: _NamedCategory(name, (Warning,), {}))


def apply_filters(filters: list[Filter]) -> None:
    for action, message, category, module, line in reversed(filters):
        warnings.filterwarnings(action, message, _category(category), module, line)  # type: ignore[arg-type]
