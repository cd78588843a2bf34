"""Finds and runs the `askee` command."""

from __future__ import annotations

import contextlib
import importlib.metadata
import json
import os
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path

from .._errors import AskeeError, with_keywords


def run_askee(
    words: Sequence[str], folder: Path | None, relays: bool = False
) -> subprocess.CompletedProcess[str]:
    """
    Runs the `askee` command, and waits for it to end.

    :param relays: whether to echo all of its standard error, instead of only the "Preparing ..." notices
    """
    # The command downloads the runtime with pip. This PATH makes it use this environment's pip and settings.
    env = {
        **os.environ,
        "NO_COLOR": "1",
        "PATH": os.pathsep.join((os.path.dirname(sys.executable), os.environ.get("PATH", ""))),
    }
    # Notebooks set it, and Node then warns about NO_COLOR.
    env.pop("FORCE_COLOR", None)
    # This requests messages as JSON, for `_spell_options`. Packages up to 0.5.0 set "1", for which the
    # command selects their earlier runtime.
    env["ASKEE_PHRASES"] = "2"
    command = [*find_command(), *words]
    flags = getattr(subprocess, "CREATE_NO_WINDOW", 0)
    with contextlib.ExitStack() as cleanup:
        stdout = cleanup.enter_context(tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace"))
        process = subprocess.Popen(
            command,
            cwd=folder,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=stdout,
            stderr=subprocess.PIPE,
            creationflags=flags,
        )
        cleanup.enter_context(process)
        messages = []
        try:
            for line in process.stderr or ():
                messages.append(_spell_options(line.decode(errors="replace")))
                if relays or line.startswith(b"Preparing "):
                    sys.stderr.write(messages[-1])
        except BaseException:
            process.terminate()
            raise
        process.wait()
        stdout.seek(0)
        return subprocess.CompletedProcess(command, process.returncode, stdout.read(), "".join(messages))


def _spell_options(line: str) -> str:
    """
    Returns a line of the command's messages, with its options spelled as Python's keywords.

    With `ASKEE_PHRASES`, the command prints such a message as JSON, after a record separator (RFC 7464).
    """
    before, separator, phrase = line.rpartition("\x1e")
    if not separator:
        return line
    try:
        return f"{before}{with_keywords(json.loads(phrase))}\n"
    except (ValueError, TypeError, KeyError):
        return line


def checked_output(ended: subprocess.CompletedProcess[str]) -> str:
    """Returns the standard output of a command that has succeeded, and otherwise raises its error."""
    if ended.returncode == 0:
        return ended.stdout
    if "unknown command" in ended.stderr:
        raise AskeeError("askee/command", f"{ended.args[0]} is too old to run Python functions: update Askee")
    raise AskeeError("askee/runtime", ended.stderr.strip()[-2000:] or ended.stdout.strip()[-2000:])


def find_command() -> list[str]:
    """Finds `askee` in `ASKEE_COMMAND`, on the PATH, or beside the place that this package came from."""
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
            # The script finds Askee's own Node, which is not on the PATH.
            if os.name != "nt" and os.access(script, os.X_OK):
                return [str(script)]
            if node := shutil.which("node"):
                return [node, str(script)]
    return None


def _origins() -> Iterator[Path]:
    """Yields the project folder of this file, and then the folder whose sources or wheel pip installed."""
    # This file is src/askee/_client/command.py in the project.
    yield Path(__file__).parents[3]
    with contextlib.suppress(importlib.metadata.PackageNotFoundError, ValueError, KeyError):
        # pip records in this file where it has installed a package from (PEP 610).
        record = importlib.metadata.distribution("askee").read_text("direct_url.json")
        url = json.loads(record or "")["url"]
        path = Path(urllib.request.url2pathname(urllib.parse.urlparse(url).path))
        yield path.parent if path.suffix == ".whl" else path
