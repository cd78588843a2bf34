"""Rebuilds what `_shipping.numba` has pickled: with the stand-in in a task, and with the real Numba in a native run."""

from __future__ import annotations

from typing import Any

from .._moved import pickled_as
from .rebuild import make_module, module_value


@pickled_as("askee._guest_numba")
def parse_type(text: str) -> Any:
    return eval(text, dict(vars(make_module("numba.core.types", []))))


@pickled_as("askee._guest_numba")
def make_dispatcher(function: Any, options: dict[str, Any]) -> Any:
    return make_module("numba", []).jit(**options)(function)


@pickled_as("askee._guest_numba")
def declare(dispatcher: Any, signatures: list[str]) -> None:
    """Compiles only now, because a recursive function's globals hold its dispatcher."""
    for text in signatures:
        dispatcher.compile(text)
    dispatcher.disable_compile()


@pickled_as("askee._guest_numba")
def make_ufunc(function: Any, signatures: list[str], layout: str | None) -> Any:
    numba = make_module("numba", [])
    given = [signatures] if signatures else []
    return (numba.vectorize(*given) if layout is None else numba.guvectorize(*given, layout))(function)


@pickled_as("askee._guest_numba")
def make_list(kind: str | None) -> Any:
    typed = module_value("numba.typed", "List")
    return typed() if kind is None else typed.empty_list(parse_type(kind))


@pickled_as("askee._guest_numba")
def make_dict(kinds: list[str]) -> Any:
    typed = module_value("numba.typed", "Dict")
    return typed.empty(*map(parse_type, kinds)) if kinds else typed()
