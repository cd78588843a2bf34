"""
Serializes values without pickle, so that decoding cannot run code. Runs in the client and in the sandbox.

A message has three parts: the length of a JSON text, the JSON text, and the binary buffers that the text
refers to. Every JSON array is a *node*: a type tag, followed by the fields of that type. For example,
`(1, b"abc")` becomes the text `["tuple",1,["bytes",3]]`, followed by the buffer `abc`. A node states only
the length of its buffer, since the buffers are in the order of their nodes.

The decoder looks each tag up in a fixed table. It never imports, calls or instantiates anything that the
message names, except for the classes that its caller allows, whose constructors it does not run.

This module handles containers and the researcher's classes. `codec_stdlib` and `codec_science` add the types
of libraries. `codec_science` imports NumPy, so it is loaded only for a scientific value.
"""

from __future__ import annotations

import collections
import itertools
import json
from collections.abc import Container, Iterable, Mapping
from types import ModuleType

from . import codec_stdlib
from .codec_base import (
    Builder,
    Node,
    NotData,
    UserValue,
    expect,
    is_a,
    may_set,
    with_attributes,
)
from .model import Model

__all__ = [
    "CLASS_KEYS",
    "Bunch",
    "Decoder",
    "Encoder",
    "Malformed",
    "NotData",
    "Record",
    "classes_of",
    "dumps",
    "expect",
    "field_names",
    "is_a",
    "loads",
    "may_set",
    "with_nested_classes",
]

#: The researcher's classes, each with the *key* by which a message names it, such as `model:Outer.Inner`.
#: A task fills this as it rebuilds or imports them, and the encoder reads it.
CLASS_KEYS: dict[type, str] = {}

#: The size of a message's first part, which is the length of its JSON text.
_HEADER_BYTES = 8
#: The only functions that a `defaultdict` can come back with.
_FACTORIES = {kind.__name__: kind for kind in (int, float, str, list, set, dict, collections.Counter)}
#: The types that come back as a list, with their subclasses.
_LIST_LIKE: tuple[type[Iterable[object]], ...] = (list, type({}.keys()), type({}.values()), type({}.items()))
_SCIENCE_PACKAGES = ("numpy", "pandas", "scipy")


class Malformed(ValueError):
    """Raised for a message that is not valid output of `dumps`."""


class Record(tuple):  # type: ignore[type-arg]
    """A named tuple of a class that stayed at the volunteer, such as a result of `scipy.stats`."""

    #: The value of each field, by its name.
    _names: Mapping[str, object] = {}

    def __getattr__(self, name: str) -> UserValue:
        return _public_item(self._names, name)

    def __repr__(self) -> str:
        fields = ", ".join(f"{name}={value!r}" for name, value in self._names.items())
        return f"Record({fields})"


class Bunch(dict):  # type: ignore[type-arg]
    """A dict whose keys are attributes too, such as a result of `scipy.optimize`."""

    def __getattr__(self, name: str) -> UserValue:
        return _public_item(self, name)


def _public_item(items: Mapping[str, object], name: str) -> object:
    # The items are untrusted, so they must not pose as special attributes. NumPy would read memory at the
    # address in `__array_interface__`, and a notebook would display `_repr_html_`.
    if name.startswith("_") or name not in items:
        raise AttributeError(name)
    return items[name]


def dumps(value: object) -> bytes:
    """
    Encodes a value as a message.

    :raises NotData: with the name of the type that cannot be encoded
    """
    encoder = Encoder()
    try:
        text = json.dumps(encoder.encode(value), separators=(",", ":")).encode()
    except RecursionError:
        raise NotData("the value contains itself, or is nested too deeply") from None
    header = len(text).to_bytes(_HEADER_BYTES, "little")
    return b"".join((header, text, *encoder.buffers))


def loads(message: bytes, classes: Mapping[str, type] | None = None) -> object:
    """
    Decodes a message from `dumps`.

    :param classes: the classes whose instances the message may contain, by their keys in `CLASS_KEYS`
    :raises Malformed: if the message is invalid
    :raises ImportError: if the value needs NumPy, pandas or SciPy, and that is not installed
    """
    text_end = _HEADER_BYTES + int.from_bytes(message[:_HEADER_BYTES], "little")
    try:
        buffers = memoryview(message)[text_end:]
        decoder = Decoder(buffers, {} if classes is None else classes)
        return decoder.decode(json.loads(message[_HEADER_BYTES:text_end]))
    except ImportError:
        raise
    except Exception as error:
        raise Malformed(f"{type(error).__name__}: {str(error)[:200]}") from None


def classes_of(module: ModuleType) -> dict[str, type]:
    """Returns the classes that a module defines, also nested ones, by their keys in `CLASS_KEYS`."""
    classes: dict[str, type] = {}
    for name, member in vars(module).items():
        if isinstance(member, type) and member.__module__ == module.__name__:
            key = f"{module.__name__}:{member.__qualname__}"
            # After `Old = Point` and a second `class Point`, two classes have the same key. The class in the
            # variable `Point` wins, in whichever order the two are found.
            is_under_own_name = name == member.__qualname__
            if is_under_own_name or key not in classes:
                classes[key] = member
    return with_nested_classes(classes)


def with_nested_classes(classes: Mapping[str, type]) -> dict[str, type]:
    """Adds the classes that these define in their bodies, with keys such as `0:Model.Kind` for `0:Model`."""
    entries = list(classes.items())
    # The list grows while the loop runs, so that it reaches every depth.
    for key, outer in entries:
        for name, member in vars(outer).items():
            if isinstance(member, type) and member.__qualname__ == f"{outer.__qualname__}.{name}":
                entries.append((f"{key}.{name}", member))
    return {**dict(entries), **classes}


def field_names(kind: type) -> list[str]:
    """Returns the field names of a dataclass or a named tuple, and an empty list for other classes."""
    if hasattr(kind, "__dataclass_fields__"):
        import dataclasses

        return [field.name for field in dataclasses.fields(kind)]
    if issubclass(kind, tuple):
        return list(getattr(kind, "_fields", ()))
    return []


def _is_plain_class(kind: type, own_classes: Container[type]) -> bool:
    """Whether an instance is only its attributes, and runs no code when it is discarded."""
    for base in kind.__mro__:
        # Bases such as `ABC` and `Generic` add no state to an instance.
        if base is object or base.__module__ in ("abc", "typing"):
            continue
        if base not in own_classes:
            return False  # A base such as `list` may keep state outside the instance's `__dict__`.
        if "__slots__" in vars(base):
            return False  # Slots are outside `__dict__` too.
    return not hasattr(kind, "__del__")


class Encoder:
    """Converts values to nodes, and collects their binary buffers in the order in which they are decoded."""

    def __init__(self) -> None:
        self.buffers: list[bytes] = []

    def buffer(self, content: bytes) -> int:
        """Appends a binary buffer to the message, and returns its length."""
        self.buffers.append(content)
        return len(content)

    def node(self, tag: str, *fields: object) -> Node:
        """Encodes the fields, and returns their node."""
        return [tag, *map(self.encode, fields)]

    def encode(self, value: UserValue) -> object:
        """Returns a value's node, or the value itself if it is a JSON scalar."""
        # Common types are handled inline: a helper would cost time, and a stack frame for each nesting level.
        kind = type(value)
        if value is None or kind in (str, float, bool):
            return value
        if kind is int:
            # Python limits the length of integers in decimal text, but not in hexadecimal.
            return value if abs(value) < 2**63 else ["int", hex(value)]
        if kind in (list, tuple, set, frozenset):
            return self.node(kind.__name__, *value)
        if kind in (bytes, bytearray):
            return [kind.__name__, self.buffer(bytes(value))]
        if kind is Model:
            return self.node("model", bytes(value))
        if kind in CLASS_KEYS:
            node = self._encode_own_instance(value)
            if node is not None:
                return node
        if kind is collections.defaultdict and value.default_factory in _FACTORIES.values():
            return self.node("defaultdict", value.default_factory.__name__, dict(value))
        if isinstance(value, dict):
            keys_and_values = itertools.chain.from_iterable(value.items())
            return self.node(_dict_tag(kind), *keys_and_values)
        if _is_scientific(kind):
            from .codec_science import encode_science

            node = encode_science(self, value)
            if node is not None:
                return node
        node = codec_stdlib.encode_stdlib(self, value)
        if node is not None:
            return node
        return self._encode_without_class(value)

    def _encode_own_instance(self, value: UserValue) -> Node | None:
        """
        Encodes an instance of the researcher's class, with one of three tags:

        - "enum": a member of an enumeration, by its name;
        - "object": an instance of a plain class, with all its attributes;
        - "instance": any other dataclass or named tuple, with its declared fields.

        Returns None for other classes, such as `class Route(list)`. `encode` then tries the base types, so
        that value comes back as a list.
        """
        kind = type(value)
        key = CLASS_KEYS[kind]
        if is_a(value, "enum", "Enum"):
            return ["enum", key, value._name_]
        if _is_plain_class(kind, CLASS_KEYS):
            return self.node("object", key, vars(value))
        names = field_names(kind)
        if not names:
            return None
        undeclared = set(getattr(value, "__dict__", ())) - set(names)
        if undeclared:
            raise NotData(f"{kind.__name__}.{min(undeclared)} is no field of its class; declare it as one")
        fields = [getattr(value, name) for name in names]
        return self.node("instance", key, *fields)

    def _encode_without_class(self, value: object) -> object:
        """Encodes only the fields or elements of a value whose class the decoder does not have."""
        kind = type(value)
        names = field_names(kind)
        if names:
            # SciPy's results have further fields, which are not elements of the tuple.
            names += getattr(value, "_extra_fields", ())
            fields = {name: getattr(value, name) for name in names}
            if isinstance(value, tuple):
                return self.node("record", len(value), fields)
            return self.encode(Bunch(fields))
        if isinstance(value, tuple):
            return self.node("tuple", *value)
        if isinstance(value, _LIST_LIKE):
            return self.node("list", *value)
        raise NotData(f"{kind.__module__}.{kind.__qualname__} is not data")


def _dict_tag(kind: type) -> str:
    """Returns the tag for `dict` or a subclass. An unknown subclass comes back as a dict or a `Bunch`."""
    if kind is dict:
        return "dict"
    if kind in (collections.Counter, collections.OrderedDict):
        return kind.__name__
    # A subclass with `__getattr__` presumably offers its keys as attributes, as `Bunch` does.
    return "bunch" if hasattr(kind, "__getattr__") else "dict"


def _is_scientific(kind: type) -> bool:
    """Whether the class or one of its bases belongs to NumPy, pandas or SciPy."""
    for base in kind.__mro__:
        if base.__module__.partition(".")[0] in _SCIENCE_PACKAGES:
            return True
    return False


class Decoder:
    """Builds values from the nodes of one untrusted message."""

    def __init__(self, buffers: memoryview, classes: Mapping[str, type]) -> None:
        self._unread_buffers = buffers
        self._classes = classes
        self._builders: dict[str, Builder] = {
            **_BUILDERS,
            "bytes": lambda length: bytes(self._take_buffer(length)),
            "bytearray": lambda length: bytearray(self._take_buffer(length)),
            "enum": self._build_enum,
            "instance": self._build_instance,
            "object": self._build_object,
        }

    def decode(self, node: object) -> object:
        if type(node) is not list:
            return expect(node, str, int, float, bool, type(None))
        tag, *fields = node
        if tag not in self._builders:
            # Any other valid tag belongs to a scientific type. An invalid one raises KeyError here.
            from .codec_science import BUILDERS

            self._builders[tag] = BUILDERS[tag]
        return self._builders[tag](*map(self.decode, fields))

    def _take_buffer(self, length: object) -> memoryview:
        length = expect(length, int)
        if not 0 <= length <= len(self._unread_buffers):
            raise ValueError("a buffer is missing")
        taken = self._unread_buffers[:length]
        self._unread_buffers = self._unread_buffers[length:]
        return taken

    def _build_enum(self, key: object, name: object) -> object:
        kind = self._classes[expect(key, str)]
        return kind.__members__[name]  # type: ignore[attr-defined]

    def _build_instance(self, key: object, *values: object) -> object:
        """Creates a dataclass or named tuple by setting its fields, without running its constructor."""
        kind = self._classes[expect(key, str)]
        names = field_names(kind)
        if not names or len(names) != len(values):
            raise ValueError(f"expected {len(names)} fields")
        if issubclass(kind, tuple):
            return tuple.__new__(kind, values)
        instance: object = object.__new__(kind)
        for name, value in zip(names, values):
            object.__setattr__(instance, name, value)
        return instance

    def _build_object(self, key: object, attributes: object) -> object:
        """Creates an instance of a plain class by setting its attributes, without running its constructor."""
        kind = self._classes[expect(key, str)]
        if not _is_plain_class(kind, self._classes.values()):
            raise TypeError("expected a plain class")
        return with_attributes(object.__new__(kind), attributes)


def _build_dict(*keys_and_values: object) -> dict[object, object]:
    keys = keys_and_values[::2]
    values = keys_and_values[1::2]
    return dict(zip(keys, values))


def _build_defaultdict(factory_name: object, items: object) -> object:
    factory = _FACTORIES[expect(factory_name, str)]
    return collections.defaultdict(factory, expect(items, dict))


def _build_record(length: object, fields: object) -> Record:
    """Creates a tuple of the first `length` fields. All fields are available by name."""
    fields = expect(fields, dict)
    values = list(fields.values())
    record = Record(values[: expect(length, int)])
    record._names = fields
    return record


#: The builders by tag, except for those that need a `Decoder`'s buffers or classes, and the scientific ones.
_BUILDERS: dict[str, Builder] = {
    "int": lambda digits: int(expect(digits, str), 16),
    "list": lambda *items: list(items),
    "tuple": lambda *items: items,
    "set": lambda *items: set(items),
    "frozenset": lambda *items: frozenset(items),
    "dict": _build_dict,
    "bunch": lambda *keys_and_values: Bunch(_build_dict(*keys_and_values)),
    "Counter": lambda *keys_and_values: collections.Counter(_build_dict(*keys_and_values)),
    "OrderedDict": lambda *keys_and_values: collections.OrderedDict(_build_dict(*keys_and_values)),
    "defaultdict": _build_defaultdict,
    "record": _build_record,
    "model": lambda content: Model.from_bytes(expect(content, bytes)),
    **codec_stdlib.BUILDERS,
}
