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
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ._client.command import run_askee
from ._errors import AskeeError, with_keywords

_LOG = logging.getLogger("askee")
#: Seconds of silence before the agent is probed, and before a first request fails if there is no `askee` command to ask.
_PROBE_AFTER, _FAIL_AFTER = 3, 55
#: How long to wait for the agent to come back, which is enough for an upgrade or a reboot.
_RESTART_SECONDS = 300
_POLL_SECONDS = 0.5
#: A request may itself be what breaks the connection or the agent.
_MAX_ATTEMPTS = 5
_SOCKET_NAME = "control.sock"
_GONE = ("client/cut", "client/unreachable")

#: The sockets of the agents that have answered this process. Only those are waited for.
_answered: set[Path] = set()
#: The sockets whose silence or absence the user was told about, until they answer again.
_reported: set[Path] = set()
#: Keeps an executor's threads from starting the command at once.
_diagnosing = threading.Lock()


class Agent:
    """Its requests wait for an agent that restarts, and are then repeated. Jobs survive a restart."""

    def __init__(self, control: Path) -> None:
        self.control = control

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        """Sends a request and returns its parsed JSON response. A body that is not bytes is sent as JSON."""
        return json.loads(self.read(method, path, body) or "null")

    def ask_once(self, method: str, path: str, body: Any = None) -> Any:
        """Like `ask`, but does not wait for a stopped agent."""
        with self._exchange(method, path, body) as response:
            return json.loads(response.read() or "null")

    def try_ask(self, method: str, path: str, body: Any = None) -> Any:
        """Like `ask_once`, for a request that may fail. It then returns None."""
        with contextlib.suppress(AskeeError):
            return self.ask_once(method, path, body)
        return None

    def read(self, method: str, path: str, body: Any = None) -> bytes:
        attempts = 1
        while True:
            try:
                with self._exchange(method, path, body) as response:
                    return response.read()
            except AskeeError as error:
                if attempts == _MAX_ATTEMPTS:
                    raise
                self._await_restart(error)
            attempts += 1

    def follow(self, path: str) -> Iterator[Any]:
        """Yields each line of a stream, parsed as JSON, until the caller stops. A restart begins the stream anew."""
        while True:
            try:
                with self._exchange("GET", path, None) as response:
                    yield from (json.loads(line) for line in response if line.endswith(b"\n"))
                raise AskeeError("client/cut", "the agent went away before all results arrived: loop again to continue")
            except AskeeError as error:
                self._await_restart(error)

    def _await_restart(self, error: AskeeError) -> None:
        """Returns once the agent is back. Raises the error if it has another cause, or if the agent stays away."""
        if error.code not in _GONE:
            raise error
        if self.control in _answered:
            self._report("The agent has stopped. The script continues if you restart it within five minutes")
            deadline = time.monotonic() + _RESTART_SECONDS
            while time.monotonic() < deadline:
                time.sleep(_POLL_SECONDS)
                if self.try_ask("GET", "/v1/status?peers=0") is not None:
                    return
            _answered.discard(self.control)
        raise self._diagnose() or error

    @contextlib.contextmanager
    def _exchange(self, method: str, path: str, body: Any) -> Iterator[http.client.HTTPResponse]:
        _assert_own(self.control)
        is_raw = isinstance(body, bytes)
        content = body if body is None or is_raw else json.dumps(body).encode()
        kind = "application/octet-stream" if is_raw else "application/json"
        connection = _UnixConnection(self.control)
        ended = threading.Event()
        try:
            # The first request fails before anything is sent if the agent is suspended or hangs.
            if self.control not in _answered and (silence := self._probe()):
                raise silence
            _start_thread(lambda: self._watch(ended))
            connection.request(method, path, content, {} if content is None else {"Content-Type": kind})
            response = connection.getresponse()
            _answered.add(self.control)
            _reported.discard(self.control)
            if response.status >= 400:
                raise _problem(response, path)
            yield response
        except (OSError, http.client.HTTPException) as error:
            raise _unreachable(self.control, error) from error
        finally:
            ended.set()
            connection.close()

    def _watch(self, ended: threading.Event) -> None:
        """Warns if the agent falls silent during a request. That has no deadline, and continues when the agent does."""
        while not ended.wait(_PROBE_AFTER):
            if self.control not in _reported and (silence := self._probe()):
                self._report(f"{silence}. Still waiting for it")

    def _report(self, text: str) -> None:
        if self.control not in _reported:
            _reported.add(self.control)
            _LOG.warning("%s", text)

    def _probe(self) -> AskeeError | None:
        """Requests a path that no version has. Returns an explanation if that request does not end."""

        def ask() -> None:
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(_UnixConnection(self.control)) as probe:
                probe.request("GET", "/alive")
                probe.getresponse().read()

        # A thread, because a pipe on Windows has no timeout.
        asking = _start_thread(ask)
        if asking is None:
            return None
        asking.join(_PROBE_AFTER)
        with _diagnosing if asking.is_alive() else contextlib.nullcontext():
            if asking.is_alive() and (problem := self._diagnose()):
                return problem
        asking.join(_FAIL_AFTER)
        text = "The agent does not answer. It may be overloaded, suspended or hung"
        return AskeeError("client/no-answer", text) if asking.is_alive() else None

    def _diagnose(self) -> AskeeError | None:
        """Asks the command why the agent does not answer. Returns None if it answers, or if there is no command."""
        words = ["status", "--json", f"--data={self.control.parent}"]
        if self.control.name != _SOCKET_NAME:
            words.append(f"--control={self.control}")
        with contextlib.suppress(AskeeError, OSError, ValueError, KeyError):
            problem = json.loads(run_askee(words, folder=None).stdout)["error"]
            # A script names its agent with keywords, and its errors have one line.
            text = re.sub(r"with --(data|control) ?", r"with \1=", problem["message"])
            return AskeeError(problem["code"], re.sub(r"\.?\n", ". ", text))
        return None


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
    return (local_path(data) if data is not None else _default_data()) / _SOCKET_NAME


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


def older_agent() -> AskeeError:
    text = "the agent is older than this package. Update Askee on its computer, then run askee stop and askee start there"
    return AskeeError("askee/older-agent", text)


def _problem(response: http.client.HTTPResponse, path: str) -> AskeeError:
    try:
        problem = json.loads(response.read())
        if problem["code"] == "control/not-found" and path.startswith("/v1/runs"):
            return older_agent()
        return AskeeError(str(problem["code"]), with_keywords(problem.get("phrase") or [str(problem["detail"])]))
    except ValueError, KeyError, TypeError:
        return AskeeError("client/answer", f"the agent answered with status {response.status}")


def _unreachable(path: Path, error: Exception) -> AskeeError:
    if isinstance(error, PermissionError):
        return AskeeError("client/unreachable", f"{path}: only the user who runs the agent may talk to it")
    if isinstance(error, (FileNotFoundError, ConnectionRefusedError)):
        return AskeeError("client/unreachable", f"no agent answers at {path}. Start it with: askee agent. For another data folder, use data=")
    return AskeeError("client/cut", f"the agent at {path} went away: {error or type(error).__name__}")
