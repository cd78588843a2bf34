"""
Encodes and decodes the values of pandas for `codec_science`.

This module is loaded together with NumPy's part. Each function therefore imports pandas itself, so that jobs
with only arrays neither need it nor wait for it.
"""

from __future__ import annotations

import datetime
import math
import re
from typing import TYPE_CHECKING

import numpy as np

from .codec_base import Builder, Node, NodeEncoder, expect
from .codec_numpy import build_object_array, encode_array, expect_array, expect_match

if TYPE_CHECKING:
    from pandas import DataFrame, Index, Series
    from pandas.api.extensions import ExtensionArray

_NULLABLE_DTYPE = re.compile(r"U?Int(?:8|16|32|64)|Float(?:32|64)|boolean|string|str")
#: Matches a frequency such as `D`, `15min` or `Q-DEC`.
_FREQUENCY = re.compile(r"\d{0,9}[A-Za-z]{1,4}(?:-[A-Z]{3})?")
#: The units of periods that pandas 2.2 renamed, by their old names.
_NEW_PERIOD_UNITS = {"A": "Y", "H": "h", "T": "min", "S": "s", "L": "ms", "U": "us", "N": "ns"}
_OLD_PERIOD_UNITS = {new: old for old, new in _NEW_PERIOD_UNITS.items()}


def encode_pandas(encoder: NodeEncoder, value: object) -> Node | None:
    """Encodes a value of pandas. Returns None if its type is not supported."""
    import pandas as pd

    if value is pd.NA:
        return ["NA"]
    if value is pd.NaT:
        return ["NaT"]
    if isinstance(value, pd.Timestamp):
        return encoder.node("timestamp", value.to_datetime64(), value.tzinfo)
    if isinstance(value, pd.Timedelta):
        return encoder.node("duration", value.to_timedelta64())
    if isinstance(value, pd.Period):
        return encoder.node("period", value.ordinal, value.freqstr)
    if isinstance(value, pd.Interval):
        return encoder.node("interval", value.left, value.right, value.closed)
    if isinstance(value, pd.DataFrame):
        return _encode_frame(encoder, value)
    if isinstance(value, pd.Series):
        return encoder.node("series", value.index, value.name, _values_of(value), value.attrs)
    if isinstance(value, pd.Index):
        return _encode_index(encoder, value)
    if isinstance(value, pd.api.extensions.ExtensionArray):
        return _encode_extension_array(encoder, value)
    return None


def _encode_frame(encoder: NodeEncoder, frame: DataFrame) -> Node:
    columns = [_values_of(column) for _, column in frame.items()]
    # The decoder accepts a RangeIndex only if it can check the range's length against a column.
    index = frame.index if columns else _with_explicit_labels(frame.index)
    return encoder.node("frame", frame.attrs, index, frame.columns, *columns)


def _encode_index(encoder: NodeEncoder, index: Index) -> Node:
    import pandas as pd

    if isinstance(index, pd.RangeIndex):
        return encoder.node("range-index", range(index.start, index.stop, index.step), index.name)
    if isinstance(index, pd.MultiIndex):
        levels = [_with_explicit_labels(level) for level in index.levels]
        codes = [np.asarray(level_codes) for level_codes in index.codes]
        return encoder.node("multi-index", levels, codes, list(index.names))
    frequency = index.freqstr if isinstance(index, (pd.DatetimeIndex, pd.TimedeltaIndex)) else None
    return encoder.node("index", _values_of(index), index.name, frequency)


def _encode_extension_array(encoder: NodeEncoder, array: ExtensionArray) -> Node:
    import pandas as pd

    if isinstance(array, pd.Categorical):
        categories = _with_explicit_labels(array.categories)
        return encoder.node("categorical", np.asarray(array.codes), categories, bool(array.ordered))
    if isinstance(array, pd.arrays.IntervalArray):
        return encoder.node("intervals", array.left, array.right, array.closed)
    if isinstance(array, pd.arrays.PeriodArray):
        return encoder.node("periods", array.asi8, array.freqstr)
    if isinstance(array, pd.arrays.DatetimeArray) and array.tz is not None:
        return encoder.node("zoned", np.asarray(array.tz_convert(None)), array.tz)
    if _NULLABLE_DTYPE.fullmatch(array.dtype.name):
        items = array.to_numpy(dtype=object, na_value=None).tolist()
        return encoder.node("nullable", array.dtype.name, items)
    return encode_array(encoder, np.asarray(array))


def _with_explicit_labels(index: Index) -> Index:
    """Expands a RangeIndex, because the decoder's `_expect_explicit_index` would reject it."""
    import pandas as pd

    if isinstance(index, pd.RangeIndex):
        return pd.Index(index.to_numpy(), name=index.name)
    return index


def _values_of(column: Series | Index) -> np.ndarray | ExtensionArray:
    """Returns a NumPy array, or pandas' own array for a type that NumPy lacks, such as `category`."""
    return column.to_numpy() if isinstance(column.dtype, np.dtype) else column.array


def _expect_column(values: object) -> np.ndarray | ExtensionArray:
    import pandas as pd

    if isinstance(values, (np.ndarray, pd.api.extensions.ExtensionArray)) and values.ndim == 1:
        return values
    raise TypeError("expected a column")


def _expect_index(index: object, length: int) -> Index:
    """Returns a decoded index if it has `length` labels, one for each row or column of the data."""
    import pandas as pd

    if not isinstance(index, pd.Index) or len(index) != length:
        raise TypeError("expected an index that fits the data")
    return index


def _expect_explicit_index(index: object) -> Index:
    """
    Returns a decoded index whose length no data limits, if the message contains each of its labels.

    A tiny message could otherwise describe `RangeIndex(10**12)`, which exhausts memory once it is expanded.
    """
    import pandas as pd

    if not isinstance(index, pd.Index):
        raise TypeError("expected an index that fits the data")
    if isinstance(index, pd.RangeIndex) and len(index) > 0:
        raise ValueError("expected an index with its labels")
    return index


def _expect_time_zone(zone: object) -> datetime.tzinfo:
    """Returns a decoded time zone. Text is rejected, because pandas would open it as a file name."""
    if not isinstance(zone, datetime.tzinfo):
        raise TypeError("expected a time zone")
    return zone


def _pandas_version() -> tuple[int, int]:
    import pandas as pd

    major, minor, *_ = pd.__version__.split(".")
    return int(major), int(minor)


def _period_frequency(name: object) -> str:
    """Translates a frequency such as `3H` for this pandas, because the sender's may be older or newer."""
    name = expect_match(_FREQUENCY, name)
    local_names = _OLD_PERIOD_UNITS if _pandas_version() < (2, 2) else _NEW_PERIOD_UNITS
    # A frequency is an optional count, a unit and an optional anchor: `3A-DEC` has the unit `A`.
    unit = re.findall("[A-Za-z]+", name)[0]
    return name.replace(unit, local_names.get(unit, unit), 1)


def _build_na() -> object:
    import pandas as pd

    return pd.NA


def _build_nat() -> object:
    import pandas as pd

    return pd.NaT


def _build_timestamp(instant: object, zone: object) -> object:
    import pandas as pd

    timestamp = pd.Timestamp(expect(instant, np.datetime64))
    if zone is None:
        return timestamp
    return timestamp.tz_localize("UTC").tz_convert(_expect_time_zone(zone))


def _build_duration(length: object) -> object:
    import pandas as pd

    return pd.Timedelta(expect(length, np.timedelta64))


def _build_period(ordinal: object, frequency: object) -> object:
    import pandas as pd

    return pd.Period(ordinal=expect(ordinal, int), freq=_period_frequency(frequency))


def _build_interval(left: object, right: object, closed: object) -> object:
    import pandas as pd

    return pd.Interval(left, right, expect(closed, str))


def _build_series(index: object, name: object, values: object, attrs: object = None) -> Series:
    import pandas as pd

    column = _expect_column(values)
    series = pd.Series(column, index=_expect_index(index, len(column)), name=name, dtype=column.dtype)
    series.attrs = expect(attrs or {}, dict)
    return series


def _build_frame(attrs: object, index: object, names: object, *columns: object) -> DataFrame:
    import pandas as pd

    if not columns:
        return pd.DataFrame(index=_expect_explicit_index(index), columns=_expect_index(names, length=0))
    # Labels may repeat, so the frame is assembled with numbered rows and columns.
    rows = pd.RangeIndex(len(_expect_column(columns[0])))
    numbered = {number: _build_series(rows, None, values) for number, values in enumerate(columns)}
    frame = pd.DataFrame(numbered)
    frame.index = _expect_index(index, len(rows))
    frame.columns = _expect_index(names, len(columns))
    frame.attrs = expect(attrs, dict)
    return frame


def _build_index(values: object, name: object, frequency: object) -> Index:
    import pandas as pd

    column = _expect_column(values)
    index = pd.Index(column, name=name, dtype=column.dtype, tupleize_cols=False)
    if frequency is not None:
        try:
            index.freq = expect_match(_FREQUENCY, frequency)
        except ValueError:
            pass  # Versions of pandas name frequencies differently, and the labels are complete without one.
    return index


def _build_range_index(labels: object, name: object) -> Index:
    import pandas as pd

    return pd.RangeIndex(expect(labels, range), name=name)


def _build_multi_index(levels: object, codes: object, names: object) -> Index:
    import pandas as pd

    return pd.MultiIndex(
        [_expect_explicit_index(level) for level in expect(levels, list)],
        [expect_array(level_codes) for level_codes in expect(codes, list)],
        names=expect(names, list),
        verify_integrity=True,
    )


def _build_categorical(codes: object, categories: object, ordered: object) -> ExtensionArray:
    import pandas as pd

    return pd.Categorical.from_codes(
        expect_array(codes), _expect_explicit_index(categories), expect(ordered, bool)
    )


def _build_intervals(left: object, right: object, closed: object) -> ExtensionArray:
    import pandas as pd

    return pd.arrays.IntervalArray.from_arrays(
        _expect_explicit_index(left), _expect_explicit_index(right), expect(closed, str)
    )


def _build_periods(ordinals: object, frequency: object) -> ExtensionArray:
    import pandas as pd

    return pd.arrays.PeriodArray(_expect_column(ordinals), dtype=pd.PeriodDtype(_period_frequency(frequency)))


def _build_zoned_times(instants: object, zone: object) -> ExtensionArray:
    import pandas as pd

    in_utc = pd.DatetimeIndex(_expect_column(instants)).tz_localize("UTC")
    return in_utc.tz_convert(_expect_time_zone(zone)).array


def _build_nullable(dtype: object, items: object) -> np.ndarray | ExtensionArray:
    import pandas as pd

    items = expect(items, list)
    # The type "str" is how pandas 3 stores text. Earlier versions store objects, with NaN for a missing text.
    if dtype == "str" and _pandas_version() < (3, 0):
        texts = [math.nan if item is None else item for item in items]
        return build_object_array((len(texts),), texts)
    scalars = [expect(item, str, int, float, bool, type(None)) for item in items]
    return pd.array(scalars, dtype=expect_match(_NULLABLE_DTYPE, dtype))


BUILDERS: dict[str, Builder] = {
    "NA": _build_na,
    "NaT": _build_nat,
    "timestamp": _build_timestamp,
    "duration": _build_duration,
    "period": _build_period,
    "interval": _build_interval,
    "series": _build_series,
    "frame": _build_frame,
    "index": _build_index,
    "range-index": _build_range_index,
    "multi-index": _build_multi_index,
    "categorical": _build_categorical,
    "intervals": _build_intervals,
    "periods": _build_periods,
    "zoned": _build_zoned_times,
    "nullable": _build_nullable,
}
