"""
Selects the settings, library variables and warning filters of the researcher's process that a task gets.

- A *setting* is an option that `GROUPS` can read, such as the precision of `decimal`. `Settings` holds the
  changed ones and the warning filters.
- A *variable* is anything else that the researcher's code has set in a library. It is found through a *site*:
  a statement in the source text, such as `Image.MAX_IMAGE_PIXELS = None` or `package.set_units("SI")`. The
  value that is sent is the variable's present one.

`TaskState.select` keeps those that can affect the function. One that cannot be sent is an error, unless the
job's initializer sets it. `_guest.settings` applies the selection in a task.
"""

import contextlib
import enum
import functools
import logging
import re
import sys
import types
import warnings
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from .._errors import AskeeError
from .._guest.setting_groups import GROUPS
from .._guest.settings import (
    Changes,
    PlainFilter,
    PlainState,
    PlainVariable,
    Step,
    Variable,
    category_name,
    format_path,
    read_changes,
)
from .bytecode import codes_in
from .library_variables import (
    MUTABLE_CONTAINERS,
    Change,
    Script,
    Site,
    is_standard,
    resolve,
    set_by_call,
)
from .modules import Modules
from .private_values import may_be_private
from .session import MAIN_MODULES, functions_in, is_portable

#: A job gets the settings of these libraries only if its code imports the library, or has one of the listed
#: packages or names: code that calls `frame.plot()` uses Matplotlib. If every job got them, a script's plot
#: style would load Matplotlib in each task, and editing the style would start the job again.
_SIGNS_OF_USE = {
    "matplotlib": {"plot", "hist", "boxplot", "plotting", "draw", "draw_networkx", "graphics"},
    "mpmath": {"sympy"},
    "numpy": {"matplotlib", "networkx", "pandas", "patsy", "scipy", "sklearn", "statsmodels"},
    "pandas": {"sklearn", "statsmodels"},
    "scipy": {"sklearn", "statsmodels"},
    "sklearn": set(),
    "sympy": set(),
}
#: Matches the start of a variable's path if it describes this process, such as `sys.path`, or belongs to
#: one of the `GROUPS`, such as `matplotlib.rcParams['font.size']`.
_IGNORED_VARIABLES = re.compile(
    r"(askee|os|sys|logging|tempfile|warnings)\.|.*\.rcParams|pandas\.options|mpmath\.mp\."
)
#: The names of functions and tables whose results depend on the locale of dates.
_DATE_FORMATTERS = {"strftime", "strptime", "month_name", "month_abbr", "day_name", "day_abbr"}


class _LiveFilter(NamedTuple):
    """An entry of `warnings.filters`."""

    action: str
    message: re.Pattern[str] | None
    category: type[Warning]
    module: re.Pattern[str] | str | None
    line: int


@dataclass(frozen=True)
class Settings:
    """
    The settings and warning filters at the time when the researcher submits a call.

    Some belong to a thread or to a `with` block, so `read` must run in the submitting thread.
    """

    changes: Changes
    #: Plain tuples with the fields of `_LiveFilter`.
    filters: tuple[Sequence[object], ...]

    @staticmethod
    def read() -> Settings:
        # The filters may belong to the current context, and `warnings.filters` then does not show them.
        filters = warnings._get_filters()  # type: ignore[attr-defined]
        return Settings(read_changes(), tuple(filters))


class TaskState:
    """Selects what the tasks of one campaign get."""

    def __init__(
        self,
        settings: Settings,
        script: Script,
        modules: Modules,
        can_send: Callable[[object], bool],
        initializer: object = None,
    ) -> None:
        """
        Prepares the selection, which `select` makes after the function has been pickled.

        :param script: the sites and the words in the researcher's source text
        :param modules: the modules that tasks import or get. It grows while the function is pickled
        :param can_send: tells whether a value can be pickled for a task
        """
        self._settings = settings
        self._script = script
        self._modules = modules
        self._can_send = can_send
        #: The results of `select`, by the packages and the names that the code uses.
        self._selections: dict[tuple[frozenset[str], frozenset[str]], PlainState] = {}
        functions = functions_in(initializer, {*MAIN_MODULES, getattr(initializer, "__module__", "")})
        #: The names that the initializer uses. It may set what cannot be sent.
        self._initialized = {
            name for one in functions for code in codes_in(one.__code__) for name in code.co_names
        }

    def select(self, names: set[str]) -> PlainState:
        """
        Returns the settings, variables and filters that can affect the pickled code.

        It also adds the libraries whose settings it selects to the imports in `modules`.

        :param names: the names that this code uses
        :raises AskeeError: `askee/cannot-send` if a task cannot get one of them
        """
        packages = frozenset(name.partition(".")[0] for name in self._modules.imports)
        key = (packages, frozenset(names))
        if key not in self._selections:
            changes = self._select_changes(packages, names)
            self._check_error_actions(changes)
            self._check_locale(names)
            variables = self._select_variables(packages)
            filters = self._select_filters(names)
            self._selections[key] = (changes, list(map(_plain_variable, variables)), filters)
        return self._selections[key]

    def _select_changes(self, packages: frozenset[str], names: set[str]) -> Changes:
        """Returns the changed settings of the modules that code with these packages and names may use."""
        selected: Changes = {}
        for group, values in self._settings.changes.items():
            package = GROUPS[group].module.partition(".")[0]
            if self._modules.is_available(package) and _may_use(package, packages, names):
                self._refuse_unsendable(group, values)
                selected[group] = values
                if package in _SIGNS_OF_USE:
                    # Applying the settings imports the package, so the task must have it.
                    self._modules.imports.add(package)
        return selected

    def _check_error_actions(self, changes: Changes) -> None:
        """Refuses if `np.seterr` has an action such as "raise", which would change what a call does."""
        error_actions = changes.get("np.seterr", {}).values()
        if any(action in ("raise", "call", "log") for action in error_actions):
            raise _cannot_send(
                "np.seterr or np.errstate is set to raise floating-point errors, which a task cannot detect. "
                "Restore the default while you send the job, and test the results with np.isfinite"
            )

    def _refuse_unsendable(self, group: str, values: dict[str, object]) -> None:
        for key, value in values.items():
            # Matplotlib's `text.usetex` needs LaTeX, which a task cannot run.
            if key == "text.usetex" or not self._can_send(value):
                raise _cannot_send(
                    f"your setting {key} ({group}) cannot be applied in a task, so results could differ. "
                    "Restore its default while you send the job",
                )

    def _select_filters(self, names: set[str]) -> list[PlainFilter]:
        """
        Returns the warning filters that can affect the code.

        Code that catches warnings gets all filters. Other code is affected only if a warning becomes an
        exception. The first matching filter wins, so of `[ignore, error, default]` such code needs
        `[ignore, error]`. The later filters apply in this process, when a task's warnings come back.
        """
        filters = [_LiveFilter._make(entry) for entry in self._settings.filters]
        if "catch_warnings" not in names:
            while filters and filters[-1].action != "error":
                filters.pop()
        return [_portable_filter(live) for live in filters]

    def _check_locale(self, names: set[str]) -> None:
        """Refuses code that may depend on a locale that the researcher has chosen."""
        locale = sys.modules.get("locale")
        if locale is None:
            return
        categories = [] if _DATE_FORMATTERS.isdisjoint(names) else [locale.LC_TIME]
        if "locale" in self._modules.imports:
            categories = [locale.LC_COLLATE, locale.LC_MONETARY, locale.LC_NUMERIC, locale.LC_TIME]
        # Without a second argument, `setlocale` only reads the locale.
        chosen = {locale.setlocale(category) for category in categories}
        for name in sorted(chosen):
            if name.partition(".")[0] not in ("C", "POSIX"):
                raise _cannot_send(
                    f"your locale is {name}, but a task has only the C locale, so dates, numbers and the "
                    "order of text would differ. Call locale.setlocale(locale.LC_ALL, 'C') while you send "
                    "the job, and format or sort the results afterwards"
                )

    def _select_variables(self, packages: frozenset[str]) -> list[Variable]:
        """Returns the variables to send, without duplicates, and logs a note about each."""
        selected: dict[tuple[str, tuple[Step, ...]], Variable] = {}
        for site in self._relevant_sites(packages):
            for variable in self._sendable_variables(site):
                path = (variable.module, variable.steps)
                if path not in selected:
                    _log_sent_variable(format_path(*path))
                    selected[path] = variable
        return list(selected.values())

    def _relevant_sites(self, packages: frozenset[str]) -> Iterator[Site]:
        """
        Yields the sites whose changes to a library a task would otherwise lack.

        :param packages: the top-level packages that the pickled code imports
        """
        own_packages = self._modules.own
        for module, sites in sorted(self._script.sites.items()):
            is_imported_by_task = module.partition(".")[0] in own_packages
            for site in sites:
                package = site.target.root
                if is_imported_by_task and not site.is_in_function:
                    # The task runs this statement itself, when it imports the researcher's module.
                    continue
                if site.action in ("delete", "reassign"):
                    # Only `own_state` needs these. A deletion is also listed as a change of its owner.
                    continue
                if package in own_packages:
                    # `config.N = 7` changes no library. `own_state` finds such values.
                    continue
                if self._task_uses(package, packages):
                    yield site

    def _task_uses(self, package: str, imported: frozenset[str]) -> bool:
        """Whether a library is sent with the tasks, or else is imported by their code and available there."""
        if self._is_sent(package):
            return True
        return package in imported and self._modules.is_available(package)

    def _is_sent(self, package: str) -> bool:
        """Whether tasks get the researcher's copy of a package, instead of using the runtime's."""
        files = self._modules.files
        return f"{package}.py" in files or f"{package}/__init__.py" in files

    def _changes_at(self, site: Site) -> list[Change]:
        """Returns what a site changes: its own target, or whatever the function that it calls may set."""
        if site.action != "call":
            return [Change(site.action, site.target)]
        if not self._is_sent(site.target.root):
            # A call such as `package.set_units("SI")` sets internal variables, which may differ in the
            # runtime's copy of the package.
            return []
        return set_by_call(site.target)

    def _variables_at(self, site: Site) -> Iterator[tuple[str, Variable]]:
        """Yields each variable that a site changes, after its label. Raises if a variable does not exist."""
        for change in self._changes_at(site):
            variable = resolve(change.target, is_in_place=change.action == "mutate")
            label = format_path(variable.module, variable.steps)
            if not _only_looks_changed(variable) and not _IGNORED_VARIABLES.match(label):
                yield label, variable

    def _sendable_variables(self, site: Site) -> list[Variable]:
        """
        Returns the variables of a site that can be sent.

        It refuses a private value, and a certain change to a third-party library that cannot be sent.
        """
        # A call may change nothing, and a function may never have run. Neither is a reason to refuse.
        is_certain_change = site.action != "call" and not site.is_in_function
        package = site.target.root
        is_initialized = not self._initialized.isdisjoint(
            [step for step in site.target.steps if isinstance(step, str)][-1:]
        )
        found = []
        # Looking up a variable can fail in many ways, because the site's statement may never have run.
        with contextlib.suppress(Exception):
            found = list(self._variables_at(site))
        variables = []
        for label, variable in found:
            if _is_data(variable):
                if not may_be_private(package, variable.steps, variable.value, self._script.written):
                    variables.append(variable)
                elif not is_initialized:
                    raise _cannot_send(
                        f"your value of {label} may be private, so it is not sent, and results could differ. "
                        "Set it in an initializer: to that value if volunteers may see it, or else to another"
                    )
            elif _is_assigned_definition(variable) and self._can_send(variable.value):
                variables.append(variable)
            elif is_certain_change and not is_initialized and _is_third_party(variable.module):
                raise _cannot_send(
                    f"your code changes {label}, which cannot be sent. Do that in an initializer"
                )
            elif not variable.is_in_place:
                # An assigned value cannot be sent, so the site's other variables are dropped too. They may
                # depend on each other: after `package.set_server(...)`, a task must not get
                # `is_connected = True` without the connection.
                return []
        return variables


def _cannot_send(message: str) -> AskeeError:
    return AskeeError("askee/cannot-send", message)


def _may_use(package: str, imported: frozenset[str], names: set[str]) -> bool:
    """Whether code with these imported packages and names may use a package."""
    if package not in _SIGNS_OF_USE:
        # Every job gets the settings of a module such as `decimal`.
        return True
    if package in imported:
        return True
    return not _SIGNS_OF_USE[package].isdisjoint(imported | names)


def _only_looks_changed(variable: Variable) -> bool:
    """
    Whether a site was mistaken for a change because a function is named like a method of a container.

    `np.add(a, b)` does not change the module `np`, nor `DataFrame.update(a, b)` the class.
    """
    if isinstance(variable.value, types.ModuleType):
        return True
    return variable.is_in_place and callable(variable.value)


def _is_data(variable: Variable) -> bool:
    """Whether the value is plain data that a task can apply."""
    if not is_portable(variable.value):
        return False
    if variable.is_in_place:
        # After `library.options.update(...)`, a task must change its existing container too.
        return type(variable.value) in MUTABLE_CONTAINERS
    return True


def _is_assigned_definition(variable: Variable) -> bool:
    """Whether the variable was set to a class, a member of an enumeration, or a function of the script."""
    if variable.is_in_place:
        return False
    value = variable.value
    is_own_function = isinstance(value, types.FunctionType) and value.__module__ == "__main__"
    return is_own_function or isinstance(value, (type, enum.Enum))


def _is_third_party(module: str) -> bool:
    file = vars(sys.modules[module]).get("__file__")
    if not file:
        # Built-in modules have no file.
        return False
    return not is_standard(file)


@functools.cache
def _log_sent_variable(label: str) -> None:
    """Logs the note once for each variable."""
    logging.getLogger("askee.advice").warning("Note: volunteers get your value of %s", label)


def _portable_filter(live: _LiveFilter) -> PlainFilter:
    message, module = _pattern_text(live.message), _pattern_text(live.module)
    return live.action, message, category_name(live.category), module, live.line


def _pattern_text(pattern: re.Pattern[str] | str | None) -> str:
    # Python's default filters have a module's exact name instead of a pattern.
    if isinstance(pattern, str):
        return f"{re.escape(pattern)}$"
    return str(getattr(pattern, "pattern", ""))


def _plain_variable(variable: Variable) -> PlainVariable:
    steps = tuple(step if isinstance(step, str) else (step.key,) for step in variable.steps)
    return variable.module, steps, variable.value, variable.is_in_place
