"""
A task gets this file as the module `numba`, if the researcher has set Numba's own switch `NUMBA_DISABLE_JIT`.

It has only what then does nothing in the real package too. `vectorize`, for example, still compiles there.
"""

import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any, NoReturn, Self

_NUMBERS = "int8 int16 int32 int64 uint8 uint16 uint32 uint64 float32 float64 complex64 complex128"
_OTHER_TYPES = "boolean void none intc intp uintp double f4 f8 i4 i8 u4 u8 unicode_type Array Tuple UniTuple"
#: Pickles name the module that defines a function, so those exist too.
_SUBMODULES = "core core.decorators core.types experimental misc misc.special types"


class _Type:
    """A part of a signature, such as `float64(float64[:])`."""

    def __getitem__(self, dimensions: object) -> Self:
        return self

    def __call__(self, *args: object, **kwargs: object) -> Self:
        if len(args) == 1 and not isinstance(args[0], (_Type, list, tuple)):
            raise TypeError(
                "a task cannot convert a value with a type of Numba. Use NumPy's, such as np.int64"
            )
        return self


def jit(signature_or_function: Any = None, *args: object, **options: object) -> Any:
    if callable(signature_or_function) and not isinstance(signature_or_function, _Type):
        return signature_or_function
    return lambda function: function


njit: Callable[..., Any] = jit
jitclass: Callable[..., Any] = jit
prange = range


def __getattr__(name: str) -> NoReturn:
    raise AttributeError(f"numba.{name} needs Numba's compiler, which a task does not have")


if __name__ == "numba":
    _module: ModuleType = sys.modules[__name__]
    globals().update(dict.fromkeys(f"{_NUMBERS} {_OTHER_TYPES}".split(), _Type()), __path__=[])
    for _name in _SUBMODULES.split():
        sys.modules[f"numba.{_name}"] = globals()[_name.rpartition(".")[2]] = _module
