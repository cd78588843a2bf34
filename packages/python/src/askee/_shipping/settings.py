"""Chooses the settings of the researcher's process that a task gets, and warns about those that it cannot get."""

from __future__ import annotations

import contextlib
import enum
import functools
import logging
import re
import sys
import types
import warnings
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from .._guest.settings import GROUPS, Changes, Filter, Variable, category_name, format_path, read_changes
from .._limits import warn_without_raising
from .library_variables import Script, is_standard, resolve, set_by_call
from .modules import Modules
from .private_values import may_be_private
from .session import is_portable

#: The libraries whose settings a job gets only if it may use them, each with the packages and names that are signs of that.
#: Otherwise a script's plot style would load Matplotlib in each task, and editing it would start the job again.
_SIGNS = {
    "matplotlib": {"plot", "hist", "boxplot", "plotting", "draw", "draw_networkx", "graphics"},
    "mpmath": {"sympy"},
    "numpy": {"matplotlib", "networkx", "pandas", "patsy", "scipy", "sklearn", "statsmodels"},
    "pandas": {"sklearn", "statsmodels"},
    "scipy": {"sklearn", "statsmodels"},
    "sklearn": set(),
    "sympy": set(),
}
#: Variables that describe this process, or that belong to one of the `GROUPS`.
_NOT_VARIABLES = re.compile(
    r"(askee|os|sys|logging|tempfile|warnings)\.|.*\.rcParams|pandas\.options|mpmath\.mp\."
)
_SEEDERS = {("random", "seed"): "random", ("numpy", "random", "seed"): "numpy.random"}
_LOCALE_USERS = {"locale", "strftime", "strptime", "month_name", "month_abbr", "day_name", "day_abbr"}


@dataclass(frozen=True)
class Settings:
    """The settings at the time of a call. Some belong to a thread or to a `with` block, so the calling thread reads them."""

    changes: Changes
    filters: tuple[Any, ...]

    @staticmethod
    def read() -> Settings:
        return Settings(read_changes(), tuple(getattr(warnings, "_get_filters", lambda: warnings.filters)()))


class TaskState:
    """Selects what the tasks of one campaign get."""

    def __init__(
        self, settings: Settings, script: Script, modules: Modules, can_send: Callable[[Any], bool]
    ) -> None:
        self._settings, self._script, self._modules, self._can_send = settings, script, modules, can_send
        self._selected: dict[Any, tuple[Changes, list[Variable], list[Filter]]] = {}
        self._problems: set[str] = set()
        run = (
            one
            for name, sites in script.sites.items()
            for one in sites
            if name == "__main__" or not one.is_in_function
        )
        #: The modules whose global generator the script seeds.
        self.seeded = sorted({_SEEDERS[one.path] for one in run if one.path in _SEEDERS})

    def select(self, names: set[str]) -> tuple[Changes, list[Variable], list[Filter]]:
        """:param names: the names that the pickled code uses"""
        used = frozenset(name.partition(".")[0] for name in self._modules.imports)
        key = used, frozenset(names)
        if key not in self._selected:
            self._selected[key] = (
                self._changes(used, names),
                list(self._variables(used)),
                self._filters(names),
            )
            self._check_locale(names)
        return self._selected[key]

    def _warn(self, text: str) -> None:
        if text not in self._problems:
            self._problems.add(text)
            warn_without_raising(text)

    def _changes(self, used: frozenset[str], names: set[str]) -> Changes:
        selected: Changes = {}
        for name, changed in self._settings.changes.items():
            top = GROUPS[name].module.partition(".")[0]
            if not self._modules.is_available(top) or (
                top in _SIGNS and top not in used and _SIGNS[top].isdisjoint(used | names)
            ):
                continue
            selected[name] = {}
            for key, value in changed.items():
                if key != "text.usetex" and self._can_send(value):
                    selected[name][key] = value
                else:
                    self._warn(
                        f"your setting {key} ({name}) cannot be sent to volunteers, so results may differ"
                    )
            if top in _SIGNS:
                self._modules.imports.add(top)
        if set(selected.get("np.seterr", {}).values()) - {"ignore", "warn"}:
            self._warn(
                "np.seterr and np.errstate have no effect in a task, which cannot detect floating-point errors. Test with np.isfinite"
            )
        return selected

    def _filters(self, names: set[str]) -> list[Filter]:
        """Warnings are filtered here when they come back, so a task needs only the filters that its code can notice."""
        filters = self._settings.filters
        count = (
            len(filters)
            if "catch_warnings" in names
            else max((at for at, one in enumerate(filters, 1) if one[0] == "error"), default=0)
        )
        return [
            (action, _pattern(text), category_name(kind), _pattern(module), line)
            for action, text, kind, module, line in filters[:count]
        ]

    def _check_locale(self, names: set[str]) -> None:
        locale = sys.modules.get("locale")
        if locale is not None and not _LOCALE_USERS.isdisjoint(names | self._modules.imports):
            chosen = {
                locale.setlocale(one)
                for one in (locale.LC_COLLATE, locale.LC_MONETARY, locale.LC_NUMERIC, locale.LC_TIME)
            }
            for name in sorted(one for one in chosen if one.partition(".")[0] not in ("C", "POSIX")):
                self._warn(
                    f"your locale is {name}, but a task has only the C locale, so dates, numbers and the order of text may differ"
                )

    def _variables(self, used: frozenset[str]) -> Iterator[Variable]:
        modules, seen = self._modules, set()
        for name, sites in sorted(self._script.sites.items()):
            # A task repeats the statements of a module that it imports.
            is_repeated = name.partition(".")[0] in modules.own
            for action, path, is_in_function in sites:
                top = path[0]
                is_sent = f"{top}.py" in modules.files or f"{top}/__init__.py" in modules.files
                if (
                    top in modules.own
                    or not (is_sent or (top in used and modules.is_available(top)))
                    or (is_repeated and not is_in_function)
                ):
                    continue
                # The statement may never have run.
                with contextlib.suppress(Exception):
                    # Only a package that is sent has the same private variables in a task.
                    changes = [(action, path)] if action != "call" else set_by_call(path) if is_sent else []
                    for variable in self._sendable(
                        changes, is_certain=action != "call" and not is_in_function
                    ):
                        if variable[:2] not in seen:
                            seen.add(variable[:2])
                            _notify(format_path(*variable[:2]))
                            yield variable

    def _sendable(self, changes: list[tuple[str, tuple[Any, ...]]], is_certain: bool) -> list[Variable]:
        """Returns nothing if one assigned value cannot be sent, because a flag may describe another variable."""
        variables = []
        for action, path in changes:
            module, steps, value = resolve(path)
            label = format_path(module, steps)
            is_in_place = action == "mutate"
            # `np.add(a, b)` changes no module, and `DataFrame.update(a, b)` no class.
            if (
                isinstance(value, types.ModuleType)
                or (is_in_place and callable(value))
                or _NOT_VARIABLES.match(label)
            ):
                continue
            is_data = is_portable(value) and (not is_in_place or type(value) in (dict, list, set))
            if is_data and may_be_private(path[0], steps, value, self._script.written):
                self._warn(
                    f"your value of {label} may be private, so volunteers do not get it. If the function needs it, set it in an initializer"
                )
            elif is_data or (not is_in_place and _is_definition(value) and self._can_send(value)):
                variables.append((module, steps, value, is_in_place))
            elif is_certain and (file := vars(sys.modules[module]).get("__file__")) and not is_standard(file):
                self._warn(
                    f"your code changes {label}, which cannot be sent to volunteers. If the function needs that, do it in an initializer"
                )
            elif not is_in_place:
                return []
        return variables


def _is_definition(value: Any) -> bool:
    """Whether the value is a constant or class of a library, or a function of the script."""
    is_own_function = isinstance(value, types.FunctionType) and value.__module__ == "__main__"
    return is_own_function or isinstance(value, (type, enum.Enum))


def _pattern(pattern: Any) -> str:
    """Python's default filters have a module's exact name instead of a pattern."""
    return f"{re.escape(pattern)}$" if isinstance(pattern, str) else str(getattr(pattern, "pattern", ""))


@functools.cache
def _notify(label: str) -> None:
    logging.getLogger("askee.advice").warning("Note: volunteers get your value of %s", label)
