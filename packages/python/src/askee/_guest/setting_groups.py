"""
Lists the settings of the interpreter and of its libraries that a task gets, and how to read and write them.

A `Group` here is a set of related settings, such as NumPy's print options, and not a group of calls. In the
client, `settings.read_changes` collects the values that differ from a group's defaults. In the sandbox,
`settings.apply_state` writes those values. If `write` raises, the task fails and names the setting.
To support a further library, add to `GROUPS`.
"""

from __future__ import annotations

import abc
import sys
from collections.abc import Callable, Iterator, Mapping
from types import ModuleType
from typing import Any

#: The value of a setting. Its type depends on the library and on the key.
SettingValue = Any
#: The values of a group's settings, by their keys.
Values = Mapping[str, SettingValue]


class Group(abc.ABC):
    """Some settings of one module. Each method gets that module, which the caller has imported."""

    def __init__(self, module: str) -> None:
        self.module = module

    @abc.abstractmethod
    def read(self, module: ModuleType, /) -> Values:
        """Returns the present values."""

    @abc.abstractmethod
    def defaults(self, module: ModuleType, /) -> Values:
        """Returns the values that a task starts with. A setting without a default is never sent."""

    @abc.abstractmethod
    def write(self, module: ModuleType, key: str, value: SettingValue, /) -> None:
        """Changes one setting."""


class _Attributes(Group):
    """Settings that are attributes of one object, which `find_owner` finds in the module."""

    def __init__(self, module: str, find_owner: Callable[[ModuleType], object], defaults: Values) -> None:
        super().__init__(module)
        self._find_owner = find_owner
        self._defaults = defaults

    def read(self, module: ModuleType) -> Values:
        owner = self._find_owner(module)
        return {key: getattr(owner, key) for key in self._defaults}

    def defaults(self, module: ModuleType) -> Values:
        return self._defaults

    def write(self, module: ModuleType, key: str, value: SettingValue) -> None:
        setattr(self._find_owner(module), key, value)


class _Accessors(Group):
    """
    One setting that two functions of the module read and write.

    The setter's name serves as the key: `calendar.setfirstweekday(6)` is read as `{"setfirstweekday": 6}`.
    """

    def __init__(self, module: str, getter: str, setter: str, default: object) -> None:
        super().__init__(module)
        self._getter = getter
        self._setter = setter
        self._default = default

    def read(self, module: ModuleType) -> Values:
        getter = getattr(module, self._getter)
        return {self._setter: getter()}

    def defaults(self, module: ModuleType) -> Values:
        return {self._setter: self._default}

    def write(self, module: ModuleType, key: str, value: SettingValue) -> None:
        setter = getattr(module, self._setter)
        setter(value)


class _CsvFieldLimit(_Accessors):
    def write(self, csv: ModuleType, key: str, limit: int) -> None:
        # Scripts often call `csv.field_size_limit(sys.maxsize)`, which exceeds the sandbox's 32-bit integers.
        super().write(csv, key, min(limit, 2**31 - 1))


class _RecursionLimit(Group):
    """The limit is only ever raised, because Askee's own frames need room too."""

    _DEFAULT = 1000

    def read(self, module: ModuleType) -> Values:
        return {"limit": max(self._DEFAULT, sys.getrecursionlimit())}

    def defaults(self, module: ModuleType) -> Values:
        return {"limit": self._DEFAULT}

    def write(self, module: ModuleType, key: str, limit: int) -> None:
        sys.setrecursionlimit(max(limit, sys.getrecursionlimit()))


class _DecimalTraps(Group):
    def read(self, decimal: ModuleType) -> Values:
        return {signal.__name__: bool(is_set) for signal, is_set in decimal.getcontext().traps.items()}

    def defaults(self, decimal: ModuleType) -> Values:
        return {
            "Clamped": False,
            "DivisionByZero": True,
            "FloatOperation": False,
            "Inexact": False,
            "InvalidOperation": True,
            "Overflow": True,
            "Rounded": False,
            "Subnormal": False,
            "Underflow": False,
        }

    def write(self, decimal: ModuleType, signal_name: str, is_set: bool) -> None:
        decimal.getcontext().traps[getattr(decimal, signal_name)] = is_set


class _NumpyPrintOptions(Group):
    def read(self, np: ModuleType) -> Values:
        return dict(np.get_printoptions())

    def defaults(self, np: ModuleType) -> Values:
        return {
            "edgeitems": 3,
            "threshold": 1000,
            "floatmode": "maxprec",
            "precision": 8,
            "suppress": False,
            "linewidth": 75,
            "nanstr": "nan",
            "infstr": "inf",
            "sign": "-",
            "formatter": None,
            "legacy": False,
        }

    def write(self, np: ModuleType, key: str, value: SettingValue) -> None:
        # `set_printoptions` resets the formatter unless it is passed again.
        options = {"formatter": np.get_printoptions()["formatter"], key: value}
        np.set_printoptions(**options)


class _NumpyErrors(Group):
    def read(self, np: ModuleType) -> Values:
        return dict(np.geterr())

    def defaults(self, np: ModuleType) -> Values:
        return {"divide": "warn", "over": "warn", "under": "ignore", "invalid": "warn"}

    def write(self, np: ModuleType, error: str, action: str) -> None:
        # "call" and "log" pass the error to a handler from `np.seterrcall`, and the handler is not sent.
        if action in ("call", "log"):
            action = "warn"
        np.seterr(**{error: action})


class _ScipyErrors(Group):
    def read(self, special: ModuleType) -> Values:
        return dict(special.geterr())

    def defaults(self, special: ModuleType) -> Values:
        # Every error is ignored by default, except "memory", which only newer versions of SciPy have.
        # "memory" gets no default here, and so is never sent.
        return {error: "ignore" for error in special.geterr() if error != "memory"}

    def write(self, special: ModuleType, error: str, action: str) -> None:
        special.seterr(**{error: action})


class _PandasOptions(Group):
    """Reads two private tables of pandas, whose public functions give an option's default only as text."""

    _CONFIG_MODULE = "pandas._config.config"

    def read(self, pd: ModuleType) -> Values:
        return dict(_flattened(sys.modules[self._CONFIG_MODULE]._global_config))

    def defaults(self, pd: ModuleType) -> Values:
        options = sys.modules[self._CONFIG_MODULE]._registered_options
        return {key: option.defval for key, option in options.items()}

    def write(self, pd: ModuleType, key: str, value: SettingValue) -> None:
        pd.set_option(key, value)


def _flattened(options: Values, prefix: str = "") -> Iterator[tuple[str, SettingValue]]:
    """Yields the values in nested dicts, with keys such as `display.precision`."""
    for key, value in options.items():
        if isinstance(value, dict):
            yield from _flattened(value, f"{prefix}{key}.")
        else:
            yield prefix + key, value


class _SklearnConfig(Group):
    def read(self, sklearn: ModuleType) -> Values:
        return dict(sklearn.get_config())

    def defaults(self, sklearn: ModuleType) -> Values:
        # `_global_config` still holds the defaults, because `set_config` changes only a per-thread copy.
        return dict(sklearn._config._global_config)

    def write(self, sklearn: ModuleType, key: str, value: SettingValue) -> None:
        sklearn.set_config(**{key: value})


class _MatplotlibParams(Group):
    #: These settings concern the researcher's screen, and a task has none.
    _NOT_SENT = ("backend", "backend_fallback", "interactive")

    def read(self, mpl: ModuleType) -> Values:
        # `rcParams` is a subclass of `dict` whose own `items()` would choose and import a backend.
        # `dict.items` returns the stored values without that side effect.
        return dict(dict.items(mpl.rcParams))

    def defaults(self, mpl: ModuleType) -> Values:
        return {key: value for key, value in dict.items(mpl.rcParamsDefault) if key not in self._NOT_SENT}

    def write(self, mpl: ModuleType, key: str, value: SettingValue) -> None:
        mpl.rcParams[key] = value


#: The groups by their names. Warnings show these names, and pickled calls contain them in this order.
GROUPS: dict[str, Group] = {
    "the recursion limit": _RecursionLimit("sys"),
    "the limit of digits": _Accessors(
        "sys", getter="get_int_max_str_digits", setter="set_int_max_str_digits", default=4300
    ),
    "calendar": _Accessors("calendar", getter="firstweekday", setter="setfirstweekday", default=0),
    "csv": _CsvFieldLimit("csv", getter="field_size_limit", setter="field_size_limit", default=131_072),
    "decimal": _Attributes(
        "decimal",
        find_owner=lambda decimal: decimal.getcontext(),
        defaults={
            "prec": 28,
            "rounding": "ROUND_HALF_EVEN",
            "Emin": -999_999,
            "Emax": 999_999,
            "capitals": 1,
            "clamp": 0,
        },
    ),
    "decimal's traps": _DecimalTraps("decimal"),
    "mpmath": _Attributes(
        "mpmath",
        find_owner=lambda mpmath: mpmath.mp,
        defaults={"prec": 53, "pretty": False, "trap_complex": False},
    ),
    "NumPy's print options": _NumpyPrintOptions("numpy"),
    "np.seterr": _NumpyErrors("numpy"),
    "scipy.special.seterr": _ScipyErrors("scipy.special"),
    "pandas": _PandasOptions("pandas"),
    "scikit-learn": _SklearnConfig("sklearn"),
    "SymPy": _Attributes(
        "sympy.core.parameters",
        find_owner=lambda parameters: parameters.global_parameters,
        defaults={"evaluate": True, "distribute": True, "exp_is_pow": False},
    ),
    "Matplotlib": _MatplotlibParams("matplotlib"),
}
