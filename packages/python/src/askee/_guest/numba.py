"""
Rebuilds Numba's compiled functions, types and typed containers. Unpickling a call runs these functions.

`_shipping.numba` chooses their arguments. Each function imports Numba only when it runs, with `make_module`.
In the sandbox, that gives Askee's imitation of the package, and in a native run the real one.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .rebuild import make_module

#: An object of Numba or of its stand-in. Numba has no type annotations.
NumbaObject = Any


def parse_type(text: str) -> NumbaObject:
    """Returns the type or signature that a text such as `float64(int64)` describes."""
    type_names = dict(vars(make_module("numba.core.types", submodules=[])))
    # The text comes from the call's pickle, which can run any code anyway.
    return eval(text, type_names)


def make_dispatcher(function: Callable[..., object], options: dict[str, object]) -> NumbaObject:
    """Applies `numba.jit`, whose result Numba calls a *dispatcher*."""
    return make_module("numba", submodules=[]).jit(**options)(function)


def declare(dispatcher: NumbaObject, signatures: list[str]) -> None:
    """
    Restricts a dispatcher to these signatures, as `@numba.jit("int64(int64)")` does.

    This is a separate step after `make_dispatcher`. Compiling needs the function's globals, and those of a
    recursive function include the dispatcher itself.
    """
    for signature in signatures:
        dispatcher.compile(signature)
    dispatcher.disable_compile()


def make_ufunc(function: Callable[..., object], signatures: list[str], layout: str | None) -> NumbaObject:
    """Applies `numba.vectorize`, or `numba.guvectorize` if there is a layout such as `(n),()->(n)`."""
    numba = make_module("numba", submodules=[])
    if layout is None:
        decorator = numba.vectorize(signatures) if signatures else numba.vectorize()
    else:
        decorator = numba.guvectorize(signatures, layout) if signatures else numba.guvectorize(layout)
    return decorator(function)


def make_list(item_type: str | None) -> NumbaObject:
    """Creates an empty typed list. Without a type, its first item decides."""
    typed_list = make_module("numba.typed", submodules=[]).List
    return typed_list() if item_type is None else typed_list.empty_list(parse_type(item_type))


def make_dict(key_and_value_types: list[str]) -> NumbaObject:
    """Creates an empty typed dict. Without types, its first item decides."""
    typed_dict = make_module("numba.typed", submodules=[]).Dict
    if not key_and_value_types:
        return typed_dict()
    key_type, value_type = key_and_value_types
    return typed_dict.empty(parse_type(key_type), parse_type(value_type))
