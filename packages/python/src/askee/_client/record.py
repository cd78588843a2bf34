"""Implements `askee.record` and `askee.verify`, which run the subcommands of the same names."""

import json
import logging
import os
import warnings
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, overload

from .._errors import AskeeError, escape_controls
from .._inputs import listed
from .api import Problem
from .command import run_askee
from .record_listing import RecordListing, read_listing
from .remote import select_socket

_LOG = logging.getLogger("askee")

#: What the command prints with `--json`. `verify` hands it to the user as it is.
_Report = dict[str, Any]


@overload
def record(
    job: object,
    output: str | os.PathLike[str] | None = None,
    *,
    authors: Sequence[str] = (),
    license: str | None = None,
    max_input_mb: float | None = None,
    dry_run: Literal[False] = False,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> Path: ...


@overload
def record(
    job: object,
    output: str | os.PathLike[str] | None = None,
    *,
    authors: Sequence[str] = (),
    license: str | None = None,
    max_input_mb: float | None = None,
    dry_run: Literal[True],
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> RecordListing: ...


def record(
    job: object,
    output: str | os.PathLike[str] | None = None,
    *,
    authors: Sequence[str] = (),
    license: str | None = None,
    max_input_mb: float | None = None,
    dry_run: bool = False,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> Path | RecordListing:
    """
    Saves an ended job as one file that anybody can verify, as `askee record` does, and returns its path.

    It logs what the record publishes.

    :param job: its name, its id, or what `map` returned
    :param authors: each is a name, optionally with an ORCID: "Name <https://orcid.org/0000-0002-1825-0097>"
    :param license: the SPDX identifier of the license of your code, inputs and results, such as "CC-BY-4.0"
    :param max_input_mb: larger input files are left out, and named by their SHA-256
    :param dry_run: whether to return the listing of what the record would publish, and write no file
    :param data: with `control` and `host`, selects the agent as in `map`. Default: the one to which `map`
        sent the job
    """
    name = getattr(job, "id", job)
    if not isinstance(name, str):
        raise AskeeError(
            "askee/option", "job: expected the name or the id of a job that was sent to volunteers"
        )
    selects_agent = data is not None or control is not None or host is not None
    # What `map` returns has the agent to which it sent the job.
    job_agent = None if selects_agent else getattr(job, "_agent", None)
    socket = select_socket(host, data, control) if job_agent is None else job_agent.control
    options = _format({"control": socket, "output": output, "license": license, "max-input-mb": max_input_mb})
    options += [f"--author={author}" for author in listed("authors", authors)]
    printed = run_subcommand("record", [*options, "--dry-run", "--all"] if dry_run else options, name)
    if not dry_run:
        _LOG.warning("The record %s publishes:\n%s", printed["path"], escape_controls(printed["report"]))
    if printed.get("hasReplaced"):
        _LOG.warning("It has replaced an earlier record at that path.")
    for warning in printed["warnings"]:
        warnings.warn(escape_controls(warning), stacklevel=2)
    return read_listing(printed) if dry_run else Path(printed["path"])


def verify(
    path: str | os.PathLike[str],
    *,
    sample: int | str | None = None,
    inputs: Sequence[str | os.PathLike[str]] = (),
    signer: str | None = None,
    time: str | float | None = None,
) -> dict[str, Any]:
    """
    Checks a record and replays its tasks, as `askee verify` does. It needs no agent.

    Returns what that command prints with `--json`.

    :param sample: how many random tasks to replay, or "all"
    :param inputs: folders with the files that were left out
    :param signer: the key with which the record must be signed
    :param time: the CPU time that each replay may take, such as "2h", or in seconds
    :raises AskeeError: `record/different` if anything differs, or `record/incomplete` if a chosen task could
        not be replayed
    """
    replays_all = sample == "all"
    duration = f"{time}s" if isinstance(time, (int, float)) else time
    options = _format({"sample": None if replays_all else sample, "signer": signer, "time": duration})
    if replays_all:
        options.append("--all")
    options += [f"--inputs={os.fspath(folder)}" for folder in listed("inputs", inputs)]
    report: _Report = run_subcommand("verify", options, os.fspath(path))
    if report["verdict"] != "verified":
        raise AskeeError(f"record/{report['verdict']}", report["report"])
    return report


def _format(options: Mapping[str, object]) -> list[str]:
    """Returns the options that have a value, as words of a command line."""
    return [f"--{name}={value}" for name, value in options.items() if value is not None]


def run_subcommand(
    name: str, options: Sequence[str], argument: str, object_hook: Callable[[_Report], object] | None = None
) -> Any:
    """Returns the JSON that the subcommand prints, or raises its error."""
    ended = run_askee([name, "--json", *options, "--", argument], folder=None)
    try:
        report = json.loads(ended.stdout, object_hook=object_hook)
    except ValueError, RecursionError:
        raise AskeeError("askee/command", ended.stderr.strip()[-2000:]) from None
    if "error" in report:
        problem: Problem = report["error"]
        is_running = problem["code"] == "compute/running"
        advice = f". In Python, askee.results({argument!r}) waits" if is_running else ""
        raise AskeeError(problem["code"], problem["message"] + advice)
    return report
