from __future__ import annotations

import os
import re
import warnings
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from ._agent import Agent, control_socket
from ._campaign import Campaign
from ._errors import AskeeError
from ._inputs import Input, Invocation, listed, read_common, read_file, read_input, send_inputs
from ._invitation import InvitedWork, invited_work
from ._limits import FUEL_PER_SECOND, MAX_MEMORY_MB, MAX_OUTPUT_KB, MIB, Allowance, Duration, Limits, seconds_of

_MAX_TASKS = 100_000
_KIND_HOURS = {"ml-training": 24, "data-processing": 8, "scientific-compute": 48}
#: What a new invitation asks for.
_USUAL = Allowance(2048, 8 * 3600)
#: What every consent with the defaults of earlier versions allows.
_BASELINE = Allowance(256, 3600)
#: Without a deadline, a campaign ends after this long without progress.
_STALL_MINUTES = 7 * 24 * 60
#: How an agent of an earlier version refuses newer fields and large requests.
_OLDER_AGENT = re.compile("unrecognized key|body is too large", re.IGNORECASE)


def map(
    program: str | os.PathLike[str] | bytes,
    inputs: Iterable[Input],
    *,
    args: Sequence[str] = (),
    placeholder: str = "{}",
    files: Iterable[str | os.PathLike[str]] = (),
    invitation: str | None = None,
    purpose: str | None = None,
    kind: str | None = None,
    f: int = 1,
    engines: str = "any",
    assurance: str = "strict",
    time: Duration | None = None,
    memory_mb: int | None = None,
    output_kb: int | None = None,
    fuel: float | None = None,
    wall_seconds: int | None = None,
    deadline_minutes: int | None = None,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
) -> Campaign:
    """
    Sends a program with its inputs to volunteers, and returns an iterator of the results as they are accepted.

    :param program: path or bytes of a program that was compiled for WASI preview 1
    :param inputs: text and bytes as they are, files as `pathlib.Path`; each is the standard input of one run
    :param args: the program's arguments. If they contain the placeholder, the input is a file, and its name replaces it
    :param files: small files that every run finds in its folder, by their base names: scripts, parameters
    :param invitation: id of the invitation to take purpose, kind and limits from; not needed if there is only one
    :param purpose: without an invitation, exactly as in the consents of the volunteers
    :param f: wrong answers tolerated for each input; 2f+1 volunteers compute it
    :param assurance: with `adaptive`, f+1 volunteers compute each input, or one that has proved right so far
    :param time: CPU time of one run: "2h", "1h30m", seconds or a timedelta. Default: what the invitation asks for
    :param memory_mb: memory of one run. Default: what the invitation asks for
    :param output_kb: output of one run. Default: 16384, the maximum; 1024 with `adaptive`
    :param fuel: work of one run, such as 1e13. Default: more than the time allows
    :param wall_seconds: the same as `time`, in seconds
    :param deadline_minutes: for all runs together. Default: the campaign ends after 7 days without progress
    :param data: the agent's data directory, if it is not the default one
    :raises AskeeError: before anything is sent, where the cause can be known by then
    """
    agent = Agent(control_socket(data, control))
    given, words = listed("inputs", inputs), listed("args", args)
    if time is not None and wall_seconds is not None:
        raise AskeeError("askee/limit", "give time= or wall_seconds=, not both")
    seconds = wall_seconds if time is None else seconds_of(time)
    work = invited_work(agent, invitation, purpose, kind)
    module, name = _read_program(program)
    invocation = Invocation(name, words, placeholder, read_common(listed("files", files)))
    if not given:
        raise AskeeError("askee/no-inputs", "there are no inputs: the program would never run")
    if len(given) > _MAX_TASKS:
        text = f"there are {len(given)} inputs, but a campaign has at most {_MAX_TASKS}: call map for each part"
        raise AskeeError("askee/too-many-inputs", text)
    if output_kb is None:
        # Adaptive campaigns rely on a single volunteer only for outputs up to 1 MiB.
        output_kb = 1024 if assurance == "adaptive" else MAX_OUTPUT_KB

    def send(defaults: Allowance, is_older_agent: bool) -> Campaign:
        prepared, memory = _prepare(agent, module, memory_mb, defaults.memory_mb)
        for text in prepared.get("warnings", []):
            warnings.warn(f"{name}: {text}", stacklevel=3)
        is_program = prepared["kind"] == "program"
        if (words or invocation.files) and not is_program:
            raise AskeeError("wasi/input", f"{name} is not a WASI program: it takes no arguments and no files")
        allowed = defaults.seconds if seconds is None else seconds
        limits = Limits(memory, allowed, int(allowed * FUEL_PER_SECOND if fuel is None else fuel), output_kb, work.invited)
        request = {
            "purpose": work.purpose,
            "kind": work.kind,
            "module": prepared["module"],
            "resources": limits.resources(),
            "f": f,
            "engines": engines,
            "assurance": assurance,
            "deadlineMs": (deadline_minutes or (8 * 60 if is_older_agent else _STALL_MINUTES)) * 60_000,
            "minReputation": 0,
        }
        if not is_older_agent:
            # Volunteers of earlier versions take only work whose limits they allow in full, so they are asked for less.
            baseline = {
                "memoryBytes": min(memory, memory_mb or _BASELINE.memory_mb) * MIB,
                "wallTimeMs": int(min(allowed, seconds or _BASELINE.seconds) * 1000),
            }
            start = "progress" if deadline_minutes is None else "submission"
            request.update(limits="ceilings", baseline=baseline, deadlineFrom=start)
        contents = _contents(given, invocation if is_program else None)
        request["inputs"] = send_inputs(agent, contents, (3 if is_older_agent else 32) * MIB)
        needed = 2 * f + 1 if assurance == "strict" else f + 1
        return Campaign(agent, agent.ask("POST", "/v1/campaigns", request)["id"], given, is_program, needed, limits)

    try:
        return send(_defaults(work), is_older_agent=False)
    except AskeeError as error:
        if not _OLDER_AGENT.search(str(error)):
            raise
    warnings.warn("the agent runs an older version, so the default limits are lower: restart it", stacklevel=2)
    return send(Allowance(_BASELINE.memory_mb, 600), is_older_agent=True)


def _defaults(work: InvitedWork) -> Allowance:
    """What the invitation asks for, as far as a task of this kind can use it."""
    if work.invited is None:
        return _USUAL
    seconds = min(work.invited.seconds, _KIND_HOURS[work.kind] * 3600)
    return Allowance(min(work.invited.memory_mb, MAX_MEMORY_MB), seconds)


def _prepare(agent: Agent, module: bytes, memory_mb: int | None, default_mb: int) -> tuple[Any, int]:
    """Has the agent turn the program into a task. Returns its answer, and the task's memory."""

    def with_memory(size: int) -> tuple[Any, int]:
        return agent.ask("POST", f"/v1/programs?memoryBytes={size * MIB}", module), size

    prepared, size = with_memory(default_mb if memory_mb is None else memory_mb)
    if prepared["kind"] == "task" and memory_mb is None and size > _BASELINE.memory_mb:
        # Volunteers of earlier versions must allow all the memory of a module that is no WASI program.
        try:
            return with_memory(_BASELINE.memory_mb)
        except AskeeError as error:
            if error.code != "wasm/memory-limit":
                raise
    return prepared, size


def _contents(inputs: Sequence[Input], invocation: Invocation | None) -> Iterator[bytes]:
    for given in inputs:
        content = read_input(given)
        yield content if invocation is None else invocation.describe(given, content)


def _read_program(program: str | os.PathLike[str] | bytes) -> tuple[bytes, str]:
    if isinstance(program, bytes):
        return program, "program"
    return read_file(program), Path(program).name.removesuffix(".wasm")
