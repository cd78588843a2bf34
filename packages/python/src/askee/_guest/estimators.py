"""
Adapts estimators, settings and calls to a task whose scikit-learn is not the researcher's version.

Unpickling calls `remake_estimator`, with the arguments that `_shipping.estimators` chose. Defaults differ
between versions, so the researcher's defaults are passed explicitly wherever the task's version accepts them.
"""

from __future__ import annotations

from collections.abc import Callable

from .settings import is_equal

#: Warnings about parameters that did not reach the task. Every call issues them all.
problems: list[str] = []


def complete_config(changed: dict[str, object]) -> dict[str, object]:
    """Returns the task's configuration of scikit-learn, with the settings that the researcher has changed."""
    import sklearn

    return {**sklearn._config._global_config, **changed}


def call_compatibly(
    function: Callable[..., object], defaults: dict[str, object], /, *args: object, **kwargs: object
) -> object:
    """
    Calls a function of scikit-learn without the options that it lacks here, if they ask for nothing.

    :param defaults: the default arguments in the researcher's version
    """
    known = parameter_defaults(function)
    for name in (kwargs.keys() & defaults.keys()) - known.keys():
        if _is_empty(kwargs[name]) or is_equal(kwargs[name], defaults[name]):
            del kwargs[name]
    return function(*args, **kwargs)


def _is_empty(value: object) -> bool:
    """Whether the value is a dict with nothing but such dicts, as for metadata that nobody has requested."""
    return isinstance(value, dict) and all(map(_is_empty, value.values()))


def remake_estimator(
    kind: type, changed: dict[str, object], defaults: dict[str, object], stated: list[str]
) -> object:
    """
    Constructs an estimator with the researcher's parameters. Any others get the task's defaults.

    :param changed: the parameters that differ from their defaults in the researcher's version. All are
        passed on, so the constructor raises if the task's version lacks one
    :param defaults: the parameters that equal those defaults. Each is dropped if the task's version lacks it,
        rejects its value or deprecates it
    :param stated: the names in `defaults` that the script mentions, and so may have passed on purpose. They
        are kept even if they are deprecated, and dropping one causes a warning
    """
    task_defaults = parameter_defaults(kind)
    kept = {}
    for name, value in defaults.items():
        # A default such as `n_init="warn"` has a meaning only in the researcher's version.
        if _is_placeholder(value, "deprecated", "warn"):
            continue
        is_stated = name in stated
        is_deprecated_in_task = _is_placeholder(task_defaults.get(name), "deprecated")
        if is_deprecated_in_task and not is_stated:
            continue
        if name in task_defaults and _is_valid(kind, name, value):
            kept[name] = value
        elif is_stated:
            _report_dropped(kind, name, value, task_defaults)
    return kind(**kept, **changed)


def parameter_defaults(function: Callable[..., object]) -> dict[str, object]:
    # Every task imports this module, but few need `inspect`.
    import inspect

    return {name: parameter.default for name, parameter in inspect.signature(function).parameters.items()}


def _is_placeholder(default: object, *words: str) -> bool:
    """Whether a default is one of these words, which mark a parameter that will be removed or changed."""
    return isinstance(default, str) and default in words


def _is_valid(kind: type, name: str, value: object) -> bool:
    """Whether the task's version allows this value of a parameter."""
    # A constructor accepts any value, and only `fit` would reject it. So this uses the private check behind
    # `fit`. tests/test_estimators.py covers it, with an imitation of scikit-learn.
    from sklearn.utils._param_validation import validate_parameter_constraints

    constraints = getattr(kind, "_parameter_constraints", {})
    try:
        validate_parameter_constraints(constraints, {name: value}, kind.__name__)
    except ValueError:
        return False
    return True


def _report_dropped(kind: type, name: str, value: object, task_defaults: dict[str, object]) -> None:
    """
    Adds a warning to `problems`, which each call of the task issues.

    For example: "Model(solver='old') does not reach the task: the volunteers' scikit-learn uses 'new'".
    """
    instead = f"uses {task_defaults[name]!r}" if name in task_defaults else "has no such parameter"
    problem = (
        f"{kind.__name__}({name}={value!r}) does not reach the task: the volunteers' scikit-learn {instead}"
    )
    if problem not in problems:
        problems.append(problem)
