"""Examines the call stack for `observation`, to find out whose code does something."""

from __future__ import annotations

import os
import sys

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import FrameType

#: These modules search for source code, settings or system data on their own account.
SEARCHERS = {
    "dateutil",
    "gettext",
    "importlib",
    "importlib_metadata",
    "inspect",
    "linecache",
    "matplotlib.font_manager",
    "mimetypes",
    "pkg_resources",
    "pkgutil",
    "platform",
    "tempfile",
    "zoneinfo",
}
#: These modules test for a file, or append to it, only in order to write it.
WRITERS = {"PIL", "logging", "shutil", "tarfile"}
#: The modules whose frames lie between a caller and the original function.
_OWN_MODULES = (__name__, *(f"{__package__}.{name}" for name in ("observation", "replacements", "time_zone")))
#: The endings of files of settings, such as `matplotlibrc` and `setup.cfg`.
_SETTINGS_SUFFIXES = ("rc", ".cfg", ".conf", ".ini", ".toml")
#: Many tools look for their own section in these files.
_SHARED_SETTINGS = ("pyproject.toml", "setup.cfg", "tox.ini")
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


def is_source_lookup(path: str) -> bool:
    """Whether a module seeks the source file of one of its callers, as `dotenv` does to find its folder."""
    if not path.endswith(".py"):
        return False
    is_running = any(frame.f_code.co_filename == path for frame in calling_frames())
    return is_running and _first_sent_module() is not None


def settings_owner(path: str) -> str | None:
    """Names the module that seeks its own settings, as `lab` does in `.labrc`. None means any other path."""
    name = os.path.basename(path).lower()
    if not name.startswith(".") and not name.endswith(_SETTINGS_SUFFIXES):
        return None
    module = _first_sent_module()
    if module is None:
        return None
    package = module.partition(".")[0]
    if name not in _SHARED_SETTINGS and not name.lstrip(".").startswith(package.lower()):
        return None
    # A file inside the module's own package is its data, which may have been withheld.
    folders = tuple(os.path.join(folder, "") for folder in getattr(sys.modules.get(package), "__path__", ()))
    return None if path.startswith(folders) else module


def _first_sent_module() -> str | None:
    """Names the innermost caller that is not part of the runtime. A script or a notebook gives None."""
    callers = (frame.f_globals for frame in calling_frames() if not is_library(frame))
    specification = next(callers, {}).get("__spec__")
    return None if specification is None else str(specification.name)
