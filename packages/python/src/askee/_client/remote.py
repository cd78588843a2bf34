"""Selects the agent's socket. For an agent on another machine, the `askee` command forwards one over ssh."""

import atexit
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import NamedTuple, TypedDict, cast

from .._agent import control_socket
from .._errors import AskeeError
from .api import Problem
from .batch_file import without_batch_file
from .command import find_command


class _Tunnel(NamedTuple):
    process: subprocess.Popen[bytes]
    socket: Path


class _TunnelReport(TypedDict, total=False):
    """The line that `askee tunnel --json` prints once it has connected or failed."""

    socket: str
    error: Problem


_lock = threading.Lock()
#: The tunnels of this process, by host.
_tunnels: dict[str, _Tunnel] = {}


def select_socket(
    host: str | None, data: os.PathLike[str] | str | None, control: os.PathLike[str] | str | None
) -> Path:
    """
    Returns the socket of the agent that the arguments select. Without any, `ASKEE_HOST` applies.

    :param host: an agent on another machine, such as "user@server". Its first use opens a tunnel
    :param data: the data folder of an agent on this machine
    :param control: the socket of an agent on this machine
    """
    selects_local_agent = data is not None or control is not None
    if selects_local_agent and host:
        raise ValueError(
            "host= cannot be combined with data= or control=. Write host='user@server/data/directory'"
        )
    if not selects_local_agent:
        host = host or os.environ.get("ASKEE_HOST")
    return _connect(host) if host else control_socket(data, control)


def _connect(host: str) -> Path:
    """Returns the local end of the tunnel to a host, and opens one if there is none or it has ended."""
    with _lock:
        is_open = host in _tunnels and _tunnels[host].process.poll() is None
        if not is_open:
            _tunnels[host] = _open_tunnel(host)
        return _tunnels[host].socket


def _open_tunnel(host: str) -> _Tunnel:
    """
    Starts a tunnel, and waits until it has connected. Raises `AskeeError` if it cannot.

    The tunnel ends with this process, because its standard input then closes.
    """
    socket = Path(tempfile.mkdtemp(prefix="askee-"), "control.sock")
    atexit.register(shutil.rmtree, socket.parent, ignore_errors=True)
    command = without_batch_file([*find_command(), "tunnel", "--json", "--", host, str(socket)])
    # The user must see ssh's messages, such as a login link or a request for a security key. A notebook shows
    # only what is written to `sys.stderr`, and not what a child process writes, so a thread copies them.
    needs_relay = sys.stderr is not None and not sys.stderr.isatty()
    process = subprocess.Popen(
        command,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE if needs_relay else None,
    )
    if needs_relay:
        _start_relay(process)
    line = process.stdout.readline() if process.stdout else b""
    report: _TunnelReport = json.loads(line) if line else {}
    if "socket" in report:
        return _Tunnel(process, socket)
    # This waits for the failed command to end, and closes its pipes.
    process.communicate()
    if "error" in report:
        raise AskeeError(report["error"]["code"], report["error"]["message"])
    raise AskeeError("askee/command", f"{command[0]} could not connect to {host}")


def _start_relay(process: subprocess.Popen[bytes]) -> None:
    """Hands the standard error of the process to a thread, which copies it to `sys.stderr`."""
    # Unbuffered, because a thread that holds a buffer's lock at exit aborts the interpreter.
    messages = cast(io.BufferedReader, process.stderr).detach()
    # Otherwise `communicate` would try to read the detached stream.
    process.stderr = None
    threading.Thread(target=_relay, args=(messages,), name="askee-tunnel", daemon=True).start()


def _relay(messages: io.RawIOBase) -> None:
    with messages:
        for line in messages:
            print(line.decode(errors="replace"), end="", file=sys.stderr, flush=True)
