"""Explains why an agent does not answer, from the record of its process, as packages/client/src/agent-process.ts does."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any


def find_agent(data: Path) -> dict[str, Any]:
    """Returns the record with the agent's `state`, or nothing if there is no record or its process cannot be inspected."""
    try:
        record = json.loads((data / "agent-process.json").read_bytes())
        if sys.platform == "win32" or _is_on_other_host(data):
            return {}
        state, identity = _inspect(int(record["pid"]))
        is_dead = state in ("", "Z") or identity != record["identity"]
        return {**record, "state": "dead" if is_dead else "suspended" if state == "T" else record["phase"]}
    except (OSError, ValueError, KeyError, TypeError, IndexError):
        return {}


def explain_absence(data: Path) -> str:
    agent = find_agent(data)
    state = agent.get("state")
    if state == "suspended":
        return explain_silence(agent)
    if state == "starting":
        return f"The agent (process {agent['pid']}) is still starting. Try again shortly"
    if state == "stopping":
        return f"The agent (process {agent['pid']}) is stopping. To run it again: {_start_command(agent)}"
    if state == "running" and "control" in agent:
        return f"The agent was started with another socket. Use control={agent['control']!r}"
    if state == "running":
        return f"The agent (process {agent['pid']}) runs, but its socket is gone. Run askee stop, and then: {_start_command(agent)}"
    if state == "dead" and _has_moved(agent):
        return f"The last agent ended because its data folder was moved from {agent['directory']}. Start it with: {_start_command(agent)}"
    if state == "dead":
        log = f" Its last messages are in {data / 'agent.log'}." if agent.get("hasLog") else ""
        return f"The last agent (process {agent['pid']}) crashed or was killed.{log} Start it again with: {_start_command(agent)}"
    return "Start it with: askee agent. For another or a moved data folder, use data="


def explain_silence(agent: dict[str, Any]) -> str:
    if agent.get("state") == "suspended":
        return f"The agent (process {agent['pid']}) is suspended, as by Ctrl-Z. To continue it: kill -CONT {agent['pid']}"
    return "The agent does not answer. It may be overloaded, suspended or hung. If this lasts, end its process and start it again"


def explain_move(data: Path) -> str | None:
    """Returns a warning if the data folder or the installation was moved under a running agent."""
    agent = find_agent(data)
    if agent.get("state") != "running":
        return None
    if any(_is_missing(Path(program)) for program in agent.get("programs", [])):
        return f"The agent's installation was moved or removed, so it cannot run tasks. Run askee stop, and then: {_start_command(agent)}"
    if _has_moved(agent):
        return f"The data folder was moved from {agent['directory']}, so the agent is about to end. Then start it in its new place"
    return None


def _start_command(agent: dict[str, Any]) -> str:
    return "askee serve" if agent.get("command") == "serve" else "askee start"


def _has_moved(agent: dict[str, Any]) -> bool:
    return "directory" in agent and _is_missing(Path(agent["directory"], "agent-process.json"))


def _is_missing(path: Path) -> bool:
    try:
        path.stat()
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False


def _is_on_other_host(data: Path) -> bool:
    return (data / "lock-host").exists() and (data / "lock-host").read_text() not in (
        "",
        socket.gethostname(),
    )


def _inspect(pid: int) -> tuple[str, str]:
    """Returns a process's state letter, which is empty if it has ended, and what tells it from others that have had its id."""
    if not os.path.exists("/proc/self/stat"):
        command = ["/bin/ps", "-o", "stat=", "-o", "lstart=", "-p", str(pid)]
        words = subprocess.run(
            command, capture_output=True, text=True, env={"TZ": "UTC", "LC_ALL": "C"}, check=False
        ).stdout.split()
        return (words[0][0], " ".join(words[1:])) if words else ("", "")
    if not os.path.exists(f"/proc/{pid}"):
        return "", ""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return fields[0], f"{Path('/proc/sys/kernel/random/boot_id').read_text().strip()} {fields[19]}"
