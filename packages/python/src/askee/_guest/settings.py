"""
Carries the researcher's settings, library variables and warning filters into a task.

- A *setting* is an option that `GROUPS` can read and write, such as the precision of `decimal`. A *group* has
  related settings of one module.
- A *variable* is anything else that the researcher's code has set in a library, as in
  `Image.MAX_IMAGE_PIXELS = None`.

The client calls `read_changes`, and `_shipping.settings` selects what a job needs. The sandbox then calls
`apply_state` once, `apply_filters` before each call, and `reset_precision` after it.

Earlier results are reused only if the pickled bytes are the same. A named tuple would add its class to those
bytes, so `ItemStep`, `Variable` and `Filter` travel as plain tuples of the same fields.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import sys
import warnings
from collections.abc import Iterable, Iterator, Sequence
from types import ModuleType
from typing import NamedTuple, Union, cast

from .codec_base import UserValue
from .setting_groups import GROUPS, Group

#: The settings that are not at their defaults, by their group's name in `GROUPS` and their key.
Changes = dict[str, dict[str, object]]

#: The only groups that are reset after each call. A package that the first call imports may set, say, an
#: option of pandas. The import does not run again, so resetting pandas would lose the option for later calls.
PRECISION = ("decimal", "decimal's traps", "mpmath")


class ItemStep(NamedTuple):
    """The step `[key]` of a path."""

    key: object


#: One step of a path such as `.options["size"]`. A string is the name of an attribute.
Step = Union[str, ItemStep]


class Variable(NamedTuple):
    """A variable of a library that the researcher's code has set."""

    module: str
    #: The path from the module to the variable.
    steps: tuple[Step, ...]
    value: object
    #: Whether a container was changed in place, instead of being replaced.
    is_in_place: bool


class Filter(NamedTuple):
    """A filter of the `warnings` module."""

    action: str
    message_pattern: str
    #: A result of `category_name`.
    category: str
    module_pattern: str
    line: int


#: The forms in which `Step`, `Variable` and `Filter` are pickled.
PlainStep = Union[str, tuple[object]]
PlainVariable = tuple[str, tuple[PlainStep, ...], object, bool]
PlainFilter = tuple[str, str, str, str, int]
#: All that a task gets, in the form in which it is pickled.
PlainState = tuple[Changes, list[PlainVariable], list[PlainFilter]]


def read_changes(names: Iterable[str] = GROUPS) -> Changes:
    """Returns the changed settings of these groups, as this thread sees them. It imports no module."""
    changes: Changes = {}
    for name in names:
        group = GROUPS[name]
        module = sys.modules.get(group.module)
        if module is None:
            continue
        # Another version may lack these settings, or another thread may be importing the module.
        with contextlib.suppress(AttributeError, KeyError, TypeError, RuntimeError):
            changed = _read_changed_values(group, module)
            if changed:
                changes[name] = changed
    return changes


def _read_changed_values(group: Group, module: ModuleType) -> dict[str, object]:
    values = group.read(module)
    return {
        key: values[key]
        for key, default in group.defaults(module).items()
        if key in values and not is_equal(values[key], default)
    }


def is_equal(value: object, other: object) -> bool:
    """Compares like `==`, but also copes with NaN and with arrays."""
    if value is other:
        # Even NaN counts as equal to itself.
        return True
    try:
        return bool(value == other)
    except ValueError:
        # `==` on arrays of several elements has no truth value, so two such arrays count as different.
        return False


def apply_state(changes: Changes, variables: Iterable[PlainVariable]) -> None:
    """Applies settings and variables. If one fails, so does the task, whose results could be wrong."""
    for name, changed in changes.items():
        for key, value in changed.items():
            with _naming_failure(f"{key}={value!r} ({name})"):
                group = GROUPS[name]
                group.write(importlib.import_module(group.module), key, value)
    for variable in map(_variable_from_plain, variables):
        with _naming_failure(format_path(variable.module, variable.steps)):
            _set_variable(variable)


@contextlib.contextmanager
def _naming_failure(setting: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        reason = f"{type(error).__name__}: {error}"
        raise RuntimeError(
            f"your setting {setting} cannot be applied in a task: {reason}. Restore its default while you "
            "send the job, or install the version that `askee runtime` shows"
        ) from None


def _variable_from_plain(plain: PlainVariable) -> Variable:
    module, plain_steps, value, is_in_place = plain
    steps = tuple(step if isinstance(step, str) else ItemStep(*step) for step in plain_steps)
    return Variable(module, steps, value, is_in_place)


def _set_variable(variable: Variable) -> None:
    owner: UserValue = importlib.import_module(variable.module)
    for step in variable.steps[:-1]:
        owner = follow(owner, step)
    last_step = variable.steps[-1]
    if variable.is_in_place:
        _replace_content(follow(owner, last_step), variable.value)
    elif isinstance(last_step, str):
        setattr(owner, last_step, variable.value)
    else:
        owner[last_step.key] = variable.value


def _replace_content(container: UserValue, content: UserValue) -> None:
    container.clear()
    if isinstance(container, list):
        container.extend(content)
    else:
        container.update(content)


def follow(owner: UserValue, step: Step) -> object:
    """Returns the attribute or item that one step leads to."""
    return getattr(owner, step) if isinstance(step, str) else owner[step.key]


def format_path(module: str, steps: Iterable[Step]) -> str:
    """Returns a path as it is written in Python, such as `library.options['size']`."""
    parts = (f".{step}" if isinstance(step, str) else f"[{step.key!r}]" for step in steps)
    return module + "".join(parts)


def reset_precision(wanted: Changes) -> None:
    """
    Undoes a call's changes to the `PRECISION` groups, such as `decimal.getcontext().prec = 50`.

    :param wanted: the result of `read_changes(PRECISION)` before the call
    """
    present = read_changes(PRECISION)
    for name in PRECISION:
        if present.get(name) == wanted.get(name):
            continue
        group = GROUPS[name]
        module = sys.modules[group.module]
        # `wanted` omits the settings that were at their defaults, and the call may have changed those too.
        values = {**group.defaults(module), **wanted.get(name, {})}
        for key, value in values.items():
            group.write(module, key, value)


def category_name(kind: type) -> str:
    """
    Names a warning's class by its top-level package, as in `sklearn.ConvergenceWarning`.

    The submodule is left out, because libraries move classes between versions.
    """
    package = kind.__module__.partition(".")[0]
    return f"{package}.{kind.__name__}"


class _NamedCategory(type):
    """
    The metaclass of a filter's category, which matches warnings by the name of their class.

    `warnings` tests a filter with `issubclass(warning_class, category)`, which calls `__subclasscheck__`.
    So a category named "sklearn.ConvergenceWarning" matches the real class and its subclasses, although the
    task does not import scikit-learn to set the filter.
    """

    def __subclasscheck__(cls, kind: type) -> bool:
        names_of_class_and_bases = map(category_name, kind.__mro__)
        return cls.__name__ in names_of_class_and_bases


@functools.cache
def _category_named(name: str) -> type[Warning]:
    """Creates a class that counts as a base of the warnings whose class has this `category_name`."""
    return cast("type[Warning]", _NamedCategory(name, (Warning,), {}))


def apply_filters(filters: Sequence[PlainFilter]) -> None:
    """Puts the filters before the existing ones, in their given order."""
    # `filterwarnings` inserts at the front, so the last filter goes in first.
    for rule in map(Filter._make, reversed(filters)):
        warnings.filterwarnings(
            rule.action,  # type: ignore[arg-type]
            rule.message_pattern,
            _category_named(rule.category),
            rule.module_pattern,
            rule.line,
        )
