"""
Gives each call random numbers that do not depend on the other calls of its batch. Runs in the sandbox.

*Unseeded* numbers are those that Python would derive from the operating system, as in `random.random()`
without a seed. `Entropy` takes them from seeded generators instead, which it calls *streams*:

- Each call has a stream that depends on the job's seed and the call's index.
- Each global generator has such a stream too, from its own part of that seed. The script's seed decides it.
- Each module's import has a stream that depends on the job's seed and the module's name.

It also records whether a call has used such numbers. The functions below the class give the generators of
`random` and of NumPy one interface.

`Entropy` replaces functions of `os`, `random` and `numpy.random`, because they offer no hook for their source
of seeds. `Isolation` in tests/test_pool.py covers it.
"""

from __future__ import annotations

import json
import os
import pickle
import random
import sys
import zlib
from collections.abc import Callable, Iterable
from types import FrameType
from typing import Any, Final, NamedTuple

#: A `random.Random`, or NumPy's `RandomState` or `Generator`. They have no common type.
RandomGenerator = Any
#: The state of such a generator, in the form that its class uses.
GeneratorState = Any

#: The *global generators*, which are behind `random.random()` and `np.random.rand()`. Each is given by its
#: module and its private name there.
GLOBAL_GENERATORS = (("random", "_inst"), ("numpy.random.mtrand", "_rand"))

# The values of an answer's field `draws`, besides 0:
#: The result depends on unseeded numbers that the call drew, and so on the call's position.
OWN_DRAWS: Final = 1
#: The result depends on unseeded numbers that the initializer drew for all calls.
SHARED_DRAWS: Final = 2

#: The index whose streams are in use before the first call.
_SETUP_INDEX = -1
_SEED_BYTES = 16
#: A job's seed has a part for the operating system's numbers, and then one for each global generator.
SEED_PARTS = 1 + len(GLOBAL_GENERATORS)
_PART_BITS = 8 * _SEED_BYTES

#: The method as it was before any `Entropy` replaced it.
_original_seed = random.Random.seed
#: The `id` of each `random.Random` that was seeded. `CallGenerators` reads and clears it.
seeded_generators: set[int] = set()


class _ImportDraw(NamedTuple):
    """Random bytes that were read while a module was imported."""

    module: str
    size: int
    #: The generator that the bytes seeded, if any.
    generator: random.Random | None


#: What all imports have read so far. A task may start from the saved memory of an interpreter in which
#: `preload` has imported libraries, under another `Entropy`. The task's `Entropy` repeats these reads.
_import_draws: list[_ImportDraw] = []


class Entropy:
    """Replaces the operating system as the source of unseeded random numbers."""

    def __init__(self, seed: int) -> None:
        """Takes effect at once and for the whole process. `seed` is that of the job."""
        self._seed, self._python_part, self._numpy_part = split_seed(seed)
        #: The stream that serves each module's import.
        self._import_streams: dict[str, random.Random] = {}
        #: Each global generator's state at the start of the call. A different state later means a draw.
        #: The entry is removed when the call seeds the generator, as in `random.seed(1)`.
        self._unseeded_states: dict[RandomGenerator, object] = {}
        self._original_numpy_seed: Callable[[object], None] | None = None
        self.start(_SETUP_INDEX)
        self._repeat_import_draws()
        self._install()

    def _repeat_import_draws(self) -> None:
        """Seeds the generators of preloaded modules, which were imported before the job's seed was known."""
        for draw in _import_draws:
            drawn = self._read_for_import(draw.module, draw.size)
            if draw.generator is not None:
                _original_seed(draw.generator, int.from_bytes(drawn, "little"))

    def _install(self) -> None:
        """Redirects `os.urandom`, and the seeding of `random` without an argument, to `_read`."""

        def seed_from_stream(generator: random.Random, a: int | None = None, version: int = 2) -> None:
            self._check_for_draws(generator)
            if a is None:
                a = int.from_bytes(self._read(_SEED_BYTES, generator), "little")
            _original_seed(generator, a, version)
            seeded_generators.add(id(generator))

        random.Random.seed = seed_from_stream  # type: ignore[method-assign, assignment]
        vars(random).update(
            # `SystemRandom` reads from this alias of `os.urandom`.
            _urandom=self._read,
            # `random.seed` is still bound to the method that was just replaced.
            seed=_global_python_generator().seed,
            setstate=self._counting_as_draw(random.setstate),
        )
        vars(os).update(urandom=self._read)

    def start(self, index: int) -> None:
        """Starts the stream of the call at `index`, and seeds the global generators from it."""
        # `random.seed` below runs `_check_for_draws`, which must not see the previous call's states.
        self._unseeded_states.clear()
        #: Whether the call has used unseeded random numbers.
        self.has_drawn = False
        # The stream's seed has the job's seed in its high bits, and the index in its low 64 bits.
        # Adding 1 turns `_SETUP_INDEX`, which is negative, into 0.
        self._stream = random.Random((self._seed << 64) | (index + 1))
        random.seed((self._python_part << 64) | (index + 1))
        self._unseeded_states[_global_python_generator()] = random.getstate()
        numpy_seed = (self._numpy_part << 64) | (index + 1)
        self._numpy_seed = [(numpy_seed >> shift) & 0xFFFF_FFFF for shift in range(0, _PART_BITS + 64, 32)]
        self.seed_numpy()

    def seed_numpy(self) -> None:
        """Seeds NumPy's global generator for the current call, if NumPy has been imported."""
        if "numpy.random" not in sys.modules:
            return
        generator = sys.modules["numpy.random.mtrand"]._rand
        if self._original_numpy_seed is None:
            self._original_numpy_seed = self._install_in_numpy(generator)
        self._original_numpy_seed(self._numpy_seed)
        self._unseeded_states[generator] = _comparable_state(generator)

    def _install_in_numpy(self, generator: RandomGenerator) -> Callable[[object], None]:
        """Wraps the functions that set the state of NumPy's global generator. Returns the original `seed`."""
        module = sys.modules["numpy.random"]
        original_seed: Callable[[object], None] = module.seed

        def seed(seed: object = None) -> None:
            self._check_for_draws(generator)
            original_seed(seed)

        vars(module).update(seed=seed, set_state=self._counting_as_draw(module.set_state))
        return original_seed

    def finish(self) -> bool:
        """Returns whether unseeded numbers were drawn since `start`."""
        for generator in list(self._unseeded_states):
            self._check_for_draws(generator)
        return self.has_drawn

    def _check_for_draws(self, generator: RandomGenerator) -> None:
        """
        Records whether a global generator has advanced while unseeded, and stops tracking it.

        This must run before the call seeds the generator, which erases the evidence.
        """
        # `in` would hash the generator, which fails for some subclasses of `random.Random`.
        if not any(generator is unseeded for unseeded in self._unseeded_states):
            return
        initial_state = self._unseeded_states.pop(generator)
        if initial_state != _comparable_state(generator):
            self.has_drawn = True

    def _counting_as_draw(self, restore: Callable[[GeneratorState], None]) -> Callable[[object], None]:
        """
        Wraps `random.setstate` or `np.random.set_state`, so that using it counts as a draw.

        In `state = getstate(); random(); setstate(state)`, comparing states would miss the unseeded draw.
        """

        def set_state(state: object) -> None:
            self.has_drawn = True
            restore(state)

        return set_state

    def _read(self, size: int, generator: random.Random | None = None) -> bytes:
        """
        Replaces `os.urandom`.

        :param generator: the generator that the bytes will seed, if any
        """
        # A module is imported by only one call of a batch, so the import must not advance that call's stream.
        module = _initializing_module()
        if module is not None:
            _import_draws.append(_ImportDraw(module, size, generator))
            return self._read_for_import(module, size)
        self.has_drawn = True
        return self._stream.randbytes(size)

    def _read_for_import(self, module: str, size: int) -> bytes:
        if module not in self._import_streams:
            self._import_streams[module] = random.Random((self._seed << 32) | zlib.crc32(module.encode()))
        return self._import_streams[module].randbytes(size)


def join_seeds(parts: Iterable[int]) -> int:
    """Returns a job's seed, given parts of 128 bits."""
    return sum(part << (place * _PART_BITS) for place, part in enumerate(parts))


def split_seed(seed: int) -> list[int]:
    return [(seed >> (place * _PART_BITS)) % 2**_PART_BITS for place in range(SEED_PARTS)]


def _global_python_generator() -> random.Random:
    generator: random.Random = vars(random)["_inst"]
    return generator


def _initializing_module() -> str | None:
    """Returns the innermost module on the stack that is being imported, or is `tempfile`."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        name: str = frame.f_globals.get("__name__", "__main__")
        is_import = name != "__main__" and frame.f_code.co_name == "<module>"
        # `tempfile` seeds its names on first use, which also happens in only one call of a batch.
        if is_import or name == "tempfile":
            return name
        frame = frame.f_back
    return None


def is_generator(value: object) -> bool:
    """Whether the value is a `RandomGenerator`. Subclasses do not count."""
    kind = type(value)
    if kind.__name__ not in ("Random", "RandomState", "Generator"):
        return False
    return kind.__module__.partition(".")[0] in ("random", "numpy")


def is_global_generator(value: object) -> bool:
    """Whether the value is among the `GLOBAL_GENERATORS`. A script's global `rng = Random()` is not."""
    return any(value is getattr(sys.modules.get(module), name, None) for module, name in GLOBAL_GENERATORS)


def get_state(generator: RandomGenerator) -> GeneratorState:
    """Reads the state of NumPy's `Generator`, of `random.Random`, or else of NumPy's `RandomState`."""
    if hasattr(generator, "bit_generator"):
        return generator.bit_generator.state
    if isinstance(generator, random.Random):
        return generator.getstate()
    return generator.get_state(legacy=False)


def set_state(generator: RandomGenerator, state: GeneratorState) -> None:
    if hasattr(generator, "bit_generator"):
        generator.bit_generator.state = state
    elif isinstance(generator, random.Random):
        generator.setstate(state)
    else:
        generator.set_state(state)


def _comparable_state(generator: RandomGenerator) -> object:
    if isinstance(generator, random.Random):
        return generator.getstate()
    # NumPy's states contain arrays, whose comparison has no truth value.
    return pickle.dumps(get_state(generator))


def fingerprint(generator: RandomGenerator) -> int:
    """Returns 64 bits that identify a generator's state."""
    text = json.dumps(get_state(generator), default=lambda array: array.tolist(), sort_keys=True).encode()
    # A CRC has only 32 bits, so that of the reversed text supplies the other half.
    return (zlib.crc32(text) << 32) | zlib.crc32(text[::-1])


def reseed(generator: RandomGenerator, seed: int) -> None:
    """Seeds a generator in place, so that all references to it get the new numbers."""
    if isinstance(generator, random.Random):
        generator.seed(seed)
        return
    # A `RandomState` has its bit generator only under a private name.
    bit_generator = (
        generator.bit_generator if hasattr(generator, "bit_generator") else generator._bit_generator
    )
    # A bit generator has no public method to seed it. `__init__` also resets the sequence that `spawn` uses.
    bit_generator.__init__(seed)
