"""Recognizes and serializes the values for which `pickler` needs neither source text nor its state."""

import collections
import functools
import sys
from types import FunctionType, MappingProxyType
from typing import Any

from .._guest import rebuild, rebuild_classes
from .._guest.random import GLOBAL_GENERATORS
from .reduction import Reduction, reduce_to
from .session import MAIN_MODULES, functions_in, is_portable

#: Arrays and frames from this size on become files, so that a volunteer gets one copy for all of its tasks.
LARGE_BYTES = 256 * 1024
#: NumPy's codes for numbers, text and times, as opposed to objects and records.
_PLAIN_DTYPE_KINDS = "biufcSUMm"

#: A function, a class, or a wrapper from `functools`. Their attributes tell them apart.
Definition = Any


def is_importable(definition: Definition) -> bool:
    """Whether a function or class can be imported by its module and qualified name."""
    found: object = sys.modules.get(definition.__module__)
    if found is None or definition.__module__ in MAIN_MODULES:
        return False
    for name in definition.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is definition


def reduce_patched_class(kind: type, module: str) -> Reduction | None:
    """Sends an importable class with the methods that the script has assigned to it or to its bases."""
    patches = []
    for base in filter(is_importable, kind.__mro__):
        members = {name: member for name, member in vars(base).items() if _is_from_script(member)}
        if members:
            patches.append((base, members))
    if not patches:
        return None
    return reduce_to(
        rebuild.module_value, (module, kind.__qualname__), state=patches, set_state=rebuild.patch_classes
    )


def _is_from_script(member: object) -> bool:
    is_method = isinstance(
        member, (FunctionType, staticmethod, classmethod, property, functools.cached_property)
    )
    return is_method and any(functions_in(member, MAIN_MODULES))


def reduce_cached(function: Definition) -> Reduction:
    """Serializes a wrapper from `functools.cache`, with the plain attributes that were assigned to it."""
    original = function.__wrapped__
    added = {
        name: value
        for name, value in vars(function).items()
        if not name.startswith("__") and is_portable(value) and getattr(original, name, ...) is not value
    }
    return reduce_to(rebuild.make_cached, (original, function.cache_parameters()), state=added or None)


def is_row_class(kind: type) -> bool:
    """Whether this is one of the named tuples that `DataFrame.itertuples` creates."""
    return kind.__module__.startswith("pandas.") and issubclass(kind, tuple) and not is_importable(kind)


def reduce_row_class(kind: Definition) -> Reduction:
    # The class is not passed to `Cargo.allow`, so a row returns as a `codec.Record`, which any process reads.
    return functools.partial(collections.namedtuple, rename=True), (kind.__name__, kind._fields)


def is_single_dispatch(function: object) -> bool:
    """Whether this is a wrapper from `functools.singledispatch`, which has no type of its own."""
    return hasattr(function, "dispatch") and getattr(function, "__globals__", None) is vars(functools)


def reduce_global_generator(value: object) -> Reduction | None:
    """Refers to the task's own generator behind `random.random()` or `np.random.rand()`, not to a copy."""
    for module, name in GLOBAL_GENERATORS:
        if module in sys.modules and value is getattr(sys.modules[module], name, None):
            return rebuild.module_value, (module, name)
    return None


def is_library_state(value: object) -> bool:
    """Whether a library holds this very object, such as `mpmath.mp`, and pickle would make a copy of it."""
    kind = type(value)
    if kind.__module__ == "decimal":
        return value is sys.modules["decimal"].getcontext()
    if (
        callable(value)
        or kind.__reduce__ is not object.__reduce__
        or kind.__reduce_ex__ is not object.__reduce_ex__
    ):
        return False
    # The class of `mpmath.mp` is defined in a submodule.
    modules = (sys.modules.get(name) for name in (kind.__module__, kind.__module__.partition(".")[0]))
    return any(value is held for module in modules for held in getattr(module, "__dict__", {}).values())


def reduce_descriptor(value: Any) -> Reduction | None:
    """Serializes the wrappers of methods, and the read-only dicts of classes, all of which pickle refuses."""
    arguments: tuple[object, ...]
    if isinstance(value, property):
        arguments = property, value.fget, value.fset, value.fdel, value.__doc__
    elif isinstance(value, (staticmethod, classmethod)):
        arguments = staticmethod if isinstance(value, staticmethod) else classmethod, value.__func__
    elif type(value) is MappingProxyType:
        return rebuild.make_proxy, (dict(value),)
    else:
        return None
    added = {name: part for name, part in getattr(value, "__dict__", {}).items() if not name.startswith("__")}
    return reduce_to(rebuild_classes.make_descriptor, (type(value), *arguments), state=added or None)


def needs_codec(value: Any) -> bool:
    """Whether this is a large plain array, or a pandas object, whose pickle another version may not read."""
    kind = type(value)
    package = kind.__module__.partition(".")[0]
    if package == "numpy" and kind.__name__ == "ndarray":
        return bool(value.dtype.kind in _PLAIN_DTYPE_KINDS and value.nbytes >= LARGE_BYTES)
    return package == "pandas" and not is_row_class(kind)
