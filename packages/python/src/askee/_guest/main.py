"""Runs in the volunteer's sandbox. It unpickles the calls that `_shipping` pickled, runs them, and writes their answers."""

from __future__ import annotations

import atexit
import contextlib
import functools
import io
import os
import pickle
import sys
import time
import warnings
from collections.abc import Iterator
from typing import Any

from . import codec, rebuild, stand_ins
from .files import CHANGES, FileTracker
from .random import OWN_DRAWS, SHARED_DRAWS, Entropy, fingerprint, is_generator, is_global_generator, reseed
from .settings import PRECISION, apply_filters, apply_state, problems, read_changes, reset_precision
from .stand_ins import hooks
from .state import Snapshot, copy_call, is_iterator, reachable

#: The file with a task's answers. Standard output would mix them with what compiled code prints.
ANSWER_FILE = ".askee-answer"
#: The content of that file if each call of the batch needs a task of its own.
RUN_SEPARATELY = b"run separately"
#: The exit code of a task in which a call raised an exception, so that the queue counts the task as failed.
CALL_RAISED = 70
MAX_WARNINGS = 100
#: Only this many generators in variables are checked for use by several calls, because there may be one for each item.
_MAX_GENERATORS = 16
#: The sandbox's descriptors after the standard streams and the root folder.
_FILE_DESCRIPTORS = range(4, 1024)
#: The interval between the start times of consecutive calls, and the process id of the first call.
_SECONDS_PER_CALL, _FIRST_PID = 0.001, 1000


class SharedState(Exception):
    """A call has changed something that cannot be reset for the next one."""


def main() -> None:
    path = os.path.abspath(ANSWER_FILE)
    stand_ins.install()
    try:
        batch = Batch(sys.stdin.buffer.read())
        answers = list(dict(batch.answers()).values())
        content = codec.dumps(answers)
        code = CALL_RAISED if any(type(answer[0]) is dict for answer in answers) else 0
    except SharedState:
        content, code = RUN_SEPARATELY, 0
    except BaseException as error:
        content, code = codec.dumps(describe(error)), CALL_RAISED
    with open(path, "wb") as file:
        file.write(content)
    if sys.platform != "wasi":
        return
    # Python's shutdown frees every object, which can take longer than the calls. Only open files need it, to be flushed.
    if not has_open_files():
        atexit._run_exitfuncs()
        os._exit(code)
    sys.exit(code)


def _advance_clock(seconds: float, nanoseconds: int = 0) -> None:
    """The sandbox's clock starts in the year 2000, and runs in whole microseconds. Sleeping advances it, and takes no time."""
    time.sleep(max(0, seconds - time.time()))
    time.sleep((nanoseconds - time.time_ns()) % 1000 / 1e9)


def has_open_files() -> bool:
    return any(map(os.path.exists, _FILE_DESCRIPTORS))


def load_parts(body: bytes) -> Iterator[Any]:
    unpickler = pickle.Unpickler(io.BytesIO(body))
    while True:
        yield unpickler.load()


class Batch:
    """The calls of one task. Each of them starts from the state that the initializer left."""

    def __init__(self, pickled: bytes, seed_offset: int = 0) -> None:
        self._now, self._first_index, seed, self._indexes, body = pickle.loads(pickled)
        if sys.platform == "wasi":
            _advance_clock(self._now)
        self._seed: int = seed + seed_offset
        self._entropy = Entropy(self._seed)
        self._modules: list[Any] = []
        self._own: list[str] = []
        self._index: int | None = None
        #: The generators that are global variables, by `id`: each with its name and its original fingerprint.
        self._named: dict[int, tuple[Any, str, int]] = {}
        self._files = FileTracker()
        if len(self._indexes) > 1:
            sys.addaudithook(self._audit)
        self._snapshot = Snapshot()
        hook = stand_ins.ImportHook(
            lambda name: name == "numpy.random" or name.partition(".")[0] in self._own,
            self._importing,
            self._imported,
        )
        sys.meta_path.insert(0, hook)
        hooks.own_scopes = self._scopes
        parts = load_parts(body)
        initializer, self._calls = next(parts)
        self._assignments: dict[str, list[Any]] = {}
        while isinstance(update := next(parts), tuple):
            for module, *assignment in update:
                self._assignments.setdefault(module, []).append(assignment)
        self._own, self._classes, (changes, variables, self._filters), self._seeded = update
        for name, module in list(sys.modules.items()):
            if name.partition(".")[0] in self._own:
                self._imported(module)
        apply_state(changes, variables)
        # Unpickling a generator seeds it before it sets its state.
        self._entropy.has_drawn = False
        if initializer is not None:
            initializer[0](*initializer[1])
        self._has_shared_draws = self._entropy.finish()

    def answers(self) -> Iterator[tuple[int, Any]]:
        """Yields each call's index and answer. Starts again if a call has seen another's change to a large object."""
        self._capture()
        last, position = len(self._calls) - 1, 0
        while position <= last:
            if position > 0:
                if self._snapshot.used_iterators():
                    raise SharedState("a global iterator")
                self._snapshot.restore_watched()
                if position in (1, last) and self._snapshot.restore_others() and position > 1:
                    position = 1
            index = self._indexes[position]
            yield index, self._answer(index, self._calls[position])
            if self._files.set_aside(index):
                self._snapshot.clear_caches()
            if self._files.shared is not None:
                raise SharedState(f"the file {self._files.shared}")
            position += 1

    def _audit(self, event: str, args: Any) -> None:
        if event in CHANGES:
            self._files.record(event, args, is_in_call=self._index is not None)

    def _importing(self, module: Any) -> None:
        # An import runs once, so its effects must last. Those of the call before it must not.
        if (
            self._index is not None
            and module.__name__ != "numpy.random"
            and self._is_outermost_import(module)
        ):
            self._snapshot.mark()

    def _imported(self, module: Any) -> None:
        if module.__name__ == "numpy.random":
            self._entropy.seed_numpy()
            return
        self._modules.append(module)
        codec.CLASS_KEYS.update(
            {kind: key for key, kind in codec.classes_of(module).items() if key in self._classes}
        )
        for path, value in self._assignments.get(module.__name__, ()):
            # The owner is read-only, or exists only on the researcher's platform.
            with contextlib.suppress(AttributeError):
                setattr(functools.reduce(getattr, path[:-1], module), path[-1], value)
        if self._index is not None:
            # Python binds a submodule only after its import, and restoring the package must not remove it.
            package, _, name = module.__name__.rpartition(".")
            if package:
                setattr(sys.modules[package], name, module)
            if self._is_outermost_import(module):
                self._capture()
                self._start_generators(self._index)

    def _is_outermost_import(self, module: Any) -> bool:
        others = [
            name for name in sys.modules if name.partition(".")[0] in self._own and name != module.__name__
        ]
        return not any(getattr(sys.modules[name].__spec__, "_initializing", False) for name in others)

    def _scopes(self) -> list[Any]:
        return [*rebuild.scopes.values(), *map(vars, self._modules)]

    def _capture(self) -> None:
        scopes = self._scopes()
        self._precision = read_changes(PRECISION)
        for scope in scopes:
            for name, value in scope.items():
                if is_generator(value) and not is_global_generator(value):
                    self._named.setdefault(id(value), (value, name, fingerprint(value)))
        objects = list(reachable(scopes, rebuild.definitions))
        self._generators = [one for one in objects if is_generator(one)][:_MAX_GENERATORS]
        self._snapshot.update(objects if len(self._calls) > 1 else filter(is_iterator, objects))

    def _start_generators(self, index: int, passed: Any = ()) -> None:
        for generator in (*(one[0] for one in self._named.values()), *self._generators, *passed):
            if id(generator) not in self._started and not is_global_generator(generator):
                if index > 0 and id(generator) in self._named:
                    reseed(generator, self._named[id(generator)][2] << 64 | index)
                self._started[id(generator)] = generator, fingerprint(generator)

    def _start_process(self, index: int) -> None:
        """Gives a call its own start time and process id, because both are common seeds and all tasks would have the same."""
        # The fraction of a microsecond sets the call apart even if an earlier one has slept past its start time.
        _advance_clock(self._now + (index - self._first_index + 1) * _SECONDS_PER_CALL, index % 1000)

        def getpid() -> int:
            # Logging asks for the id too, but only for its own records.
            self._entropy.has_drawn |= sys._getframe(1).f_globals.get("__name__") in (
                "__main__",
                *(one.__name__ for one in self._modules),
            )
            return _FIRST_PID + index

        def new_seed() -> int:
            self._entropy.has_drawn = True
            return self._seed << 64 | index

        vars(os).update(getpid=getpid)
        hooks.new_seed = new_seed

    def _answer(self, index: int, call: Any) -> tuple[Any, ...]:
        """
        Runs a call, and returns its outcome, stdout, stderr, warnings, the fingerprints of the generators that it drew from, the
        kind of its unseeded draws, and its index.

        The outcome is the encoded return value, or a description of the exception that the function raised.
        """
        self._started: dict[int, tuple[Any, int]] = {}
        folder = os.getcwd()
        streams = [
            io.TextIOWrapper(io.BytesIO(), "utf-8", "backslashreplace", write_through=True) for _ in range(2)
        ]
        with (
            contextlib.redirect_stdout(streams[0]),
            contextlib.redirect_stderr(streams[1]),
            _recorded_warnings() as warned,
        ):
            try:
                (function, args, kwargs), passed = copy_call(call)
                apply_filters(self._filters)
                self._index = index
                self._start_generators(index, passed)
                self._entropy.start(index)
                if sys.platform == "wasi":
                    self._start_process(index)
                outcome: Any = _encode(function(*args, **kwargs))
            except BaseException as error:
                outcome = describe(error)
        self._index = None
        os.chdir(folder)
        reset_precision(self._precision)
        drawn = {
            key: before
            for key, (generator, before) in self._started.items()
            if fingerprint(generator) != before
        }
        for name in (self._named[key][1] for key in drawn if key in self._named and index > 0):
            text = f"each item draws from its own stream of the global generator {name}, so the numbers are not those of a loop"
            warned[
                (
                    ("builtins:UserWarning",),
                    f"{text}. Create it in the function, with a seed for each item",
                    "askee",
                    0,
                )
            ] = None
        for iterator in self._snapshot.used_iterators():
            text = f"each item gets the same values from a global iterator ({type(iterator).__name__}), and needs a task of its own"
            warned[(("builtins:UserWarning",), f"{text}. Pass its values as items", "askee", 0)] = None
        stdout, stderr = (
            "" if one.closed else one.buffer.getvalue().decode(errors="replace") for one in streams
        )
        has_drawn = self._entropy.finish()
        draws = (
            SHARED_DRAWS
            if self._has_shared_draws
            else OWN_DRAWS * (has_drawn or not drawn.keys().isdisjoint(self._named))
        )
        unseeded = "{0}.seed() in your script does not reach a task, where each item draws from its own stream. Call it in the function"
        for text in (
            *problems,
            *(unseeded.format(name) for name in self._seeded if name in self._entropy.used_modules),
        ):
            warned[(("builtins:UserWarning",), text, "askee", 0)] = None
        return outcome, stdout, stderr, list(warned), list(drawn.values()), draws, index


@contextlib.contextmanager
def _recorded_warnings() -> Iterator[dict[tuple[Any, ...], None]]:
    warned: dict[tuple[Any, ...], None] = {}

    def show(
        message: Any, category: Any, filename: str, lineno: int, file: Any = None, line: Any = None
    ) -> None:
        sys.stderr.write(warnings.formatwarning(message, category, filename, lineno, ""))
        if len(warned) < MAX_WARNINGS:
            warned[_class_keys(category), str(message), filename, lineno] = None

    with warnings.catch_warnings():
        warnings.showwarning = show
        yield warned


def _class_keys(kind: type) -> tuple[str, ...]:
    return tuple(codec.CLASS_KEYS.get(base) or f"{base.__module__}:{base.__name__}" for base in kind.__mro__)


def _encode(value: Any) -> bytes:
    try:
        return codec.dumps(value)
    except codec.NotData as error:
        advice = "Return numbers, text, lists, dicts, dataclasses, arrays or data frames, and a fitted model as askee.Model(model)"
        raise TypeError(f"the result cannot come back from a volunteer: {error}. {advice}") from None


def describe(error: BaseException) -> dict[str, Any]:
    import linecache
    import traceback

    for name, lines in rebuild.sources.items():
        linecache.cache[name] = (0, None, [f"{lines.get(n, '')}\n" for n in range(1, max(lines) + 1)], name)
    frames = error.__traceback__
    while frames is not None and frames.tb_frame.f_globals is globals():
        frames = frames.tb_next
    try:
        summary = "".join(traceback.format_exception_only(type(error), error)).strip()
        text = "".join(traceback.format_exception(type(error), error, frames))
    except Exception:
        # Python's search for similar names fails in a frame whose variables are no dict, as in a model formula.
        summary = f"{type(error).__name__}: {error}"
        text = "".join(["Traceback (most recent call last):\n", *traceback.format_tb(frames), summary])
    built_in = {
        name: getattr(error, name) for name in ("errno", "strerror", "filename") if isinstance(error, OSError)
    }
    attributes = {}
    for name, value in {**vars(error), **built_in, "args": error.args}.items():
        with contextlib.suppress(codec.NotData):
            attributes[name] = codec.dumps(value)
    return {
        "bases": _class_keys(type(error)),
        "summary": summary,
        "traceback": text,
        "attributes": attributes,
    }
