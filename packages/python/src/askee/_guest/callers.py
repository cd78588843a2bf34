"""Examines the call stack for `observation`, to find out whose code does something."""

from __future__ import annotations

import os
import sys

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import FrameType

#: The modules whose frames lie between a caller and the original function.
_OWN_MODULES = (__name__, f"{__package__}.replacements", f"{__package__}.observation")
#: The endings of files of settings, such as `matplotlibrc` and `setup.cfg`.
_SETTINGS_SUFFIXES = ("rc", ".cfg", ".conf", ".ini", ".toml")
_STANDARD_LIBRARY = os.path.dirname(getattr(os, "__file__", "/usr/"))


def is_own_frame(frame: FrameType) -> bool:
    return frame.f_globals.get("__name__") in _OWN_MODULES


def calling_frames() -> Iterator[FrameType]:
    """Yields the frames of other modules, from the innermost one."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if not is_own_frame(frame):
            yield frame
        frame = frame.f_back


def is_module_body(frame: FrameType) -> bool:
    """Whether the frame runs an imported module, as opposed to a script or the text of an `exec`."""
    # importlib runs a module's code through this private function.
    caller = frame.f_back
    is_imported = caller is not None and caller.f_code.co_name == "_call_with_frames_removed"
    return is_imported and frame.f_code.co_name == "<module>"


def is_library(frame: FrameType) -> bool:
    """Whether the frame's code is part of the runtime, and not sent with the job."""
    origin = str(getattr(frame.f_globals.get("__spec__"), "origin", ""))
    return origin.startswith((_STANDARD_LIBRARY, "frozen")) or "site-packages" in origin


def settings_searcher(path: str) -> str | None:
    """Names the module that seeks a file of settings, such as `.env`. With None, any miss is reported."""
    name = os.path.basename(path)
    if not name.startswith(".") and not name.endswith(_SETTINGS_SUFFIXES):
        return None
    callers = (frame.f_globals for frame in calling_frames() if not is_library(frame))
    # A script or a notebook has no specification.
    specification = next(callers, {}).get("__spec__")
    if specification is None:
        return None
    # A file inside the module's own package is its data, which may have been withheld.
    package = sys.modules.get(specification.name.partition(".")[0])
    folders = tuple(os.path.join(folder, "") for folder in getattr(package, "__path__", ()))
    return None if path.startswith(folders) else str(specification.name)
