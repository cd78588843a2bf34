"""A client for the agent's control API: HTTP over a unix socket that only the agent's user can open, or a pipe on Windows."""

import contextlib
import hashlib
import http.client
import io
import json
import logging
import ntpath
import os
import re
import socket
import stat
import sys
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ._client.process import explain_absence, explain_move, explain_silence, find_agent
from ._errors import AskeeError, with_keywords

_LOG = logging.getLogger("askee")
#: Seconds of silence before the agent is probed, before the user is warned, and before a client's first request fails.
_PROBE_AFTER, _WARN_AFTER, _FAIL_AFTER = 3, 15, 55


class Agent:
    def __init__(self, control: Path) -> None:
        self.control = control
        self._has_answered = False
        self._is_reported = False

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        """Sends a request and returns its parsed JSON response. A body that is not bytes is sent as JSON."""
        answer = self.read(method, path, body)
        return json.loads(answer) if answer else None

    def read(self, method: str, path: str, body: Any = None) -> bytes:
        with self._exchange(method, path, body) as response:
            return response.read()

    def lines(self, path: str) -> Iterator[Any]:
        """Sends a GET request, and yields each line of the response, parsed as JSON, as it arrives."""
        with self._exchange("GET", path, None) as response:
            for line in response:
                yield json.loads(line)

    @contextlib.contextmanager
    def _exchange(self, method: str, path: str, body: Any) -> Iterator[http.client.HTTPResponse]:
        _assert_own(self.control)
        is_raw = isinstance(body, bytes)
        content = body if body is None or is_raw else json.dumps(body).encode()
        kind = "application/octet-stream" if is_raw else "application/json"
        connection = _UnixConnection(self.control)
        ended = threading.Event()
        try:
            if not self._has_answered:
                self._await_first_answer()
            _start_thread(lambda: self._watch(ended))
            connection.request(method, path, content, {} if content is None else {"Content-Type": kind})
            response = connection.getresponse()
            if response.status >= 400:
                problem = _problem(response)
                # An outdated agent lacks routes and fields.
                if problem.code in ("control/not-found", "codec/schema") and not path.startswith("/v1/status"):
                    assert_supported(self.ask("GET", "/v1/status?peers=0"))
                raise problem
            yield response
        except (OSError, http.client.HTTPException) as error:
            raise _unreachable(self.control, error) from error
        finally:
            ended.set()
            connection.close()

    def _await_first_answer(self) -> None:
        """Fails before anything is sent if the agent is suspended or hangs."""
        move = explain_move(self.control.parent)
        if move is not None:
            _LOG.warning("%s", move)
        for silence, agent in self._probe():
            if agent.get("state") == "suspended" or silence >= _FAIL_AFTER:
                raise AskeeError("client/no-answer", explain_silence(agent))
            self._report(silence, agent)
        self._has_answered = True
        self._is_reported = False

    def _watch(self, ended: threading.Event) -> None:
        """Warns if the agent falls silent during a request. That has no deadline, and continues when the agent does."""
        while not ended.wait(_PROBE_AFTER):
            for silence, agent in self._probe():
                if ended.is_set():
                    return
                self._report(silence, agent)
            self._is_reported = False

    def _report(self, silence: int, agent: dict[str, Any]) -> None:
        if not self._is_reported and (agent.get("state") == "suspended" or silence >= _WARN_AFTER):
            self._is_reported = True
            _LOG.warning("%s. Still waiting for it", explain_silence(agent))

    def _probe(self) -> Iterator[tuple[int, dict[str, Any]]]:
        """Requests a path that no version has. Until that ends, yields the seconds of silence and the agent's process."""

        def ask() -> None:
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(_UnixConnection(self.control)) as probe:
                probe.request("GET", "/alive")
                probe.getresponse().read()

        # A thread, because a pipe on Windows has no timeout.
        asking = _start_thread(ask)
        silence = 0
        while asking is not None and asking.is_alive():
            if silence >= _PROBE_AFTER:
                yield silence, find_agent(self.control.parent)
            asking.join(1)
            silence += 1


def _start_thread(target: Callable[[], None]) -> threading.Thread | None:
    """Returns None while the interpreter exits, when requests must still work."""
    thread = threading.Thread(target=target, name="askee-watchdog", daemon=True)
    try:
        thread.start()
    except RuntimeError:
        return None
    return thread


class _UnixConnection(http.client.HTTPConnection):
    def __init__(self, path: Path) -> None:
        super().__init__("askee")
        self._path = path

    def connect(self) -> None:
        if sys.platform == "win32":
            self.sock = _Pipe(pipe_name(str(self._path)))
            return
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.connect(str(self._path))


class _Pipe:
    """A named pipe, with the methods of a socket that `http.client` uses."""

    def __init__(self, name: str) -> None:
        for attempts_left in reversed(range(100)):
            try:
                self._file = io.FileIO(name, "r+")
                return
            except OSError as error:
                # A pipe that is busy with another client gives no specific error.
                if isinstance(error, (FileNotFoundError, PermissionError)) or attempts_left == 0:
                    raise
                time.sleep(0.05)

    def sendall(self, content: bytes) -> None:
        rest = memoryview(content)
        while rest:
            rest = rest[self._file.write(rest) :]

    def makefile(self, mode: str) -> io.BufferedIOBase:
        """Returns a reader with its own file descriptor, because the response may outlive the connection."""
        return io.BufferedReader(io.FileIO(os.dup(self._file.fileno()), "r"))

    def close(self) -> None:
        self._file.close()


def pipe_name(path: str) -> str:
    """Returns the Windows pipe that replaces the control socket at `path`, as in packages/client/src/control-address.ts."""
    if re.match(r"[\\/]{2}[.?][\\/]pipe[\\/]", path, re.IGNORECASE):
        return path
    return rf"\\.\pipe\askee-{hashlib.sha256(ntpath.abspath(path).lower().encode()).hexdigest()[:32]}"


def control_socket(data: os.PathLike[str] | str | None, control: os.PathLike[str] | str | None) -> Path:
    """Returns the path of the agent's socket. The arguments mean the same as `askee`'s --data and --control."""
    if control is not None:
        return local_path(control)
    return (local_path(data) if data is not None else _default_data()) / "control.sock"


def local_path(path: os.PathLike[str] | str) -> Path:
    """Expands `~`, unless a file has that very name."""
    return Path(path if os.path.lexists(path) else os.path.expanduser(path))


def _default_data() -> Path:
    if sys.platform == "win32":
        return Path(os.environ.get("LOCALAPPDATA") or Path.home() / "AppData" / "Local", "askee", "Data")
    if sys.platform == "darwin":
        return Path.home() / "Library" / "Application Support" / "askee"
    return Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local" / "share", "askee")


def _assert_own(path: Path) -> None:
    """Rejects a socket that belongs to another user, who would otherwise see the submitted work."""
    if sys.platform == "win32" or os.geteuid() == 0:
        return
    try:
        entry = path.lstat()
    except OSError as error:
        raise _unreachable(path, error) from error
    if stat.S_ISLNK(entry.st_mode) or entry.st_uid not in (0, os.geteuid()):
        raise AskeeError("client/foreign-socket", f"{path} is a link or belongs to another user: nothing was sent")


def assert_supported(status: Mapping[str, object]) -> None:
    """Raises `askee/older-agent` if the agent that returned this status is older than 0.7.0."""
    version = str(status.get("version"))
    if re.fullmatch(r"0\.[0-6]\.\d{1,4}", version):
        raise AskeeError(
            "askee/older-agent",
            f"the agent runs Askee {version}, but 0.7.0 or later is needed. "
            "Update Askee on its computer, then run askee stop and askee start there",
        )


def _problem(response: http.client.HTTPResponse) -> AskeeError:
    try:
        problem = json.loads(response.read())
        return AskeeError(str(problem["code"]), with_keywords(problem.get("phrase") or [str(problem["detail"])]))
    except (ValueError, KeyError, TypeError):
        return AskeeError("client/answer", f"the agent answered with status {response.status}")


def _unreachable(path: Path, error: Exception) -> AskeeError:
    if isinstance(error, PermissionError):
        return AskeeError("client/unreachable", f"{path}: only the user who runs the agent may talk to it")
    if isinstance(error, (FileNotFoundError, ConnectionRefusedError)):
        return AskeeError("client/unreachable", f"no agent answers at {path}. {explain_absence(path.parent)}")
    return AskeeError("client/cut", f"the agent at {path} went away: {error or type(error).__name__}")
