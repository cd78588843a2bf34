"""Pickles Numba's objects as the Python functions and values that they were made from."""

from __future__ import annotations

import sys
from typing import Any

from .._errors import AskeeError
from .._guest import numba as guest_numba
from .._guest import rebuild
from .modules import Modules

_OPTIONS = ("nopython", "forceobj", "parallel", "fastmath", "error_model", "nogil", "boundscheck")


def reduce_numba(value: Any, modules: Modules) -> Any:
    """Returns None for an object that needs no special treatment."""
    numba = sys.modules["numba"]
    kinds = {kind.__name__ for kind in type(value).__mro__}
    if type(value).__module__.startswith("numba.cuda"):
        text = (
            "the function uses numba.cuda, but a task has no GPU. Use numba.njit or NumPy. Nothing was sent"
        )
        raise AskeeError("askee/unsupported", text)
    modules.require("numba", "the function")
    modules.imports.add("numpy")
    if "Type" in kinds:
        return guest_numba.parse_type, (repr(value),)
    if "Signature" in kinds:
        return guest_numba.parse_type, (_describe(value),)
    if isinstance(value, numba.typed.List):
        return guest_numba.make_list, (repr(value._dtype) if value._typed else None,), None, iter(value)
    if isinstance(value, numba.typed.Dict):
        types = [repr(value._dict_type.key_type), repr(value._dict_type.value_type)] if value._typed else []
        return guest_numba.make_dict, (types,), None, None, iter(value.items())
    if "JitClassType" in kinds or "Box" in kinds:
        text = "a jitclass cannot be sent from a script or notebook. Create its instances in the function, from a class in a module of yours"
        if "Box" in kinds or value.__module__ in ("__main__", "abc"):
            raise AskeeError("askee/cannot-send", text)
    if kinds.isdisjoint(("Dispatcher", "DUFunc", "GUFunc")):
        return None
    builder = getattr(value, "gufunc_builder", None)
    function = (builder or getattr(value, "_dispatcher", value)).py_func
    if (
        function.__module__ != "__main__"
        and getattr(sys.modules.get(function.__module__), function.__name__, None) is value
    ):
        modules.require(function.__module__, function.__name__)
        return rebuild.module_value, (function.__module__, function.__name__)
    if builder is not None:
        return guest_numba.make_ufunc, (
            function,
            [] if value.is_dynamic else list(map(_describe, builder._sigs)),
            builder.signature,
        )
    if "DUFunc" in kinds:
        signatures = (
            [_describe(one.signature) for one in value._dispatcher.overloads.values()]
            if value._frozen
            else []
        )
        return guest_numba.make_ufunc, (function, signatures, None)
    options = {name: value.targetoptions[name] for name in _OPTIONS if name in value.targetoptions}
    declared = None if value._can_compile else list(map(_describe, value.nopython_signatures))
    return guest_numba.make_dispatcher, (function, options), declared or None, None, None, guest_numba.declare


def _describe(signature: Any) -> str:
    return f"{signature.return_type!r}({', '.join(map(repr, signature.args))})"
