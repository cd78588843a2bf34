"""Rebuilds an estimator that `_shipping.estimators` sent as parameters, for another scikit-learn."""

from __future__ import annotations

import inspect

from .._moved import pickled_as
from .settings import problems


@pickled_as("askee._remake")
def remake_estimator(
    kind: type, changed: dict[str, object], defaults: dict[str, object], stated: list[str]
) -> object:
    """
    Constructs an estimator with the researcher's parameters. Those that only this version has get defaults.

    :param changed: the parameters that differ from the researcher's defaults. The constructor raises if it
        lacks one
    :param defaults: the other parameters. The script may have stated them, so they are kept wherever this
        version accepts them
    :param stated: those of the defaults that the script names. They are kept even if deprecated, or else
        cause a warning
    """
    own_defaults = constructor_defaults(kind)
    kept = {}
    for name, value in defaults.items():
        if _is_marker(value, "deprecated", "warn"):
            continue
        is_stated = name in stated
        is_accepted = name in own_defaults and (is_stated or not _is_marker(own_defaults[name], "deprecated"))
        if is_accepted and _is_valid(kind, name, value):
            kept[name] = value
        elif is_stated:
            _report_dropped(kind, name, value, own_defaults)
    return kind(**kept, **changed)


def constructor_defaults(kind: type) -> dict[str, object]:
    return {name: parameter.default for name, parameter in inspect.signature(kind).parameters.items()}


def _is_marker(value: object, *markers: str) -> bool:
    """Whether a default is one of the words that mark a parameter which is about to be removed or changed."""
    return isinstance(value, str) and value in markers


def _is_valid(kind: type, name: str, value: object) -> bool:
    from sklearn.utils._param_validation import validate_parameter_constraints

    constraints = getattr(kind, "_parameter_constraints", {})
    try:
        validate_parameter_constraints(constraints, {name: value}, kind.__name__)
    except ValueError:
        return False
    return True


def _report_dropped(kind: type, name: str, value: object, own_defaults: dict[str, object]) -> None:
    instead = f"uses {own_defaults[name]!r}" if name in own_defaults else "has no such parameter"
    problem = (
        f"{kind.__name__}({name}={value!r}) does not reach the task: the volunteers' scikit-learn {instead}"
    )
    if problem not in problems:
        problems.append(problem)
