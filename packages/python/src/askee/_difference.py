"""
Finds where a volunteer's value differs from the native one by more than rounding, and names the likely cause.

The thresholds for doubles are those of packages/jobs/src/comparison/rules.ts.
"""

from __future__ import annotations

import cmath
import collections
import contextlib
import datetime
import enum
import math
import numbers
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ._codec import field_names, is_a

#: The relative tolerance and the largest rounding noise around zero, by the bytes of a float.
#: Iterative solvers magnify differences in the last digit.
_TOLERANCES = {2: (1e-2, 1e-3), 4: (1e-3, 1e-5), 8: (1e-6, 1e-12)}
#: Noise spans this factor below its largest value. A smaller number, such as a p-value or a constant in SI units, is a result.
_NOISE_RANGE = 1e6
#: Makes glibc on x64 choose math functions without fused multiply-add.
WITHOUT_FMA = {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-FMA_Usable,-FMA4_Usable,-AVX2_Usable"}
#: How many of an array's small differences are judged.
_SAMPLED_ELEMENTS = 1000
#: The durations that scikit-learn returns with its scores.
_TIMINGS = ("fit_time", "score_time")
_DECIMAL = re.compile(r"(-?(?<!\d)\d+(?:\.\d+(?:[eE][-+]?\d+)?|[eE][-+]\d+))")


class _Verdict(enum.IntEnum):
    SAME = 0
    DOUBTFUL = 1
    DIFFERENT = 2


@dataclass(frozen=True)
class Difference:
    #: The place in the value, such as `['mean'][3]`.
    path: str
    remote: Any
    native: Any
    #: Whether both values have the size of rounding noise, so that only the researcher can tell whether they matter.
    is_doubtful: bool = False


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
        if repeated is None and not _judge(again, native):
            verdict = _judge(remote, native) if theirs is None else _Verdict.DIFFERENT
            if verdict:
                yield Difference(path, remote, native, verdict is _Verdict.DOUBTFUL)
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
    shape = native.shape
    remote, native, again = (np.asarray(one).ravel() for one in (remote, native, again))
    if native.dtype.kind in "fc":
        with np.errstate(all="ignore"):
            places, is_doubtful = _differing_floats(remote, native, again)
    else:
        places, is_doubtful = np.flatnonzero((remote != native) & (again == native)), False
    for at in places[:1]:
        index = list(map(int, np.unravel_index(at, shape)))
        yield Difference(f"{path}{index or ''}", remote[at].item(), native[at].item(), is_doubtful)


def _differing_floats(remote: Any, native: Any, again: Any) -> tuple[Any, bool]:
    """Returns indexes at which flat arrays differ, and whether that is doubtful."""
    np = sys.modules["numpy"]
    relative, noise = _tolerances(native)
    scale = float(np.abs(native[np.isfinite(native)]).max(initial=1))
    is_stable = np.isclose(again, native, relative, 0, equal_nan=True)
    large, small = (np.flatnonzero(is_stable & ~np.isclose(remote, native, relative, limit, equal_nan=True)) for limit in (noise * scale, 0))
    if large.size > 0:
        return large, False
    sample = small[:: 1 + small.size // _SAMPLED_ELEMENTS]
    verdicts = {at: min(_judge_floats(remote[at], native[at], one) for one in (1, scale)) for at in sample}
    different = [at for at in sample if verdicts[at] is _Verdict.DIFFERENT]
    # Among much noise, a few elements are far smaller than the rest by chance.
    return different or [at for at in sample if verdicts[at]], 2 * len(different) < len(sample)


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


def _judge(value: Any, native: Any) -> _Verdict:
    if isinstance(native, numbers.Complex) and not isinstance(native, numbers.Rational) and isinstance(value, numbers.Complex):
        return _judge_floats(value, native)
    if isinstance(native, str) and isinstance(value, str) and value != native:
        theirs, ours = _DECIMAL.split(value), _DECIMAL.split(native)
        if theirs[::2] == ours[::2]:
            return max(_judge_floats(float(a), float(b)) for a, b in zip(theirs[1::2], ours[1::2]))
    with contextlib.suppress(TypeError):
        # Missing values are not equal to themselves.
        if value is native or value == native or (value != value and native != native):  # noqa: PLR0124
            return _Verdict.SAME
    return _Verdict.DIFFERENT


def _judge_floats(value: Any, native: Any, scale: float = 1) -> _Verdict:
    """:param scale: the size of the numbers from which the two were presumably computed"""
    relative, noise = _tolerances(native)
    a, b, noise = complex(value), complex(native), noise * scale
    if cmath.isclose(a, b, rel_tol=relative) or (cmath.isnan(a) and cmath.isnan(b)):
        return _Verdict.SAME
    if not cmath.isclose(a, b, abs_tol=noise):
        return _Verdict.DIFFERENT
    smaller, larger = sorted((abs(a), abs(b)))
    if larger > noise:
        return _Verdict.SAME if cmath.isclose(a, b, rel_tol=relative**0.5 / 10, abs_tol=noise / 100) else _Verdict.DIFFERENT
    # Cancellation leaves few significant bits, even in a sum of squares.
    has_few_bits = all((math.frexp(part)[0] * 2**16).is_integer() for part in (a.real, a.imag, b.real, b.imag))
    if has_few_bits and scale == 1 and larger > (noise / _NOISE_RANGE) ** 2:
        return _Verdict.SAME
    if larger < noise / _NOISE_RANGE or 0 < smaller < larger / _NOISE_RANGE:
        return _Verdict.DIFFERENT
    return _Verdict.SAME if larger < noise / 1000 and abs(a - b) >= larger else _Verdict.DOUBTFUL


def likely_cause(difference: Difference, names: frozenset[str]) -> str:
    """:param names: the names that the function's code uses"""
    remote, native = difference.remote, difference.native
    overflow = "NumPy's default integer has 32 bits in the sandbox, and overflows silently. Write dtype=np.int64"
    if all(isinstance(one, numbers.Integral) for one in (remote, native)) and (int(native) - int(remote)) % 2**32 == 0:
        return overflow
    if isinstance(native, (datetime.date, datetime.time)):
        return _CAUSES[0][1]
    if all(isinstance(one, float) and abs(one) < _TOLERANCES[8][1] for one in (remote, native)):
        return f"rounding, if this is a residual that should be 0; or {overflow}"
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
