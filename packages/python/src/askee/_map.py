from __future__ import annotations

import os
import re
import warnings
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any, overload

from ._agent import Agent, control_socket
from ._calls import Item, Results
from ._campaign import Campaign
from ._errors import AskeeError
from ._inputs import Input, Invocation, listed, read_common, read_file, read_input, send_inputs
from ._limits import DEFAULT_OUTPUT_KB, MIB, Allowance, Duration
from ._progress import Progress
from ._request import BASELINE, MAX_TASKS, Options, default_allowance, invited_work

#: How an agent of an earlier version refuses newer fields and large requests.
_OLDER_AGENT = re.compile(r'unrecognized key|body is too large|"strict"\|"adaptive"', re.IGNORECASE)


@overload
def map(program: Callable[[Any], Any], inputs: Iterable[Any], **options: Any) -> Results: ...
@overload
def map(program: str | os.PathLike[str] | bytes, inputs: Iterable[Input], **options: Any) -> Campaign: ...
def map(  # type: ignore[misc]
    program: Callable[[Any], Any] | str | os.PathLike[str] | bytes,
    inputs: Iterable[Any],
    *,
    args: Sequence[str] = (),
    placeholder: str = "{}",
    files: Iterable[str | os.PathLike[str]] = (),
    modules: Iterable[Any] = (),
    runtime: str | os.PathLike[str] | None = None,
    local: bool = False,
    batch_size: int | None = None,
    progress: bool = True,
    invitation: str | None = None,
    purpose: str | None = None,
    kind: str | None = None,
    f: int = 1,
    engines: str = "any",
    assurance: str = "audited",
    referee: bool = True,
    referee_budget: float | None = None,
    time: Duration | None = None,
    memory_mb: int | None = None,
    output_kb: int | None = None,
    fuel: float | None = None,
    wall_seconds: int | None = None,
    deadline_minutes: int | None = None,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
) -> Campaign | Results:
    """
    Runs a function or a program on volunteers' computers, once for each input.

    Returns an iterator of the results. A function's results come in the order of the inputs, each with its
    `value`. A program's results come in the order in which they are accepted.

    On volunteers' computers, NumPy's default integer has 32 bits and overflows silently. Write
    `dtype=np.int64` for large counts and sums.

    :param program: a function of one argument, or the path or bytes of a program that was compiled for WASI
        preview 1
    :param inputs: for a function, any values. For a program, the standard input of each run: text, bytes, or
        the `pathlib.Path` of a file
    :param args: a program's arguments. If they contain `placeholder`, each input is passed as a file, and the
        file's name replaces the placeholder
    :param files: files that every run can read. A function finds files and folders at their relative paths. A
        program finds small files by their base names
    :param modules: installed pure-Python packages to send with a function. Your own modules are sent
        automatically
    :param runtime: the .wasm file or the folder of a Python for WASI, to use instead of the default
    :param local: runs the function on this machine, in the sandbox that volunteers use, without an agent
    :param batch_size: the number of calls in one task. By default each volunteer gets about four tasks
    :param progress: whether to show a progress bar in a terminal or a notebook
    :param invitation: the id of the invitation that supplies the purpose, the kind and the limits. Not needed
        if there is only one invitation
    :param purpose: the purpose, exactly as in the volunteers' consents. Needed only without an invitation
    :param f: how many wrong answers are tolerated for each input. A result needs f+1 equal answers
    :param assurance: how many volunteers compute each task. `audited`: f+1, with random audits. `strict`:
        2f+1. `adaptive`: f+1, or a single volunteer whose results have been right so far
    :param referee: whether this machine settles disputes and audits results by computing tasks itself
    :param referee_budget: the percentage of the work that this machine may compute as referee. Default: 3
    :param time: CPU time limit of one run: "2h", "1h30m", seconds or a timedelta. Default: what the
        invitation asks for
    :param memory_mb: memory limit of one run. Default: what the invitation asks for
    :param output_kb: output limit of one run, in KiB. Default: 16 MiB for a program and 1 GiB for a function,
        or 1 MiB if `assurance` is `adaptive`
    :param fuel: instruction limit of one run, such as 1e13. Default: so high that the time limit is reached
        first
    :param wall_seconds: the same as `time`, in seconds
    :param deadline_minutes: the deadline for all runs together. Default: the campaign ends after 7 days
        without progress
    :param data: the agent's data directory, if it is not the default one
    :raises AskeeError: if a problem is found before any work is sent
    """
    options = Options(
        invitation=invitation,
        purpose=purpose,
        kind=kind,
        f=f,
        engines=engines,
        assurance=assurance,
        referee=referee,
        referee_budget=referee_budget,
        time=time,
        memory_mb=memory_mb,
        output_kb=output_kb,
        fuel=fuel,
        wall_seconds=wall_seconds,
        deadline_minutes=deadline_minutes,
        data=data,
        control=control,
        files=listed("files", files),
        modules=listed("modules", modules),
        runtime=runtime,
        local=local,
        batch_size=batch_size,
        progress=progress,
    )
    given, words = listed("inputs", inputs), listed("args", args)
    if callable(program):
        if words:
            raise AskeeError("askee/option", "args= is for programs: give a function more arguments with functools.partial")
        return Results([Item(index, item, (program, (item,), {})) for index, item in enumerate(given)], options)
    if options.modules or runtime is not None or local or batch_size is not None:
        text = "modules=, runtime=, local= and batch_size= are for functions. To try a program here: askee run --local"
        raise AskeeError("askee/option", text)
    return _map_program(program, given, words, placeholder, options)


def _map_program(
    program: str | os.PathLike[str] | bytes, given: Sequence[Input], words: Sequence[str], placeholder: str, options: Options
) -> Campaign:
    agent = Agent(control_socket(options.data, options.control))
    work = invited_work(agent, options)
    module = program if isinstance(program, bytes) else read_file(program)
    name = "program" if isinstance(program, bytes) else Path(program).name.removesuffix(".wasm")
    invocation = Invocation(name, words, placeholder, read_common(options.files))
    if not given:
        raise AskeeError("askee/no-inputs", "there are no inputs: the program would never run")
    if len(given) > MAX_TASKS:
        text = f"there are {len(given)} inputs, but a campaign has at most {MAX_TASKS}: call map for each part"
        raise AskeeError("askee/too-many-inputs", text)

    def send(defaults: Allowance, is_older_agent: bool) -> Campaign:
        prepared, memory = _prepare(agent, module, options.memory_mb, defaults.memory_mb)
        for text in prepared.get("warnings", []):
            warnings.warn(f"{name}: {text}", stacklevel=4)
        is_program = prepared["kind"] == "program"
        if (words or invocation.files) and not is_program:
            raise AskeeError("wasi/input", f"{name} is not a WASI program: it takes no arguments and no files")
        limits = options.limits(work, memory, defaults.seconds, DEFAULT_OUTPUT_KB)
        request = options.request(work, prepared["module"], limits, is_older_agent)
        contents = (invocation.describe(one, read_input(one)) if is_program else read_input(one) for one in given)
        request["inputs"] = send_inputs(agent, contents, (3 if is_older_agent else 32) * MIB)
        campaign = Campaign(agent, agent.ask("POST", "/v1/campaigns", request)["id"], given, is_program, options.replicas, limits)
        campaign.progress = Progress(len(given), options.progress)
        return campaign

    try:
        return send(default_allowance(work), is_older_agent=False)
    except AskeeError as error:
        if not _OLDER_AGENT.search(str(error)):
            raise
    warnings.warn("the agent runs an older version, so the default limits are lower: restart it", stacklevel=3)
    return send(Allowance(BASELINE.memory_mb, 600), is_older_agent=True)


def _prepare(agent: Agent, module: bytes, memory_mb: int | None, default_mb: int) -> tuple[Any, int]:
    """Asks the agent to convert a program into a task. Returns the agent's response and the task's memory in MiB."""

    def with_memory(size: int) -> tuple[Any, int]:
        return agent.ask("POST", f"/v1/programs?memoryBytes={size * MIB}", module), size

    prepared, size = with_memory(default_mb if memory_mb is None else memory_mb)
    if prepared["kind"] == "task" and memory_mb is None and size > BASELINE.memory_mb:
        # Volunteers of earlier versions must allow all the memory of a module that is no WASI program.
        try:
            return with_memory(BASELINE.memory_mb)
        except AskeeError as error:
            if error.code != "wasm/memory-limit":
                raise
    return prepared, size
