from __future__ import annotations

import base64
import hashlib
import os
import warnings
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ._agent import Agent, control_socket
from ._campaign import Campaign, Input
from ._errors import AskeeError
from ._program import describe_input

#: Inputs up to this size come along with the request, up to `_ALONG_BYTES` together.
_SMALL_BYTES = 16 * 1024
_ALONG_BYTES = 3 * 1024 * 1024
_MIB = 1024 * 1024


def map(
    program: str | os.PathLike[str] | bytes,
    inputs: Iterable[Input],
    *,
    args: Sequence[str] = (),
    files: Iterable[str | os.PathLike[str]] = (),
    invitation: str | None = None,
    purpose: str | None = None,
    kind: str | None = None,
    f: int = 1,
    engines: str = "any",
    assurance: str = "strict",
    memory_mb: int = 256,
    output_kb: int = 1024,
    fuel: int = 10_000_000_000,
    wall_seconds: int = 600,
    deadline_minutes: int = 60,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
) -> Campaign:
    """
    Sends a program with its inputs to volunteers, and gives an iterator of results as they are accepted.

    :param program: path or bytes of what a compiler made for WASI preview 1
    :param inputs: text and bytes as they are, files as `pathlib.Path`; each is the standard input of one run
    :param args: for the program. Where `{}` stands in them, the input is a file of that name instead
    :param files: small ones that every run finds in its folder, by their last names: scripts, parameters
    :param invitation: id of the invitation to take purpose and kind from; not needed if there is only one
    :param purpose: without an invitation, exactly as in the consents of the volunteers
    :param f: wrong answers tolerated for each input; 2f+1 volunteers compute it
    :param assurance: `adaptive` has f+1 volunteers compute it, or one that has proved right so far
    :param data: the agent's data directory, where it is not the usual one
    :raises AskeeError: in words, before anything is sent where that can be known
    """
    agent = Agent(control_socket(data, control))
    work = _invited_work(agent, invitation, purpose, kind)
    module, name = _read_program(program)
    prepared = agent.ask("POST", f"/v1/programs?memoryBytes={memory_mb * _MIB}", module)
    for text in prepared.get("warnings", []):
        warnings.warn(f"{name}: {text}", stacklevel=2)
    is_program = prepared["kind"] == "program"
    common = _read_common(files)
    if (args or common) and not is_program:
        raise AskeeError("wasi/input", f"{name} is not a WASI program: it takes no arguments and no files")

    given: list[Input] = []
    sent: list[Any] = []
    along = 0
    for one in inputs:
        content = _read_input(one)
        if is_program:
            content = _describe(name, args, common, one, content)
        is_small = len(content) <= _SMALL_BYTES and along + len(content) <= _ALONG_BYTES
        if is_small:
            along += len(content)
            sent.append({"base64": base64.b64encode(content).decode()})
        else:
            digest = hashlib.sha256(content).hexdigest()
            agent.read("POST", f"/v1/blocks/{digest}", content)
            sent.append(digest)
        given.append(one)
    if not given:
        raise AskeeError("askee/no-inputs", "there are no inputs: the program would never run")

    request = {
        **work,
        "module": prepared["module"],
        "inputs": sent,
        "resources": {
            "fuel": str(fuel),
            "memoryBytes": memory_mb * _MIB,
            "outputBytes": output_kb * 1024,
            "wallTimeMs": wall_seconds * 1000,
        },
        "f": f,
        "engines": engines,
        "assurance": assurance,
        "deadlineMs": deadline_minutes * 60_000,
        "minReputation": 0,
    }
    return Campaign(agent, agent.ask("POST", "/v1/campaigns", request)["id"], given, is_program, f)


def _read_program(program: str | os.PathLike[str] | bytes) -> tuple[bytes, str]:
    if isinstance(program, bytes):
        return program, "program"
    path = Path(program)
    return _read_file(path), path.name[: -len(".wasm")] if path.name.endswith(".wasm") else path.name


def _read_input(given: Input) -> bytes:
    if isinstance(given, bytes):
        return given
    if isinstance(given, str):
        if "\n" not in given and len(given) < 1024 and os.path.isfile(given):
            text = f"the input is the text {given!r}. For the file of that name write pathlib.Path({given!r})"
            warnings.warn(text, stacklevel=3)
        return given.encode()
    return _read_file(Path(given))


def _read_file(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise AskeeError("askee/cannot-read", f"cannot read {path}: {error.strerror}") from error


def _read_common(paths: Iterable[str | os.PathLike[str]]) -> dict[str, bytes]:
    files: dict[str, bytes] = {}
    for path in [Path(one) for one in paths]:
        if path.name in files:
            raise _called_alike(path.name)
        files[path.name] = _read_file(path)
    return files


def _called_alike(name: str) -> AskeeError:
    return AskeeError("wasi/input", f"two files of one run are called {name}: rename one")


def _describe(
    program: str, args: Sequence[str], common: Mapping[str, bytes], given: Input, content: bytes
) -> bytes:
    is_named = any("{}" in word for word in args)
    name = "input" if isinstance(given, (str, bytes)) else Path(given).name
    words = [program, *(word.replace("{}", name) for word in args)]
    seed = hashlib.sha256(content).digest()[:8]
    if not is_named:
        return describe_input(words, content, common, seed)
    if name in common:
        raise _called_alike(name)
    return describe_input(words, b"", {name: content, **common}, seed)


def _invited_work(
    agent: Agent, invitation: str | None, purpose: str | None, kind: str | None
) -> dict[str, str]:
    """Purpose and kind of work as they were given, or else those of the invitation."""
    if purpose is not None:
        return {"purpose": purpose, "kind": kind or "scientific-compute"}
    found = [one for one in agent.ask("GET", "/v1/invitations") if one["id"].startswith(invitation or "")]
    if len(found) != 1:
        text = (
            "say what the work is for with purpose=, or invite volunteers first: askee invite create"
            if not found
            else "there are several invitations: name one with invitation=. They are "
            + ", ".join(f"{one['id'][:8]} ({one['purpose']})" for one in found)
        )
        raise AskeeError("askee/which-invitation", text)
    kinds = found[0]["kinds"]
    if kind not in kinds and not (kind is None and len(kinds) == 1):
        text = f"the invitation asks for {', '.join(kinds)}: choose one of these with kind="
        raise AskeeError("askee/which-kind", text)
    return {"purpose": found[0]["purpose"], "kind": kind or kinds[0]}
