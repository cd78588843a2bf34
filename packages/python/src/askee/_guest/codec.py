"""
Serializes values without pickle, so that decoding cannot run code. Volunteers run this file too.

A message has three parts: the length of a JSON text, the JSON text, and the binary buffers that the text
refers to. Every JSON array holds a type tag, followed by the fields of that type.

The decoder looks each tag up in a fixed table. It never imports, calls or instantiates anything that the
message names. It rejects a message that uses a buffer twice.
"""

from __future__ import annotations

import collections
import datetime
import json
import sys
import types
from collections.abc import Callable, Container, Mapping
from typing import Any

from .._moved import pickled_as
from .model import Model

#: At a volunteer: the researcher's classes, with the names under which their instances come back.
CLASS_KEYS: dict[type, str] = {}
#: The only functions that a `defaultdict` can come back with.
_FACTORIES = {kind.__name__: kind for kind in (int, float, str, list, set, dict, collections.Counter)}
_SCIENCE_PACKAGES = ("numpy", "pandas", "scipy")


class NotData(TypeError):
    """Raised for a value that cannot be encoded."""


class Malformed(ValueError):
    """Raised for a message that is not valid output of `dumps`."""


@pickled_as("askee._codec")
class Record(tuple):  # type: ignore[type-arg]
    """A named tuple of a class that stayed at the volunteer, such as a result of `scipy.stats`."""

    _names: Mapping[str, Any] = {}

    def __getattr__(self, name: str) -> Any:
        return _public_item(self._names, name)

    def __repr__(self) -> str:
        return f"Record({', '.join(f'{name}={value!r}' for name, value in self._names.items())})"


@pickled_as("askee._codec")
class Bunch(dict):  # type: ignore[type-arg]
    """A dict whose keys are attributes too, such as a result of `scipy.optimize`."""

    def __getattr__(self, name: str) -> Any:
        return _public_item(self, name)


def _public_item(items: Mapping[str, Any], name: str) -> Any:
    # Libraries act on attributes such as __array_interface__, which holds a memory address, and _repr_html_.
    if name.startswith("_") or name not in items:
        raise AttributeError(name)
    return items[name]


def dumps(value: Any) -> bytes:
    """
    Encodes a value as a message.

    :raises NotData: with the name of the type that cannot be encoded
    """
    encoder = Encoder()
    try:
        text = json.dumps(encoder.encode(value), separators=(",", ":")).encode()
    except RecursionError:
        raise NotData("the value contains itself, or is nested too deeply") from None
    return b"".join((len(text).to_bytes(8, "little"), text, *encoder.buffers))


@pickled_as("askee._codec")
def loads(message: bytes, classes: Mapping[str, type] | None = None) -> Any:
    """
    Decodes a message from `dumps`.

    :param classes: the classes whose instances the message may contain, by their names in `CLASS_KEYS`
    :raises Malformed: if the message is invalid
    :raises ImportError: if the value needs NumPy, pandas or SciPy, and that is not installed
    """
    end = 8 + int.from_bytes(message[:8], "little")
    try:
        return Decoder(memoryview(message)[end:], {} if classes is None else classes).decode(
            json.loads(message[8:end])
        )
    except ImportError:
        raise
    except Exception as error:
        raise Malformed(f"{type(error).__name__}: {str(error)[:200]}") from None


class Encoder:
    def __init__(self) -> None:
        self.buffers: list[bytes] = []

    def buffer(self, content: bytes) -> int:
        self.buffers.append(content)
        return len(content)

    def node(self, tag: str, *fields: Any) -> list[Any]:
        return [tag, *map(self.encode, fields)]

    def encode(self, value: Any) -> Any:
        kind = type(value)
        if value is None or kind in (str, float, bool):
            return value
        if kind is int:
            return value if abs(value) < 2**63 else ["int", hex(value)]
        if kind in (list, tuple, set, frozenset):
            return self.node(kind.__name__, *value)
        if kind in (bytes, bytearray):
            return [kind.__name__, self.buffer(bytes(value))]
        if kind is Model:
            return self.node("model", bytes(value))
        if kind in CLASS_KEYS and (node := self._sent_instance(value)) is not None:
            return node
        if kind is collections.defaultdict and value.default_factory in _FACTORIES.values():
            return self.node("defaultdict", value.default_factory.__name__, dict(value))
        if isinstance(value, dict):
            named = kind in (collections.Counter, collections.OrderedDict)
            tag = kind.__name__ if named else "bunch" if hasattr(kind, "__getattr__") else "dict"
            return self.node(tag, *(part for item in value.items() for part in item))
        if any(base.__module__.partition(".")[0] in _SCIENCE_PACKAGES for base in kind.__mro__):
            from .codec_science import encode_science

            if (node := encode_science(self, value)) is not None:
                return node
        return self._other(value)

    def _sent_instance(self, value: Any) -> list[Any] | None:
        key, names = CLASS_KEYS[type(value)], field_names(type(value))
        if is_a(value, "enum", "Enum"):
            return ["enum", key, value._name_]
        if _is_plain_class(type(value), CLASS_KEYS):
            return self.node("object", key, vars(value))
        if names and (extra := set(getattr(value, "__dict__", ())) - set(names)):
            raise NotData(f"{type(value).__name__}.{min(extra)} is no field of its class; declare it as one")
        return self.node("instance", key, *(getattr(value, name) for name in names)) if names else None

    def _other(self, value: Any) -> list[Any]:
        if isinstance(value, collections.deque):
            return self.node("deque", value.maxlen, *value)
        if isinstance(value, types.SimpleNamespace):
            return self.node("namespace", vars(value))
        if is_a(value, "array", "array"):
            return self.node("typed-list", value.typecode, value.tolist())
        if isinstance(value, complex):
            return self.node("complex", value.real, value.imag)
        if isinstance(value, (range, slice)):
            return self.node(type(value).__name__, value.start, value.stop, value.step)
        if isinstance(value, (datetime.datetime, datetime.time)):
            tag = "datetime" if isinstance(value, datetime.datetime) else "time"
            return self.node(tag, value.replace(tzinfo=None).isoformat(), value.tzinfo, value.fold)
        if isinstance(value, datetime.date):
            return ["date", value.isoformat()]
        if isinstance(value, datetime.timedelta):
            return ["timedelta", value.days, value.seconds, value.microseconds]
        if isinstance(value, datetime.tzinfo):
            if key := getattr(value, "key", None) or getattr(value, "zone", None):
                return ["zone", key]
            if (offset := value.utcoffset(None)) is not None:
                return self.node("timezone", offset)
        if is_a(value, "fractions", "Fraction"):
            return self.node("fraction", value.numerator, value.denominator)
        for tag, module, name in (
            ("decimal", "decimal", "Decimal"),
            ("uuid", "uuid", "UUID"),
            ("path", "pathlib", "PurePath"),
        ):
            if is_a(value, module, name):
                return [tag, str(value)]
        if names := field_names(type(value)):
            fields = {name: getattr(value, name) for name in (*names, *getattr(value, "_extra_fields", ()))}
            return (
                self.node("record", len(value), fields)
                if isinstance(value, tuple)
                else self.encode(Bunch(fields))
            )
        if isinstance(value, (list, tuple, type({}.keys()), type({}.values()), type({}.items()))):
            return self.node("tuple" if isinstance(value, tuple) else "list", *value)
        raise NotData(f"{type(value).__module__}.{type(value).__qualname__} is not data")


def field_names(kind: type) -> list[str]:
    """Returns the field names of a dataclass or a named tuple, and an empty list for other classes."""
    if hasattr(kind, "__dataclass_fields__"):
        import dataclasses

        return [field.name for field in dataclasses.fields(kind)]
    return list(getattr(kind, "_fields", ())) if issubclass(kind, tuple) else []


def classes_of(module: Any) -> dict[str, type]:
    """Returns the classes that a module defines, by their names in `CLASS_KEYS`."""
    found = [
        one for one in vars(module).values() if isinstance(one, type) and one.__module__ == module.__name__
    ]
    return {f"{module.__name__}:{one.__qualname__}": one for one in found}


def _is_plain_class(kind: type, own: Container[type]) -> bool:
    """Whether an instance is only its attributes, and runs no code when it is discarded."""
    bases = [base for base in kind.__mro__[:-1] if base.__module__ not in ("abc", "typing")]
    return all(base in own and "__slots__" not in vars(base) for base in bases) and not hasattr(
        kind, "__del__"
    )


def may_set(kind: type, name: Any) -> bool:
    """Whether a message may set an attribute: it replaces no method, and is none that libraries act on."""
    is_special = expect(name, str).startswith("__") or (name.startswith("_") and name.endswith("_"))
    return not is_special and not callable(getattr(kind, name, None))


def is_a(value: Any, module: str, name: str) -> bool:
    """Like `isinstance`, but does not import the class's module, which would slow down every task."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def expect(value: Any, *kinds: type) -> Any:
    """
    Returns a decoded value, or raises TypeError unless its exact type is one of `kinds`.

    This keeps a value of an unexpected type from reaching a constructor that might misinterpret it.
    """
    if type(value) not in kinds:
        raise TypeError(f"expected {kinds[0].__name__}, received {type(value).__name__}")
    return value


class Decoder:
    def __init__(self, buffers: memoryview, classes: Mapping[str, type]) -> None:
        self._buffers = buffers
        self._classes = classes
        self._builders: dict[str, Callable[..., Any]] = {
            **_BUILDERS,
            "bytes": lambda length: bytes(self._take(length)),
            "bytearray": lambda length: bytearray(self._take(length)),
            "enum": lambda key, name: self._classes[key].__members__[name],  # type: ignore[attr-defined]
            "instance": self._instance,
            "object": self._object,
        }

    def decode(self, node: Any) -> Any:
        if type(node) is not list:
            return expect(node, str, int, float, bool, type(None))
        tag, *fields = node
        if tag not in self._builders:
            from .codec_science import BUILDERS

            self._builders[tag] = BUILDERS[tag]
        return self._builders[tag](*map(self.decode, fields))

    def _take(self, length: int) -> memoryview:
        if not 0 <= expect(length, int) <= len(self._buffers):
            raise ValueError("a buffer is missing")
        taken, self._buffers = self._buffers[:length], self._buffers[length:]
        return taken

    def _instance(self, key: str, *values: Any) -> Any:
        """Creates an instance of an allowed class by setting its declared fields, without running its constructor."""
        kind = self._classes[key]
        names = field_names(kind)
        if not names or len(names) != len(values):
            raise ValueError(f"expected {len(names)} fields")
        if issubclass(kind, tuple):
            return tuple.__new__(kind, values)
        instance: Any = object.__new__(kind)
        for name, value in zip(names, values):
            object.__setattr__(instance, name, value)
        return instance

    def _object(self, key: str, attributes: Any) -> Any:
        if not _is_plain_class(self._classes[key], self._classes.values()):
            raise TypeError("expected a plain class")
        return _filled(object.__new__(self._classes[key]), attributes)


def _filled(instance: Any, attributes: Any) -> Any:
    for name in expect(attributes, dict):
        if not may_set(type(instance), name):
            raise ValueError(f"unexpected attribute {name}")
    vars(instance).update(attributes)
    return instance


def _typed_list(code: str, items: list[Any]) -> Any:
    from array import array

    return array(expect(code, str), expect(items, list))


def _dict(*parts: Any) -> dict[Any, Any]:
    return dict(zip(parts[::2], parts[1::2]))


def _record(length: int, fields: dict[str, Any]) -> Record:
    record = Record(list(expect(fields, dict).values())[:length])
    record._names = fields
    return record


def _fraction(numerator: int, denominator: int) -> Any:
    from fractions import Fraction

    return Fraction(expect(numerator, int), expect(denominator, int))


def _decimal(text: str) -> Any:
    from decimal import Decimal

    return Decimal(expect(text, str))


def _uuid(text: str) -> Any:
    from uuid import UUID

    return UUID(expect(text, str))


def _path(text: str) -> Any:
    from pathlib import Path

    return Path(expect(text, str))


def _zone(key: str) -> Any:
    from zoneinfo import ZoneInfo

    return ZoneInfo(expect(key, str))


_BUILDERS: dict[str, Callable[..., Any]] = {
    "int": lambda digits: int(expect(digits, str), 16),
    "list": lambda *items: list(items),
    "tuple": lambda *items: items,
    "set": lambda *items: set(items),
    "frozenset": lambda *items: frozenset(items),
    "deque": lambda limit, *items: collections.deque(items, limit),
    "defaultdict": lambda factory, items: collections.defaultdict(_FACTORIES[factory], expect(items, dict)),
    "namespace": lambda attributes: _filled(types.SimpleNamespace(), attributes),
    "typed-list": _typed_list,
    "dict": _dict,
    "bunch": lambda *parts: Bunch(_dict(*parts)),
    "Counter": lambda *parts: collections.Counter(_dict(*parts)),
    "OrderedDict": lambda *parts: collections.OrderedDict(_dict(*parts)),
    "record": _record,
    "complex": lambda real, imag: complex(expect(real, float), expect(imag, float)),
    "range": range,
    "slice": slice,
    "date": datetime.date.fromisoformat,
    "datetime": lambda text, zone, fold: datetime.datetime.fromisoformat(text).replace(
        tzinfo=zone, fold=fold
    ),
    "time": lambda text, zone, fold: datetime.time.fromisoformat(text).replace(tzinfo=zone, fold=fold),
    "timedelta": datetime.timedelta,
    "timezone": datetime.timezone,
    "zone": _zone,
    "fraction": _fraction,
    "decimal": _decimal,
    "uuid": _uuid,
    "path": _path,
    "model": lambda content: Model.from_bytes(expect(content, bytes)),
}
