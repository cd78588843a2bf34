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

    :param changed: the parameters that differ from their defaults in the researcher's version. All are
        passed on, so the constructor raises if this version lacks one
    :param defaults: the parameters that equal those defaults. They are passed on if this version accepts them
    :param stated: the names in `defaults` that the script mentions. They are passed on even if this version
        deprecates them. If it rejects one, the researcher gets a warning
    """
    task_defaults = constructor_defaults(kind)
    kept = {}
    for name, value in defaults.items():
        # Such a default is only a placeholder of the researcher's version, and has no meaning in this one.
        if _is_marker(value, "deprecated", "warn"):
            continue
        is_stated = name in stated
        is_deprecated = _is_marker(task_defaults.get(name), "deprecated")
        is_accepted = name in task_defaults and (is_stated or not is_deprecated)
        if is_accepted and _is_valid(kind, name, value):
            kept[name] = value
        elif is_stated:
            _report_dropped(kind, name, value, task_defaults)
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


def _report_dropped(kind: type, name: str, value: object, task_defaults: dict[str, object]) -> None:
    instead = f"uses {task_defaults[name]!r}" if name in task_defaults else "has no such parameter"
    problem = (
        f"{kind.__name__}({name}={value!r}) does not reach the task: the volunteers' scikit-learn {instead}"
    )
    if problem not in problems:
        problems.append(problem)
