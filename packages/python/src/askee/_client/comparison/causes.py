"""Suggests why a result in the sandbox (`remote`) differs from that of the researcher's Python (`native`)."""

import datetime
from typing import NamedTuple

from .difference import Difference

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


def suggest_checks(difference: Difference, names: frozenset[str], is_tiny: bool) -> str:
    """
    Returns what the researcher can check, for a difference whose cause is not known.

    For example: "The cause is not known. To check: the sandbox's clock is simulated".

    :param names: the names that the function's code uses
    :param is_tiny: whether both numbers are close to 0
    """
    return f"The cause is not known. To check: {_best_guess(difference, names, is_tiny)}"


def _best_guess(difference: Difference, names: frozenset[str], is_tiny: bool) -> str:
    if is_tiny:
        return "a residual that should be 0 differs by rounding"
    if isinstance(difference.native, (datetime.date, datetime.time)):
        return _TIME_ZONE
    for clue in _CLUES:
        if names & clue.names:
            return clue.cause
    return "`askee runtime` lists the versions of the sandbox's packages"
