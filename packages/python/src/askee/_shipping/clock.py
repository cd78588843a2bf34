"""Recognizes code that reads the clock. The sandbox's clock starts at the time of submission, so such code gives other results in each run."""

from __future__ import annotations

import ast

#: The functions that return the present time, or a value derived from it, with the most arguments with which they do.
CLOCKS = {
    **dict.fromkeys(("time", "time_ns", "utcnow", "localtime", "gmtime", "ctime", "asctime", "uuid7"), 0),
    **dict.fromkeys(("monotonic", "monotonic_ns", "perf_counter", "perf_counter_ns", "default_timer"), 0),
    **dict.fromkeys(("now", "today", "clock_gettime", "clock_gettime_ns"), 1),
    **dict.fromkeys(("uuid1", "uuid6"), 2),
}


def reads_clock(tree: ast.AST) -> bool:
    return any(map(_is_clock, ast.walk(tree)))


def _is_clock(node: ast.AST) -> bool:
    if isinstance(node, ast.ImportFrom):
        return node.module in ("time", "timeit", "uuid") and any(alias.name in CLOCKS for alias in node.names)
    if isinstance(node, ast.Attribute):
        # Such as `default_factory=time.time`.
        owner = getattr(node.value, "id", getattr(node.value, "attr", ""))
        return (
            node.attr in CLOCKS
            and owner in ("time", "datetime", "date")
            and (owner, node.attr) != ("datetime", "time")
        )
    if not isinstance(node, ast.Call):
        return False
    name = getattr(node.func, "attr", getattr(node.func, "id", ""))
    count = len(node.args) + len(node.keywords)
    if name == "strftime":
        return count == 1 and getattr(getattr(node.func, "value", None), "id", "time") == "time"
    # Such as `np.datetime64("today")`.
    return count <= CLOCKS.get(name, -1) or any(
        getattr(one, "value", None) in ("now", "today") for one in node.args
    )
