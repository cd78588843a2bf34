import dataclasses
import os
from collections.abc import Callable, Iterable, Sequence
from typing import Any, overload

from ._campaign import Campaign
from ._client.batches import Item
from ._client.dry_run import INPUTS, list_sent_files
from ._client.program_results import ProgramResults
from ._client.request import COMPARE_SECONDS, Duration, Options
from ._client.results import Results
from ._errors import AskeeError
from ._inputs import Input, listed, read_file, read_input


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
    absent: Iterable[str | os.PathLike[str]] = (),
    modules: Iterable[Any] = (),
    exclude_modules: Iterable[Any] = (),
    runtime: str | os.PathLike[str] | None = None,
    snapshot: bool = True,
    local: bool = False,
    batch_size: int | None = None,
    progress: bool = True,
    compare: str | bool = "error",
    compare_seconds: float = COMPARE_SECONDS,
    max_workers: int | None = None,
    initializer: Callable[..., object] | None = None,
    initargs: Sequence[Any] = (),
    name: str | None = None,
    priority: int | None = None,
    resume: bool = True,
    idempotency_key: str | None = None,
    admit: str | None = None,
    invitation: str | None = None,
    purpose: str | None = None,
    kind: str | None = None,
    f: int | None = None,
    engines: str | None = None,
    assurance: str | None = None,
    referee: bool | None = None,
    referee_budget: float | None = None,
    time: Duration | None = None,
    memory_mb: int | None = None,
    output_kb: int | None = None,
    fuel: float | None = None,
    wall_seconds: int | None = None,
    deadline_minutes: int | None = None,
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> Campaign | Results:
    """
    Runs a function or a program on volunteers' computers, once for each input.

    Returns an iterator of the results. A function's results come in the order of the inputs, each with its
    `value`. A program's results come in the order in which they are accepted. Options that are left out have
    the defaults of `askee run`.

    :param program: a function of one argument, or the path or bytes of a program that was compiled for WASI
        preview 1
    :param inputs: for a function, any values; `askee.File(path)` sends a file. For a program, the standard input
        of each run: text, bytes, or the `pathlib.Path` of a file
    :param args: a program's arguments. If they contain `placeholder`, each input is passed as a file, and the
        file's name replaces the placeholder
    :param files: files that every run can read. A function finds files and folders at their relative paths. A
        program finds small files by their base names. A folder's hidden and key-like files are sent only if you list them too
    :param absent: patterns for the paths and environment variables that runs lack on purpose. A run fails if it
        looks for any other that this computer has
    :param modules: packages to send whole, whatever their size. Your own modules, and the installed pure-Python
        packages that the function imports, are sent automatically
    :param exclude_modules: packages that are never sent. A job that always imports one is refused
    :param runtime: the .wasm file or the folder of a Python for WASI, to use instead of the default
    :param snapshot: whether tasks start from a snapshot in which the function's libraries are already imported
    :param local: runs the function on this computer, in the sandbox that volunteers use, without an agent
    :param batch_size: the number of calls in one task. By default each volunteer gets about four tasks
    :param progress: whether to show a progress bar in a terminal or a notebook
    :param compare: up to four items of a function also run in your own Python. If a result differs by more than
        rounding, `error` stops the job with `ResultDiffers`, and `warn` delivers it with a warning. `off` runs nothing here
    :param compare_seconds: the time limit of that run
    :param max_workers: the maximum number of tasks into which a function's items are batched
    :param initializer: called with `initargs` once in each task, before its items
    :param name: the job's name for `askee jobs` and `askee.results`. It is never sent to volunteers
    :param priority: from -100 to 100. Your jobs with a higher priority run first
    :param resume: whether to continue the job that an earlier run of the script has sent, and to send only the
        items that are new or have failed. False starts a new job
    :param idempotency_key: any text. A call with the same key, work and options, also in another process, follows
        the first call's job instead of sending another. A function also needs `batch_size`
    :param admit: who may compute the job, and so read its code and data: `anyone`, `any-invitation`, `invited`,
        `approved` or `fleet`. Default: the project's setting
    :param invitation: the id of the invitation that supplies the purpose, the kind and the limits. Not needed
        if there is only one invitation
    :param purpose: the purpose, exactly as in the volunteers' consents. Needed only without an invitation
    :param f: how many wrong answers are tolerated for each input. A result needs f+1 equal answers
    :param assurance: how many volunteers compute each task. `audited`: f+1, with random audits. `strict`:
        2f+1. `adaptive`: f+1, or a single volunteer whose results have been right so far
    :param referee: whether this computer settles disputes and audits results by computing tasks itself
    :param referee_budget: the percentage of the work that this computer may compute as referee
    :param time: CPU time limit of one run: "2h", "1h30m", seconds or a timedelta. Default: what the
        invitation asks for
    :param memory_mb: memory limit of one run. Default: what the invitation asks for
    :param output_kb: output limit of one run, in KiB
    :param fuel: instruction limit of one run, such as 1e13. Default: so high that the time limit is reached
        first
    :param wall_seconds: the same as `time`, in seconds
    :param deadline_minutes: the deadline for all runs together. Default: the job ends only when
        it makes no progress
    :param data: the agent's data directory, if it is not the default one
    :param host: `user@server`, to use that computer's agent over ssh. Default: `ASKEE_HOST`
    :raises AskeeError: if a problem is found before any work is sent
    """
    arguments = locals()
    options = Options(**{field.name: arguments[field.name] for field in dataclasses.fields(Options)})
    given, words = listed("inputs", inputs), listed("args", args)
    if callable(program):
        if words:
            raise AskeeError("askee/option", "args= is for programs: give a function more arguments with functools.partial")
        return Results([Item(index, item, (program, (item,), {})) for index, item in enumerate(given)], options)
    if options.modules or runtime is not None or local or batch_size is not None:
        text = "modules=, runtime=, local= and batch_size= are for functions. To try a program here: askee run --local"
        raise AskeeError("askee/option", text)
    if initializer is not None or max_workers is not None:
        raise AskeeError("askee/option", "initializer= and max_workers= are for functions")
    return ProgramResults(program, given, words, placeholder, options)


def starmap(function: Callable[..., Any], inputs: Iterable[Iterable[Any]], **options: Any) -> Results:
    """Like `map`, but each input holds the arguments of a call: `function(*input)`."""
    items = [Item(index, item, (function, tuple(item), {})) for index, item in enumerate(listed("inputs", inputs))]
    return Results(items, Options(**options))


def dry_run(
    program: Callable[..., Any] | str | os.PathLike[str] | bytes,
    inputs: Iterable[Any],
    *,
    args: Sequence[str] = (),
    placeholder: str = "{}",
    **options: Any,
) -> dict[str, int]:
    """
    Lists what `map` would send with these arguments. It sends nothing, runs nothing and needs no agent.

    Returns the size of each file in bytes: for a function by its path in a task, and for a program by the
    path that you gave. `<inputs>` stands for the inputs that are no files, and for a function's code and
    variables. The interpreter and Askee's own code are not listed.
    """
    given, parsed = listed("inputs", inputs), Options(**options)
    if callable(program):
        items = [Item(index, item, (program, (item,), {})) for index, item in enumerate(given)]
        return list_sent_files(items, parsed)
    paths = [*parsed.files, *(one for one in given if not isinstance(one, (str, bytes)))]
    if isinstance(program, bytes):
        sizes = {"<program>": len(program)}
    else:
        sizes = {os.fspath(program): len(read_file(program))}
    sizes.update({os.fspath(path): len(read_file(path)) for path in paths})
    return {**sizes, INPUTS: sum(len(read_input(one)) for one in given if isinstance(one, (str, bytes)))}
