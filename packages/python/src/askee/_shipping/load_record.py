"""
Establishes that the file of a module has not been edited since the module was loaded.

There are two proofs. A file that is older than this process cannot have been edited since. For a newer one,
an import hook records the content at each import or reload. Without a proof, the file may or may not differ.
"""

import contextlib
import os
import struct
import sys
import time
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType

#: The latest import of each file that is newer than this process, and the file's content at that time.
_imports: dict[str, tuple[ModuleSpec, bytes]] = {}


def is_unedited(module: ModuleType, file: Path, source: bytes) -> bool:
    """Whether the module has certainly been loaded from `source`, the present content of `file`."""
    spec: ModuleSpec | None = vars(module).get("__spec__")
    with contextlib.suppress(OSError):
        loaded_file = vars(module).get("__file__") or ""
        if not file.samefile(loaded_file):
            return False
        if _may_have_stale_bytecode(spec, file):
            return False
        imported_source = _recorded_source(spec)
        if imported_source is not None:
            return imported_source == source
        return _predates_process(file)
    # A file could not be examined, so there is no proof.
    return False


def was_rewritten(module: ModuleType) -> bool:
    """Whether the module's file has certainly been written since its import. The content may be the same."""
    # `vars` would make a lazily imported module load.
    spec: ModuleSpec | None = object.__getattribute__(module, "__dict__").get("__spec__")
    if spec is None or spec.origin is None:
        return False
    with contextlib.suppress(OSError):
        imported_source = _recorded_source(spec)
        if imported_source is not None:
            return imported_source != Path(spec.origin).read_bytes()
        # The hook would have a record if the import had come after this change. `st_ctime` proves nothing,
        # since the hard link that a job makes of a sent file changes it.
        return _HOOK_START < os.path.getmtime(spec.origin) <= time.time()
    return False


def _recorded_source(spec: ModuleSpec | None) -> bytes | None:
    """Returns the file's content at the import that created `spec`, or None if the hook has no record."""
    origin = getattr(spec, "origin", "")
    if origin not in _imports:
        return None
    recorded_spec, source = _imports[origin]
    # Each import has its own spec, so another spec means that the record is of another import of the file.
    return source if recorded_spec is spec else None


def _may_have_stale_bytecode(spec: ModuleSpec | None, file: Path) -> bool:
    """Whether the file was edited in the second in which it was compiled, which Python does not notice."""
    if spec is None or spec.cached is None or not os.path.exists(spec.cached):
        return False
    edited_at = file.stat().st_mtime
    compiled_at = os.path.getmtime(spec.cached)
    # Python compares whole seconds: bytecode written at 12.3 s may still be used after an edit at 12.8 s.
    return int(edited_at) <= compiled_at < edited_at


def _predates_process(file: Path | str) -> bool:
    status = os.stat(file)
    # A file that was moved or copied into place may keep its modification time, but not `st_ctime`.
    return max(status.st_mtime, status.st_ctime) < _PROCESS_START


def _process_start() -> float:
    """
    Returns when this process started, in seconds since 1970.

    Returns 0 if the system does not report the time. Every file then counts as newer than the process.
    """
    with contextlib.suppress(OSError, ImportError, AttributeError, ValueError, IndexError):
        if sys.platform == "win32":
            import ctypes

            # The first time is that of the creation, in units of 100 ns since 1601.
            times = [ctypes.c_uint64() for _ in range(4)]
            seconds_from_1601_to_1970 = 11_644_473_600
            this_process = ctypes.c_void_p(-1)
            if ctypes.WinDLL("kernel32").GetProcessTimes(this_process, *map(ctypes.byref, times)):
                return times[0].value / 1e7 - seconds_from_1601_to_1970
        elif sys.platform == "darwin":
            import ctypes

            # The name is CTL_KERN, KERN_PROC, KERN_PROC_PID. The answer starts with a `timeval`.
            name = (ctypes.c_int * 4)(1, 14, 1, os.getpid())
            answer = ctypes.create_string_buffer(1024)
            size = ctypes.c_size_t(len(answer))
            if ctypes.CDLL(None).sysctl(name, 4, answer, ctypes.byref(size), None, ctypes.c_size_t(0)) == 0:
                seconds, microseconds = struct.unpack_from("qi", answer.raw)
                return float(seconds + microseconds / 1e6)
        else:
            # The line is `PID (NAME) STATE ...`. Field 22, the 20th after the name, is the start time.
            fields_after_name = Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()
            # That time is in ticks since the boot, rounded down. Python needs about one more tick to start.
            start_ticks = int(fields_after_name[19]) + 1
            seconds_after_boot = start_ticks / os.sysconf("SC_CLK_TCK")
            booted_at = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
            return booted_at + seconds_after_boot
    return 0


class _RecordingFinder:
    """Finds the same modules as `PathFinder`, which it precedes, and records the new files among them."""

    @staticmethod
    def find_spec(
        name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target)
        if spec is not None and spec.origin is not None and spec.origin.endswith(".py"):
            with contextlib.suppress(OSError):
                if not _predates_process(spec.origin):
                    with open(spec.origin, "rb") as file:
                        _imports[spec.origin] = spec, file.read()
        return spec


_PROCESS_START = _process_start()
_HOOK_START = time.time()
if PathFinder in sys.meta_path:
    sys.meta_path.insert(sys.meta_path.index(PathFinder), _RecordingFinder)
