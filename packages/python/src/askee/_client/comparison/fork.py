"""
Makes a copy of the researcher's process, so that a native run has every setting that the script has made.

`fork_process` makes the copy when the calls are submitted. The copy at once gives up the script's signal
handlers and open files, and waits. If its calls are to be compared, `Fork.start` tells it where their batch
is, and it continues as `native_main`. Otherwise it is killed.

Only Linux gets a copy. Windows has no `fork`, and the system libraries of macOS crash after it.
"""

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
from types import FrameType, ModuleType

from ..._shipping.library_variables import is_standard
from .native_main import main

#: A thread that is in one of these packages is taken to be waiting or otherwise harmless, and permits a fork.
_WAITING_PACKAGES = {
    "askee",
    "asyncio",
    "concurrent",
    "http",
    "ipykernel",
    "IPython",
    "joblib",
    "multiprocessing",
    "queue",
    "selectors",
    "socket",
    "ssl",
    "subprocess",
    "threading",
    "tqdm",
    "zmq",
}
#: A line of /proc/self/maps for writable shared memory, except for the semaphores that tqdm and joblib map.
#: For example: `7f3c1000-7f3c2000 rw-s 00000000 08:01 1234   /data/table.npy`.
_SHARED_MEMORY = r"^\S+ rw.s [^/\n]* /(?!dev/shm/sem\.)"
#: The path of GNU OpenMP at the end of such a line, as in `/usr/lib/libgomp.so.1`.
_OPENMP_LIBRARY = r"/.*/libgomp[^/\n]*$"
#: The descriptors of stdin, stdout and stderr.
_STANDARD_STREAMS = (0, 1, 2)


class Fork:
    """A copy of this process that waits for `start`. Its other methods are those of `subprocess.Popen`."""

    def __init__(self, pid: int, pipe: int) -> None:
        self.pid = pid
        #: The descriptor through which the copy receives its request.
        self._pipe = pipe
        self._exit_code: int | None = None
        #: An executor's thread may end the copy while the comparison's thread uses it.
        self._lock = threading.RLock()

    def start(self, folder: Path, path: list[str], env: Mapping[str, str], seconds: float) -> None:
        """
        Makes the copy run a batch. Does nothing if the copy has ended.

        :param folder: the working folder, which has the batch's files
        :param path: the folders to put first on `sys.path`
        :param env: additional environment variables
        :param seconds: the time limit
        """
        with self._lock:
            if self.poll() is None:
                request = json.dumps([str(folder), path, dict(env), seconds])
                os.write(self._pipe, f"{request}\n".encode())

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
        """Returns the exit code. With `os.WNOHANG` as `flags`, returns None if the copy has not ended."""
        with self._lock:
            if self._exit_code is None:
                try:
                    pid, status = os.waitpid(self.pid, flags)
                except ChildProcessError:
                    # The script ignores SIGCHLD, or waits for all of its children.
                    pid, status = self.pid, 0
                # With `WNOHANG`, the id is 0 while the copy is still running.
                if pid != 0:
                    self._exit_code = os.waitstatus_to_exitcode(status)
                    os.close(self._pipe)
            return self._exit_code


def fork_process() -> Fork | None:
    """Makes a copy of this process. Returns None where that would be unsafe, or is not possible."""
    if sys.platform != "linux":
        return None
    with contextlib.suppress(OSError, RuntimeError):
        memory_maps = Path("/proc/self/maps").read_text(errors="surrogateescape")
        # The copy could write to shared memory, such as that of `np.memmap` or `multiprocessing.Value`.
        if re.search(_SHARED_MEMORY, memory_maps, re.MULTILINE):
            return None
        # Python and some libraries warn about every fork of a process with threads.
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            if _has_busy_thread():
                return None
            pid, pipe = _fork_with_pipe()
        is_copy = pid == 0
        if is_copy:
            # The copy must never return into the script, not even with an exception.
            try:
                _run_copy(pipe, memory_maps)
            finally:
                os._exit(1)
        return Fork(pid, pipe)
    return None


def _has_busy_thread() -> bool:
    """Whether another thread may be inside OpenBLAS or hold a library's lock. A fork could then hang."""
    # Despite its underscore, this is Python's documented way to see what other threads run.
    for thread, frame in sys._current_frames().items():
        if thread != threading.get_ident() and not _is_harmless(frame):
            return True
    return False


def _is_harmless(frame: FrameType) -> bool:
    """Whether a thread with this innermost frame is waiting, or does the work of Askee itself."""
    while _package_of(frame) not in _WAITING_PACKAGES:
        # Other code of the standard library is as harmless as the code that called it.
        if not is_standard(frame.f_code.co_filename) or frame.f_back is None:
            return False
        frame = frame.f_back
    return True


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _fork_with_pipe() -> tuple[int, int]:
    """
    Forks, and returns the child's id and the writing end of a pipe to it.

    In the child, it returns 0 and the reading end, and exempts all existing objects from garbage collection.
    """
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
        os.close(writer)
        return pid, reader
    os.close(reader)
    return pid, writer


def _run_copy(pipe: int, memory_maps: str) -> None:
    """Detaches the copy from the script, waits for `Fork.start`, and runs the batch."""
    # Its own session shields the copy from Ctrl-C, after which the researcher may go on reading results.
    os.setsid()
    _remove_signal_handlers()
    _detach_files(pipe)
    # This waits for `Fork.start`. If the script ends first, the line is empty, and parsing it raises an
    # error, upon which `fork_process` ends the copy.
    folder, path, env, seconds = json.loads(os.fdopen(pipe, "rb").readline())
    sys.path[:] = [*path, *map(os.path.abspath, sys.path)]
    os.chdir(folder)
    os.environ.update(env)
    # This makes `tempfile` read the new TMPDIR.
    tempfile.tempdir = None
    _detach_libraries(memory_maps)
    main(seed_offset=0, seconds=seconds)


def _remove_signal_handlers() -> None:
    signal.set_wakeup_fd(-1)
    for number in signal.valid_signals():
        if callable(signal.getsignal(number)):
            signal.signal(number, signal.SIG_DFL)


def _detach_files(pipe: int) -> None:
    """
    Keeps the copy from using the script's open files and sockets, except for `pipe`.

    Readable files get a position of their own and no right to write. Everything else becomes the null device.
    """
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in set(map(int, os.listdir("/proc/self/fd"))) - {pipe, null}:
        link = f"/proc/self/fd/{descriptor}"
        # The list includes the descriptor that `listdir` itself used, which is closed by now.
        if not os.path.lexists(link):
            continue
        replacement = null
        with contextlib.suppress(OSError):
            if descriptor not in _STANDARD_STREAMS and _is_readable_file(descriptor, link):
                replacement = os.open(link, os.O_RDONLY)
                position = os.lseek(descriptor, 0, os.SEEK_CUR)
                os.lseek(replacement, position, os.SEEK_SET)
        os.dup2(replacement, descriptor, inheritable=descriptor in _STANDARD_STREAMS)
        if replacement != null:
            os.close(replacement)


def _is_readable_file(descriptor: int, link: str) -> bool:
    # The link's own mode shows how the file was opened.
    return stat.S_ISREG(os.fstat(descriptor).st_mode) and bool(os.lstat(link).st_mode & stat.S_IRUSR)


def _detach_libraries(memory_maps: str) -> None:
    """Keeps libraries from using the script's debugger, output, volunteers, threads, locks and windows."""
    sys.settrace(None)
    sys.stdout = sys.stderr = open(os.devnull, "w", encoding="utf-8")  # noqa: SIM115
    _hide_askee()
    _remove_log_handlers()
    _limit_openmp(memory_maps)
    if "joblib" in sys.modules:
        _detach_joblib(sys.modules["joblib"])
    if "tqdm" in sys.modules:
        # Another thread may have held the old lock, and that thread does not exist in the copy.
        sys.modules["tqdm"].tqdm.set_lock(threading.RLock())
    _detach_matplotlib()


def _hide_askee() -> None:
    """Leaves only `askee.Model`, as in a task, so that a function cannot submit a job from here."""
    askee = sys.modules["askee"]
    for name in set(askee.__all__) - {"Model"}:
        delattr(askee, name)


def _remove_log_handlers() -> None:
    for logger in (logging.root, *logging.root.manager.loggerDict.values()):
        # Some entries are placeholders, for which no `handlers` are declared.
        vars(logger)["handlers"] = []


def _limit_openmp(memory_maps: str) -> None:
    """Makes GNU OpenMP use one thread. It would wait forever for the threads that the script has started."""
    for library in set(re.findall(_OPENMP_LIBRARY, memory_maps, re.MULTILINE)):
        import ctypes

        ctypes.CDLL(library).omp_set_num_threads(1)


def _detach_joblib(joblib: ModuleType) -> None:
    """Makes joblib run its work in this process, and forget the backend that the script chose."""
    # The public switch, JOBLIB_MULTIPROCESSING=0, is read only when joblib is imported. This is what it sets.
    joblib.parallel.mp = joblib._parallel_backends.mp = None
    # This thread-local object holds the settings of the script's `with parallel_config(...)`.
    vars(joblib.parallel._backend).clear()


def _detach_matplotlib() -> None:
    """Makes Matplotlib draw without windows, if it is loaded."""
    loaded = sys.modules
    if "matplotlib.pyplot" in loaded:
        # This private registry is emptied first, because the public way to drop the script's figures,
        # closing them, would call its window system.
        loaded["matplotlib._pylab_helpers"].Gcf.figs.clear()
        loaded["matplotlib.pyplot"].switch_backend("agg")
    elif "matplotlib" in loaded:
        loaded["matplotlib"].use("agg")
