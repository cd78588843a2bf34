"""
Loads the calls of one task, runs them in order, and puts together the answer of each.

This runs in the sandbox, whose `sys.platform` is "wasi", and natively when a result is compared. `Batch`
directs four helpers, so that no answer depends on the other calls of the batch:

- `Isolation` undoes what a call has changed in the researcher's objects and files.
- `Entropy` gives each call its own unseeded random numbers, and notices whether it *draws* any.
- `observer` notices whether a call reads the date, and which paths it misses.
- `OwnModules` knows which modules the researcher has written.

A call's *index* is its place in the job. Its *offset* is its place in the batch.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import redirect_stderr, redirect_stdout

from . import call_process, estimators, wire
from .call_generators import CallGenerators, Draws
from .isolation import Isolation
from .observation import observer
from .own_modules import OwnModules
from .random import OWN_DRAWS, SEED_PARTS, SHARED_DRAWS, Entropy, join_seeds
from .report import CapturedStream, WarningLog, describe_exception, encode_result
from .settings import apply_filters, apply_state
from .stand_ins import hooks
from .state import copy_call
from .time_zone import use_zone

_GOLDEN_RATIO = 1.618_033_988_749_895


class Batch:
    """The calls of one task. Each of them starts from the state that the initializer left."""

    def __init__(self, pickled: bytes, seed_offset: int = 0) -> None:
        """
        Unpickles a `wire.Envelope`, applies the researcher's settings, and runs the initializer.

        :param seed_offset: gives a native run other random numbers, to see whether results depend on them
        """
        self._envelope = wire.load_envelope(pickled)
        if sys.platform == "wasi":
            call_process.advance_clock(self._envelope.start_time)
            use_zone(self._envelope.zone)
        observer.start_setup()
        self._seed = self._envelope.seed + join_seeds([seed_offset] * SEED_PARTS)
        self._entropy = Entropy(self._seed)
        self._modules = OwnModules()
        generators = CallGenerators(self._envelope.generator_round)
        self._isolation = Isolation(self._modules, self._entropy, generators, len(self._envelope.indexes))
        hooks.own_scopes = self._modules.scopes
        hooks.is_own, hooks.refuse = self._modules.is_own_scope, self._refuse
        #: The error of `hooks.refuse`, which is the outcome even if the researcher's code has caught it.
        self._refusal: RuntimeError | None = None

        # Unpickling imports modules and creates generators, so it comes after the hooks above.
        work, assignments, setup = wire.load_body(self._envelope.body)
        self._calls = work.calls
        self._modules.configure(setup, assignments)
        changes, variables, self._warning_filters = setup.settings
        apply_state(changes, variables)

        # Unpickling a random generator first creates an unseeded one, which looks like a draw. Clear the
        # flag, so that only the initializer's draws count.
        self._entropy.has_drawn = False
        if work.initializer is not None:
            initializer, args = work.initializer
            initializer(*args)
        self._raise_refusal()
        self._has_initializer_drawn = self._entropy.finish()
        # The observer keeps what the setup did, and adds it to the report of each call.
        observer.finish(self._modules.is_own)

    def answers(self) -> Iterator[wire.Answer]:
        """
        Yields each call's answer. A call may be answered again, and its last answer counts.

        Small objects are *watched*: they are restored before every call. Watching large objects would take
        quadratic time, so these are checked only before the second call and the last. A large object that has
        changed is watched from then on, and the batch starts again at its second call.

        For example, of the calls 0 to 4, call 2 changes a large global list. The check before call 4 finds
        the change, which call 3 may have seen. So the calls run in the order 0, 1, 2, 3, 1, 2, 3, 4.

        :raises SharedState: if each call needs a task of its own
        """
        self._isolation.save_state()
        second, last = 1, len(self._calls) - 1
        offset = 0
        while offset <= last:
            if offset > 0:
                self._isolation.restore_watched_objects()
                if offset in (second, last):
                    has_large_object_changed = self._isolation.restore_other_objects()
                    if has_large_object_changed:
                        # Only the first call is sure to have seen the object unchanged.
                        offset = second
            index = self._envelope.indexes[offset]
            yield self._run_call(index, self._calls[offset])
            self._isolation.set_files_aside(index)
            offset += 1

    def _run_call(self, index: int, call: wire.Call) -> wire.Answer:
        """Runs a copy of the call, and captures its output, its warnings and its exception."""
        folder = os.getcwd()
        stdout, stderr = CapturedStream(), CapturedStream()
        warnings = WarningLog()
        outcome: bytes | wire.ExceptionDescription
        with redirect_stdout(stdout.file), redirect_stderr(stderr.file), warnings.recording():
            try:
                (function, args, kwargs), passed_generators = copy_call(call)
                apply_filters(self._warning_filters)
                self._isolation.start_call(index, passed_generators)
                self._entropy.start(index)
                if sys.platform == "wasi":
                    self._imitate_own_process(index)
                # The observer starts last, or it would blame the call for the clock readings above.
                observer.start_call()
                try:
                    value = function(*args, **kwargs)
                finally:
                    self._raise_refusal()
                outcome = encode_result(value)
            except BaseException as error:
                outcome = describe_exception(error)
        report = wire.Report(*observer.finish(self._modules.is_own))
        draws = self._isolation.finish_call(folder)
        has_drawn_unseeded = self._entropy.finish()
        for message in self._differences_from_loop(index, draws):
            warnings.add_own(message)
        return wire.Answer(
            outcome=outcome,
            stdout=stdout.text(),
            stderr=stderr.text(),
            warnings=warnings.descriptions(),
            streams=draws.fingerprints,
            draws=self._kind_of_draws(has_own_draws=has_drawn_unseeded or bool(draws.global_names)),
            call_index=index,
            report=report,
        )

    def _refuse(self, message: str) -> None:
        self._refusal = RuntimeError(message)
        raise self._refusal

    def _raise_refusal(self) -> None:
        refusal, self._refusal = self._refusal, None
        if refusal is not None and refusal is not sys.exception():
            raise refusal

    def _imitate_own_process(self, index: int) -> None:
        """Gives a call its own start time and process id. Otherwise all tasks have the same."""
        interval = self._envelope.interval
        start = self._envelope.start_time + (index - self._envelope.first_index) * interval
        # The microseconds are a common seed too. Multiples of this number spread evenly over the second.
        start += (index * _GOLDEN_RATIO % 1) * (1 - start % 1) * interval
        # An earlier call may have slept past this call's start time. The nanoseconds still differ then.
        call_process.advance_clock(start, nanoseconds=index % 1000)
        call_process.replace_getpid(index, self._entropy, self._modules)

    def _kind_of_draws(self, has_own_draws: bool) -> int:
        """Returns `Answer.draws`: who drew unseeded numbers, the initializer, the call, or nobody (0)."""
        if self._has_initializer_drawn:
            return SHARED_DRAWS
        return OWN_DRAWS if has_own_draws else 0

    def _differences_from_loop(self, index: int, draws: Draws) -> Iterator[str]:
        """Yields a warning for each reason why the call's result may not be that of a plain loop."""
        # Item 0 needs no warning: its global generators are not seeded again, so it draws as a loop would.
        if index > 0 or self._envelope.generator_round:
            for name in draws.global_names:
                yield (
                    f"each item draws from its own stream of the global generator {name}, so the numbers are "
                    "not those of a loop. Create it in the function, with a seed for each item"
                )
        for iterator in self._isolation.used_iterators():
            yield (
                f"each item gets the same values from a global iterator ({type(iterator).__name__}), and "
                "needs a task of its own. Pass its values as items"
            )
        yield from estimators.problems
