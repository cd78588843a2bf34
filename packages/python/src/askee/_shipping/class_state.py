"""
Reads the values in a class that running its `class` statement again in a task may not reproduce.

After `Config.size = 4`, for example, the statement has an old value. So the pickler sends the present data
and default arguments too, and the task assigns them to the new class.
"""

import enum
import inspect
from types import FunctionType

from .._guest.wire import Namespace
from .members import own_methods
from .session import is_portable

#: An enum's members and a named tuple's fields must stay as the statement makes them, so these are skipped.
_FIXED_CLASSES = (enum.Enum, tuple)
#: The prefixes of the attributes that `abc`, `typing` and scikit-learn maintain.
_LIBRARY_PREFIXES = ("_abc_", "_is_", "_sklearn_")


def data_attributes(kind: type) -> Namespace:
    """Returns the attributes of a class that are neither code nor internals."""
    if issubclass(kind, _FIXED_CLASSES):
        return {}
    attributes = {}
    for name, value in vars(kind).items():
        is_internal = name.endswith("__") or name.startswith(_LIBRARY_PREFIXES)
        if is_internal:
            continue
        is_code = callable(value) or hasattr(value, "__get__")
        if not is_code:
            attributes[name] = value
    return attributes


def is_plain_named_tuple(kind: type) -> bool:
    """Whether a class is a named tuple, or a subclass that adds nothing to one."""
    if kind.__bases__ == (tuple,):
        # `namedtuple` gives each of its classes this attribute.
        return "_field_defaults" in vars(kind)
    adds_nothing = all(name.endswith("__") and not callable(value) for name, value in vars(kind).items())
    return adds_nothing and len(kind.__bases__) == 1 and is_plain_named_tuple(kind.__bases__[0])


def added_tuple_members(kind: type) -> Namespace:
    """Returns the methods and the plain data that a named tuple's class has beyond its fields."""
    members = {name: vars(kind)[name] for name, _method in own_methods(kind)}
    for name, value in vars(kind).items():
        is_standard = name.endswith("__") or name in ("_fields", "_field_defaults", "_fields_defaults")
        if not is_standard and is_portable(value):
            members[name] = value
    return members


def method_defaults(kind: type) -> dict[str, Namespace]:
    """Returns the default arguments of each method, by parameter."""
    if issubclass(kind, _FIXED_CLASSES):
        return {}
    return {name: defaults_of(value) for name, value in vars(kind).items() if isinstance(value, FunctionType)}


def defaults_of(method: FunctionType) -> Namespace:
    defaults = {}
    for name, parameter in inspect.signature(method, follow_wrapped=False).parameters.items():
        # For a field with a `default_factory`, a dataclass's `__init__` has a marker as its default. It
        # recognizes that marker by identity, so a copy must not replace it.
        is_marker = type(parameter.default).__module__ == "dataclasses"
        if parameter.default is not parameter.empty and not is_marker:
            defaults[name] = parameter.default
    return defaults
