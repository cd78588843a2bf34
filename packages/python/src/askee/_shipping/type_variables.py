"""
Serializes the objects in annotations that pickle would copy or refer to by name, which both fail in a task.

`dataclasses` recognizes `KW_ONLY` by identity, and a task's main module has no `T` for a script's `TypeVar`.
"""

import ast
import dataclasses
import functools
import operator
import re
import sys
import typing
from collections.abc import Mapping
from typing import Any, cast

from .._guest import rebuild
from .._guest.wire import Namespace
from .reduction import Reduction

#: The last is the default argument for a field that has a `default_factory`.
_MARKERS = ("KW_ONLY", "MISSING", "_HAS_DEFAULT_FACTORY")
#: The kinds of field that are no ordinary ones. `dataclasses` looks them up if an annotation is a string.
_PSEUDO_FIELD = re.compile(r"\s*(?:(\w+)\s*\.)?\s*(ClassVar|InitVar|KW_ONLY)\b")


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


def defined_before(kind: type, variables: Namespace, scope: Namespace) -> Namespace:
    """Leaves out what an annotation refers to ahead of its definition, because that may need the class."""
    name = kind.__qualname__.partition(".")[0]
    names = list(scope)
    is_global = name in scope and "<locals>" not in kind.__qualname__
    later = set(names[names.index(name) :]) if is_global else set()
    return {
        name: value
        for name, value in variables.items()
        if name not in later and not (isinstance(value, type) and kind in value.__mro__)
    }


def pseudo_field_names(statement: ast.ClassDef, scope: Mapping[str, object], are_strings: bool) -> Namespace:
    """
    Returns the variables that `dataclasses` needs to understand an annotation such as `"typing.ClassVar"`.

    :param are_strings: whether the statement is under `from __future__ import annotations`
    """
    texts = []
    for node in ast.walk(statement):
        if isinstance(node, ast.ClassDef) and node.decorator_list:
            for annotation in (part.annotation for part in node.body if isinstance(part, ast.AnnAssign)):
                if isinstance(annotation, ast.Constant):
                    texts.append(str(annotation.value))
                elif are_strings:
                    texts.append(ast.unparse(annotation))
    matches = filter(None, map(_PSEUDO_FIELD.match, texts))
    return {name: scope[name] for match in matches if (name := match[1] or match[2]) in scope}
