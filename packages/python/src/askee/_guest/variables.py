"""Notices for `observation` which environment variables code looks for in vain."""

from __future__ import annotations

import os

from .callers import calling_frames, is_library, is_module_body

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from types import FrameType
    from typing import Any

    #: Gets a variable's name, the module that has read it, and the module that was being imported meanwhile.
    #: A script or a function that was sent by value has no module.
    Listener = Callable[[str, "str | None", "str | None"], None]

#: These modules read a variable for their caller, as in `os.getenv` and `os.path.expandvars`.
_READERS = (__name__, "os", "collections.abc", "posixpath", "ntpath")
#: The name that is reported if code lists or copies the variables, since it may then use any of them.
ALL_VARIABLES = "os.environ"


def watch_variables(listener: Listener) -> None:
    """Replaces the dictionary behind `os.environ`, through which every way to read a variable goes."""
    watched = _WatchedVariables(vars(os.environ)["_data"], listener)
    for name in ("environ", "environb"):
        if hasattr(os, name):
            vars(getattr(os, name))["_data"] = watched


class _WatchedVariables(dict):  # type: ignore[type-arg]
    def __init__(self, variables: dict[Any, Any], listener: Listener) -> None:
        super().__init__(variables)
        self._listener = listener
        #: The variables that have a default from `setdefault`, which a sent value would have overruled.
        self._defaulted: set[object] = set()

    def __getitem__(self, key: Any) -> Any:
        if key not in self or key in self._defaulted:
            self._record(key)
        return super().__getitem__(key)

    def __iter__(self) -> Iterator[Any]:
        self._record(ALL_VARIABLES)
        return super().__iter__()

    def _record(self, key: Any) -> None:
        frames = calling_frames()
        is_change = False
        for frame in frames:
            if frame.f_globals.get("__name__") not in _READERS:
                break
            if frame.f_code.co_name == "setdefault":
                self._defaulted.add(key)
            if frame.f_code.co_name in ("popitem", "expanduser"):
                return
            is_change |= frame.f_code.co_name in ("setdefault", "pop")
        if is_library(frame) or (is_change and _discards_result(frame)):
            return
        importing = next((one.f_globals["__name__"] for one in (frame, *frames) if is_module_body(one)), None)
        self._listener(os.fsdecode(key), getattr(frame.f_globals.get("__spec__"), "name", None), importing)


def _discards_result(frame: FrameType) -> bool:
    """Whether the call that the frame is making is a statement of its own."""
    from opcode import opname

    later = (opname[code] for code in frame.f_code.co_code[frame.f_lasti + 2 :: 2])
    return next(name for name in later if name != "CACHE") == "POP_TOP"
