"""Finds where a volunteer's value differs from the native one by more than rounding, and names the likely cause."""

from __future__ import annotations

import cmath
import collections
import datetime
import enum
import numbers
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ._codec import field_names, is_a

#: Relative and absolute tolerances, by the bytes of a float. Iterative solvers magnify differences in the last digit.
_TOLERANCES = {2: (1e-2, 1e-3), 4: (1e-3, 1e-5), 8: (1e-6, 1e-12)}
#: The durations that scikit-learn returns with its scores.
_TIMINGS = ("fit_time", "score_time")
_DECIMAL = re.compile(r"(-?(?<!\d)\d+(?:\.\d+(?:[eE][-+]?\d+)?|[eE][-+]\d+))")


@dataclass(frozen=True)
class Difference:
    #: The place in the value, such as `['mean'][3]`.
    path: str
    remote: Any
    native: Any


def differences(remote: Any, native: Any, again: Any, path: str = "") -> Iterator[Difference]:
    """
    Yields the differences between two decoded values.

    :param again: the value of a second native run. Where it differs from `native`, the value is random and is ignored
    """
    values = remote, native, again
    if all(is_a(one, "numpy", "ndarray") and one.dtype.kind in "biufc" and not hasattr(one, "mask") for one in values):
        yield from _array_differences(remote, native, again, path)
        return
    theirs, ours, repeated = map(_parts, values)
    if ours is None:
        if repeated is None and _is_close(again, native) and (theirs is not None or not _is_close(remote, native)):
            yield Difference(path, remote, native)
    elif repeated is not None and repeated.keys() == ours.keys():
        # The results of libraries, which have attributes, gain fields from version to version.
        if theirs is None or (theirs.keys() != ours.keys() and not (isinstance(native, dict) and hasattr(native, "__getattr__"))):
            yield Difference(path, remote, native)
            return
        for key in filter(theirs.__contains__, ours):
            yield from differences(theirs[key], ours[key], repeated[key], path + key)


def _array_differences(remote: Any, native: Any, again: Any, path: str) -> Iterator[Difference]:
    np = sys.modules["numpy"]
    if not remote.shape == native.shape == again.shape:
        if native.shape == again.shape:
            yield Difference(f"{path}.shape", remote.shape, native.shape)
        return
    is_different = remote != native
    if native.dtype.kind in "fc":
        relative, absolute = _tolerances(native)
        scale = float(np.abs(np.asarray(native)[np.isfinite(native)]).max(initial=1))
        with np.errstate(all="ignore"):
            is_different = ~np.isclose(remote, native, relative, absolute * scale, equal_nan=True)
            is_different &= np.isclose(again, native, relative, absolute * scale, equal_nan=True)
    else:
        is_different &= again == native
    if is_different.any():
        at = tuple(map(int, np.unravel_index(is_different.argmax(), native.shape)))
        yield Difference(f"{path}{list(at) or ''}", remote[at].item(), native[at].item())


def _parts(value: Any) -> dict[str, Any] | None:
    """Returns the parts of a container by their paths, or None for a single value."""
    if isinstance(value, dict):
        return {f"[{key!r}]": part for key, part in ((_key(key), part) for key, part in value.items()) if str(key) not in _TIMINGS}
    if isinstance(value, (list, tuple, collections.deque)) or is_a(value, "array", "array"):
        return {f"[{index}]": part for index, part in enumerate(value)}
    if is_a(value, "numpy", "ndarray") or is_a(value, "numpy", "void"):
        return {"": value.tolist()}
    if is_a(value, "pandas", "DataFrame"):
        return {".index": value.index, **{f"[{_key(name)!r}]": column.to_numpy() for name, column in value.items()}}
    if is_a(value, "pandas", "Series"):
        return {".index": value.index, ".values": value.to_numpy()}
    if is_a(value, "pandas", "Index") or is_a(value, "pandas.api.extensions", "ExtensionArray"):
        return {"": value.to_numpy()}
    package = type(value).__module__.partition(".")[0]
    if package == "scipy":
        rows = value.tocsr().sorted_indices()
        return {f".{name}": getattr(rows, name) for name in ("shape", "indptr", "indices", "data")}
    if package in ("pandas", "pathlib") or isinstance(value, enum.Enum) or not (hasattr(value, "__dict__") or field_names(type(value))):
        return None
    return {f".{name}": getattr(value, name) for name in getattr(value, "__dict__", None) or field_names(type(value))}


def _key(key: Any) -> Any:
    """Removes the width of an integer and the last digits of a float, which depend on the platform."""
    if isinstance(key, tuple):
        return tuple(map(_key, key))
    return float(f"{key:.10g}") if isinstance(key, float) else key.item() if is_a(key, "numpy", "generic") else key


def _tolerances(value: Any) -> tuple[float, float]:
    return _TOLERANCES.get(getattr(value.real, "itemsize", 8), _TOLERANCES[8])


def _is_close(value: Any, native: Any) -> bool:
    if isinstance(native, numbers.Complex) and not isinstance(native, numbers.Rational) and isinstance(value, numbers.Complex):
        relative, absolute = _tolerances(native)
        return cmath.isclose(value, native, rel_tol=relative, abs_tol=absolute) or (cmath.isnan(value) and cmath.isnan(native))
    if isinstance(native, str) and isinstance(value, str) and value != native:
        theirs, ours = _DECIMAL.split(value), _DECIMAL.split(native)
        return theirs[::2] == ours[::2] and all(_is_close(float(a), float(b)) for a, b in zip(theirs[1::2], ours[1::2]))
    try:
        # Missing values are not equal to themselves.
        return bool(value is native or value == native or (value != value and native != native))  # noqa: PLR0124
    except TypeError:
        return False


def likely_cause(difference: Difference, names: frozenset[str]) -> str:
    """:param names: the names that the function's code uses"""
    remote, native = difference.remote, difference.native
    overflow = "NumPy's default integer has 32 bits in the sandbox, and overflows silently. Write dtype=np.int64"
    if all(isinstance(one, numbers.Integral) for one in (remote, native)) and (int(native) - int(remote)) % 2**32 == 0:
        return overflow
    if isinstance(native, (datetime.date, datetime.time)):
        return _CAUSES[0][1]
    return next((cause for clues, cause in _CAUSES if names & clues), f"other versions of Python or its packages; or {overflow}")


_CAUSES = (
    ({"astimezone", "fromtimestamp", "localtime", "mktime", "now", "timestamp", "today"}, "the sandbox's time zone is UTC. Name the zone"),
    ({"errstate", "seterr"}, "NumPy cannot detect floating-point errors in the sandbox. Test the result with np.isfinite"),
    ({"multivariate_normal"}, "multivariate_normal uses a decomposition that differs between builds of LAPACK. Use method='cholesky'"),
    ({"eig", "eigh", "svd", "qr", "PCA"}, "the signs and order of eigenvectors differ between builds of LAPACK"),
    ({"environ", "getenv"}, "your environment variables are not sent. Pass their values as arguments"),
    ({"argsort", "argpartition", "sort_values"}, "the order of equal values differs between builds of NumPy. Use kind='stable'"),
    ({"perf_counter", "process_time", "monotonic"}, "the sandbox's clock is simulated"),
)
