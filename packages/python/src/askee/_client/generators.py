"""
Keeps the script's own random generators from repeating their numbers, although each task gets only a copy.

A generator in a global variable is seeded again for each item and round: see `_guest.call_generators`. Any
other one, as in an item, is advanced here once a call has drawn from it.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace

from .._campaign import Result
from .._guest.random import RandomGenerator, fingerprint, is_generator, is_global_generator, reseed
from .._shipping.shipment import Shipment
from .rejections import reject
from .request import Options
from .resume.fingerprint import digest_of

_SAME_NUMBERS = (
    "several items got a copy of one random generator, and drew the same numbers. Create it in the function, "
    "with a seed for each item"
)

#: For a generator in a variable and its state, the number of each job that has used it.
_jobs: defaultdict[object, dict[object, int]] = defaultdict(dict)


class JobGenerators:
    def __init__(self, options: Options, is_whole_job: bool) -> None:
        """:param is_whole_job: whether the job stands for a loop. A process pool advances no generator"""
        self._options = options
        self._is_whole_job = is_whole_job
        #: Repeating a call with its key repeats its job.
        self._identity = options.idempotency_key or object()
        #: For each generator in a variable, how many earlier jobs have used it.
        self._rounds: dict[RandomGenerator, int] = {}
        #: The generators that were sent, by their fingerprints at that time.
        self._sent: defaultdict[int, set[RandomGenerator]] = defaultdict(set)
        #: For each stream, the index of the first call that drew from it.
        self._first_drawer: dict[int, int] = {}

    def find_round(self, shipment: Shipment, variables: Iterable[object]) -> int:
        """
        Returns the `generator_round` of a `wire.Envelope`.

        :param variables: the values of the variables that the calls' code uses
        """
        scopes = [vars(loaded.module) for _, loaded in sorted(shipment.modules.loaded.items())]
        rounds = []
        for value in (*variables, *(value for scope in scopes for value in list(scope.values()))):
            if is_generator(value) and not is_global_generator(value):
                # A module's generator has the state of its import in a task, whatever it has here.
                jobs = _jobs[value, id(value) in shipment.generators and fingerprint(value)]
                rounds.append(self._rounds.setdefault(value, jobs.setdefault(self._identity, len(jobs))))
        return int(digest_of(rounds)[:16], 16) if any(rounds) else 0

    def note_sent(self, shipment: Shipment) -> None:
        for generator in shipment.generators.values():
            if not is_global_generator(generator):
                self._sent[fingerprint(generator)].add(generator)

    def check(self, result: Result) -> Result:
        """
        Rejects a result whose call drew the same random numbers as another call, unlike in a loop.

        For example, each item is a tuple `(n, rng)` with the same `rng`.
        """
        is_repetition = False
        for stream in result._streams:
            state = stream % 2**64
            generators = self._sent.get(state, ())
            if self._first_drawer.setdefault(stream, result.index) != result.index:
                # Generators with equal seeds give equal numbers in a loop too.
                is_repetition |= len(generators) <= 1
            elif self._is_whole_job:
                for generator in generators:
                    if generator not in self._rounds and fingerprint(generator) == state:
                        reseed(generator, state)
        if not is_repetition or result.error is not None:
            return result
        if self._options.compare == "error":
            return reject(result, _SAME_NUMBERS)
        filename, line = "<askee>", 0
        return replace(result, _warnings=(*result._warnings, (UserWarning(_SAME_NUMBERS), filename, line)))
