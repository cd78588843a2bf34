"""
Keeps a call from seeing the files that earlier calls of its batch created. Runs in the sandbox.

After each call, its new files move to a folder of their own, from which the client collects them. A change
to a file that all calls share cannot be undone, so it is reported, and each call then gets a task of its own.

Changes are detected through the *audit events* that Python passes to a hook of `sys.addaudithook`.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from types import FrameType
from typing import Any

#: The arguments of an audit event. Their number and types depend on the event.
AuditArgs = Sequence[Any]

#: The folder that receives the new files: those of the call at index 7 move to `.askee-calls/7`.
CALLS_FOLDER = ".askee-calls"
#: The audit events that change files, with the positions of the arguments that are the changed paths.
CHANGES = {
    "open": (0,),
    "os.link": (1,),
    "os.mkdir": (0,),
    "os.remove": (0,),
    "os.rename": (0, 1),
    "os.rmdir": (0,),
    "os.symlink": (1,),
    "os.truncate": (0,),
    "shutil.rmtree": (0,),
    "sqlite3.connect": (0,),
}
_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT
#: How the relative path of a temporary file starts: it is outside the task's folder, in `tmp` or a cache.
_TEMPORARY_PREFIXES = (os.pardir + os.sep, "tmp/", "home/.cache/")


def changed_paths(event: str, args: AuditArgs) -> list[str]:
    """Returns the paths that the operation of an audit event may create, change or remove."""
    if event not in CHANGES:
        return []
    if event == "open":
        _path, _mode, flags = args
        if not flags & _WRITE_FLAGS:
            return []
    paths = []
    for position in CHANGES[event]:
        # The path behind a descriptor was already reported when it was opened.
        is_descriptor = isinstance(args[position], int)
        if is_descriptor:
            continue
        path = os.fsdecode(args[position])
        # `os.makedirs(exist_ok=True)` also tries to create a folder that exists, which changes nothing.
        is_existing_folder = event == "os.mkdir" and os.path.isdir(path)
        if path not in (os.devnull, "") and not is_existing_folder:
            paths.append(path)
    return paths


class FileTracker:
    """Tracks new files through audit events. Listing the runtime's folders after each call would be slow."""

    def __init__(self) -> None:
        #: The name of a file whose change by a call cannot be undone, or None while there is no such file.
        self.unrestorable_file: str | None = None
        self._task_folder = os.getcwd()
        #: The paths that imports and the initializer created. They stay for all calls.
        self._created_by_setup: set[str] = set()
        self._created_by_call: set[str] = set()
        #: The earlier state of each sent file that the call may have changed.
        self._sent: dict[str, tuple[int, ...] | None] = {}
        #: Whether `set_aside` is running, whose own operations must not be recorded.
        self._is_moving = False

    def record(self, event: str, args: AuditArgs, is_in_call: bool) -> None:
        """
        Handles an audit event. Python raises it before the operation, so a new path does not exist yet.

        :param is_in_call: whether a call is running
        """
        if self._is_moving:
            return
        for path in map(os.path.abspath, changed_paths(event, args)):
            # A module is imported once for all calls, so its import is setup even in the middle of a call.
            if is_in_call and not _is_importing():
                self._record_change_by_call(path)
            elif not os.path.lexists(path):
                self._created_by_setup.add(path)

    def _record_change_by_call(self, path: str) -> None:
        if not os.path.lexists(path):
            self._created_by_call.add(path)
            return
        if path in self._created_by_call:
            # The call is changing its own file, which `set_aside` will move anyway.
            return
        if path in self._created_by_setup:
            # For example, the call appends to a log that the initializer created.
            self.unrestorable_file = os.path.basename(path)
        else:
            # Code often opens a sent file for writing, but only reads it.
            self._sent.setdefault(path, _state_of(path))

    def set_aside(self, index: int) -> bool:
        """
        Moves what the call at `index` created to its own folder, and removes its temporary files.

        Returns whether the call left any files. If a file cannot be moved, this sets `unrestorable_file`.
        """
        for path, state in self._sent.items():
            if _state_of(path) != state:
                self.unrestorable_file = os.path.basename(path)
        self._sent = {}
        paths = sorted(filter(os.path.lexists, self._created_by_call))
        self._created_by_call = set()
        if not paths:
            return False
        self._is_moving = True
        try:
            self._move(paths, os.path.join(self._task_folder, CALLS_FOLDER, str(index)))
        except OSError as error:
            self.unrestorable_file = str(error.filename)
        self._is_moving = False
        return True

    def _move(self, paths: list[str], call_folder: str) -> None:
        # A batch may repeat a call, and then the files of its first run are discarded.
        _remove(call_folder)
        for path in paths:
            # The paths are sorted, so `out/a.csv` is gone by its turn if the new folder `out` has moved.
            if not os.path.lexists(path):
                continue
            relative_path = os.path.relpath(path, self._task_folder)
            if relative_path.startswith(_TEMPORARY_PREFIXES):
                _remove(path)
            else:
                destination = os.path.join(call_folder, relative_path)
                os.makedirs(os.path.dirname(destination), exist_ok=True)
                os.rename(path, destination)


def _state_of(path: str) -> tuple[int, ...] | None:
    """Returns a value that changes if the file is written, replaced or removed."""
    if not os.path.lexists(path):
        return None
    stat = os.lstat(path)
    return stat.st_ino, stat.st_size, stat.st_mtime_ns


def _is_importing() -> bool:
    """Whether a module is being imported."""
    # Python has no public way to ask. The first import of a module runs inside this function of `importlib`.
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_code.co_name == "_find_and_load":
            return True
        frame = frame.f_back
    return False


def _remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        import shutil

        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.remove(path)
