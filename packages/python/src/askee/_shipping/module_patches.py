"""
Finds the changes to the researcher's modules that comparing their variables with their text does not show.

`session.assignments` sends plain variables and their attributes. After `config.MODE = Mode.FAST` or
`config.Model.Layer.size = 3`, the value is no plain data or lies deeper. Such a value is sent only if some
statement may have changed it, because a task's own import usually makes it better, as with a path or a lock.
"""

import contextlib
import enum
import functools
import inspect
import itertools
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from types import FunctionType, ModuleType
from typing import cast

from .._guest.own_modules import DELETED
from .._limits import warn_without_raising
from .library_variables import MUTABLE_CONTAINERS, Script, Site
from .load_record import was_rewritten
from .session import Assignment, has_initial_value, is_portable, may_hold_settings

_Path = tuple[str, ...]

#: How many attributes may lead from a module to a value that no statement names in full.
_MAX_DEPTH = 6


def patches(
    modules: Sequence[tuple[ModuleType, bytes]],
    names: set[str],
    script: Script,
    sent: Sequence[Assignment],
    can_send: Callable[[object], bool],
) -> Iterator[Assignment]:
    """
    Yields the assignments that a task needs in addition to `sent`.

    :param modules: each of the researcher's loaded modules with its source text
    :param names: the names that the sent code uses
    """
    by_name = {module.__name__: module for module, _source in modules}
    sources = {module.__name__: source for module, source in modules}
    covered = {(module, path) for module, path, _value in sent}

    def is_new(module: str, path: _Path) -> bool:
        return all((module, path[:length]) not in covered for length in range(1, len(path) + 1))

    for site, (module, path, value) in _targets(script, by_name):
        is_used = value is DELETED or path[-1] in names or path[-1].startswith("__")
        is_initial = len(path) == 1 and has_initial_value(sources[module], path[0], value)
        if not is_used or is_initial or not is_new(module, path):
            continue
        if can_send(value):
            covered.add((module, path))
            yield module, path, value
        elif not site.is_in_function:
            warn_without_raising(
                f"your code changes {'.'.join((module, *path))}, but its value cannot be sent, so tasks have "
                "the value from the import. Make the change in an initializer"
            )
    for module, owner in by_name.items():
        # An edit without a reload, or `setattr(config, name, value)`, may have changed any value.
        is_open = was_rewritten(owner) or module.rpartition(".")[2] in script.changed_names.open_owners
        for path, value in _plain_parts(owner, names, set(by_name)):
            may_have_changed = is_open or (len(path) > 1 and path[-1] in script.changed_names)
            is_initial = len(path) == 1 and has_initial_value(sources[module], path[0], value)
            if may_have_changed and not is_initial and is_new(module, path):
                yield module, path, value


def _targets(script: Script, modules: Mapping[str, ModuleType]) -> Iterator[tuple[Site, Assignment]]:
    """Yields each statement that changes one of the modules, with the present value of its target."""
    for origin, sites in sorted(script.sites.items()):
        for site in sites:
            # A task runs the top-level statements of a sent module itself.
            if site.action == "call" or (origin in modules and not site.is_in_function):
                continue
            # The statement may never have run, so its target need not exist.
            with contextlib.suppress(AttributeError):
                for target in _targets_of(site, modules, script.changed_names):
                    yield site, target


def _targets_of(site: Site, modules: Mapping[str, ModuleType], changed: Container[str]) -> list[Assignment]:
    """For `study.config.TABLE["a"] = 1`, returns the module `study.config` with its whole `TABLE`."""
    steps = site.target.steps
    path = cast(_Path, tuple(itertools.takewhile(lambda step: isinstance(step, str), steps)))
    changes_container = site.action == "mutate" or len(path) < len(steps)
    module = site.target.root
    while len(path) > 1 and f"{module}.{path[0]}" in modules:
        module, path = f"{module}.{path[0]}", path[1:]
    if module not in modules or not path:
        return []
    owner = functools.reduce(getattr, path[:-1], cast(object, modules[module]))
    if isinstance(owner, ModuleType) and owner.__name__ not in modules:
        # As in `config.np.seterr = None`, which changes a library.
        return []
    name = path[-1]
    if site.action == "delete" and name not in getattr(owner, "__dict__", ()):
        return [(module, path, DELETED)]
    if isinstance(inspect.getattr_static(type(owner), name, None), property):
        # A setter need not accept what its getter returns, so the task gets the state behind them.
        return [
            (module, (*path[:-1], key), getattr(owner, key)) for key in _state_of(owner) if key in changed
        ]
    # A class must get a descriptor, such as a `staticmethod`, and not what that returns.
    value = inspect.getattr_static(owner, name) if isinstance(owner, type) else getattr(owner, name)
    if changes_container and not isinstance(value, MUTABLE_CONTAINERS):
        return []
    return [(module, path, value)]


def _state_of(owner: object) -> list[str]:
    """Returns the names of an object's own attributes, including the slots that have a value."""
    members = (member for kind in type(owner).__mro__[:-1] for member in vars(kind).items())
    slots = [name for name, member in members if inspect.ismemberdescriptor(member) and hasattr(owner, name)]
    return [*getattr(owner, "__dict__", ()), *slots]


def _plain_parts(module: ModuleType, names: set[str], own: set[str]) -> Iterator[tuple[_Path, object]]:
    """Yields the plain values that the code uses among a module's variables, and their attributes."""
    pending: list[tuple[_Path, object]] = [((), module)]
    seen: set[int] = set()
    # The loop appends to this queue.
    for path, owner in pending:
        for name, value in list(getattr(owner, "__dict__", {}).items()):
            if name not in names or name.startswith("__"):
                continue
            if is_portable(value) or isinstance(value, enum.Enum):
                yield (*path, name), value
            elif len(path) < _MAX_DEPTH and id(value) not in seen and _has_own_attributes(value, own):
                seen.add(id(value))
                pending.append(((*path, name), value))


def _has_own_attributes(value: object, own: set[str]) -> bool:
    return value.__module__ in own if isinstance(value, FunctionType) else may_hold_settings(value, own)
