"""
Runs the functions that `numba.jit` would compile, in the interpreter.

They must give the results of compiled code. So they get its frozen globals and random generators, from
`numba_globals`, and its wide integers, from `numba_integers`.
"""

from __future__ import annotations

import functools
import sys
from types import FunctionType, MethodType

import numpy as np

from .numba_globals import FROZEN_MARKER, GENERATORS, FrozenFunction, freeze
from .numba_integers import unbox, widen
from .numba_types import Operand, Scalar, parse_signatures, select_signature
from .shared import Shared

#: What Numba infers about an argument: its dtype, or else its class, and its number of dimensions.
_InferredType = tuple[object, int]

_DTYPES = {int: np.dtype(np.int64), float: np.dtype(np.float64), bool: np.dtype(bool)}


class Dispatcher(Shared):
    """What `numba.jit` returns."""

    def __init__(self, function: FunctionType, signatures: object = None) -> None:
        functools.update_wrapper(self, function)
        self.py_func = function
        self._name = function.__name__
        self.signatures = parse_signatures(signatures)
        #: Numba compiles the function again for each combination of types.
        self._frozen: dict[tuple[_InferredType, ...], FrozenFunction] = {}

    def __call__(self, *args: Operand, **kwargs: Operand) -> Operand:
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
        # Between compiled functions, a NumPy integer must stay one, so that it wraps. A Python integer
        # cannot wrap, so `unbox` always checks its range.
        if type(result) is not int and FROZEN_MARKER in sys._getframe(1).f_globals:
            return result
        return unbox(result, self._name)

    def __get__(self, instance: object, owner: type | None = None) -> Dispatcher | MethodType:
        return self if instance is None else MethodType(self, instance)

    def __reduce__(self) -> tuple[object, ...]:
        return Dispatcher, (self.py_func, self.signatures)

    def for_worker(self) -> Dispatcher:
        """Returns a worker's version. Unless it is compiled already, the worker freezes its own globals."""
        return self if self._frozen else Dispatcher(self.py_func, self.signatures)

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
