"""The names of the module `numba`. Its submodules have the same ones, because pickles name the place of each definition."""

from __future__ import annotations

import contextlib
import importlib
import types
from typing import Any, NoReturn

from .numba_jit import Dispatcher, Ufunc
from .numba_types import TYPES, Type

_SUBMODULES = ("core", "cuda", "errors", "experimental", "extending", "typed", "types")


def jit(signature_or_function: Any = None, *args: Any, forceobj: bool = False, **options: Any) -> Any:
    if isinstance(signature_or_function, types.FunctionType):
        return jit(forceobj=forceobj)(signature_or_function)
    return lambda function: function if forceobj else Dispatcher(function, signature_or_function)


def vectorize(ftylist_or_function: Any = None, **options: Any) -> Any:
    if isinstance(ftylist_or_function, types.FunctionType):
        return Ufunc(ftylist_or_function)
    return lambda function: Ufunc(function, ftylist_or_function)


def guvectorize(*args: Any, **options: Any) -> Any:
    return lambda function: Ufunc(function, args[0] if len(args) > 1 else None, args[-1])


def jitclass(cls_or_spec: Any = None, spec: Any = None) -> Any:
    if not isinstance(cls_or_spec, type):
        return jitclass
    for name, member in list(vars(cls_or_spec).items()):
        if isinstance(member, types.FunctionType):
            setattr(cls_or_spec, name, Dispatcher(member))
    cls_or_spec.class_type = types.SimpleNamespace(instance_type=Type())  # type: ignore[attr-defined]
    return cls_or_spec


class List(list):  # type: ignore[type-arg]
    @classmethod
    def empty_list(cls, item_type: Any, allocated: int = 0) -> Any:
        return cls()


class Dict(dict):  # type: ignore[type-arg]
    @classmethod
    def empty(cls, key_type: Any, value_type: Any, n_keys: int = 0) -> Any:
        return cls()


def _refuse_gpu(*args: Any, **kwargs: Any) -> NoReturn:
    raise RuntimeError("a task has no GPU, so it cannot use numba.cuda")


class _Kernel:
    """A function for the GPU. Code may define one, as long as it does not call it."""

    __call__ = __getitem__ = _refuse_gpu


def _cuda_jit(signature_or_function: Any = None, **options: Any) -> Any:
    return _Kernel() if isinstance(signature_or_function, types.FunctionType) else lambda function: _Kernel()


_NAMES = {
    **TYPES,
    **{one.__name__: one for one in (jit, vectorize, guvectorize, jitclass, List, Dict)},
    **{
        f"Numba{name}Warning": type(f"Numba{name}Warning", (Warning,), {})
        for name in ("", "Performance", "Deprecation", "PendingDeprecation")
    },
    **dict.fromkeys(("NumbaError", "TypingError"), type("NumbaError", (Exception,), {})),
    **dict.fromkeys(("literally", "literal_unroll"), lambda value: value),
    **dict.fromkeys(("set_num_threads", "set_parallel_chunksize"), lambda count: None),
    "__version__": "0.68.0",
    "njit": jit,
    "register_jitable": lambda *args, **options: jit(*args, forceobj=True),
    "prange": range,
    "objmode": lambda **results: contextlib.nullcontext(),
    "get_num_threads": lambda: 1,
    "get_thread_id": lambda: 0,
    "config": types.SimpleNamespace(NUMBA_NUM_THREADS=1, NUMBA_DEFAULT_NUM_THREADS=1, DISABLE_JIT=False),
}


def fill(module: Any) -> None:
    def find(name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        if module.__name__.startswith("numba.cuda"):
            return _refuse_gpu
        if name in _SUBMODULES:
            return importlib.import_module(f"{module.__name__}.{name}")

        def refuse(*args: Any, **kwargs: Any) -> NoReturn:
            raise NotImplementedError(f"a task has no compiler, so it cannot use {module.__name__}.{name}")

        return refuse

    vars(module).update(
        {"jit": _cuda_jit, "is_available": lambda: False} if module.__name__ == "numba.cuda" else _NAMES,
        __getattr__=find,
    )
