"""
Finds code that may behave differently in a task than on the researcher's computer.

Each `advise_on_` function yields sentences, which `Modules` issues as warnings. They share these parameters:

- `tree` is the code's syntax tree.
- `user` is how a sentence names the code, such as "the function".
- `limits` is the table of what the volunteers' Python does differently or lacks.
"""

import ast
import contextlib
import time
from collections.abc import Callable, Iterable, Iterator

from .._limits import Limits
from .syntax import called_name, list_calls

#: Functions that use the local time zone, unless they get more than this number of arguments.
#: `datetime.now()` does, but `datetime.now(zone)` does not.
_LOCAL_TIME = {
    "now": 0,
    "today": 0,
    "astimezone": 0,
    "fromtimestamp": 1,
    "localtime": 1,
    "mktime": 1,
    "ctime": 1,
}
#: Functions and keywords that take a seed.
_SEEDING = ("seed", "default_rng", "Random", "RandomState", "SeedSequence", "random_state")


def advise_on_time(tree: ast.AST, user: str) -> Iterator[str]:
    """Yields advice for code that depends on the local time zone, or that seeds a generator with the time."""
    calls = list_calls(tree)
    is_utc = not (time.timezone or time.daylight)
    if not is_utc and (name := _find_local_time_call(calls)):
        yield (
            f"{user} calls {name}(), but the volunteers' time zone is UTC. "
            "Name yours, as in datetime.now(ZoneInfo(...))"
        )
    if any(map(_takes_seed, calls)) and any(map(_rounds_time_to_seconds, calls)):
        yield (
            f"{user} takes a seed from the clock, which shows the same second for many items. "
            "Derive it from the item"
        )


def advise_on_pitfalls(tree: ast.AST, user: str, limits: Limits) -> Iterator[str]:
    """Yields advice for each text pattern of `limits` that the code matches, such as `pickle.dump`."""
    # Generated formulas can be nested too deeply to unparse.
    with contextlib.suppress(RecursionError):
        for line, advice in limits.pitfalls(ast.unparse(tree)):
            yield f"{user} has `{line}`. {advice}"


def advise_on_methods(
    tree: ast.AST, user: str, limits: Limits, is_available: Callable[[str], bool]
) -> Iterator[str]:
    """
    Yields advice for methods of pandas that import a package which tasks lack.

    It is no error, because other classes may have methods with these names.

    :param is_available: tells whether tasks have a package
    """
    called = set(map(_method_name, list_calls(tree)))
    # `limits.methods` has the package that each method imports.
    needed = {package for method, package in limits.methods.items() if method in called}
    for package in sorted(needed):
        if not is_available(package):
            # `limits.compiled` has advice on what to use instead of a package.
            alternative = limits.compiled.get(package, "")
            yield f"{user} needs {package}, which the volunteers' Python does not have. {alternative}"


def _find_local_time_call(calls: Iterable[ast.Call]) -> str | None:
    """Returns the name of a function that is called without a time zone."""
    for call in calls:
        name = _method_name(call)
        if name in _LOCAL_TIME and len(call.args) + len(call.keywords) <= _LOCAL_TIME[name]:
            return name
    return None


def _takes_seed(call: ast.Call) -> bool:
    return called_name(call) in _SEEDING or any(keyword.arg in _SEEDING for keyword in call.keywords)


def _rounds_time_to_seconds(call: ast.Call) -> bool:
    """Whether the call is like `int(time.time())`."""
    if called_name(call) not in ("int", "round") or len(call.args) != 1:
        return False
    (argument,) = call.args
    return isinstance(argument, ast.Call) and called_name(argument) in ("time", "timestamp")


def _method_name(call: ast.Call) -> str:
    """Returns `f` for `a.f()`, and an empty string for any other call."""
    return call.func.attr if isinstance(call.func, ast.Attribute) else ""
