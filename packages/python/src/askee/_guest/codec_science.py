"""Extends `codec` to NumPy, pandas and SciPy values. The format does not depend on library versions."""

from __future__ import annotations

import datetime
import math
import re
import sys
from collections.abc import Callable
from typing import Any

import numpy as np

from .codec import Encoder, NotData, expect

#: The types whose bytes are plain data. Objects, which are pointers, are not among them.
_PLAIN_DTYPE = re.compile(r"[<>|](?:[biufcSU][1-9]\d{0,8}|[Mm]8(?:\[\d{0,9}[a-zA-Z]{1,2}\])?)")
_NULLABLE_DTYPE = re.compile(r"U?Int(?:8|16|32|64)|Float(?:32|64)|boolean|string|str")
_FREQUENCY = re.compile(r"\d{0,9}[A-Za-z]{1,4}(?:-[A-Z]{3})?")
#: The old and new names of the units of periods that pandas 2.2 renamed.
_PERIOD_UNITS = {"A": "Y", "H": "h", "T": "min", "S": "s", "L": "ms", "U": "us", "N": "ns"}


def encode_science(encoder: Encoder, value: Any) -> list[Any] | None:
    """Encodes a NumPy, pandas or SciPy value. Returns None if its type is not supported."""
    if isinstance(value, np.generic):
        return encoder.node("scalar", np.asarray(value))
    if isinstance(value, np.ndarray):
        if "numpy.ma" in sys.modules and isinstance(value, np.ma.MaskedArray):
            return encoder.node("masked", np.asarray(value.data), np.ma.getmaskarray(value))
        if type(value) in (np.matrix, np.recarray):
            return encoder.node(type(value).__name__, np.asarray(value))
        return _encode_array(encoder, value)
    if isinstance(value, np.dtype) and _PLAIN_DTYPE.fullmatch(value.str):
        return ["dtype", value.str]
    if (sparse := sys.modules.get("scipy.sparse")) and sparse.issparse(value):
        rows = value if value.format == "csc" else value.tocsr()
        name = f"{rows.format}_{'matrix' if isinstance(value, sparse.spmatrix) else 'array'}"
        return encoder.node(
            "sparse", name, tuple(map(int, rows.shape)), rows.data, rows.indices, rows.indptr, value.format
        )
    return _encode_pandas(encoder, value) if "pandas" in sys.modules else None


def _encode_array(encoder: Encoder, array: Any) -> list[Any]:
    dtype = array.dtype
    if dtype.names is not None:
        return encoder.node(
            "structured", array.shape, {name: np.asarray(array[name]) for name in dtype.names}
        )
    if dtype.kind in "OT":
        return encoder.node("objects", array.shape, array.ravel().tolist())
    # A long double has another format on each processor.
    portable = {"g": "f8", "G": "c16"}.get(
        dtype.char, "U1" if dtype.str == "<U0" else "S1" if dtype.str == "|S0" else dtype
    )
    array = array.astype(portable, copy=False)
    if not _PLAIN_DTYPE.fullmatch(array.dtype.str):
        raise NotData(f"an array of {dtype} is not data")
    return [
        "array",
        array.dtype.str,
        encoder.encode(array.shape),
        ["bytearray", encoder.buffer(array.tobytes())],
    ]


def _encode_pandas(encoder: Encoder, value: Any) -> list[Any] | None:
    import pandas as pd

    if value is pd.NA or value is pd.NaT:
        return ["NA" if value is pd.NA else "NaT"]
    if isinstance(value, pd.Timestamp):
        return encoder.node("timestamp", value.to_datetime64(), value.tzinfo)
    if isinstance(value, pd.Timedelta):
        return encoder.node("duration", value.to_timedelta64())
    if isinstance(value, pd.Period):
        return encoder.node("period", value.ordinal, value.freqstr)
    if isinstance(value, pd.Interval):
        return encoder.node("interval", value.left, value.right, value.closed)
    if isinstance(value, pd.DataFrame):
        return encoder.node(
            "frame",
            value.attrs,
            value.index if value.shape[1] else _listed(value.index),
            value.columns,
            *(_values_of(column) for _, column in value.items()),
        )
    if isinstance(value, pd.Series):
        return encoder.node("series", value.index, value.name, _values_of(value), value.attrs)
    if isinstance(value, pd.RangeIndex):
        return encoder.node("range-index", range(value.start, value.stop, value.step), value.name)
    if isinstance(value, pd.MultiIndex):
        return encoder.node(
            "multi-index",
            [*map(_listed, value.levels)],
            [np.asarray(codes) for codes in value.codes],
            list(value.names),
        )
    if isinstance(value, pd.Index):
        frequency = value.freqstr if isinstance(value, (pd.DatetimeIndex, pd.TimedeltaIndex)) else None
        return encoder.node("index", _values_of(value), value.name, frequency)
    if isinstance(value, pd.Categorical):
        return encoder.node(
            "categorical", np.asarray(value.codes), _listed(value.categories), bool(value.ordered)
        )
    if isinstance(value, pd.arrays.IntervalArray):
        return encoder.node("intervals", value.left, value.right, value.closed)
    if isinstance(value, pd.arrays.PeriodArray):
        return encoder.node("periods", value.asi8, value.freqstr)
    if isinstance(value, pd.arrays.DatetimeArray) and value.tz is not None:
        return encoder.node("zoned", np.asarray(value.tz_convert(None)), value.tz)
    if not isinstance(value, pd.api.extensions.ExtensionArray):
        return None
    if _NULLABLE_DTYPE.fullmatch(value.dtype.name):
        return encoder.node(
            "nullable", value.dtype.name, value.to_numpy(dtype=object, na_value=None).tolist()
        )
    return _encode_array(encoder, np.asarray(value))


def _listed(index: Any) -> Any:
    """Expands a RangeIndex to explicit labels, for use where the decoder does not accept a RangeIndex."""
    return (
        _pandas().Index(index.to_numpy(), name=index.name)
        if isinstance(index, _pandas().RangeIndex)
        else index
    )


def _values_of(column: Any) -> Any:
    return column.to_numpy() if isinstance(column.dtype, np.dtype) else column.array


def _matching(pattern: re.Pattern[str], text: str) -> str:
    if not pattern.fullmatch(expect(text, str)):
        raise ValueError(f"unexpected type {text[:40]!r}")
    return text


def _shape(shape: Any, size: int) -> tuple[int, ...]:
    if (
        any(expect(length, int) < 0 for length in expect(shape, tuple))
        or len(shape) > 32
        or math.prod(shape) != size
    ):
        raise ValueError("the shape does not fit the data")
    return tuple(shape)


def _array(dtype: str, shape: Any, content: bytearray) -> Any:
    flat = np.frombuffer(expect(content, bytearray), dtype=_matching(_PLAIN_DTYPE, dtype))
    return flat.reshape(_shape(shape, flat.size))


def _objects(shape: Any, items: list[Any]) -> Any:
    flat: Any = np.empty(len(expect(items, list)), dtype=object)
    for i, item in enumerate(items):
        flat[i] = item
    return flat.reshape(_shape(shape, flat.size))


def _structured(shape: Any, fields: dict[str, Any]) -> Any:
    if not expect(fields, dict) or any(
        _plain(field).shape[: len(shape)] != shape for field in fields.values()
    ):
        raise ValueError("the shape does not fit the fields")
    array = np.empty(
        shape, [(expect(name, str), field.dtype, field.shape[len(shape) :]) for name, field in fields.items()]
    )
    for name, field in fields.items():
        array[name] = field
    return array


def _plain(array: Any) -> Any:
    return expect(array, np.ndarray)


def _sparse(name: str, shape: Any, data: Any, indices: Any, pointers: Any, layout: str = "csr") -> Any:
    from scipy import sparse

    kinds = {
        kind.__name__: kind
        for kind in (sparse.csr_array, sparse.csc_array, sparse.csr_matrix, sparse.csc_matrix)
    }
    # SciPy's compiled code trusts the indices, and its own check misses pointers that end at zero.
    if np.any(_plain(pointers)[1:] < pointers[:-1]):
        raise ValueError("the index pointers decrease")
    matrix = kinds[name]((_plain(data), _plain(indices), pointers), shape=expect(shape, tuple))
    matrix.check_format(full_check=True)
    # Converting to other formats could take far more memory than the message has.
    return (
        matrix.asformat(layout)
        if matrix.format == "csr" and expect(layout, str) in ("coo", "lil", "dok")
        else matrix
    )


def _pandas() -> Any:
    import pandas

    return pandas


def _column(values: Any) -> Any:
    if not isinstance(values, (np.ndarray, _pandas().api.extensions.ExtensionArray)) or values.ndim != 1:
        raise TypeError("expected a column")
    return values


def _labels(index: Any, length: int | None = None) -> Any:
    """
    Validates a decoded pandas index against the `length` of the data, if that is known.

    Without a `length`, a non-empty RangeIndex is rejected, because a tiny message could describe a range that
    exhausts memory.
    """
    pd = _pandas()
    if not isinstance(index, pd.Index) or (length is not None and len(index) != length):
        raise TypeError("expected an index that fits the data")
    if length is None and isinstance(index, pd.RangeIndex) and len(index) > 0:
        raise ValueError("expected an index with its labels")
    return index


def _series(index: Any, name: Any, values: Any, attrs: Any = None) -> Any:
    series = _pandas().Series(
        _column(values), index=_labels(index, len(values)), name=name, dtype=values.dtype
    )
    series.attrs = expect(attrs or {}, dict)
    return series


def _frame(attrs: Any, index: Any, names: Any, *columns: Any) -> Any:
    pd = _pandas()
    if not columns:
        return pd.DataFrame(index=_labels(index), columns=_labels(names, 0))
    rows = pd.RangeIndex(len(_column(columns[0])))
    frame = pd.DataFrame({i: _series(rows, None, values) for i, values in enumerate(columns)})
    frame.index, frame.columns = _labels(index, len(rows)), _labels(names, len(columns))
    frame.attrs = expect(attrs, dict)
    return frame


def _index(values: Any, name: Any, frequency: str | None) -> Any:
    index = _pandas().Index(_column(values), name=name, dtype=values.dtype, tupleize_cols=False)
    if frequency is not None:
        try:
            index.freq = _matching(_FREQUENCY, frequency)
        except ValueError:
            pass  # Versions of pandas name frequencies differently, and the labels are complete without one.
    return index


def _period_frequency(name: str) -> str:
    """Translates the name for this pandas, because the sender's may be older or newer."""
    is_old = tuple(map(int, _pandas().__version__.split(".")[:2])) < (2, 2)
    units = {new: old for old, new in _PERIOD_UNITS.items()} if is_old else _PERIOD_UNITS
    return re.sub("[A-Za-z]+", lambda unit: units.get(unit[0], unit[0]), _matching(_FREQUENCY, name), count=1)


def _nullable(dtype: str, items: list[Any]) -> Any:
    pd = _pandas()
    # Before pandas 3, plain text was stored as objects.
    if dtype == "str" and int(pd.__version__.partition(".")[0]) < 3:
        return _objects((len(items),), [math.nan if item is None else item for item in items])
    return pd.array(
        [expect(item, str, int, float, bool, type(None)) for item in expect(items, list)],
        dtype=_matching(_NULLABLE_DTYPE, dtype),
    )


def _time_zone(zone: Any) -> Any:
    """Validates a decoded time zone. Text is rejected, because pandas would open it as a file name."""
    if not isinstance(zone, datetime.tzinfo):
        raise TypeError("expected a time zone")
    return zone


def _timestamp(instant: Any, zone: Any) -> Any:
    stamp = _pandas().Timestamp(expect(instant, np.datetime64))
    return stamp if zone is None else stamp.tz_localize("UTC").tz_convert(_time_zone(zone))


BUILDERS: dict[str, Callable[..., Any]] = {
    "array": _array,
    "objects": _objects,
    "structured": _structured,
    "scalar": lambda array: _plain(array).reshape(())[()],
    "matrix": lambda array: _plain(array).view(np.matrix),
    "recarray": lambda array: _plain(array).view(np.recarray),
    "masked": lambda data, mask: np.ma.masked_array(_plain(data), _plain(mask)),
    "dtype": lambda name: np.dtype(_matching(_PLAIN_DTYPE, name)),
    "sparse": _sparse,
    "NA": lambda: _pandas().NA,
    "NaT": lambda: _pandas().NaT,
    "timestamp": _timestamp,
    "duration": lambda length: _pandas().Timedelta(expect(length, np.timedelta64)),
    "period": lambda ordinal, frequency: _pandas().Period(
        ordinal=expect(ordinal, int), freq=_period_frequency(frequency)
    ),
    "interval": lambda left, right, closed: _pandas().Interval(left, right, expect(closed, str)),
    "frame": _frame,
    "series": _series,
    "index": _index,
    "range-index": lambda labels, name: _pandas().RangeIndex(expect(labels, range), name=name),
    "multi-index": lambda levels, codes, names: _pandas().MultiIndex(
        [_labels(level) for level in expect(levels, list)],
        [_plain(one) for one in expect(codes, list)],
        names=expect(names, list),
        verify_integrity=True,
    ),
    "categorical": lambda codes, names, ordered: _pandas().Categorical.from_codes(
        _plain(codes), _labels(names), expect(ordered, bool)
    ),
    "intervals": lambda left, right, closed: _pandas().arrays.IntervalArray.from_arrays(
        _labels(left), _labels(right), expect(closed, str)
    ),
    "periods": lambda ordinals, frequency: _pandas().arrays.PeriodArray(
        _column(ordinals), dtype=_pandas().PeriodDtype(_period_frequency(frequency))
    ),
    "zoned": lambda instants, zone: (
        _pandas().DatetimeIndex(_column(instants)).tz_localize("UTC").tz_convert(_time_zone(zone)).array
    ),
    "nullable": _nullable,
}
