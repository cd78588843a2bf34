"""Runs in the volunteer's sandbox. Gives each call random numbers that do not depend on the other calls of its batch."""

from __future__ import annotations

import json
import os
import pickle
import random
import sys
import zlib
from typing import Any

#: The generators behind `random.random()` and `np.random.rand()`.
GLOBAL_GENERATORS = (("random", "_inst"), ("numpy.random.mtrand", "_rand"))

#: What a call's result owes to unseeded numbers: those of its own position, or those that the initializer drew for all calls.
OWN_DRAWS, SHARED_DRAWS = 1, 2

_seed_generator = random.Random.seed
#: What imports have drawn so far: the module, the number of bytes, and the generator that they seeded, if any.
_import_draws: list[tuple[str, int, random.Random | None]] = []


class Entropy:
    """Replaces the operating system as the source of unseeded random numbers."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._imports: dict[str, random.Random] = {}
        #: The state in which the call has found each global generator that it has not seeded itself.
        self._unseeded: dict[Any, Any] = {}
        self._seed_numpy: Any = None
        self.start(-1)
        # A snapshot's imports ran before the job's seed was known.
        for name, size, generator in _import_draws:
            drawn = self._read_for_import(name, size)
            if generator is not None:
                _seed_generator(generator, int.from_bytes(drawn, "little"))

        def seed_from_stream(generator: Any, a: Any = None, version: int = 2) -> None:
            self._settle(generator)
            _seed_generator(
                generator, int.from_bytes(self._read(16, generator), "little") if a is None else a, version
            )

        random.Random.seed = seed_from_stream  # type: ignore[method-assign, assignment]
        vars(random).update(_urandom=self._read, seed=vars(random)["_inst"].seed)
        vars(os).update(urandom=self._read)
        vars(random).update(setstate=self._counting_as_draw(random.setstate))

    def start(self, index: int) -> None:
        """Starts the streams of the call at `index`."""
        self._unseeded.clear()
        self.has_drawn = False
        #: The modules from whose global generator the call has drawn before seeding it.
        self.used_modules: set[str] = set()
        self._stream = random.Random(self._seed << 64 | index + 1)
        random.seed(self._stream.getrandbits(128))
        self._unseeded[vars(random)["_inst"]] = random.getstate()
        self._numpy_seed = [self._stream.getrandbits(32) for _ in range(4)]
        self.seed_numpy()

    def seed_numpy(self) -> None:
        if "numpy.random" not in sys.modules:
            return
        module, generator = sys.modules["numpy.random"], sys.modules["numpy.random.mtrand"]._rand
        if self._seed_numpy is None:
            self._seed_numpy = module.seed

            def seed(seed: Any = None) -> None:
                self._settle(generator)
                self._seed_numpy(seed)

            vars(module).update(seed=seed, set_state=self._counting_as_draw(module.set_state))
        self._seed_numpy(self._numpy_seed)
        self._unseeded[generator] = _comparable_state(generator)

    def finish(self) -> bool:
        """Returns whether unseeded numbers were drawn since `start`."""
        for generator in list(self._unseeded):
            self._settle(generator)
        return self.has_drawn

    def _settle(self, generator: Any) -> None:
        # A subclass may not be hashable.
        if any(generator is one for one in self._unseeded) and self._unseeded.pop(
            generator
        ) != _comparable_state(generator):
            self.has_drawn = True
            self.used_modules.add("random" if isinstance(generator, random.Random) else "numpy.random")

    def _counting_as_draw(self, restore: Any) -> Any:
        """A state that is restored may be the unseeded one."""

        def set_state(state: Any) -> None:
            self.has_drawn = True
            restore(state)

        return set_state

    def _read(self, size: int, generator: random.Random | None = None) -> bytes:
        # A module is imported by only one call of a batch, so the import must not advance that call's stream.
        # Nor must `tempfile`, which seeds its names on first use.
        frame: Any = sys._getframe()
        while frame is not None:
            name = frame.f_globals.get("__name__", "__main__")
            if name == "tempfile" or (name != "__main__" and frame.f_code.co_name == "<module>"):
                _import_draws.append((name, size, generator))
                return self._read_for_import(name, size)
            frame = frame.f_back
        self.has_drawn = True
        return self._stream.randbytes(size)

    def _read_for_import(self, name: str, size: int) -> bytes:
        return self._imports.setdefault(
            name, random.Random(self._seed << 32 | zlib.crc32(name.encode()))
        ).randbytes(size)


def is_generator(value: Any) -> bool:
    kind = type(value)
    return kind.__name__ in ("Random", "RandomState", "Generator") and kind.__module__.partition(".")[0] in (
        "random",
        "numpy",
    )


def is_global_generator(value: Any) -> bool:
    return any(value is getattr(sys.modules.get(module), name, None) for module, name in GLOBAL_GENERATORS)


def get_state(generator: Any) -> Any:
    if hasattr(generator, "bit_generator"):
        return generator.bit_generator.state
    return generator.getstate() if isinstance(generator, random.Random) else generator.get_state(legacy=False)


def _comparable_state(generator: Any) -> Any:
    return (
        generator.getstate() if isinstance(generator, random.Random) else pickle.dumps(get_state(generator))
    )


def set_state(generator: Any, state: Any) -> None:
    if hasattr(generator, "bit_generator"):
        generator.bit_generator.state = state
    else:
        (generator.setstate if isinstance(generator, random.Random) else generator.set_state)(state)


def fingerprint(generator: Any) -> int:
    """Returns 64 bits that identify a generator's state."""
    text = json.dumps(get_state(generator), default=lambda array: array.tolist(), sort_keys=True).encode()
    return zlib.crc32(text) << 32 | zlib.crc32(text[::-1])


def reseed(generator: Any, seed: int) -> None:
    if isinstance(generator, random.Random):
        generator.seed(seed)
    else:
        # This also resets the sequence that `spawn` uses.
        (
            generator.bit_generator if hasattr(generator, "bit_generator") else generator._bit_generator
        ).__init__(seed)
