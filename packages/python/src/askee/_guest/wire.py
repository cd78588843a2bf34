"""
The wire format between the client and a task, with a name for each field.

A task's input is a pickled `Envelope`, which `_shipping.shipment` writes and `batch` reads. Its output is
`ANSWER_FILE`, which `main` writes and `_client.answers` reads. That file also has readers in TypeScript:
`python/answers.ts` of packages/jobs, and packages/record.

The classes here never travel themselves: each is sent as a plain tuple or list of its fields. Digests of the
pickled calls are the keys by which a later run finds their results. So a
change of the pickled fields, or of their order, makes jobs start again, and needs a new *generation*
(docs/internals/execution.md, "Generations").
"""

from __future__ import annotations

import io
import os
import pickle
from collections.abc import Callable, Iterable
from types import CellType
from typing import Any, NamedTuple, TypedDict

from . import codec
from .settings import Changes, PlainFilter, PlainVariable

PICKLE_PROTOCOL = 4

#: A function with its positional and keyword arguments.
Call = tuple[Callable[..., object], tuple[object, ...], dict[str, object]]
#: A function that runs before the calls of each task, with its arguments.
Initializer = tuple[Callable[..., object], tuple[object, ...]]
#: The researcher's values by name, such as a module's globals.
Namespace = dict[str, Any]
#: The fields of one of the classes below, as they travel.
Fields = tuple[Any, ...]


# The input of a task

#: An optional file that maps absolute paths of the researcher's computer to paths in the task. It holds a
#: dict, encoded by `codec`. Keys do not cover it.
ALIASES_FILE = ".askee/aliases"
#: Lists the empty folders of `files=`, separated by NUL.
FOLDERS_FILE = ".askee/folders"


class Envelope(NamedTuple):
    """A batch of calls, with the numbers that a task needs before it can unpickle them."""

    #: When the call at `first_index` starts, in seconds since the epoch, and how much later each next one.
    start_time: float
    interval: float
    first_index: int
    #: The researcher's time zone, as a value of the variable `TZ`.
    zone: str
    #: Seeds the random numbers of each call, together with its index. See `Entropy` for its parts.
    seed: int
    #: Distinguishes the jobs that use the researcher's own generators in one state. 0 for the first.
    generator_round: int
    #: The index of each call in the body.
    indexes: list[int]
    #: The pickles of a `Body`.
    body: bytes


def dump_envelope(envelope: Envelope) -> bytes:
    return pickle.dumps(tuple(envelope), PICKLE_PROTOCOL)


def load_envelope(pickled: bytes) -> Envelope:
    return Envelope(*pickle.loads(pickled))


class Work(NamedTuple):
    """What a task runs."""

    initializer: Initializer | None
    calls: list[Call]


class Assignment(NamedTuple):
    """A loaded value in a module of the researcher, which replaces that of the task's import."""

    module: str
    #: The attributes that lead from the module to the value. A number is an index.
    path: tuple[str | int, ...]
    value: object


class Setup(NamedTuple):
    """What a task must know about the researcher's process."""

    #: The top-level names of the researcher's own modules.
    own_modules: list[str]
    #: The classes whose instances may come back, as an ordered set of keys such as `model:Outer.Inner`.
    class_keys: dict[str, None]
    #: The changed settings of libraries, their changed variables, and the filters of `warnings`.
    settings: tuple[Changes, list[PlainVariable], list[PlainFilter]]


class Body(NamedTuple):
    """
    The content of an envelope.

    It travels as consecutive pickles that share one memo: the work, any number of tuples of assignments, and
    the setup. The setup is a list, which marks the end.
    """

    work: Work
    assignments: list[Assignment]
    setup: Setup


def load_body(body: bytes) -> Body:
    """Unpickles a body, which rebuilds the researcher's code."""
    # In a native run, an audit hook of `native_main` checks which function unpickles. So `load` must
    # be called from this frame, and not from a helper.
    unpickler = pickle.Unpickler(io.BytesIO(body))
    work = Work(*unpickler.load())
    assignments: list[Assignment] = []
    part = unpickler.load()
    while isinstance(part, tuple):
        assignments.extend(Assignment(*fields) for fields in part)
        part = unpickler.load()
    return Body(work, assignments, Setup(*part))


# Functions and classes, which `_shipping.pickler` takes apart and `rebuild` puts together


class Location(NamedTuple):
    """A definition's source text, and its place in the researcher's file."""

    text: str
    filename: str
    #: The number of the text's first line.
    line: int
    #: The byte offsets at which a lambda starts in its first line and ends in its last. None for a statement.
    span: tuple[int, int] | None = None


class CompileOptions(NamedTuple):
    """What the code around a definition contributes to its bytecode."""

    #: The name of the enclosing class, for mangling private names.
    owner: str | None
    #: The compiler's flags for imports from `__future__`.
    flags: int


class FunctionArguments(NamedTuple):
    """What `rebuild.make_function` needs to create an empty function."""

    #: The fields of a `Location`. With bytecode, its text is only a label for a record.
    location: Fields
    #: The fields of `CompileOptions`, or else the bytecode after the four bytes of its version.
    recipe: Fields | bytes
    #: The cells of its free variables, which it shares with other closures. They are still empty.
    cells: dict[str, CellType]
    #: The function's globals, which it shares with the other definitions of its module.
    scope: Namespace


class FunctionState(NamedTuple):
    """What `rebuild.fill_function` adds. These values may refer to the function itself."""

    used_globals: Namespace
    closure: Namespace
    #: The function's names, its default arguments and its `__dict__`.
    attributes: Namespace


#: A member of an enum: its name, its value, and the arguments for the `__new__` of a base such as `str`.
Choice = tuple[str, object, tuple[object, ...]]


class ClassArguments(NamedTuple):
    """What `rebuild_classes.make_class` needs to create an empty class."""

    #: The fields of a `Location`, whose text only a record shows.
    heading: Fields
    #: An empty list that receives the class. Pickle asks twice for a class to which one of its bases refers.
    made: list[type]
    metaclass: type
    #: The metaclass, or else its nearest base, that is not the researcher's.
    builder: Any
    name: str
    bases: tuple[type, ...]
    #: The researcher's classes among its ancestors.
    own_ancestors: list[type]
    body: Namespace
    choices: list[Choice]


class ClassState(NamedTuple):
    """What `rebuild_classes.fill_class` adds. These values may refer to the class itself."""

    #: The values of calls that unpickling has made for their effect, before it reached `members`.
    preparations: list[Any]
    #: The name under which instances come back.
    key: str
    members: Namespace
    #: The text and the variables of each decorator from a library.
    decorators: list[tuple[str, Namespace]]


# The output of a task

#: The file with a task's answers. Standard output would mix them with what compiled code prints.
#: It holds a list of `Answer`, an `ExceptionDescription` if the whole batch has failed, or `RUN_SEPARATELY`.
ANSWER_FILE = ".askee-answer"
#: The content of that file if each call of the batch needs a task of its own.
RUN_SEPARATELY = b"run separately"
#: The exit code of a task in which a call raised an exception, so that the queue counts the task as failed.
CALL_RAISED = 70


class ExceptionDescription(TypedDict):
    """An exception as plain data."""

    #: The keys of its class and of that class's bases, such as `builtins:ValueError`.
    bases: tuple[str, ...]
    #: The end of the traceback, with the class and the message.
    summary: str
    traceback: str
    #: Those of its attributes that are data, each encoded by `codec`.
    attributes: dict[str, bytes]


class WarningDescription(NamedTuple):
    """A warning as plain data."""

    #: The keys of its category and of that category's bases.
    bases: tuple[str, ...]
    message: str
    filename: str
    line: int


class Report(NamedTuple):
    """What a call took from its surroundings, as `observation` has found. It includes what the setup took."""

    #: None if that is not known.
    has_read_date: bool | None
    #: The paths that it looked for in vain. A relative path starts at the task's folder.
    missed_paths: list[str]
    listed_folders: list[str]
    #: The environment variables that the researcher's code missed. `config=NAME` was read while `config` was
    #: being imported.
    missed_variables: list[str]


class Answer(NamedTuple):
    """What one call did. A stored answer may end after `streams` or any later field."""

    #: The return value, encoded by `codec`, or the exception that the function raised.
    outcome: bytes | ExceptionDescription
    stdout: str
    stderr: str
    warnings: list[WarningDescription]
    #: The fingerprints of the random generators that the call drew from, as it found them.
    streams: list[int]
    #: `OWN_DRAWS` or `SHARED_DRAWS` if the outcome depends on unseeded random numbers, and otherwise 0.
    draws: int
    #: The index with which the call was sent. It names the folder of the files that the call created.
    call_index: int
    #: None for a call that never ran, and in a stored answer without it.
    report: Report | None = None

    @property
    def has_raised(self) -> bool:
        return isinstance(self.outcome, dict)

    def to_fields(self) -> Fields:
        """Returns the answer as a plain tuple, in which the warnings and the report are plain tuples too."""
        warnings = [tuple(warning) for warning in self.warnings]
        report = None if self.report is None else tuple(self.report)
        return tuple({**self._asdict(), "warnings": warnings, "report": report}.values())


def dump_answers(answers: Iterable[Answer]) -> bytes:
    return codec.dumps([answer.to_fields() for answer in answers])


def create_folders() -> None:
    """Creates the folders that `FOLDERS_FILE` lists."""
    if os.path.exists(FOLDERS_FILE):
        with open(FOLDERS_FILE, "rb") as file:
            for path in file.read().decode().split("\0"):
                os.makedirs(path, exist_ok=True)
