"""
Defines the types and checks for encoding a value as a *message*, and for decoding one that is not trusted.

A message is a JSON text and binary buffers. `codec` writes and reads it, and its extensions, such as
`codec_stdlib`, add further types. They share these definitions here, so that no extension imports `codec`.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any, Protocol, TypeVar

_T = TypeVar("_T")

#: A value of the researcher's code. Its type is tested in ways that mypy cannot follow, such as `is_a`.
UserValue = Any
#: An encoded value that is not a JSON scalar: a type tag, followed by the encoded fields of that type, as in
#: `["date", "2024-01-31"]`.
Node = list[object]
#: Creates a value from the decoded fields of its node. The fields are untrusted, and may have any type.
Builder = Callable[..., object]


class NotData(TypeError):
    """Raised for a value that cannot be encoded."""


class NodeEncoder(Protocol):
    """The part of `codec.Encoder` that extensions use."""

    def encode(self, value: object) -> object:
        """Returns a value's node, or the value itself if it is a JSON scalar."""

    def node(self, tag: str, *fields: object) -> Node:
        """Encodes the fields, and returns their node."""

    def buffer(self, content: bytes) -> int:
        """Appends a binary buffer to the message, and returns its length."""


def is_a(value: object, module: str, name: str) -> bool:
    """Works like `isinstance`, but does not import the class's module, which would slow down every task."""
    kind = getattr(sys.modules.get(module), name, None)
    if kind is None:
        return False  # The class is not loaded, so no instance can exist.
    return isinstance(value, kind)


def expect(value: object, *kinds: type[_T]) -> _T:
    """
    Returns a decoded value, or raises TypeError unless its exact type is one of `kinds`.

    This keeps a value of an unexpected type from reaching a constructor that might misinterpret it.
    """
    if type(value) not in kinds:
        raise TypeError(f"expected {kinds[0].__name__}, received {type(value).__name__}")
    return value  # type: ignore[return-value]


def may_set(kind: type, name: object) -> bool:
    """
    Whether an untrusted message may set an attribute on an instance of `kind`.

    A message must not replace a method, or set a name that has a special meaning to Python or a library.

    :raises TypeError: if the name is not a string, so that the message is malformed
    """
    name = expect(name, str)
    if name.startswith("__"):
        return False  # Such as `__array_interface__`, from which NumPy would take a memory address.
    if name.startswith("_") and name.endswith("_"):
        return False  # Such as `_repr_html_`, which a notebook would display.
    is_method = callable(getattr(kind, name, None))
    return not is_method


def with_attributes(instance: object, attributes: object) -> object:
    """
    Sets the decoded attributes of a new instance, and returns the instance.

    :raises TypeError: unless `attributes` is a dict whose keys are strings
    :raises ValueError: if `may_set` forbids one of them
    """
    attributes = expect(attributes, dict)
    for name in attributes:
        if not may_set(type(instance), name):
            raise ValueError(f"unexpected attribute {name}")
    vars(instance).update(attributes)
    return instance
