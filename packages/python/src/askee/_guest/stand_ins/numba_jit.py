"""Runs the functions that Numba would compile. They keep its frozen globals, its own random generators and its wide integers."""

from __future__ import annotations

import functools
import random
import re
import sys
import types
from typing import Any

import numpy as np

from . import hooks
from .copying import names_in
from .numba_types import Scalar, parse_signatures, select_signature
from .shared import Shared

_IS_FROZEN = "__frozen__"
_DTYPES = {int: np.dtype(np.int64), float: np.dtype(np.float64), bool: np.dtype(bool)}


class _Random(random.Random):
    def seed(self, a: Any = None, version: int = 2) -> None:
        """Numba seeds both of its generators as NumPy does."""
        state: Any = np.random.RandomState(None if a is None else int(a)).get_state()
        self.setstate((3, (*map(int, state[1]), state[2]), None))


class _Generators:
    """Numba's generators, which are separate from those of `random` and `np.random`."""

    def __init__(self) -> None:
        self.python, self.numpy = _Random(0), np.random.RandomState(0)
        self._source: Any = None

    def prepare(self) -> None:
        source = hooks.new_seed
        if source is not self._source:
            self._source, seeds = source, random.Random(source())
            self.python.setstate(random.Random(seeds.getrandbits(128)).getstate())
            self.numpy.seed([seeds.getrandbits(32) for _ in range(4)])

    def replace_method(self, value: Any) -> Any:
        """Returns the counterpart of a function such as `np.random.rand`, or None for any other value."""
        owner = value.__self__ if isinstance(value, (types.MethodType, types.BuiltinMethodType)) else None
        if owner is vars(random)["_inst"]:
            return getattr(self.python, value.__name__, None)
        return getattr(self.numpy, value.__name__, None) if owner is vars(np.random.mtrand)["_rand"] else None


_GENERATORS = _Generators()


class _Module:
    """A module of which some attributes are replaced."""

    def __init__(self, module: Any, **replaced: Any) -> None:
        vars(self).update(replaced, _module=module)

    def __getattr__(self, name: str) -> Any:
        return vars(self).setdefault(name, getattr(self._module, name))


def _with_wide_integers(create: Any, position: int) -> Any:
    """:param position: that of the argument `dtype`"""

    def wrapper(*args: Any, **kwargs: Any) -> Any:
        made = create(*args, **kwargs)
        is_default = (
            len(args) <= position and "dtype" not in kwargs and getattr(made, "dtype", None) == np.int_
        )
        return made.astype(np.int64) if is_default else _widen(made)

    return wrapper


@functools.cache
def _replacements() -> dict[int, Any]:
    """Returns what compiled code sees in place of each of these objects, by `id`."""
    python, legacy = _GENERATORS.python, _GENERATORS.numpy
    drawing = {name: getattr(legacy, name) for name in dir(legacy) if name[0] != "_"}
    drawing.update(
        ranf=legacy.random_sample, sample=legacy.random_sample, randint=_with_wide_integers(legacy.randint, 3)
    )
    positions = {"arange": 3, "array": 1, "full": 2, "zeros": 1, "ones": 1, "empty": 1}
    creating = {name: _with_wide_integers(getattr(np, name), at) for name, at in positions.items()}
    generators = _Module(np.random, **drawing)
    modules = [
        (np, _Module(np, random=generators, int_=np.int64, intp=np.int64, **creating), creating),
        (np.random, generators, drawing),
        (random, python, [name for name in random.__all__ if hasattr(python, name)]),
    ]
    found = {id(module): other for module, other, _ in modules}
    for module, other, names in modules:
        found.update(
            {id(getattr(module, name)): getattr(other, name) for name in names if hasattr(module, name)}
        )
    return found


class _NarrowArray(np.ndarray):  # type: ignore[type-arg, misc, unused-ignore]
    """An array of narrow integers. Numba adds its elements in 64 bits, whereas NumPy would overflow in their own type."""

    def __getitem__(self, key: Any) -> Any:
        return _widen(super().__getitem__(key))

    def __iter__(self) -> Any:
        return map(self.__getitem__, range(len(self)))

    def __array_wrap__(self, array: Any, context: Any = None, return_scalar: bool = False) -> Any:
        plain = array.view(np.ndarray)
        return _widen(plain[()] if plain.ndim == 0 else plain)


def _widen(value: Any) -> Any:
    kind = type(value)
    if (
        (kind is np.ndarray or isinstance(value, np.integer))
        and value.dtype.kind in "iu"
        and value.itemsize < 8
    ):
        return value.view(_NarrowArray) if kind is np.ndarray else np.int64(value)
    return value


def _unbox(value: Any, name: str) -> Any:
    """Returns a result as compiled code returns it."""
    kind = type(value)
    if kind is int and not -(1 << 63) <= value < 1 << 64:
        raise OverflowError(
            f"{name} returns an integer of more than 64 bits. Numba would wrap it, but a task does not: compute with np.int64"
        )
    if kind is _NarrowArray:
        return value.view(np.ndarray)
    if kind in (tuple, list):
        return kind(_unbox(one, name) for one in value)
    return value.item() if isinstance(value, (np.number, np.bool_)) else value


def _type_of(value: Any) -> Any:
    return (
        (value.dtype, value.ndim)
        if isinstance(value, (np.ndarray, np.generic))
        else (_DTYPES.get(type(value), type(value)), 0)
    )


def freeze(function: Any) -> Any:
    """Returns a copy of the function with the present values of its globals, as compiling it would."""
    replacements = _replacements()
    scope = {
        name: replacements.get(id(one)) or _GENERATORS.replace_method(one) or _widen(one)
        for name, one in function.__globals__.items()
    }
    frozen = types.FunctionType(
        function.__code__,
        {**scope, _IS_FROZEN: True},
        function.__name__,
        function.__defaults__,
        function.__closure__,
    )
    frozen.__kwdefaults__ = function.__kwdefaults__
    names = set(names_in(function.__code__))
    used = [function.__globals__[name] for name in names & scope.keys()]
    modules = (
        getattr(one, "__name__" if isinstance(one, types.ModuleType) else "__module__", "") for one in used
    )
    vars(frozen)["may_draw"] = (
        "random" in names
        or any("random" in str(name) for name in modules)
        or any(map(_GENERATORS.replace_method, used))
    )
    return frozen


class Dispatcher(Shared):
    """What `numba.jit` returns."""

    def __init__(self, function: Any, signatures: Any = None) -> None:
        functools.update_wrapper(self, function)
        self.py_func, self._name = function, function.__name__
        self.signatures = parse_signatures(signatures)
        #: Numba compiles the function again for each combination of types.
        self._frozen: dict[Any, Any] = {}

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        signature = select_signature(self.signatures, args) if self.signatures else None
        if signature is not None:
            args = tuple(
                kind.cast(value) if isinstance(kind, Scalar) else value
                for kind, value in zip(signature.args, args)
            )
        key = tuple(map(_type_of, args))
        function = self._frozen.get(key) or self._frozen.setdefault(key, freeze(self.py_func))
        if function.may_draw:
            _GENERATORS.prepare()
        result = function(*map(_widen, args), **{name: _widen(value) for name, value in kwargs.items()})
        if signature is not None and isinstance(signature.return_type, Scalar):
            result = signature.return_type.cast(result)
        # Between compiled functions, a NumPy integer must stay one, so that it wraps.
        return (
            result
            if type(result) is not int and _IS_FROZEN in sys._getframe(1).f_globals
            else _unbox(result, self._name)
        )

    def __get__(self, instance: Any, owner: Any = None) -> Any:
        return self if instance is None else types.MethodType(self, instance)

    def __reduce__(self) -> Any:
        return Dispatcher, (self.py_func, self.signatures)

    def for_worker(self) -> Dispatcher:
        """A worker that compiles the function does so with its own globals."""
        return self if self._frozen else Dispatcher(self.py_func, self.signatures)

    def compile(self, signature: Any) -> None:
        self.signatures += parse_signatures(signature)

    def disable_compile(self) -> None:
        pass

    def recompile(self) -> None:
        self._frozen.clear()


class Ufunc(Shared):
    """What `numba.vectorize` returns, or with a layout `numba.guvectorize`."""

    def __init__(self, function: Any, signatures: Any = None, layout: str | None = None) -> None:
        functools.update_wrapper(self, function)
        self._kernel, self._signatures, self._layout = (
            Dispatcher(function),
            parse_signatures(signatures),
            layout,
        )
        self._arguments = function, signatures, layout

    def __reduce__(self) -> Any:
        return Ufunc, self._arguments

    def __call__(self, *args: Any, out: Any = None) -> Any:
        if any(type(one).__module__.startswith("pandas") for one in args):
            labelled = next(one for one in args if type(one).__module__.startswith("pandas"))
            return labelled._constructor(self(*map(np.asarray, args), out=out), *labelled.axes)
        arrays = [
            np.asarray(one, np.int64 if type(one) is int else None)
            for one in (*args, *(() if out is None else [out]))
        ]
        return self._map_elements(arrays) if self._layout is None else self._map_blocks(arrays, self._layout)

    def _dtypes(self, inputs: list[Any], count: int) -> list[Any]:
        """Returns the types of the kernel's first `count` arguments and of its result, or None for each without a signature."""
        heads = [one._replace(args=one.args[: len(inputs)]) for one in self._signatures]
        head = select_signature(heads, inputs)
        if head is None:
            return [None] * (count + 1)
        chosen = self._signatures[heads.index(head)]
        return [
            getattr(getattr(kind, "element", None), "dtype", None)
            for kind in (*chosen.args, chosen.return_type)
        ]

    def _map_elements(self, arrays: list[Any]) -> Any:
        count = self._kernel.py_func.__code__.co_argcount
        *dtypes, result_type = self._dtypes(arrays[:count], count)
        elements = np.broadcast(*(np.asarray(one, dtype) for one, dtype in zip(arrays, dtypes)))
        values = [self._kernel(*one) for one in elements]
        if result_type is None and values and all(type(one) is int for one in values):
            result_type = np.int64
        result = (
            np.array(values) if result_type is None else np.array(values, object).astype(result_type)
        ).reshape(elements.shape)
        if len(arrays) > count:
            arrays[count][...] = result
            return arrays[count]
        return result[()]

    def _map_blocks(self, arrays: list[Any], layout: str) -> Any:
        inputs, outputs = (
            [re.findall(r"\w+", part) for part in re.findall(r"\((.*?)\)", side)]
            for side in layout.partition("->")[::2]
        )
        dtypes = self._dtypes(arrays[: len(inputs)], len(inputs) + len(outputs))
        given = [np.asarray(one, dtype) for one, dtype in zip(arrays[: len(inputs)], dtypes)]
        sizes = {
            name: size
            for one, names in zip(given, inputs)
            for name, size in zip(names, one.shape[one.ndim - len(names) :])
        }
        loop = np.broadcast_shapes(*(one.shape[: one.ndim - len(names)] for one, names in zip(given, inputs)))
        shapes = [(*loop, *(sizes[name] for name in names)) for names in (*inputs, *outputs)]
        given = [
            one if one.shape == shape else np.broadcast_to(one, shape) for one, shape in zip(given, shapes)
        ]
        results = arrays[len(inputs) :] or [
            np.zeros(shape, dtype) for shape, dtype in zip(shapes[len(inputs) :], dtypes[len(inputs) :])
        ]
        # A kernel gets a scalar result as an array with one element, and so a scalar argument that its signature declares as one.
        declared = self._signatures[0].args if self._signatures else [Scalar("bool")] * len(inputs)
        views = [
            one if names or isinstance(kind, Scalar) else one[..., None]
            for one, names, kind in zip(given, inputs, declared)
        ]
        views += [one if names else one[..., None] for one, names in zip(results, outputs)]
        for index in np.ndindex(*loop):
            self._kernel(*(one[index] for one in views))
        return tuple(one[()] for one in results) if len(results) > 1 else results[0][()] if results else None
