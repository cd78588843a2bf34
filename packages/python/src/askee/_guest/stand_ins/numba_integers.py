"""
Imitates Numba's 64-bit integer arithmetic in the functions that it would compile.

A task has no Numba, and runs these functions as plain Python. But NumPy computes in the type of an array's
elements, which may overflow where compiled code does not.
So `widen` converts *narrow* integers, of fewer than 64 bits, on their way into such a function, and `unbox`
converts the result on its way out. An array is not copied, since the function may write to it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

import numpy as np

from .numba_types import INTEGER_KINDS, Array, Operand

_MIN_INT64 = -(2**63)
_MAX_UINT64 = 2**64 - 1


class _NarrowArray(np.ndarray):  # type: ignore[type-arg, misc, unused-ignore]
    """A view of an array of narrow integers, which widens each element that is read from it."""

    def __getitem__(self, key: Operand) -> Operand:
        return widen(super().__getitem__(key))

    def __iter__(self) -> Iterator[Operand]:
        return map(self.__getitem__, range(len(self)))

    def __array_wrap__(self, array: Array, context: object = None, return_scalar: bool = False) -> Operand:
        """Widens the result of a ufunc or a reduction."""
        result = array.view(np.ndarray)
        if result.ndim == 0:
            # This index extracts the scalar from an array without dimensions.
            result = result[()]
        return widen(result)


def widen(value: Operand) -> Operand:
    """Returns a narrow integer as an `int64`, an array of them as a `_NarrowArray`, and all else as it is."""
    is_array = type(value) in (np.ndarray, np.memmap)
    if not is_array and not isinstance(value, np.integer):
        return value
    is_narrow = value.dtype.kind in INTEGER_KINDS and value.itemsize < 8
    if not is_narrow:
        return value
    return value.view(_NarrowArray) if is_array else np.int64(value)


def with_wide_integers(create: Callable[..., Operand]) -> Callable[..., Operand]:
    """Wraps a function such as `np.zeros`. Its array keeps its dtype, but its elements are read widened."""
    return lambda *args, **options: widen(create(*args, **options))


def unbox(value: Operand, function_name: str) -> Operand:
    """Converts a result as compiled code does when it returns to Python: to plain numbers and arrays."""
    kind = type(value)
    # The result may be meant as signed or as unsigned, so it only has to fit one of the two.
    if kind is int and not _MIN_INT64 <= value <= _MAX_UINT64:
        raise OverflowError(
            f"{function_name} returns an integer of more than 64 bits. "
            "Numba would wrap it, but a task does not: compute with np.int64"
        )
    if kind is _NarrowArray:
        return value.view(np.ndarray)
    if kind in (tuple, list):
        return kind(unbox(item, function_name) for item in value)
    if isinstance(value, (np.number, np.bool_)):
        return value.item()
    return value
