"""
Packs function calls into the inputs of tasks, and collects the modules, files and classes that they need.

The client creates one `Shipment` for a campaign, and calls `pack` for each batch. That pickles the calls,
then the values that their code needs in the researcher's modules, then the settings of libraries. The result
is a `Parcel`. What the parcels share accumulates in the shipment, so it is complete only after the last one.
"""

import datetime
import hashlib
import io
import pathlib
import pickle
import sys
import time
from collections.abc import Mapping
from dataclasses import dataclass

from .._errors import AskeeError
from .._guest import codec, wire
from .._guest.wire import Call
from .classes import members_of
from .files import item_digest, item_path
from .holders import find_holder, name_sentinels
from .library_variables import scan_script
from .modules import Modules
from .own_state import OwnState, Trial
from .pickler import CallPickler
from .reducers import LARGE_BYTES
from .settings import Settings, TaskState
from .unsupported import refuse_unsupported

__all__ = ["Call", "Parcel", "Shipment"]

_PICKLING_ERRORS = (pickle.PicklingError, TypeError, AttributeError, RecursionError)


@dataclass(frozen=True)
class Parcel:
    """The pickled calls of one task."""

    pickled: bytes
    #: The file names of the `Shipment.values` that the calls use.
    values: frozenset[str]
    #: The places of the calls in the job.
    indexes: frozenset[int]
    #: The names that the researcher's code uses.
    names: frozenset[str]
    #: Identifies the calls. Unlike `pickled`, it does not depend on the time.
    digest: str


class Shipment:
    """The modules, large values and classes that the tasks of one campaign need."""

    def __init__(
        self, modules: Modules, settings: Settings, initializer: wire.Initializer | None = None
    ) -> None:
        #: Seeds the random numbers of each call, together with its index.
        self.seed = 0
        #: See `wire.Envelope`.
        self.generator_round = 0
        #: The random generators that were pickled, by `id`.
        self.generators: dict[int, object] = {}
        #: The researcher's time zone, as a value of the variable `TZ`.
        self.zone = "UTC"
        #: What a task runs before its calls, as with the `initializer` of a process pool.
        self.initializer = initializer
        self.modules = modules
        #: What `TaskState.select` has returned for the latest pickled calls; None before the first.
        self.settings: object = None
        #: Large values and the files among the items, by their path in a task.
        self.values: dict[str, bytes | pathlib.Path] = {}
        #: The path of each `File` in a task, and the digest of its content.
        self.item_files: dict[pathlib.Path, tuple[str, str]] = {}
        #: The classes whose instances may come back, by their keys.
        self.classes: dict[str, type] = {}
        self._start_time, self._interval = time.time(), 0.0
        #: The lowest index in the first parcel; None until that is packed.
        self._first_index: int | None = None
        #: Each large value and its file name, by `id`. Holding the value prevents the reuse of its id.
        self._large_values: dict[int, tuple[object, str]] = {}
        #: What the researcher's source text shows, such as its assignments to libraries' variables.
        self.script = scan_script()
        self._own_state = OwnState(modules, self.script, self._try_pickling)
        self._task_state = TaskState(
            settings, self.script, modules, self.can_send, initializer and initializer[0]
        )

    def spread_start_times(self, call_count: int) -> None:
        """
        Starts each call a second after the last, because code seeds its random numbers with whole seconds.

        If that would pass midnight, the first call starts earlier, so that all have the true date.
        """
        now, today = time.time(), datetime.date.today()
        day_start, day_end = (time.mktime((today + datetime.timedelta(n)).timetuple()) for n in (0, 1))
        self._start_time = max(day_start, min(now, day_end - call_count))
        self._interval = min(1, (day_end - self._start_time) / call_count)

    def pack(self, calls: Mapping[int, Call]) -> Parcel:
        """
        Pickles the calls of one task, which are given by their indexes.

        The first time, it also refuses a function that uses something which the runtime does not support.

        :raises AskeeError: `askee/missing-module`, `askee/no-source` or `askee/cannot-send`
        """
        indexes = list(calls)
        body, pickler = self._pickle_body(list(calls.values()))
        if self._first_index is None:
            # This is the first parcel, whose first call is checked. An initializer rules out the check,
            # because it may replace the unsupported function, as in `os.system = print`.
            if self.initializer is None:
                function, _args, _kwargs = calls[indexes[0]]
                refuse_unsupported(function, self.modules.limits.unsupported)
            self._first_index = min(indexes)
        envelope = wire.Envelope(
            start_time=self._start_time,
            interval=self._interval,
            first_index=self._first_index,
            zone=self.zone,
            seed=self.seed,
            generator_round=self.generator_round,
            indexes=indexes,
            body=body,
        )
        return Parcel(
            pickled=wire.dump_envelope(envelope),
            values=frozenset(pickler.files),
            indexes=frozenset(indexes),
            names=frozenset(pickler.mentioned),
            digest=hashlib.sha256(
                repr((self.seed, self.generator_round, self.zone, indexes)).encode() + body
            ).hexdigest(),
        )

    def derive_seed(self, calls: list[Call]) -> int:
        """Returns a seed of 128 bits that depends only on the calls."""
        body, _ = self._pickle_body(calls)
        return int.from_bytes(hashlib.sha256(body).digest()[:16], "little")

    def identify(self, call: Call) -> tuple[frozenset[object], list[object]]:
        """
        Returns the `code` and the `variables` that a `CallPickler` records while it pickles a call.

        The former identifies the code that the call runs, even if a library wraps that code anew for each
        round. The latter holds the values of that code's variables.
        """
        _, pickler = self._pickle_body([call])
        return frozenset(pickler.code), pickler.variables

    def _pickle_body(self, calls: list[Call]) -> tuple[bytes, CallPickler]:
        """
        Returns the pickles of a `wire.Body`, and the pickler, which has recorded what the calls use.

        It adds what they need to this shipment's modules, values, classes and settings.
        """
        file = io.BytesIO()
        pickler = CallPickler(file, self, calls)
        try:
            self.dump(pickler, tuple(wire.Work(self.initializer, calls)))
            # The setup comes last, because only pickling the work reveals the names and classes that it uses.
            settings = self._task_state.select(pickler.mentioned)
            self.settings = settings
            setup = wire.Setup(
                own_modules=self.modules.own,
                class_keys=dict.fromkeys(self.classes),
                settings=settings,
            )
            pickler.dump(list(setup))
        except _PICKLING_ERRORS as error:
            raise self._explain_failure(error, pickler) from error
        if pickler.copied_sentinels and self._find_sentinels(pickler.copied_sentinels):
            return self._pickle_body(calls)
        return file.getvalue(), pickler

    def _find_sentinels(self, copied: set[int]) -> bool:
        """
        Looks up the names of bare objects that were pickled as copies. Returns whether any has one.

        :raises AskeeError: `askee/cannot-send` if a library holds one of them without a name
        """
        modules = self.modules
        tops = {name.partition(".")[0] for name in sys.modules.copy()} - {"builtins", "askee"}
        libraries = {top for top in tops if modules.is_available(top) and modules.is_library(top)}
        if copied.isdisjoint(modules.sentinels):
            modules.sentinels |= {
                key: name for key, name in name_sentinels(libraries).items() if key in copied
            }
        if not copied.isdisjoint(modules.sentinels):
            return True
        used = libraries & {name.partition(".")[0] for name in modules.imports}
        if holder := find_holder(copied, used):
            raise AskeeError(
                "askee/cannot-send",
                f"a value is a sentinel that {holder} holds, and a task would get a copy, which is another "
                "object. Send a plain value such as None, and look up the sentinel in the function",
            )
        return False

    def dump(self, pickler: CallPickler, value: object) -> None:
        """
        Pickles a value, and then the variables of the researcher's modules that the value's code needs.

        For example, a function that reads `config.N` is followed by the assignment `config.N = 7`.
        """
        pickler.dump(value)
        sent: set[tuple[str, tuple[str | int, ...]]] = set()
        names = pickler.mentioned
        # Pickling `config.model = fit` adds the names that `fit` uses, and so does a function that the task
        # imports. Those names may need further assignments, so this repeats until nothing is new.
        while self.modules.loaded:
            count = len(names)
            if not names.isdisjoint(("getattr", "hasattr")):
                names |= self.modules.looked_up
            needed = self._own_state.assignments(pickler.imported_classes, names)
            unsent = [new for new in needed if (new.module, new.path) not in sent]
            if len(names) > count:
                # Whether a variable is sent can depend on the others that are used, so the names come first.
                continue
            if not unsent:
                break
            sent.update((assignment.module, assignment.path) for assignment in unsent)
            pickler.dump(tuple(map(tuple, unsent)))
        for loaded in self.modules.loaded.values():
            self.classes.update(codec.classes_of(loaded.module))

    def can_send(self, value: object) -> bool:
        """Whether pickling the value succeeds. The modules, files and classes that it needs stay added."""
        return self._try_pickling(value) is not None

    def _try_pickling(self, value: object) -> Trial | None:
        file = io.BytesIO()
        pickler = CallPickler(file, self, calls=None)
        try:
            pickler.dump(value)
        except Exception:
            # A value's own `__reduce__` or `__getstate__` may raise anything.
            return None
        return Trial(file.getvalue(), bool(pickler.copied_sentinels) or pickler.has_copied_library_state)

    def _explain_failure(self, error: Exception, pickler: CallPickler) -> AskeeError:
        """Names the member of a class that cannot be sent, or else the function's variables."""
        message = f"a value cannot be sent to volunteers: {error}"
        for kind in reversed(pickler.sent_classes):
            for name, value in members_of(kind).items():
                if f"{type(value).__name__}'" in str(error) and not self.can_send(value):
                    advice = "Move the class to a module, or set that member in an initializer"
                    return AskeeError(
                        "askee/cannot-send", f"{message} ({kind.__qualname__}.{name}). {advice}"
                    )
        if pickler.sent_globals:
            suspects = ", ".join(dict.fromkeys(pickler.sent_globals))
            message += f" (the function uses {suspects}). Create it inside the function, or in an initializer"
        return AskeeError("askee/cannot-send", message)

    def encode(self, value: object) -> bytes | str:
        """
        Returns the encoded value, or for a large value the name of the file that stores it.

        :raises codec.NotData: if the value cannot be encoded
        """
        if id(value) in self._large_values:
            _, name = self._large_values[id(value)]
            return name
        encoded = codec.dumps(value)
        if len(encoded) < LARGE_BYTES:
            return encoded
        name = f".askee-{hashlib.sha256(encoded).hexdigest()}"
        self.values[name] = encoded
        self._large_values[id(value)] = value, name
        return name

    def attach(self, file: pathlib.Path) -> tuple[str, str]:
        """Adds a `File` to the values, and returns its path in a task and its digest."""
        if file not in self.item_files:
            task_path = item_path(file)
            self.item_files[file] = task_path, item_digest(file)
            self.values[task_path] = file
        return self.item_files[file]

    def allow(self, kind: type) -> str:
        """Lets answers hold instances of a class, and returns its key in them, such as `0:Point`."""
        for key, allowed in self.classes.items():
            if allowed is kind:
                return key
        key = f"{len(self.classes)}:{kind.__name__}"
        self.classes[key] = kind
        return key
