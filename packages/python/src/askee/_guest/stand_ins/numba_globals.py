"""
Makes a function see the globals that it would see if Numba had compiled it.

Compiled code differs from interpreted code in three ways, which would change its results:

- Its globals keep the values that they had when it was compiled.
- It draws from Numba's own random generators, even where it calls `random` or `np.random`.
- Its integers are *wide*: they have 64 bits, even if they come from an array of a smaller type.

`freeze` imitates compiling. It returns a copy of the function with a snapshot of its globals, in which `np`,
`random` and their functions are replaced. In this module, "compiled code" means such a copy.
"""

from __future__ import annotations

import functools
import random
from collections.abc import Callable, Mapping
from types import BuiltinMethodType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple

import numpy as np

from . import hooks
from .functions import names_in
from .numba_integers import widen, with_wide_integers

#: The name of a global that only frozen functions have.
_FROZEN_MARKER = "__frozen__"
#: NumPy's functions that create arrays.
_ARRAY_FUNCTIONS = ("arange", "array", "full", "zeros", "ones", "empty")


class _Random(random.Random):
    """What compiled code sees as the module `random`."""

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Seeds as NumPy does, since Numba does so for both of its generators."""
        numpy_state: Any = np.random.RandomState(None if a is None else int(a)).get_state()
        # Both libraries use the Mersenne Twister, so NumPy's state only needs the layout of `random`.
        _algorithm, words, position, *_ = numpy_state
        twister_state = (*map(int, words), position)
        next_gaussian = None
        self.setstate((self.VERSION, twister_state, next_gaussian))


class _Generators:
    """Numba's generators, which are separate from those of `random` and `np.random`."""

    def __init__(self) -> None:
        self.python = _Random(0)
        self.numpy = np.random.RandomState(0)
        #: The value of `hooks.new_seed` at the last seeding.
        self._seeded_by: Callable[[], int] | None = None

    def ensure_seeded(self) -> None:
        """
        Seeds both generators, at most once for each call of a batch.

        Before each call, the batch assigns a new function to `hooks.new_seed`. So if the hook is still the
        function that supplied the last seed, the same call is running, and the generators keep their state.
        """
        new_seed = hooks.new_seed
        if new_seed is self._seeded_by:
            return
        seeds = random.Random(new_seed())
        self._seeded_by = new_seed
        self.python.setstate(random.Random(seeds.getrandbits(128)).getstate())
        self.numpy.seed([seeds.getrandbits(32) for _ in range(4)])

    def counterpart(self, value: object) -> object:
        """Returns Numba's version of a function such as `np.random.rand`, or None for any other value."""
        if not isinstance(value, (MethodType, BuiltinMethodType)):
            return None
        # `random.gauss` is a method of the global generator `random._inst`, and `np.random.rand` is a method
        # of `mtrand._rand`. A method of any other object, such as `random.Random(1).gauss`, is not replaced.
        if value.__self__ is vars(random)["_inst"]:
            return getattr(self.python, value.__name__, None)
        if value.__self__ is vars(np.random.mtrand)["_rand"]:
            return getattr(self.numpy, value.__name__, None)
        return None


GENERATORS = _Generators()


class FrozenFunction(NamedTuple):
    """The result of `freeze`, which takes the place of a function's machine code."""

    call: FunctionType
    #: Whether it may draw random numbers, so that the generators must be seeded first.
    may_draw: bool


def freeze(function: FunctionType) -> FrozenFunction:
    """Returns a copy of the function with the present values of its globals, as compiling it would."""
    replacements = _replacements()
    scope = {}
    for name, value in function.__globals__.items():
        if id(value) in replacements:
            # For example `np`, `random`, or `zeros` after `from numpy import zeros`.
            scope[name] = replacements[id(value)]
            continue
        numba_method = GENERATORS.counterpart(value)
        if numba_method is not None:
            # Any other method of the global generator of `random` or `np.random`.
            scope[name] = numba_method
        else:
            scope[name] = widen(value)
    scope[_FROZEN_MARKER] = True
    frozen = FunctionType(
        function.__code__, scope, function.__name__, function.__defaults__, function.__closure__
    )
    frozen.__kwdefaults__ = function.__kwdefaults__
    return FrozenFunction(frozen, _may_draw(function))


def is_compiled_code(frame: FrameType) -> bool:
    """Whether the frame runs a function from `freeze`, which Numba would have compiled."""
    return _FROZEN_MARKER in frame.f_globals


def _may_draw(function: FunctionType) -> bool:
    """Whether the function may draw random numbers, judging by the names that its code mentions."""
    names = set(names_in(function.__code__))
    if "random" in names:
        # As in `random.gauss()` or `np.random.rand()`.
        return True
    for name in names & function.__globals__.keys():
        value = function.__globals__[name]
        if "random" in _module_name(value):
            # As with `npr`, after `import numpy.random as npr`.
            return True
        if GENERATORS.counterpart(value):
            # As with `rand`, after `from numpy.random import rand`.
            return True
    return False


def _module_name(value: object) -> str:
    """Returns the name of a module, or of the module that defines any other value."""
    attribute = "__name__" if isinstance(value, ModuleType) else "__module__"
    return str(getattr(value, attribute, ""))


class _Module:
    """A module of which some attributes are replaced."""

    def __init__(self, module: ModuleType, **replaced: object) -> None:
        vars(self).update(replaced, _module=module)

    def __getattr__(self, name: str) -> object:
        # Storing the attribute lets later lookups bypass this method.
        return vars(self).setdefault(name, getattr(self._module, name))


@functools.cache
def _replacements() -> dict[int, object]:
    """
    Returns what compiled code sees in place of `np`, `random` and some of their functions.

    The key is the `id` of the original, since a global may hold it under any name, as in `import numpy as n`.
    """
    array_functions = {name: with_wide_integers(getattr(np, name)) for name in _ARRAY_FUNCTIONS}
    numpy_draws = _numpy_draws()
    python_draws = {
        name: getattr(GENERATORS.python, name) for name in random.__all__ if hasattr(GENERATORS.python, name)
    }
    numpy_random = _Module(np.random, **numpy_draws)
    numpy = _Module(np, random=numpy_random, intp=np.int64, **array_functions)
    return {
        id(np): numpy,
        id(np.random): numpy_random,
        id(random): GENERATORS.python,
        # The researcher may also have imported a function by name.
        **_by_id_of_original(np, array_functions),
        **_by_id_of_original(np.random, numpy_draws),
        **_by_id_of_original(random, python_draws),
    }


def _numpy_draws() -> dict[str, object]:
    """Returns the functions of `np.random`, bound to Numba's generator."""
    generator = GENERATORS.numpy
    draws = {name: getattr(generator, name) for name in dir(generator) if not name.startswith("_")}
    # These two aliases exist only in the module, and not on a generator.
    draws["ranf"] = draws["sample"] = generator.random_sample
    draws["randint"] = with_wide_integers(generator.randint)
    return draws


def _by_id_of_original(module: ModuleType, replaced: Mapping[str, object]) -> dict[int, object]:
    """Turns `{"zeros": replacement}` into `{id(module.zeros): replacement}`."""
    return {id(getattr(module, name)): value for name, value in replaced.items() if hasattr(module, name)}
