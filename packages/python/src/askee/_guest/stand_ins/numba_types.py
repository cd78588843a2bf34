"""
Stand-ins for Numba's types, such as `float64`, and for the signatures that are built from them.

The researcher's code uses a type in a signature, `@njit(float64(int32[:]))`, as a cast, `int32(2.5)`, and as
a dtype. Only the types of numbers affect results, so a `Scalar` converts values, and any other `Type` is a
placeholder. `parse_signatures` reads what a decorator was given, and `select_signature` chooses for a call.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np

from .shared import Shared

# NumPy is optional, so the type checker does not know its types.
Array = Any
DType = Any
#: An argument or a result of a compiled function: usually a number or an array.
Operand = Any

#: The values of `dtype.kind` for signed and unsigned integers.
INTEGER_KINDS = "iu"


class Signature(NamedTuple):
    """The declared types of a function. Each is usually a `Type`, but the researcher may write anything."""

    return_type: object
    args: tuple[object, ...]


class Type(Shared):
    """
    A Numba type. Values of this base class, such as arrays and tuples, need no conversion.

    :param element: the type of the numbers in a value: `float64` for both `float64[:]` and `float64` itself.
        None means that the type, such as `string`, has no say in `select_signature`.
    """

    def __init__(self, element: Type | None = None) -> None:
        self.element = element

    def __getitem__(self, dimensions: object) -> Type:
        """Returns the type of an array, as in `float64[:, :]`."""
        return Type(element=self)

    def __call__(self, *args: object, **kwargs: object) -> object:
        """Returns a signature with this return type, as in `void(float64)`."""
        return Signature(self, args)


class Scalar(Type):
    """The type of a number. It is its own `element`, so `float64` and `float64[:]` have the same one."""

    def __init__(self, name: str) -> None:
        super().__init__(element=self)
        self.dtype = np.dtype(name)

    def __repr__(self) -> str:
        return str(self.dtype.name)

    def __call__(self, *args: object, **kwargs: object) -> object:
        """Returns a signature, as in `int32(float64)`, or casts a value, as in `int32(2.5)`."""
        if all(isinstance(argument, Type) for argument in args):
            return Signature(self, args)
        return self.cast(*args)

    def cast(self, value: Operand) -> Operand:
        """Converts a value as machine code does, so an integer that does not fit wraps around."""
        if np.ndim(value) > 0:
            return np.asarray(value).astype(self.dtype)
        if self.dtype.kind not in INTEGER_KINDS:
            return self.dtype.type(value)
        bits = 8 * self.dtype.itemsize
        is_signed = self.dtype.kind == "i"
        minimum = -(2 ** (bits - 1)) if is_signed else 0
        # The type holds `2**bits` values, from `minimum` upward. For `int8`, 127 stays, and 128 becomes -128.
        wrapped = (int(value) - minimum) % 2**bits + minimum
        if bits == 64:
            return self.dtype.type(wrapped)
        # Numba computes with an `int8` in 64 bits. An `np.int8` would overflow too early, but `int` does not.
        return wrapped


def _construct(element: object = None, *args: object, **kwargs: object) -> Type:
    """Stands for every constructor of types. Of `Array(float64, 2, "C")`, it keeps only the `float64`."""
    return Type(element if isinstance(element, Scalar) else None)


_DTYPE_NAMES = (
    *("int8", "int16", "int32", "int64"),
    *("uint8", "uint16", "uint32", "uint64"),
    *("float32", "float64", "complex64", "complex128"),
)
#: The name of the dtype, by each of Numba's names for a scalar type.
_SCALAR_NAMES = {
    **{name: name for name in _DTYPE_NAMES},
    # The short names count bytes: `f8` is `float64`.
    **{f"{name[0]}{np.dtype(name).itemsize}": name for name in _DTYPE_NAMES},
    **dict.fromkeys(("boolean", "bool", "bool_", "b1"), "bool"),
    **dict.fromkeys(("intp", "int_", "long_", "longlong", "ssize_t"), "int64"),
    **dict.fromkeys(("uintp", "uint", "ulong", "ulonglong", "size_t"), "uint64"),
    "intc": "int32",
    "uintc": "uint32",
    "double": "float64",
    "float_": "float32",
    "byte": "uint8",
    "short": "int16",
}
_PLAIN_TYPE_NAMES = ("void", "none", "string", "unicode_type", "pyobject", "npy_rng")
_CONSTRUCTOR_NAMES = (
    *("Array", "array", "Tuple", "UniTuple", "List", "ListType", "DictType", "Set"),
    *("Optional", "optional", "Omitted", "FunctionType", "CPointer", "typeof", "deferred_type"),
)
#: The names of `numba.types`.
TYPES: dict[str, object] = {
    **{name: Scalar(dtype_name) for name, dtype_name in _SCALAR_NAMES.items()},
    **dict.fromkeys(_PLAIN_TYPE_NAMES, Type()),
    **dict.fromkeys(_CONSTRUCTOR_NAMES, _construct),
    "from_dtype": lambda dtype: Scalar(dtype),
}


def parse_signatures(declared: object) -> list[Signature]:
    """Parses what a decorator was given: None, a signature or a list of signatures."""
    if declared is None:
        return []
    if isinstance(declared, list):
        return [_parse_signature(signature) for signature in declared]
    return [_parse_signature(declared)]


def _parse_signature(declared: object) -> Signature:
    """Accepts a `Signature`, a tuple of the arguments' types, a single type, or the text of any of these."""
    if isinstance(declared, str):
        # The text is an expression of types, such as "float64(int32[:])".
        declared = eval(declared, dict(TYPES))
    if isinstance(declared, Signature):
        return declared
    if isinstance(declared, tuple):
        return Signature(None, declared)
    return Signature(None, (declared,))


def select_signature(signatures: list[Signature], args: Sequence[Operand]) -> Signature | None:
    """
    Chooses among the signatures with the right number of arguments, or returns None if there are none.

    It prefers the first that needs no conversion (NumPy's casting rule "no"), then the first whose
    conversions are lossless ("safe"), and otherwise takes the last.
    """
    candidates = [signature for signature in signatures if len(signature.args) == len(args)]
    if not candidates:
        return None
    if len(candidates) == 1:
        return candidates[0]
    dtypes = [_dtype_of(argument) for argument in args]
    for signature in candidates:
        if _accepts(signature, dtypes, casting="no"):
            return signature
    for signature in candidates:
        if _accepts(signature, dtypes, casting="safe"):
            return signature
    return candidates[-1]


def _dtype_of(value: Operand) -> DType:
    return getattr(value, "dtype", None) or np.asarray(value).dtype


def _accepts(signature: Signature, dtypes: list[DType], casting: str) -> bool:
    """Whether NumPy's rule `casting` allows each argument's conversion to its declared type."""
    for dtype, declared in zip(dtypes, signature.args):
        element = getattr(declared, "element", None)
        if isinstance(element, Scalar) and not np.can_cast(dtype, element.dtype, casting):
            return False
    return True
