"""Turns results into neutral data for the `askee` command, which has the rules of the comparison, and words the likely cause."""

from __future__ import annotations

import collections
import contextlib
import datetime
import enum
import numbers
import struct
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ..._guest.codec import field_names, is_a
from ..._guest.model import Model
from ..runtime import compare_values

#: The durations that scikit-learn returns with its scores.
_TIMINGS = ("fit_time", "score_time")


@dataclass(frozen=True)
class Difference:
    #: The place in the value, such as `['mean'][3]`.
    path: str
    remote: Any
    native: Any


def judge(*outcomes: tuple[str, Any]) -> tuple[Any, Difference]:
    """
    Returns the command's verdict, and the place that it concerns.

    :param outcomes: how the call ended and its value, for the task, the native run and optionally a repetition
    """
    endings, values = zip(*outcomes)
    doubles = bytearray()
    unequal = list(_unequal("", (values[0], values[1], values[-1]), doubles))
    is_identical = not unequal and endings == ("value", "value")
    verdict: Any = (
        {"type": "same"}
        if is_identical
        else compare_values({"endings": endings, "parts": [one[2] for one in unequal]}, doubles)
    )
    path, found = unequal[verdict["part"]][:2] if "part" in verdict else ("", values)
    if "element" in verdict:
        path, found = _element(path, found, verdict["element"])
    return verdict, Difference(path, *found[:2])


def _unequal(
    path: str, values: Sequence[Any], doubles: bytearray
) -> Iterator[tuple[str, Sequence[Any], Any]]:
    """Yields the path, the three values and the neutral form of each part that is not identical. Floats are appended to `doubles`."""
    remote, native, again = values
    if all(
        is_a(one, "numpy", "ndarray") and one.dtype.kind in "biufc" and not hasattr(one, "mask")
        for one in values
    ):
        if not remote.shape == native.shape == again.shape:
            yield (
                f"{path}.shape",
                [one.shape for one in values],
                {"values": [one.shape == native.shape for one in values]},
            )
        elif native.dtype.kind not in "fc":
            # The first unequal integer that the repetition shares, and the first that it does not, stand for all others.
            for mask in ((remote != native) & (again == native), (remote != native) & (again != native)):
                yield from _unequal(*_element(path, values, mask.argmax()), doubles) if mask.any() else ()
        elif (remote != native).any():
            yield (
                path,
                values,
                _floats(values, doubles, any(one.dtype.kind == "c" for one in values), length=native.size),
            )
        return
    theirs, ours, repeated = parts = [_parts(one) for one in values]
    if ours is not None:
        # The results of libraries, which have attributes, gain fields from version to version.
        is_open = isinstance(native, dict) and hasattr(native, "__getattr__")
        alike = [
            one is not None and (one.keys() == ours.keys() or (is_open and one is theirs)) for one in parts
        ]
        if theirs is None or repeated is None or not all(alike):
            yield path, values, {"values": alike}
            return
        for key in filter(theirs.__contains__, ours):
            yield from _unequal(path + key, (theirs[key], ours[key], repeated[key]), doubles)
    elif theirs is None and _equals(remote, native):
        return
    elif isinstance(native, numbers.Complex) and not isinstance(native, numbers.Rational):
        yield (
            path,
            values,
            _floats([one if isinstance(one, numbers.Complex) else None for one in values], doubles, True),
        )
    elif isinstance(native, str):
        yield path, values, {"values": [isinstance(one, str) and one for one in values]}
    else:
        yield path, values, {"values": [False, True, repeated is None and _equals(again, native)]}


def _floats(values: Sequence[Any], doubles: bytearray, is_complex: bool, **array: int) -> dict[str, Any]:
    starts = {}
    for one in values:
        if one is not None and id(one) not in starts:
            starts[id(one)] = len(doubles) // 8
            doubles += (
                one.astype(complex if is_complex else float).tobytes()
                if array
                else struct.pack("dd", one.real, one.imag)
            )
    width = min(getattr(values[1].real, "itemsize", 8), 8)
    return {
        "values": [starts.get(id(one), False) for one in values],
        "width": width,
        "isComplex": is_complex,
        **array,
    }


def _element(path: str, arrays: Sequence[Any], at: int) -> tuple[str, Sequence[Any]]:
    index = list(map(int, sys.modules["numpy"].unravel_index(at, arrays[0].shape)))
    return f"{path}{index or ''}", [one.item(at) for one in arrays]


def _parts(value: Any) -> dict[str, Any] | None:
    """Returns the parts of a container by their paths, or None for a single value."""
    if isinstance(value, Model):
        # Pickles differ between platforms.
        return {}
    if isinstance(value, dict):
        return {
            f"[{key!r}]": part
            for key, part in ((_key(key), part) for key, part in value.items())
            if str(key) not in _TIMINGS
        }
    if isinstance(value, (list, tuple, collections.deque)) or is_a(value, "array", "array"):
        return {f"[{index}]": part for index, part in enumerate(value)}
    if is_a(value, "numpy", "ndarray") or is_a(value, "numpy", "void"):
        return {"": value.tolist()}
    if is_a(value, "pandas", "DataFrame"):
        return {
            ".index": value.index,
            **{f"[{_key(name)!r}]": column.to_numpy() for name, column in value.items()},
        }
    if is_a(value, "pandas", "Series"):
        return {".index": value.index, ".values": value.to_numpy()}
    if is_a(value, "pandas", "Index") or is_a(value, "pandas.api.extensions", "ExtensionArray"):
        return {"": value.to_numpy()}
    package = type(value).__module__.partition(".")[0]
    if package == "scipy":
        rows = value.tocsr().sorted_indices()
        return {f".{name}": getattr(rows, name) for name in ("shape", "indptr", "indices", "data")}
    if (
        package in ("pandas", "pathlib")
        or isinstance(value, enum.Enum)
        or not (hasattr(value, "__dict__") or field_names(type(value)))
    ):
        return None
    return {
        f".{name}": getattr(value, name)
        for name in getattr(value, "__dict__", None) or field_names(type(value))
    }


def _key(key: Any) -> Any:
    """Removes the width of an integer and the last digits of a float, which depend on the platform."""
    if isinstance(key, tuple):
        return tuple(map(_key, key))
    return (
        float(f"{key:.10g}")
        if isinstance(key, float)
        else key.item()
        if is_a(key, "numpy", "generic")
        else key
    )


def _equals(value: Any, native: Any) -> bool:
    with contextlib.suppress(TypeError):
        # Missing values are not equal to themselves.
        return bool(value is native or value == native or (value != value and native != native))  # noqa: PLR0124
    return False


def likely_cause(difference: Difference, names: frozenset[str], is_tiny: bool) -> str:
    """:param names: the names that the function's code uses"""
    remote, native = difference.remote, difference.native
    overflow = (
        "NumPy's default integer has 32 bits in the sandbox, and overflows silently. Write dtype=np.int64"
    )
    if (
        all(isinstance(one, numbers.Integral) for one in (remote, native))
        and (int(native) - int(remote)) % 2**32 == 0
    ):
        return overflow
    if isinstance(native, (datetime.date, datetime.time)):
        return _CAUSES[0][1]
    if is_tiny:
        return f"rounding, if this is a residual that should be 0; or {overflow}"
    return next(
        (cause for clues, cause in _CAUSES if names & clues),
        f"other versions of Python or its packages; or {overflow}",
    )


_CAUSES = (
    (
        {"astimezone", "fromtimestamp", "localtime", "mktime", "now", "timestamp", "today"},
        "the sandbox's time zone is UTC. Name the zone",
    ),
    (
        {"errstate", "seterr"},
        "NumPy cannot detect floating-point errors in the sandbox. Test the result with np.isfinite",
    ),
    (
        {"multivariate_normal"},
        "multivariate_normal uses a decomposition that differs between builds of LAPACK. Use method='cholesky'",
    ),
    (
        {"eig", "eigh", "svd", "qr", "PCA"},
        "the signs and order of eigenvectors differ between builds of LAPACK",
    ),
    ({"environ", "getenv"}, "your environment variables are not sent. Pass their values as arguments"),
    (
        {"argsort", "argpartition", "sort_values"},
        "the order of equal values differs between builds of NumPy. Use kind='stable'",
    ),
    ({"perf_counter", "process_time", "monotonic"}, "the sandbox's clock is simulated"),
)
