"""Numba's types. Signatures use them to convert arguments and results, and code uses them as casts and as dtypes."""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np

from .shared import Shared


class Signature(NamedTuple):
    return_type: Any
    args: tuple[Any, ...]


class Type(Shared):
    """A type whose values need no conversion, such as that of an array. It also serves as a constructor such as `UniTuple`."""

    def __init__(self, element: Any = None) -> None:
        #: The scalar type of an array's elements.
        self.element = element

    def __getitem__(self, dimensions: Any) -> Type:
        return Type(self)

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        return Signature(self, args)


class Scalar(Type):
    def __init__(self, name: str) -> None:
        super().__init__(self)
        self.dtype = np.dtype(name)

    def __repr__(self) -> str:
        return str(self.dtype.name)

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        return Signature(self, args) if all(isinstance(one, Type) for one in args) else self.cast(*args)

    def cast(self, value: Any) -> Any:
        """Converts as a machine does. Numba computes with narrow integers in 64 bits, so those become `int`."""
        kind, bits = self.dtype.kind, 8 * self.dtype.itemsize
        if np.ndim(value) > 0:
            return np.asarray(value).astype(self.dtype)
        if kind not in "iu":
            return self.dtype.type(value)
        offset = 1 << bits - 1 if kind == "i" else 0
        wrapped = (int(value) + offset) % (1 << bits) - offset
        return self.dtype.type(wrapped) if bits == 64 else wrapped


def _construct(element: Any = None, *args: Any, **kwargs: Any) -> Type:
    return Type(element if isinstance(element, Scalar) else None)


_SIZED = [f"{sign}int{bits}" for sign in ("", "u") for bits in (8, 16, 32, 64)] + [
    "float32",
    "float64",
    "complex64",
    "complex128",
]
_ALIASES = {
    **{name: name for name in _SIZED},
    **{f"{name[0]}{np.dtype(name).itemsize}": name for name in _SIZED},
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
TYPES: dict[str, Any] = {
    **{alias: Scalar(name) for alias, name in _ALIASES.items()},
    **dict.fromkeys(("void", "none", "string", "unicode_type", "pyobject", "npy_rng"), Type()),
    **dict.fromkeys(
        (
            "Array",
            "array",
            "Tuple",
            "UniTuple",
            "List",
            "ListType",
            "DictType",
            "Set",
            "Optional",
            "optional",
            "Omitted",
        ),
        _construct,
    ),
    **dict.fromkeys(("FunctionType", "CPointer", "typeof", "deferred_type"), _construct),
    "from_dtype": lambda dtype: Scalar(dtype),
}


def parse_signatures(given: Any) -> list[Signature]:
    """Accepts a signature or a list of them, each as an object, a tuple of the arguments' types or the text of either."""
    found = []
    for one in [] if given is None else given if isinstance(given, list) else [given]:
        one = eval(one, dict(TYPES)) if isinstance(one, str) else one
        found.append(
            one if isinstance(one, Signature) else Signature(None, one if isinstance(one, tuple) else (one,))
        )
    return found


def select_signature(signatures: list[Signature], args: Any) -> Signature | None:
    """Returns the first signature that matches exactly, or else the first that loses nothing, or else the last."""
    fitting = [one for one in signatures if len(one.args) == len(args)]
    if len(fitting) > 1:
        dtypes = [
            np.dtype(np.int64) if type(one) is int else getattr(one, "dtype", None) or np.asarray(one).dtype
            for one in args
        ]
        for casting in ("no", "safe"):
            for one in fitting:
                elements = [getattr(kind, "element", None) for kind in one.args]
                if all(
                    not isinstance(to, Scalar) or np.can_cast(dtype, to.dtype, casting)
                    for dtype, to in zip(dtypes, elements)
                ):
                    return one
    return fitting[-1] if fitting else None
