"""
Explains why an agent does not answer, from the record of its process in its data folder.

The agent writes the record when it starts, and removes it when it stops in order. `find_agent` compares it
with what the operating system knows of that process, and the `explain_` functions word the finding.

packages/client/src/agent-process.ts defines the record, and gives the same explanations for the command.
"""

import json
import os
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

#: What is known of an agent's process. It is empty if nothing is, and otherwise has:
#: - `state`: the record's `phase` (starting, running or stopping), or else suspended or dead
#: - `pid`, `identity`: the process, as in `_ProcessInfo`
#: - `command`: "agent" or "serve", the subcommand that runs it
#: - `directory`: the path of its data folder when it started, if that was absolute
#: - `control`: its socket, if it was started with `--control`
#: - `programs`: the files of its installation that it needs to start tasks
#: - `hasLog`: whether its messages go to agent.log
AgentProcess = dict[str, Any]

_RECORD_FILE = "agent-process.json"
#: The state letters of `ps`.
_ZOMBIE = "Z"
_STOPPED = "T"
#: The indexes of fields in /proc/PID/stat, counted after the program's name.
_STATE_FIELD = 0
_START_TIME_FIELD = 19


class _ProcessInfo(NamedTuple):
    #: The state letter; empty if the process has ended.
    state: str
    #: Distinguishes the process from others that have had its id.
    identity: str


_ENDED = _ProcessInfo(state="", identity="")


def find_agent(data: Path) -> AgentProcess:
    """Returns the process of a data folder's agent. It is empty if it cannot be determined."""
    try:
        record = json.loads((data / _RECORD_FILE).read_bytes())
        if sys.platform == "win32" or _is_on_other_host(data):
            return {}
        state = _current_state(record)
        return {**record, "state": state}
    except OSError, ValueError, KeyError, TypeError, IndexError:
        # The record is missing or malformed, or the process cannot be inspected.
        return {}


def _current_state(record: AgentProcess) -> object:
    process = _inspect(int(record["pid"]))
    has_ended = process.state in (_ENDED.state, _ZOMBIE)
    # With another identity, the id now belongs to an unrelated process.
    if has_ended or process.identity != record["identity"]:
        return "dead"
    if process.state == _STOPPED:
        return "suspended"
    return record["phase"]


def explain_absence(data: Path) -> str:
    """Explains why nothing listens on the socket of a data folder, with the remedy."""
    agent = find_agent(data)
    state = agent.get("state")
    start = _start_command(agent)
    if state == "suspended":
        return explain_silence(agent)
    if state == "starting":
        return f"The agent (process {agent['pid']}) is still starting. Try again shortly"
    if state == "stopping":
        return f"The agent (process {agent['pid']}) is stopping. To run it again: {start}"
    if state == "running" and "control" in agent:
        return f"The agent was started with another socket. Use control={agent['control']!r}"
    if state == "running":
        return (
            f"The agent (process {agent['pid']}) runs, but its socket is gone. "
            f"Run askee stop, and then: {start}"
        )
    if state == "dead" and _has_moved(agent):
        return (
            f"The last agent ended because its data folder was moved from {agent['directory']}. "
            f"Start it with: {start}"
        )
    if state == "dead":
        log = f" Its last messages are in {data / 'agent.log'}." if agent.get("hasLog") else ""
        return (
            f"The last agent (process {agent['pid']}) crashed or was killed.{log} "
            f"Start it again with: {start}"
        )
    return "Start it with: askee agent. For another or a moved data folder, use data="


def explain_silence(agent: AgentProcess) -> str:
    """Explains why an agent accepts a connection but does not respond."""
    if agent.get("state") == "suspended":
        pid = agent["pid"]
        return f"The agent (process {pid}) is suspended, as by Ctrl-Z. To continue it: kill -CONT {pid}"
    return (
        "The agent does not answer. It may be overloaded, suspended or hung. "
        "If this lasts, end its process and start it again"
    )


def explain_move(data: Path) -> str | None:
    """Returns a warning if the data folder or the installation was moved under a running agent."""
    agent = find_agent(data)
    if agent.get("state") != "running":
        return None
    if any(_is_missing(Path(program)) for program in agent.get("programs", [])):
        return (
            "The agent's installation was moved or removed, so it cannot run tasks. "
            f"Run askee stop, and then: {_start_command(agent)}"
        )
    if _has_moved(agent):
        return (
            f"The data folder was moved from {agent['directory']}, so the agent is about to end. "
            "Then start it in its new place"
        )
    return None


def _start_command(agent: AgentProcess) -> str:
    return "askee serve" if agent.get("command") == "serve" else "askee start"


def _has_moved(agent: AgentProcess) -> bool:
    """Whether the record is no longer in the folder in which the agent wrote it."""
    return "directory" in agent and _is_missing(Path(agent["directory"], _RECORD_FILE))


def _is_missing(path: Path) -> bool:
    """Whether a file certainly does not exist. One that cannot be accessed may well exist."""
    try:
        path.stat()
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False


def _is_on_other_host(data: Path) -> bool:
    """Whether another computer has locked the data folder, as is possible on a network file system."""
    host_file = data / "lock-host"
    return host_file.exists() and host_file.read_text() not in ("", socket.gethostname())


def _inspect(pid: int) -> _ProcessInfo:
    return _inspect_with_proc(pid) if os.path.exists("/proc/self/stat") else _inspect_with_ps(pid)


def _inspect_with_proc(pid: int) -> _ProcessInfo:
    if not os.path.exists(f"/proc/{pid}"):
        return _ENDED
    # The program's name is in parentheses, and may itself contain spaces and parentheses.
    _, _, after_name = Path(f"/proc/{pid}/stat").read_text().rpartition(")")
    fields = after_name.split()
    boot_id = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    return _ProcessInfo(fields[_STATE_FIELD], identity=f"{boot_id} {fields[_START_TIME_FIELD]}")


def _inspect_with_ps(pid: int) -> _ProcessInfo:
    command = ["/bin/ps", "-o", "stat=", "-o", "lstart=", "-p", str(pid)]
    env = {"TZ": "UTC", "LC_ALL": "C"}
    words = subprocess.run(command, capture_output=True, text=True, env=env, check=False).stdout.split()
    if not words:
        return _ENDED
    # The output is a line such as "Ss+ Mon Jan  4 19:09:52 2027".
    state_letters, *start_time = words
    return _ProcessInfo(state_letters[0], identity=" ".join(start_time))
