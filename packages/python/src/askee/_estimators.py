"""Decides how scikit-learn's objects are sent. Their pickles are valid only for the version that made them."""

from __future__ import annotations

import functools
import inspect
import re
import sys
import warnings
from typing import Any

from ._codec import is_a
from ._errors import AskeeError

#: The oldest Python that can install the default runtime's scikit-learn.
_MIN_PYTHON = (3, 11)


def reduce_sklearn(value: Any, there: str | None) -> Any:
    """
    Returns how to pickle an object of scikit-learn, or `NotImplemented` for the default way.

    :param there: the runtime's version
    :raises AskeeError: `askee/version` or `askee/cannot-send`, if the object would fail in a task
    """
    kind, here = type(value), sys.modules["sklearn"].__version__
    if kind.__name__ in ("KDTree", "BallTree") and sys.maxsize > 2**32:
        advice = 'Fit the model in the function, or with algorithm="brute"'
        raise AskeeError("askee/cannot-send", f"a fitted {kind.__name__} has 64-bit indexes, which a task cannot load. {advice}")
    if there is None or _release(here) == _release(there) or isinstance(value, dict):
        return NotImplemented
    versions = f"volunteers have scikit-learn {there}, and you have {here}"
    python = "" if sys.version_info >= _MIN_PYTHON else " in Python {}.{} or later".format(*_MIN_PYTHON)
    remedy = f"Install theirs{python}: pip install scikit-learn=={there}"
    if _release(here) > _release(there):
        raise AskeeError("askee/version", f"{versions}, whose objects they cannot use. Nothing was sent. {remedy}")
    warnings.warn(f"{versions}, so results may differ, and models that you fitted may fail there. {remedy}", stacklevel=1)
    is_unfitted = is_a(value, "sklearn.base", "BaseEstimator") and not any(name.endswith("_") for name in vars(value))
    return _by_parameters(value) if is_unfitted else NotImplemented


def _by_parameters(estimator: Any) -> Any:
    """Reduces an estimator as `sklearn.clone` copies it, so that a newer constructor adds its own parameters and defaults."""
    defaults = {name: one.default for name, one in inspect.signature(type(estimator)).parameters.items()}
    given = estimator.get_params(deep=False).items()
    changed = {name: one for name, one in given if type(one) is not type(defaults.get(name)) or repr(one) != repr(defaults.get(name))}
    settings = {name: one for name, one in vars(estimator).items() if name in ("_sklearn_output_config", "_metadata_request")}
    return functools.partial(estimator.__class__, **changed), (), settings or None


def _release(version: str) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", version)[:2]]
