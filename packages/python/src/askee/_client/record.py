"""Saves and verifies the records of jobs, through the `askee` command."""

from __future__ import annotations

import json
import os
import warnings
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .._errors import AskeeError
from .._inputs import listed
from .command import run_askee
from .remote import select_socket


def record(
    job: Any,
    output: str | os.PathLike[str] | None = None,
    *,
    authors: Sequence[str] = (),
    license: str | None = None,
    max_input_mb: float | None = None,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> Path:
    """
    Saves an ended job as one file that anybody can verify, as `askee record` does, and returns the file's path.

    :param job: its name, its id, or what `map` returned
    :param license: an SPDX identifier, such as "CC-BY-4.0"
    :param max_input_mb: larger input files are left out, and named by their SHA-256
    :param data: with `control` and `host`, selects the agent as in `map`. Default: the one to which `map` sent the job
    """
    name = getattr(job, "id", job)
    if not isinstance(name, str):
        raise AskeeError(
            "askee/option", "job: expected the name or the id of a job that was sent to volunteers"
        )
    agent = getattr(job, "_agent", None) if (data, control, host) == (None, None, None) else None
    socket = select_socket(host, data, control) if agent is None else agent.control
    options = {"control": socket, "output": output, "license": license, "max-input-mb": max_input_mb}
    saved = _run("record", options, [f"--author={author}" for author in listed("authors", authors)], name)
    for warning in saved["warnings"]:
        warnings.warn(warning, stacklevel=2)
    return Path(saved["path"])


def verify(
    path: str | os.PathLike[str],
    *,
    sample: int | str | None = None,
    inputs: Sequence[str | os.PathLike[str]] = (),
    signer: str | None = None,
    time: str | float | None = None,
) -> dict[str, Any]:
    """
    Checks a record and replays its tasks, as `askee verify` does, and returns what that prints with `--json`. It needs no agent.

    :param sample: how many random tasks to replay, or "all"
    :param inputs: folders with the files that were left out
    :param signer: the key with which the record must be signed
    :param time: the CPU time that each replay may take, such as "2h", or in seconds
    :raises AskeeError: `record/different` if anything differs, or `record/incomplete` if a chosen task could not be replayed
    """
    options = {
        "sample": None if sample == "all" else sample,
        "signer": signer,
        "time": f"{time}s" if isinstance(time, (int, float)) else time,
    }
    words = [
        *(["--all"] if sample == "all" else []),
        *(f"--inputs={os.fspath(folder)}" for folder in listed("inputs", inputs)),
    ]
    found = _run("verify", options, words, os.fspath(path))
    if found["verdict"] != "verified":
        raise AskeeError(f"record/{found['verdict']}", found["report"])
    return found


def _run(command: str, options: dict[str, Any], words: Sequence[str], argument: str) -> dict[str, Any]:
    given = [f"--{name}={value}" for name, value in options.items() if value is not None]
    ended = run_askee([command, "--json", *given, *words, "--", argument], None)
    if "unknown command" in ended.stderr:
        raise AskeeError("askee/command", f"{ended.args[0]} is too old for records: update Askee")
    try:
        answer: dict[str, Any] = json.loads(ended.stdout)
    except ValueError:
        raise AskeeError("askee/command", ended.stderr.strip()[-2000:]) from None
    if "error" in answer:
        raise AskeeError(answer["error"]["code"], answer["error"]["message"])
    return answer
