"""
Finds and runs the `askee` command, a Node.js program that is installed separately from this package.

The client leaves some of its work to that command, such as providing the runtime and the local sandbox.
"""

import contextlib
import importlib.metadata
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO, Any

from .._errors import AskeeError, with_keywords
from .batch_file import without_batch_file


def run_askee(
    words: Sequence[str], folder: Path | None, relays: bool = False
) -> subprocess.CompletedProcess[str]:
    """
    Runs the `askee` command, and waits for it to end. `checked_output` turns a failure into an exception.

    :param words: its arguments
    :param folder: its working folder, or None for the current one
    :param relays: whether to echo all of its standard error, instead of only the "Preparing ..." notices
    :raises AskeeError: if there is no such command
    """
    # Standard output goes to a file, because a pipe could fill up while only standard error is being read.
    with tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as stdout:
        with start_askee(words, folder, subprocess.DEVNULL, stdout, subprocess.PIPE) as process:
            messages = _read_and_echo_messages(process, echoes_all=relays)
            process.wait()
        stdout.seek(0)
        if process.returncode != 0:
            check_version(messages)
        return subprocess.CompletedProcess(process.args, process.returncode, stdout.read(), messages)


def start_askee(
    words: Sequence[str], folder: Path | None, stdin: int, stdout: int | IO[Any], stderr: int | IO[Any]
) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        without_batch_file([*find_command(), *words]),
        cwd=folder,
        env=_environment(),
        stdin=stdin,
        stdout=stdout,
        stderr=stderr,
        creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
    )


def _environment() -> dict[str, str]:
    env = {
        **os.environ,
        "NO_COLOR": "1",
        # The command downloads the runtime with pip. This makes it use this environment's pip and settings.
        "PATH": os.pathsep.join((os.path.dirname(sys.executable), os.environ.get("PATH", ""))),
        # Requests messages in the form that `_spell_options` reads.
        "ASKEE_PHRASES": "2",
    }
    # Notebooks set it, and Node then warns about NO_COLOR.
    env.pop("FORCE_COLOR", None)
    return env


def _read_and_echo_messages(process: subprocess.Popen[bytes], echoes_all: bool) -> str:
    """Returns the command's whole standard error. An exception, such as Ctrl-C, terminates the command."""
    messages = []
    try:
        for line in process.stderr or ():
            message = _spell_options(line.decode(errors="replace"))
            messages.append(message)
            if echoes_all or line.startswith(b"Preparing "):
                sys.stderr.write(message)
    except BaseException:
        process.terminate()
        raise
    return "".join(messages)


def _spell_options(line: str) -> str:
    """
    Returns a line of the command's messages, with its options spelled as Python's keywords.

    The command prints a message that names options as JSON, after a record separator (RFC 7464). For example,
    `["Set ", {"option": "memory-mb", "value": "512"}]` becomes "Set memory_mb=512". Other lines are kept.
    """
    before, separator, phrase = line.rpartition("\x1e")
    if not separator:
        return line
    try:
        return f"{before}{with_keywords(json.loads(phrase))}\n"
    except ValueError, TypeError, KeyError:
        return line


def check_version(messages: str) -> None:
    """Raises `AskeeError` if a failed command's messages show that it did not know its arguments."""
    if re.search("^error: unknown (command|option) ", messages, re.MULTILINE):
        raise AskeeError("askee/command", "the askee command is older than this Python package: update Askee")


def checked_output(ended: subprocess.CompletedProcess[str]) -> str:
    """Returns the standard output of a command that has succeeded, and otherwise raises its error."""
    if ended.returncode == 0:
        return ended.stdout
    raise AskeeError("askee/runtime", ended.stderr.strip()[-2000:] or ended.stdout.strip()[-2000:])


def find_command() -> list[str]:
    """
    Returns the start of a command line that runs `askee`, or raises `AskeeError`.

    It looks in `ASKEE_COMMAND` if that is set, and else on the PATH and where this package came from.
    """
    named = os.environ.get("ASKEE_COMMAND")
    if found := shutil.which(named or "askee"):
        return [os.path.abspath(found)]
    if not named and (command := _find_beside_package()):
        return command
    raise AskeeError(
        "askee/command",
        f"there is no command {named or 'askee'}, which Python functions need. "
        "Install Askee, or set ASKEE_COMMAND to its path",
    )


def _find_beside_package() -> list[str] | None:
    """Finds the command in the checkout or installation of Askee that this package came from."""
    for origin in _origins():
        # A checkout and an installed Askee both have `apps` beside `packages`.
        script = origin.parent.parent / "apps" / "cli" / "bin" / "askee.js"
        if origin.match("packages/python") and script.is_file():
            # Run directly, the script finds Askee's own Node, which is not on the PATH.
            if os.name != "nt" and os.access(script, os.X_OK):
                return [str(script)]
            if node := shutil.which("node"):
                return [node, str(script)]
    return None


def _origins() -> Iterator[Path]:
    """Yields the folders that may be Askee's `packages/python`, from which this package came."""
    # If it is imported from there, this file is packages/python/src/askee/_client/command.py.
    yield Path(__file__).parents[3]
    with contextlib.suppress(importlib.metadata.PackageNotFoundError, ValueError, KeyError):
        # pip records in this file where it has installed a package from (PEP 610).
        record = importlib.metadata.distribution("askee").read_text("direct_url.json")
        url = json.loads(record or "")["url"]
        path = Path(urllib.request.url2pathname(urllib.parse.urlparse(url).path))
        yield path.parent if path.suffix == ".whl" else path
