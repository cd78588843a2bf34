"""
Runs the functions that `numba.jit` would compile, in the interpreter, with the results of compiled code.

A `Dispatcher` wraps such a function. Where Numba would compile it, the dispatcher *freezes* it: it makes a
copy whose globals keep their present values, and which uses Numba's own random generators.

Values are converted on their way in and out. `widen` gives integers the 64 bits that they have in compiled
code, and `unbox` turns a result into what Numba would hand back to Python.
"""

from __future__ import annotations

import functools
import sys
from types import FunctionType, MethodType

import numpy as np

from .numba_globals import GENERATORS, FrozenFunction, freeze, is_compiled_code
from .numba_integers import unbox, widen
from .numba_types import Operand, Scalar, parse_signatures, select_signature
from .shared import Shared

#: What Numba infers about an argument: its dtype, or else its class, and its number of dimensions.
_InferredType = tuple[object, int]

#: The dtype that Numba infers for a Python number.
_DTYPES = {int: np.dtype(np.int64), float: np.dtype(np.float64), bool: np.dtype(bool)}


class Dispatcher(Shared):
    """What `numba.jit` returns."""

    def __init__(self, function: FunctionType, signatures: object = None) -> None:
        functools.update_wrapper(self, function)
        self.py_func = function
        self._name = function.__name__
        self.signatures = parse_signatures(signatures)
        #: The "compiled" function for each combination of argument types. Numba compiles each one at its
        #: first call, with the values that the globals have at that time.
        self._frozen: dict[tuple[_InferredType, ...], FrozenFunction] = {}

    def __call__(self, *args: Operand, **kwargs: Operand) -> Operand:
        """Casts the arguments to their declared types, runs the frozen function, and converts its result."""
        signature = select_signature(self.signatures, args) if self.signatures else None
        if signature is not None:
            args = tuple(map(_convert, args, signature.args))

        argument_types = tuple(map(_infer_type, args))
        frozen = self._frozen.get(argument_types)
        if frozen is None:
            frozen = self._frozen[argument_types] = freeze(self.py_func)
        if frozen.may_draw:
            GENERATORS.ensure_seeded()
        wide_kwargs = {name: widen(value) for name, value in kwargs.items()}
        result = frozen.call(*map(widen, args), **wide_kwargs)

        if signature is not None:
            result = _convert(result, signature.return_type)
        if type(result) is int:
            # For any caller, `unbox` must raise if the `int` exceeds 64 bits, where Numba would have wrapped.
            return unbox(result, self._name)
        if is_compiled_code(sys._getframe(1)):
            # One `@jit` function has called another. An `np.int64` keeps its type, so that the caller's
            # arithmetic wraps around as machine code does.
            return result
        return unbox(result, self._name)

    def __get__(self, instance: object, owner: type | None = None) -> Dispatcher | MethodType:
        """Binds the instance as a plain function does, so that a dispatcher can be a method."""
        return self if instance is None else MethodType(self, instance)

    def __reduce__(self) -> tuple[object, ...]:
        return Dispatcher, (self.py_func, self.signatures)

    def for_worker(self) -> Dispatcher:
        """
        Returns the dispatcher that a pool's worker process uses.

        If the function is already compiled, a forked worker inherits that code, so it shares this dispatcher.
        If not, the worker gets a new dispatcher, which will freeze the worker's own values of the globals.

        `worker_variables.is_compiled` recognizes a dispatcher by this method's name.
        """
        is_compiled = bool(self._frozen)
        return self if is_compiled else Dispatcher(self.py_func, self.signatures)

    # The remaining methods belong to the interface of Numba's dispatcher.

    def compile(self, signature: object) -> None:
        self.signatures += parse_signatures(signature)

    def disable_compile(self) -> None:
        pass

    def recompile(self) -> None:
        self._frozen.clear()


def _convert(value: Operand, declared_type: object) -> Operand:
    return declared_type.cast(value) if isinstance(declared_type, Scalar) else value


def _infer_type(value: Operand) -> _InferredType:
    if isinstance(value, (np.ndarray, np.generic)):
        return value.dtype, value.ndim
    kind = type(value)
    return _DTYPES.get(kind, kind), 0
