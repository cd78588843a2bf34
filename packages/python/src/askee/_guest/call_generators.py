"""
Watches the random generators that the researcher's code holds, to report which of them a call drew from.

A call has drawn from a generator if its *fingerprint*, a hash of its state, has changed. A generator that is
a global variable, as in `rng = default_rng(1)`, is also seeded again for each item. All items would otherwise
draw the same numbers from it.

The two *library generators*, behind `random.random()` and `np.random.rand()`, are left to `Entropy`.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from .random import RandomGenerator, fingerprint, is_generator, reseed, seeded_generators
from .random import is_global_generator as is_library_generator
from .wire import Namespace

#: How many of the generators within the researcher's objects are watched. A list may hold one for each item,
#: and checking all of them for every call would take quadratic time.
_MAX_REACHABLE = 16


class Draws(NamedTuple):
    """The generators that a call drew from."""

    #: Identifies the numbers from each generator. The low 64 bits are its fingerprint before the call.
    fingerprints: list[int]
    #: The variable's name, for each generator that is a global variable.
    global_names: list[str]


class _Variable(NamedTuple):
    """A generator that is a global variable."""

    generator: RandomGenerator
    name: str
    #: The fingerprint when `find` first saw the generator.
    original_fingerprint: int


class CallGenerators:
    """The generators of one batch. Each call runs between a `start` and a `finish`."""

    def __init__(self, generator_round: int) -> None:
        """:param generator_round: see `wire.Envelope`"""
        self._round = generator_round
        #: The generators that are global variables, by `id`.
        self._variables: dict[int, _Variable] = {}
        #: Generators anywhere in the researcher's objects.
        self._reachable: list[RandomGenerator] = []
        #: Each generator that the running call may use, and its fingerprint at the start, by `id`.
        self._started: dict[int, tuple[RandomGenerator, int]] = {}

    def find(self, scopes: list[Namespace], reachable: list[object]) -> None:
        """
        Remembers the generators that later calls may use.

        :param scopes: the global variables of the researcher's code
        :param reachable: all objects that this code holds, directly or through other objects
        """
        for scope in scopes:
            for name, value in scope.items():
                if is_generator(value) and not is_library_generator(value):
                    self._variables.setdefault(id(value), _Variable(value, name, fingerprint(value)))
        self._reachable = [value for value in reachable if is_generator(value)][:_MAX_REACHABLE]

    def start(self, index: int, passed: Iterable[object] = ()) -> None:
        """
        Starts to watch the generators that the call at `index` may use, and seeds those in global variables.

        If the call imports one of the researcher's modules, `start` runs again for that module's generators.

        :param passed: the generators in the call's arguments
        """
        in_variables = [variable.generator for variable in self._variables.values()]
        for generator in (*in_variables, *self._reachable, *passed):
            if id(generator) in self._started:
                continue  # The generator is listed twice, or was started before an import in this call.
            if is_library_generator(generator):
                continue
            variable = self._variables.get(id(generator))
            # Item 0 continues the researcher's own stream, as it would in a loop. Each later item gets a seed
            # that combines the round, the generator's original state and the item's index.
            if variable is not None and (index > 0 or self._round):
                reseed(generator, (self._round << 128) | (variable.original_fingerprint << 64) | index)
            self._started[id(generator)] = generator, fingerprint(generator)
            seeded_generators.discard(id(generator))

    def finish(self) -> Draws:
        """Returns the generators whose state the call has changed, and stops watching."""
        draws = Draws(fingerprints=[], global_names=[])
        for generator, at_start in self._started.values():
            at_end = fingerprint(generator)
            if at_end != at_start and id(generator) not in seeded_generators:
                # The seeding of a `RandomState` cannot be observed, but leads to another end.
                is_seedable = type(generator).__name__ == "RandomState"
                draws.fingerprints.append(at_start | (at_end << 64) * is_seedable)
                if id(generator) in self._variables:
                    draws.global_names.append(self._variables[id(generator)].name)
        self._started = {}
        seeded_generators.clear()
        return draws
