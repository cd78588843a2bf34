"""Decides how scikit-learn's objects are sent. Their pickles are valid only for the version that made them."""

from __future__ import annotations

import inspect
import re
import sys
from typing import Any

from .._errors import AskeeError
from .._guest import estimators as guest_estimators
from .._guest.codec import is_a
from .._limits import warn_without_raising
from .modules import Modules

#: The oldest Python that can install the default runtime's scikit-learn.
_MIN_PYTHON = (3, 11)


def reduce_sklearn(value: Any, modules: Modules, stated: frozenset[str]) -> Any:
    """
    Returns how to pickle an object of scikit-learn, or `NotImplemented` for the default way.

    :param stated: the names of the parameters that the script may have passed
    :raises AskeeError: `askee/cannot-send`, if the object would fail in a task
    """
    kind, here, there = type(value), sys.modules["sklearn"].__version__, modules.version_of("scikit_learn")
    if kind.__name__ in ("KDTree", "BallTree") and sys.maxsize > 2**32:
        advice = 'Fit the model in the function, or with algorithm="brute"'
        raise AskeeError(
            "askee/cannot-send",
            f"a fitted {kind.__name__} has 64-bit indexes, which a task cannot load. {advice}",
        )
    if there is None or _release(here) == _release(there) or isinstance(value, dict):
        return NotImplemented
    python = "" if sys.version_info >= _MIN_PYTHON else " in Python {}.{} or later".format(*_MIN_PYTHON)
    modules.limits.failure_advice = (
        f"volunteers have scikit-learn {there}, and you have {here}, so results may differ, and your objects may fail there. "
        f"Install theirs{python}: pip install scikit-learn=={there}"
    )
    warn_without_raising(modules.limits.failure_advice)
    if not is_a(value, "sklearn.base", "BaseEstimator") or any(name.endswith("_") for name in vars(value)):
        return NotImplemented
    modules.remakes_estimators = True
    return _by_parameters(value, stated)


def _by_parameters(estimator: Any, stated: frozenset[str]) -> Any:
    """Reduces an unfitted estimator as `sklearn.clone` copies it, and adds the attributes that were set later, as by `set_output`."""
    kind, given = type(estimator), estimator.get_params(deep=False)
    own = {name: one.default for name, one in inspect.signature(kind).parameters.items()}
    defaults = {
        name: one
        for name, one in given.items()
        if type(one) is type(own.get(name)) and repr(one) == repr(own.get(name))
    }
    changed = {name: one for name, one in given.items() if name not in defaults}
    constructed = vars(kind(**given))
    added = {name: one for name, one in vars(estimator).items() if name not in constructed}
    return (
        guest_estimators.remake_estimator,
        (kind, changed, defaults, sorted(stated & defaults.keys())),
        added or None,
    )


def _release(version: str) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", version)[:2]]
