"""
Explains why a result in the sandbox (`remote`) differs from that of the researcher's own Python (`native`).

`likely_cause` names the cause if the two values show it. Otherwise `suggest_checks` guesses what to check.
"""

from __future__ import annotations

import datetime
import numbers
import sys
from typing import NamedTuple, cast

from .difference import Difference

_OVERFLOW = "NumPy's default integer has 32 bits in the sandbox, and overflows silently. Write dtype=np.int64"
_TIME_ZONE = "the sandbox's time zone is UTC. Name the zone"


class _Clue(NamedTuple):
    #: The clue applies to code that uses any of these names.
    names: set[str]
    cause: str


#: The first clue that applies is reported.
_CLUES = (
    _Clue(
        {"getctime", "getmtime", "st_ctime", "st_ctime_ns", "st_mtime", "st_mtime_ns"},
        "all sent files have the same modification time in a task. Pass the times as arguments",
    ),
    _Clue({"astimezone", "fromtimestamp", "localtime", "mktime", "now", "timestamp", "today"}, _TIME_ZONE),
    _Clue(
        {"errstate", "seterr"},
        "NumPy cannot detect floating-point errors in the sandbox. Test the result with np.isfinite",
    ),
    _Clue(
        {"multivariate_normal"},
        "multivariate_normal uses a decomposition that differs between builds of LAPACK. "
        "Use method='cholesky'",
    ),
    _Clue(
        {"eig", "eigh", "svd", "qr", "PCA"},
        "the signs and order of eigenvectors differ between builds of LAPACK",
    ),
    _Clue({"environ", "getenv"}, "your environment variables are not sent. Pass their values as arguments"),
    _Clue(
        {"argsort", "argpartition", "sort_values"},
        "the order of equal values differs between builds of NumPy. Use kind='stable'",
    ),
    _Clue({"perf_counter", "process_time", "monotonic"}, "the sandbox's clock is simulated"),
)


def likely_cause(difference: Difference) -> str | None:
    """Returns the cause with its remedy, if the two values show it."""
    return _OVERFLOW if _are_equal_in_32_bits(difference.remote, difference.native) else None


def suggest_checks(difference: Difference, names: frozenset[str], is_tiny: bool) -> str:
    """
    Returns what the researcher can check, for a difference whose cause is not known.

    For example: "The cause is not known. To check: the sandbox's clock is simulated".

    :param names: the names that the function's code uses
    :param is_tiny: whether both numbers are close to 0
    """
    suggestions = [_best_guess(difference, names, is_tiny)]
    if _may_be_overflow(difference, names):
        suggestions.append(_OVERFLOW)
    return f"The cause is not known. To check: {'; '.join(suggestions)}"


def _best_guess(difference: Difference, names: frozenset[str], is_tiny: bool) -> str:
    if is_tiny:
        return "a residual that should be 0 differs by rounding"
    if isinstance(difference.native, (datetime.date, datetime.time)):
        return _TIME_ZONE
    for clue in _CLUES:
        if names & clue.names:
            return clue.cause
    return "`askee runtime` lists the versions of the sandbox's packages"


def _may_be_overflow(difference: Difference, names: frozenset[str]) -> bool:
    """Whether the native number exceeds 32 bits, and NumPy may have computed it."""
    remote, native = difference.remote, difference.native
    if not (_is_number(remote) and _is_number(native) and isinstance(native, numbers.Real)):
        return False
    # A function may import these itself, so that only its native run has loaded them.
    uses_numpy = "numpy" in sys.modules or not names.isdisjoint(("numpy", "pandas", "scipy", "sklearn"))
    return uses_numpy and abs(cast(float, native)) >= 2**31


def _is_number(value: object) -> bool:
    return isinstance(value, numbers.Number) and not isinstance(value, bool)


def _are_equal_in_32_bits(remote: object, native: object) -> bool:
    if not (isinstance(remote, numbers.Integral) and isinstance(native, numbers.Integral)):
        return False
    return (int(native) - int(remote)) % 2**32 == 0
