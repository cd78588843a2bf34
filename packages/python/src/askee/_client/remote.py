"""Reaches an agent on another machine through a local socket, which the `askee` command forwards over ssh."""

from __future__ import annotations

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
from typing import cast

from .._agent import control_socket
from .._errors import AskeeError
from .command import find_command

_lock = threading.Lock()
_tunnels: dict[str, tuple[subprocess.Popen[bytes], Path]] = {}


def select_socket(
    host: str | None, data: os.PathLike[str] | str | None, control: os.PathLike[str] | str | None
) -> Path:
    """Returns the socket of the agent that the arguments select. Without any of them, `ASKEE_HOST` applies."""
    if data is None and control is None:
        host = host or os.environ.get("ASKEE_HOST")
    elif host:
        raise ValueError(
            "host= cannot be combined with data= or control=. Write host='user@server/data/directory'"
        )
    if not host:
        return control_socket(data, control)
    with _lock:
        if host not in _tunnels or _tunnels[host][0].poll() is not None:
            _tunnels[host] = _open_tunnel(host)
        return _tunnels[host][1]


def _open_tunnel(host: str) -> tuple[subprocess.Popen[bytes], Path]:
    """The tunnel ends with this process, because its standard input closes."""
    socket = Path(tempfile.mkdtemp(prefix="askee-"), "control.sock")
    atexit.register(shutil.rmtree, socket.parent, ignore_errors=True)
    command = [*find_command(), "tunnel", "--json", "--", host, str(socket)]
    # A login may show a link, or ask for a security key. A notebook displays only what is written to `sys.stderr`.
    is_direct = sys.stderr is None or sys.stderr.isatty()
    process = subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=None if is_direct else subprocess.PIPE
    )
    if not is_direct:
        # Unbuffered, because a thread that holds a buffer's lock at exit aborts the interpreter.
        messages, process.stderr = cast(io.BufferedReader, process.stderr).detach(), None
        threading.Thread(target=_relay, args=(messages,), name="askee-tunnel", daemon=True).start()
    answer = json.loads(next(iter(process.stdout or ()), b"{}"))
    if "socket" in answer:
        return process, socket
    process.communicate()
    error = answer.get(
        "error", {"code": "askee/command", "message": f"{command[0]} could not connect to {host}"}
    )
    raise AskeeError(error["code"], error["message"])


def _relay(messages: io.RawIOBase) -> None:
    with messages:
        for line in messages:
            print(line.decode(errors="replace"), end="", file=sys.stderr, flush=True)
