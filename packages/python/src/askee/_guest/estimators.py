"""Runs in the volunteer's sandbox. Rebuilds an estimator of another version of scikit-learn."""

from __future__ import annotations

import inspect
from typing import Any

from .._moved import pickled_as
from .settings import problems


@pickled_as("askee._remake")
def remake_estimator(kind: Any, changed: dict[str, Any], defaults: dict[str, Any], stated: list[str]) -> Any:
    """
    Constructs an estimator with the researcher's parameters. The constructor adds those that only this version has.

    :param changed: the parameters that differ from the researcher's defaults. The constructor raises if it lacks one
    :param defaults: the other parameters. The script may have stated them, so they are kept wherever this version accepts them
    :param stated: those of the defaults that the script names. They are kept even if deprecated, or else cause a warning
    """
    own = {name: one.default for name, one in inspect.signature(kind).parameters.items()}
    kept = {}
    for name, value in defaults.items():
        if _is_marker(value, "deprecated", "warn"):
            continue
        if (
            name in own
            and (name in stated or not _is_marker(own[name], "deprecated"))
            and _is_valid(kind, name, value)
        ):
            kept[name] = value
        elif name in stated:
            instead = f"uses {own[name]!r}" if name in own else "has no such parameter"
            text = f"{kind.__name__}({name}={value!r}) does not reach the task: the volunteers' scikit-learn {instead}"
            problems.extend([] if text in problems else [text])
    return kind(**kept, **changed)


def _is_marker(value: Any, *markers: str) -> bool:
    """scikit-learn makes such a word the default of a parameter that it is about to remove or change."""
    return isinstance(value, str) and value in markers


def _is_valid(kind: Any, name: str, value: Any) -> bool:
    from sklearn.utils._param_validation import validate_parameter_constraints

    try:
        validate_parameter_constraints(
            getattr(kind, "_parameter_constraints", {}), {name: value}, kind.__name__
        )
    except ValueError:
        return False
    return True
