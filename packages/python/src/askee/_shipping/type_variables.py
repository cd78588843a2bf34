"""
Serializes the objects in annotations that pickle would copy or refer to by name, which both fail in a task.

`dataclasses` recognizes `KW_ONLY` by identity, and a task's main module has no `T` for a script's `TypeVar`.
"""

import dataclasses
import functools
import operator
import sys
import typing
from typing import Any, cast

from .._guest import rebuild
from .reduction import Reduction

#: The last is the default argument for a field that has a `default_factory`.
_MARKERS = ("KW_ONLY", "MISSING", "_HAS_DEFAULT_FACTORY")


def reduce_annotation(value: Any) -> Reduction | None:
    """Returns how to rebuild a marker of `dataclasses`, or a script's type variable or similar object."""
    kind = cast(Any, type(value))
    is_sentinel = (kind.__module__, kind.__name__) == ("builtins", "sentinel")
    if is_sentinel and value.__module__ == "__main__":
        return functools.partial(kind, repr=repr(value)), (value.__name__,)
    if kind.__module__ == "dataclasses" or is_sentinel:
        names = [name for name in _MARKERS if getattr(dataclasses, name, None) is value]
        return (rebuild.module_value, ("dataclasses", names[0])) if names else None
    if kind.__name__ == "ForwardRef" and kind.__module__ in ("typing", "annotationlib"):
        # It holds compiled code, so only its text is sent. Every Python has the class in `typing`.
        return operator.methodcaller("ForwardRef", value.__forward_arg__), (typing,)
    if kind.__module__ not in ("typing", "typing_extensions") or _is_importable(value):
        return None
    if kind.__name__ == "TypeVar":
        variance = {"covariant": value.__covariant__, "contravariant": value.__contravariant__}
        create = functools.partial(kind, bound=value.__bound__, **variance)
        return create, (value.__name__, *value.__constraints__)
    if kind.__name__ in ("ParamSpec", "TypeVarTuple"):
        return kind, (value.__name__,)
    if kind.__name__ == "NewType":
        return kind, (value.__name__, value.__supertype__)
    if kind.__name__ == "TypeAliasType":
        return functools.partial(kind, type_params=value.__type_params__), (value.__name__, value.__value__)
    return None


def _is_importable(value: object) -> bool:
    module, name = value.__module__, getattr(value, "__name__", "")
    return module != "__main__" and getattr(sys.modules.get(module), name, None) is value
