"""
Guesses from source text whether code reads the clock, so that its results depend on when it ran.

Each answer reports whether its call has read the date (`_guest.observation`). The guess decides only if that
report cannot tell, because compiled code has read a clock in a task with SciPy. It goes by names alone,
without resolving them, so any `now()` counts.
"""

import ast

from .syntax import called_name, last_name

#: The functions that return the present time, or a value derived from it. Each does so only with at most this
#: number of arguments: `time.localtime()` reads the clock, but `time.localtime(seconds)` does not.
CLOCKS = {
    **dict.fromkeys(("time", "time_ns", "utcnow", "localtime", "gmtime", "ctime", "asctime", "uuid7"), 0),
    **dict.fromkeys(("monotonic", "monotonic_ns", "perf_counter", "perf_counter_ns", "default_timer"), 0),
    **dict.fromkeys(("now", "today", "clock_gettime", "clock_gettime_ns"), 1),
    **dict.fromkeys(("uuid1", "uuid6"), 2),
}


def reads_clock(tree: ast.AST) -> bool:
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and _imports_clock(node):
            return True
        if isinstance(node, ast.Attribute) and _names_clock(node):
            return True
        if isinstance(node, ast.Call) and _calls_clock(node):
            return True
    return False


def _imports_clock(statement: ast.ImportFrom) -> bool:
    if statement.module not in ("time", "timeit", "uuid"):
        return False
    return any(alias.name in CLOCKS for alias in statement.names)


def _names_clock(attribute: ast.Attribute) -> bool:
    """Whether an attribute is a clock that may be called elsewhere, as in `default_factory=time.time`."""
    owner = last_name(attribute.value)
    if owner == "datetime" and attribute.attr == "time":
        # This is the class for times of day.
        return False
    return owner in ("time", "datetime", "date") and attribute.attr in CLOCKS


def _calls_clock(call: ast.Call) -> bool:
    name = called_name(call)
    argument_count = len(call.args) + len(call.keywords)
    if name == "strftime":
        # Given only a format, the function of `time` formats the present time.
        return argument_count == 1 and _may_be_from_time_module(call.func)
    if name in CLOCKS and argument_count <= CLOCKS[name]:
        return True
    # Such as `np.datetime64("today")`.
    constants = [argument.value for argument in call.args if isinstance(argument, ast.Constant)]
    return "now" in constants or "today" in constants


def _may_be_from_time_module(callee: ast.expr) -> bool:
    """Whether a callee may be `time.strftime`. Only a method such as `day.strftime` is ruled out."""
    if isinstance(callee, ast.Attribute) and isinstance(callee.value, ast.Name):
        return callee.value.id == "time"
    return True
