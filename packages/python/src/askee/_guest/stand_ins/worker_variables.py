"""
Finds the places where the researcher's code holds variables, and reads and writes them.

An imitated worker process uses this to swap its own variables with its parent's. Variables are held by the
globals of a module (a *scope*), by a class as its attributes, and by a function in its closure, defaults and
attributes.
"""

from __future__ import annotations

import enum
from types import FunctionType
from typing import TYPE_CHECKING, Any, Union

from .copying import Value
from .functions import CACHED_FUNCTION, read_cells, read_function, write_function

if TYPE_CHECKING:
    from .hooks import Scope

#: A class or a function of the researcher's.
Definition = Union[type, FunctionType]
#: Whatever holds variables: a module's globals, a class or a function.
Owner = Union["Scope", Definition]
#: An owner's variables: a `FunctionState` for a function, and otherwise a dict of them by name.
Variables = Any


def read_variables(owner: Owner) -> Variables:
    """Returns a shallow snapshot: it has the same values, but later assignments do not change it."""
    if isinstance(owner, dict):
        return dict(owner)
    if isinstance(owner, type):
        # Names such as `__dict__` and `_abc_impl` are Python's own records about the class.
        return {name: value for name, value in vars(owner).items() if not name.startswith(("__", "_abc_"))}
    return read_function(owner)


def write_variables(owner: Owner, variables: Variables) -> None:
    """Replaces all that `read_variables` would return."""
    if isinstance(owner, dict):
        dict.clear(owner)
        dict.update(owner, variables)
    elif isinstance(owner, type):
        for name in read_variables(owner).keys() - variables.keys():
            delattr(owner, name)
        for name, value in variables.items():
            is_unchanged = name in vars(owner) and vars(owner)[name] is value
            if not is_unchanged:
                setattr(owner, name, value)
    else:
        write_function(owner, variables)


def find_definitions(scopes: list[Scope]) -> list[Definition]:
    """Returns the functions and classes that the code with these globals has defined, also wrapped ones."""
    scope_ids = {id(scope) for scope in scopes}
    module_names = {scope.get("__name__") for scope in scopes}
    definitions: list[Definition] = []
    visited: set[int] = set()
    pending: list[Value] = [value for scope in scopes for value in scope.values()]
    while pending:
        value = pending.pop()
        if id(value) in visited:
            continue
        # `isinstance` is avoided below, since it can run the researcher's code, such as a `__class__` getter.
        kind = type(value)
        if kind is FunctionType:
            visited.add(id(value))
            if id(value.__globals__) in scope_ids:
                definitions.append(value)
            # A decorator's wrapper holds the researcher's function in its closure or in an attribute.
            pending += filter(callable, read_cells(value).values())
            pending += filter(callable, vars(value).values())
        elif _is_swappable_class(value, module_names):
            visited.add(id(value))
            definitions.append(value)
            pending += vars(value).values()
        elif kind in (staticmethod, classmethod):
            pending.append(value.__func__)
        elif kind is property:
            pending.append(value.fget)
        elif kind is CACHED_FUNCTION:
            pending.append(value.__wrapped__)
    return definitions


def _is_swappable_class(value: Value, module_names: set[object]) -> bool:
    """Whether the value is a class from one of these modules, and its variables can be replaced."""
    is_class = issubclass(type(value), type)
    if not is_class:
        return False
    # An enum's members cannot be assigned.
    return value.__module__ in module_names and not issubclass(value, enum.Enum)
