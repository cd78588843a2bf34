"""
Decides how scikit-learn's objects are sent, because their pickles are valid only for their own version.

If volunteers have another version, an unfitted estimator is sent as its parameters, for `_guest.estimators`.
"""

import functools
import re
import sys
from types import FunctionType
from typing import Any

from .._errors import AskeeError
from .._guest.codec import is_a
from .._guest.estimators import call_compatibly, complete_config, parameter_defaults, remake_estimator
from .._guest.settings import is_equal
from .._limits import warn_without_raising
from .modules import Modules
from .reduction import Computed, Reduction, reduce_to

#: An estimator of scikit-learn, which has no type annotations.
_Estimator = Any


def reduce_sklearn(value: object, modules: Modules, stated: frozenset[str]) -> Reduction | None:
    """
    Returns how to pickle an object of scikit-learn, or None for the default way.

    If volunteers have another version, it also warns, and records in `modules` what later steps must know.

    :param stated: the names of the parameters that the script may have passed
    :raises AskeeError: `askee/cannot-send`, if the object would fail in a task
    """
    # The package is loaded, because the value is an instance of one of its classes.
    own_version = sys.modules["sklearn"].__version__
    task_version = modules.version_of("scikit_learn")
    _refuse_64_bit_tree(value)
    if type(value).__name__ == "_FuncWrapper" and hasattr(value, "config"):
        return _reduce_delayed_call(value)
    if task_version is None:
        # There is no version to adapt the object to.
        return None
    if _release(own_version) == _release(task_version):
        return None
    if isinstance(value, dict):
        # A `Bunch`, such as a data set, is the same in every version.
        return None
    advice = _version_advice(own_version, task_version)
    # If a call fails with an error for which `limits` has no advice, the researcher sees this advice again.
    modules.limits.failure_advice = advice
    warn_without_raising(advice)
    # Parameters describe only an unfitted estimator. Anything else is pickled as usual, and may work.
    if not is_a(value, "sklearn.base", "BaseEstimator") or _is_fitted(value):
        return None
    return _reduce_to_parameters(value, stated)


def _reduce_delayed_call(wrapper: Any) -> Reduction:
    """
    Pickles the wrapper in which scikit-learn passes its configuration to a worker.

    Another version rejects the settings and options that it lacks, so it gets only the changed ones.
    """
    defaults = sys.modules["sklearn"]._config._global_config
    changed = {key: value for key, value in wrapper.config.items() if not is_equal(value, defaults.get(key))}
    state = {**vars(wrapper), "config": Computed(complete_config, changed)}
    if isinstance(wrapper.function, FunctionType) and str(wrapper.function.__module__).startswith("sklearn."):
        options = parameter_defaults(wrapper.function)
        state["function"] = functools.partial(call_compatibly, wrapper.function, options)
    return reduce_to(object.__new__, (type(wrapper),), state=state)


def _refuse_64_bit_tree(value: object) -> None:
    name = type(value).__name__
    if name in ("KDTree", "BallTree") and sys.maxsize > 2**32:
        raise AskeeError(
            "askee/cannot-send",
            f"a fitted {name} has 64-bit indexes, which a task cannot load. "
            'Fit the model in the function, or with algorithm="brute"',
        )


def _release(version: str) -> list[int]:
    """Returns the major and the minor number of a version."""
    numbers = re.findall(r"\d+", version)
    return [int(number) for number in numbers[:2]]


def _version_advice(own_version: str, task_version: str) -> str:
    return (
        f"volunteers have scikit-learn {task_version}, and you have {own_version}, so results may differ, "
        f"and your objects may fail there. Install theirs: pip install scikit-learn=={task_version}"
    )


def _is_fitted(estimator: object) -> bool:
    """Whether it has an attribute such as `coef_`, which is scikit-learn's sign of a fit."""
    return any(name.endswith("_") for name in vars(estimator))


def _reduce_to_parameters(estimator: _Estimator, stated: frozenset[str]) -> Reduction:
    """Pickles an estimator as a call of its constructor, and the attributes that it has gained since."""
    kind = type(estimator)
    parameters = estimator.get_params(deep=False)
    changed, defaults = _split_parameters(parameters, parameter_defaults(kind))
    # A new instance shows which attributes the constructor sets. Methods such as `set_output` add others.
    constructed = vars(kind(**parameters))
    added = {name: value for name, value in vars(estimator).items() if name not in constructed}
    # The script may have passed a default value on purpose, so a task warns if it must drop such a parameter.
    stated_defaults = sorted(stated & defaults.keys())
    return reduce_to(remake_estimator, (kind, changed, defaults, stated_defaults), state=added or None)


def _split_parameters(
    parameters: dict[str, object], own_defaults: dict[str, object]
) -> tuple[dict[str, object], dict[str, object]]:
    """Returns the parameters that differ from their defaults, and those that equal them."""
    changed = {}
    unchanged = {}
    for name, value in parameters.items():
        default = own_defaults.get(name)
        # `==` would not work for arrays and NaN.
        if type(value) is type(default) and repr(value) == repr(default):
            unchanged[name] = value
        else:
            changed[name] = value
    return changed, unchanged
