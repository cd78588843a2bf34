"""
Encodes and decodes values of the standard library for `codec`, such as dates, fractions and paths.

`encode_stdlib` turns a value into a *node*: a type tag and its fields, as in `["fraction", 1, 3]`. To decode
it, `codec` passes the fields to the tag's function in `BUILDERS`. They are untrusted, so `expect` checks
their types wherever a constructor does not.

Most modules are imported only when a value needs them, because each import slows down every task.
"""

from __future__ import annotations

import collections
import datetime
import types

from .codec_base import Builder, Node, NodeEncoder, UserValue, expect, is_a, with_attributes


def encode_stdlib(encoder: NodeEncoder, value: UserValue) -> Node | None:
    """Encodes a value of the standard library. Returns None if its type is not supported."""
    # `encoder.node(tag, *fields)` encodes each field. A node whose fields are plain strings or small integers
    # needs no encoding, and is written directly as the list `[tag, *fields]`.
    if isinstance(value, collections.deque):
        return encoder.node("deque", value.maxlen, *value)
    if isinstance(value, types.SimpleNamespace):
        return encoder.node("namespace", vars(value))
    if is_a(value, "array", "array"):
        return encoder.node("typed-list", value.typecode, value.tolist())
    if isinstance(value, complex):
        return encoder.node("complex", value.real, value.imag)
    if isinstance(value, (range, slice)):
        return encoder.node(type(value).__name__, value.start, value.stop, value.step)
    if isinstance(value, (datetime.datetime, datetime.time)):
        tag = "datetime" if isinstance(value, datetime.datetime) else "time"
        return encoder.node(tag, value.replace(tzinfo=None).isoformat(), value.tzinfo, value.fold)
    # A `datetime` is a `date` too, so this test must come second.
    if isinstance(value, datetime.date):
        return ["date", value.isoformat()]
    if isinstance(value, datetime.timedelta):
        return ["timedelta", value.days, value.seconds, value.microseconds]
    if isinstance(value, datetime.tzinfo):
        return _encode_time_zone(encoder, value)
    if is_a(value, "fractions", "Fraction"):
        return encoder.node("fraction", value.numerator, value.denominator)
    if is_a(value, "decimal", "Decimal"):
        return ["decimal", str(value)]
    if is_a(value, "uuid", "UUID"):
        return ["uuid", str(value)]
    if is_a(value, "pathlib", "PurePath"):
        return ["path", str(value)]
    return None


def _encode_time_zone(encoder: NodeEncoder, zone: datetime.tzinfo) -> Node | None:
    """Returns None for a zone that has neither a name nor a fixed offset."""
    # `zoneinfo` calls the name `key`, and pytz calls it `zone`.
    name = getattr(zone, "key", None) or getattr(zone, "zone", None)
    if name:
        return ["zone", name]
    offset = zone.utcoffset(None)
    return None if offset is None else encoder.node("timezone", offset)


def _build_namespace(attributes: object) -> object:
    return with_attributes(types.SimpleNamespace(), attributes)


def _build_typed_list(typecode: object, items: object) -> object:
    from array import array

    return array(expect(typecode, str), expect(items, list))


def _build_complex(real: object, imaginary: object) -> complex:
    return complex(expect(real, float), expect(imaginary, float))


def _build_zone(name: object) -> object:
    from zoneinfo import ZoneInfo

    return ZoneInfo(expect(name, str))


def _build_fraction(numerator: object, denominator: object) -> object:
    from fractions import Fraction

    return Fraction(expect(numerator, int), expect(denominator, int))


def _build_decimal(text: object) -> object:
    from decimal import Decimal

    return Decimal(expect(text, str))


def _build_uuid(text: object) -> object:
    from uuid import UUID

    return UUID(expect(text, str))


def _build_path(text: object) -> object:
    from pathlib import Path

    return Path(expect(text, str))


# The next three builders need no `expect`, because their constructors reject arguments of other types.


def _build_deque(maxlen: int | None, *items: object) -> object:
    return collections.deque(items, maxlen)


def _build_datetime(text: str, zone: datetime.tzinfo | None, fold: int) -> datetime.datetime:
    return datetime.datetime.fromisoformat(text).replace(tzinfo=zone, fold=fold)


def _build_time(text: str, zone: datetime.tzinfo | None, fold: int) -> datetime.time:
    return datetime.time.fromisoformat(text).replace(tzinfo=zone, fold=fold)


BUILDERS: dict[str, Builder] = {
    "deque": _build_deque,
    "namespace": _build_namespace,
    "typed-list": _build_typed_list,
    "complex": _build_complex,
    "range": range,
    "slice": slice,
    "datetime": _build_datetime,
    "time": _build_time,
    "date": datetime.date.fromisoformat,
    "timedelta": datetime.timedelta,
    "zone": _build_zone,
    "timezone": datetime.timezone,
    "fraction": _build_fraction,
    "decimal": _build_decimal,
    "uuid": _build_uuid,
    "path": _build_path,
}
