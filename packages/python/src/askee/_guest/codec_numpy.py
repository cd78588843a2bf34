"""Encodes and decodes NumPy's arrays and scalars for `codec_science`."""

from __future__ import annotations

import math
import re
import sys

import numpy as np

from .codec_base import Builder, Node, NodeEncoder, NotData, expect

#: Matches the `dtype.str` of types whose bytes are plain data: a byte order, and then a kind with its size,
#: as in `<f8`, or a time with its unit, as in `<M8[ns]`. Objects, which are pointers, do not match.
_PLAIN_DTYPE = re.compile(r"[<>|](?:[biufcSU][1-9]\d{0,8}|[Mm]8(?:\[\d{0,9}[a-zA-Z]{1,2}\])?)")
#: Replacements for long doubles, which have another format on each processor, by `dtype.char`.
_LONG_DOUBLES = {"g": "f8", "G": "c16"}
#: Replacements for text of length zero, which cannot be read from a buffer, by `dtype.str`.
_EMPTY_TEXTS = {"<U0": "U1", "|S0": "S1"}
#: The values of `dtype.kind` whose elements are pointers: objects, and strings of variable length.
_POINTER_KINDS = "OT"
_MAX_DIMENSIONS = 32


def encode_numpy(encoder: NodeEncoder, value: object) -> Node | None:
    """Encodes a NumPy value. Returns None if its type is not supported."""
    if isinstance(value, np.generic):
        return encoder.node("scalar", np.asarray(value))
    if isinstance(value, np.ndarray):
        # Reading `np.ma` would import `numpy.ma`. Until that module is loaded, no masked array can exist.
        if "numpy.ma" in sys.modules and isinstance(value, np.ma.MaskedArray):
            return encoder.node("masked", np.asarray(value.data), np.ma.getmaskarray(value))
        if type(value) in (np.matrix, np.recarray):
            return encoder.node(type(value).__name__, np.asarray(value))
        return encode_array(encoder, value)
    if isinstance(value, np.dtype) and _PLAIN_DTYPE.fullmatch(value.str):
        return ["dtype", value.str]
    return None


def encode_array(encoder: NodeEncoder, array: np.ndarray) -> Node:
    """Encodes an array with named fields field by field, objects one by one, and other arrays as bytes."""
    dtype = array.dtype
    if dtype.names is not None:
        fields = {name: np.asarray(array[name]) for name in dtype.names}
        return encoder.node("structured", array.shape, fields)
    if dtype.kind in _POINTER_KINDS:
        return encoder.node("objects", array.shape, array.ravel().tolist())

    array = array.astype(_portable_dtype(dtype), copy=False)
    if not _PLAIN_DTYPE.fullmatch(array.dtype.str):
        raise NotData(f"an array of {dtype} is not data")
    shape = encoder.encode(array.shape)
    # A bytearray makes the decoded array writable.
    content = ["bytearray", encoder.buffer(array.tobytes())]
    return ["array", array.dtype.str, shape, content]


def _portable_dtype(dtype: np.dtype) -> np.dtype | str:
    """Returns the type in which an array's bytes are sent, so that any computer can read them."""
    if dtype.char in _LONG_DOUBLES:
        return _LONG_DOUBLES[dtype.char]
    # In the default runtime, C's long has 32 bits, and stands for what is natively int64.
    if dtype.char == "l" and np.dtype(np.int32).char != "l":
        return dtype.str[0] + "i8"
    if dtype.str in _EMPTY_TEXTS:
        return _EMPTY_TEXTS[dtype.str]
    return dtype


def expect_array(value: object) -> np.ndarray:
    """Returns a decoded array. Rejects its subclasses, such as masked arrays."""
    return expect(value, np.ndarray)


def expect_match(pattern: re.Pattern[str], name: object) -> str:
    """Returns the decoded name of a type or unit if all of it matches the pattern."""
    name = expect(name, str)
    if not pattern.fullmatch(name):
        raise ValueError(f"unexpected type {name[:40]!r}")
    return name


def _expect_shape(shape: object, size: int) -> tuple[int, ...]:
    """Returns a decoded shape if it has `size` elements."""
    shape = expect(shape, tuple)
    has_negative_length = any(expect(length, int) < 0 for length in shape)
    if has_negative_length or len(shape) > _MAX_DIMENSIONS or math.prod(shape) != size:
        raise ValueError("the shape does not fit the data")
    return shape


def _build_array(dtype: object, shape: object, content: object) -> np.ndarray:
    flat = np.frombuffer(expect(content, bytearray), dtype=expect_match(_PLAIN_DTYPE, dtype))
    return flat.reshape(_expect_shape(shape, flat.size))


def build_object_array(shape: object, items: object) -> np.ndarray:
    items = expect(items, list)
    flat = np.empty(len(items), dtype=object)
    # Assigning all items at once would treat those that are sequences as further dimensions.
    for index, item in enumerate(items):
        flat[index] = item
    return flat.reshape(_expect_shape(shape, flat.size))


def _build_structured_array(shape: object, fields: object) -> np.ndarray:
    """
    Combines one array for each field into an array of records.

    Each field's shape starts with `shape`. Any further dimensions belong to the field's type: for 10 records,
    a field "position" of shape (10, 3) holds 3 numbers in each record.
    """
    fields = expect(fields, dict)
    shape = expect(shape, tuple)
    dimensions = len(shape)
    if not fields or any(expect_array(field).shape[:dimensions] != shape for field in fields.values()):
        raise ValueError("the shape does not fit the fields")
    dtype = [(expect(name, str), field.dtype, field.shape[dimensions:]) for name, field in fields.items()]
    array = np.empty(shape, dtype)
    for name, field in fields.items():
        array[name] = field
    return array


def _build_scalar(array: object) -> np.generic:
    """Returns the only element of an array."""
    without_dimensions = expect_array(array).reshape(())
    return without_dimensions[()]


BUILDERS: dict[str, Builder] = {
    "array": _build_array,
    "objects": build_object_array,
    "structured": _build_structured_array,
    "scalar": _build_scalar,
    "matrix": lambda array: expect_array(array).view(np.matrix),
    "recarray": lambda array: expect_array(array).view(np.recarray),
    "masked": lambda data, mask: np.ma.masked_array(expect_array(data), expect_array(mask)),
    "dtype": lambda name: np.dtype(expect_match(_PLAIN_DTYPE, name)),
}
