"""
Makes a copy of the researcher's process, in which the comparison sees every setting that the script has made.

Only Linux gets one. Windows has no `fork`, and the system libraries of macOS crash after it.
"""

from __future__ import annotations

import contextlib
import gc
import json
import logging
import os
import re
import signal
import stat
import sys
import tempfile
import threading
import warnings
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..._shipping.library_variables import is_standard
from .native_main import main

#: The packages in which threads wait: those of the standard library, of notebooks and of progress bars.
_WAITING = {
    "askee",
    "asyncio",
    "concurrent",
    "http",
    "multiprocessing",
    "queue",
    "selectors",
    "socket",
    "ssl",
    "subprocess",
    "threading",
}
_WAITING |= {"IPython", "ipykernel", "joblib", "tqdm", "zmq"}


class Fork:
    """A copy of this process that waits for `start`. It has the methods of `subprocess.Popen` that the comparison uses."""

    def __init__(self, pid: int, request: int) -> None:
        self.pid, self._request = pid, request
        self._code: int | None = None
        #: An executor's thread may end the copy while the comparison's thread uses it.
        self._lock = threading.RLock()

    def start(self, folder: Path, path: list[str], env: Mapping[str, str], seconds: float) -> None:
        """:param path: the folders to add to `sys.path`"""
        with self._lock:
            if self.poll() is None:
                os.write(self._request, f"{json.dumps([str(folder), path, dict(env), seconds])}\n".encode())

    def poll(self) -> int | None:
        return self.wait(os.WNOHANG)

    def kill(self) -> None:
        """Ends the copy, whether it was started or not, and waits for that."""
        with self._lock:
            if self.poll() is None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(self.pid, signal.SIGKILL)
                self.wait()

    def wait(self, flags: int = 0) -> int | None:
        with self._lock:
            if self._code is None:
                try:
                    pid, status = os.waitpid(self.pid, flags)
                except ChildProcessError:
                    # The script ignores SIGCHLD, or waits for all of its children.
                    pid, status = self.pid, 0
                if pid:
                    self._code = os.waitstatus_to_exitcode(status)
                    os.close(self._request)
            return self._code


def fork_process() -> Fork | None:
    """Returns None where a copy would be unsafe, or cannot be made."""
    if sys.platform != "linux":
        return None
    with contextlib.suppress(OSError, RuntimeError):
        maps = Path("/proc/self/maps").read_text(errors="surrogateescape")
        # The copy could write to shared memory, as that of `np.memmap` or `multiprocessing.Value`. tqdm and joblib map semaphores.
        if re.search(r"^\S+ rw.s [^/\n]* /(?!dev/shm/sem\.)", maps, re.MULTILINE):
            return None
        # Python and some libraries warn about every fork of a process with threads.
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            pid, request = (None, -1) if _has_busy_thread() else _fork()
        if pid == 0:
            try:
                _serve(request, maps)
            finally:
                os._exit(1)
        return None if pid is None else Fork(pid, request)
    return None


def _has_busy_thread() -> bool:
    """A fork can hang both processes if another thread is inside OpenBLAS, or holds a library's lock."""
    return not all(
        _is_harmless(frame)
        for thread, frame in sys._current_frames().items()
        if thread != threading.get_ident()
    )


def _is_harmless(frame: Any) -> bool:
    """Whether a thread with this innermost frame is waiting, or does the work of Askee itself."""
    while (
        _package(frame) not in _WAITING and is_standard(frame.f_code.co_filename) and frame.f_back is not None
    ):
        frame = frame.f_back
    return _package(frame) in _WAITING


def _package(frame: Any) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _fork() -> tuple[int, int]:
    """Returns the child's id, which is 0 in the child, and this process's end of a pipe to the child."""
    reader, writer = os.pipe()
    try:
        pid = os.fork()
    except BaseException:
        os.close(reader)
        os.close(writer)
        raise
    if pid == 0:
        # Collecting the script's garbage could delete its temporary files.
        gc.freeze()
    os.close(reader if pid else writer)
    return pid, writer if pid else reader


def _serve(request: int, maps: str) -> None:
    # In a session of its own, the copy survives a Ctrl-C after which the loop is resumed.
    os.setsid()
    signal.set_wakeup_fd(-1)
    for number in signal.valid_signals():
        if callable(signal.getsignal(number)):
            signal.signal(number, signal.SIG_DFL)
    _detach_files(request)
    # The pipe closes if the script ends first.
    folder, path, env, seconds = json.loads(os.fdopen(request, "rb").readline())
    sys.path[:] = [*path, *map(os.path.abspath, sys.path)]
    os.chdir(folder)
    os.environ.update(env)
    tempfile.tempdir = None
    _detach_libraries(maps)
    main(0, seconds)


def _detach_files(kept: int) -> None:
    """Gives readable files a position of their own and no right to write. Everything else becomes the null device."""
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in {*map(int, os.listdir("/proc/self/fd"))} - {kept, null}:
        link, replacement = f"/proc/self/fd/{descriptor}", null
        # The descriptor of the listing is closed by now.
        if not os.path.lexists(link):
            continue
        with contextlib.suppress(OSError):
            # The link's own mode shows how the file was opened.
            if (
                stat.S_ISREG(os.fstat(descriptor).st_mode)
                and os.lstat(link).st_mode & stat.S_IRUSR
                and descriptor > 2
            ):
                replacement = os.open(link, os.O_RDONLY)
                os.lseek(replacement, os.lseek(descriptor, 0, os.SEEK_CUR), os.SEEK_SET)
        os.dup2(replacement, descriptor, inheritable=descriptor <= 2)
        if replacement != null:
            os.close(replacement)


def _detach_libraries(maps: str) -> None:
    """Keeps libraries from using the script's threads, locks, windows and volunteers."""
    sys.settrace(None)
    sys.stdout = sys.stderr = open(os.devnull, "w", encoding="utf-8")  # noqa: SIM115
    loaded: dict[str, Any] = sys.modules
    for name in set(loaded["askee"].__all__) - {"Model"}:
        delattr(loaded["askee"], name)
    for logger in (logging.root, *logging.root.manager.loggerDict.values()):
        vars(logger)["handlers"] = []
    # GNU OpenMP would wait forever for the threads that the script has started.
    for library in set(re.findall(r"/.*/libgomp[^/\n]*$", maps, re.MULTILINE)):
        import ctypes

        ctypes.CDLL(library).omp_set_num_threads(1)
    if "joblib" in loaded:
        loaded["joblib"].parallel.mp = loaded["joblib"]._parallel_backends.mp = None
        vars(loaded["joblib"].parallel._backend).clear()
    if "tqdm" in loaded:
        loaded["tqdm"].tqdm.set_lock(threading.RLock())
    if "matplotlib.pyplot" in loaded:
        # Closing the script's figures would call its window system.
        loaded["matplotlib._pylab_helpers"].Gcf.figs.clear()
        loaded["matplotlib.pyplot"].switch_backend("agg")
    elif "matplotlib" in loaded:
        loaded["matplotlib"].use("agg")
