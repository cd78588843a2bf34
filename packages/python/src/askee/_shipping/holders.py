"""
Finds where libraries hold an object whose identity matters: a sentinel, or a class that was registered there.

A task gets a copy of such an object, which its own libraries do not know.
"""

import gc
import sys
from collections.abc import Container, Iterable, Iterator
from types import FrameType, FunctionType, ModuleType

#: How many references may lead from a module to an object. A closure in a table of a registry takes seven.
_MAX_DEPTH = 8


def loaded_modules(packages: Container[str]) -> Iterator[tuple[str, dict[str, object]]]:
    """Yields the name and the variables of each loaded module of these packages."""
    for name, module in sorted(sys.modules.copy().items()):
        if name.partition(".")[0] in packages and issubclass(type(module), ModuleType):
            # A plain `vars` would make a lazily imported module run its code.
            yield name, object.__getattribute__(module, "__dict__")


def name_sentinels(packages: Container[str]) -> dict[int, tuple[str, str]]:
    """Returns the module and the name of values such as `MISSING = object()`, by their `id`."""
    found: dict[int, tuple[str, str]] = {}
    for module, variables in loaded_modules(packages):
        for prefix, members in _namespaces(variables, module):
            for name, value in members:
                if type(value) is object:
                    found.setdefault(id(value), (module, prefix + name))
    return found


def _namespaces(variables: dict[str, object], module: str) -> Iterator[tuple[str, list[tuple[str, object]]]]:
    yield "", list(variables.items())
    for name, value in list(variables.items()):
        if issubclass(type(value), type) and getattr(value, "__module__", None) == module:
            yield f"{name}.", list(vars(value).items())


def find_holder(wanted: Container[int], packages: Iterable[str]) -> str | None:
    """Names a variable of these packages that leads to an object with one of the wanted `id`s."""
    packages = set(packages)
    scopes = [
        object.__getattribute__(one, "__dict__")
        for one in sys.modules.copy().values()
        if issubclass(type(one), ModuleType)
    ]
    seen = {id(sys.modules), *map(id, scopes)}
    level = [
        (f"{module}.{name}", value)
        for module, variables in loaded_modules(packages)
        for name, value in list(variables.items())
    ]
    for _ in range(_MAX_DEPTH):
        following = []
        for holder, value in level:
            if id(value) in wanted:
                return holder
            if id(value) not in seen and _is_inside(value, packages):
                seen.add(id(value))
                following += [(holder, part) for part in gc.get_referents(value)]
        level = following
    return None


def _is_inside(value: object, packages: Container[str]) -> bool:
    """Whether the search may go on through a value, without entering the code of others."""
    if issubclass(type(value), (type, FunctionType)):
        return str(getattr(value, "__module__", "")).partition(".")[0] in packages
    return not issubclass(type(value), (ModuleType, FrameType))
