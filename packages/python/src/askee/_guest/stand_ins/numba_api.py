"""
The content of the stand-in for `numba`, which lets code for Numba run in a task without a compiler.

Its decorators wrap a function so that the interpreter runs it with the results of compiled code. Options that
only concern the compiler are accepted and ignored. `_NAMES` lists all that is provided, and `fill` puts it
into a module that is being imported.

The submodules, except `numba.cuda`, get all of these names too, because a pickle refers to a definition by
the submodule in which the real Numba has it.
"""

from __future__ import annotations

import contextlib
import importlib
from collections.abc import Callable
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any, NoReturn

from .numba_jit import Dispatcher
from .numba_types import TYPES, Type
from .numba_ufuncs import Ufunc

#: The submodules that are available as attributes, without an import.
_SUBMODULES = ("core", "cuda", "errors", "experimental", "extending", "typed", "types")


def jit(
    signature_or_function: object = None, *args: object, forceobj: bool = False, **options: object
) -> object:
    """Serves both as the decorator `@jit` and as its factory, as in `@jit("int64(int64)")`."""
    if isinstance(signature_or_function, FunctionType):
        return _compile(signature_or_function, None, forceobj)
    return lambda function: _compile(function, signature_or_function, forceobj)


def _compile(function: FunctionType, signatures: object, is_object_mode: bool) -> object:
    # In Numba's object mode, which `forceobj=True` selects, a function behaves as it does in the interpreter.
    return function if is_object_mode else Dispatcher(function, signatures)


def vectorize(ftylist_or_function: object = None, **options: object) -> object:
    """Serves both as `@vectorize` and as `@vectorize(signatures)`. The parameter's name is Numba's."""
    if isinstance(ftylist_or_function, FunctionType):
        return Ufunc(ftylist_or_function)
    return lambda function: Ufunc(function, ftylist_or_function)


def guvectorize(*args: Any, **options: object) -> Callable[[FunctionType], Ufunc]:
    """Serves as `@guvectorize(signatures, "(n)->(n)")` and as `@guvectorize("(n)->(n)")`."""
    # The layout, such as "(n)->(n)", is always the last argument.
    signatures = args[0] if len(args) > 1 else None
    return lambda function: Ufunc(function, signatures, layout=args[-1])


def jitclass(cls_or_spec: object = None, spec: object = None) -> object:
    """Changes a class in place, so that each of its methods acts as if it had `@jit`."""
    if not isinstance(cls_or_spec, type):
        # `@jitclass(spec)` must return a decorator. The fields' types in `spec` are ignored, so this very
        # function serves, and is called again with the class.
        return jitclass
    for name, member in list(vars(cls_or_spec).items()):
        if isinstance(member, FunctionType):
            setattr(cls_or_spec, name, Dispatcher(member))
    # The researcher's code names the class in signatures as `Class.class_type.instance_type`.
    cls_or_spec.class_type = SimpleNamespace(instance_type=Type())  # type: ignore[attr-defined]
    return cls_or_spec


class List(list):  # type: ignore[type-arg]
    @classmethod
    def empty_list(cls, item_type: object, allocated: int = 0) -> List:
        return cls()


class Dict(dict):  # type: ignore[type-arg]
    @classmethod
    def empty(cls, key_type: object, value_type: object, n_keys: int = 0) -> Dict:
        return cls()


def _refuse_gpu(*args: object, **kwargs: object) -> NoReturn:
    raise RuntimeError("a task has no GPU, so it cannot use numba.cuda")


class _Kernel:
    """A function for the GPU. Code may define one, as long as it does not call it."""

    __call__ = __getitem__ = _refuse_gpu


def _cuda_jit(signature_or_function: object = None, **options: object) -> object:
    if isinstance(signature_or_function, FunctionType):
        return _Kernel()
    return lambda function: _Kernel()


_WARNING_NAMES = (
    "NumbaWarning",
    "NumbaPerformanceWarning",
    "NumbaDeprecationWarning",
    "NumbaPendingDeprecationWarning",
)
_NumbaError = type("NumbaError", (Exception,), {})

_NAMES: dict[str, object] = {
    **TYPES,
    "__version__": "0.68.0",
    "config": SimpleNamespace(NUMBA_NUM_THREADS=1, NUMBA_DEFAULT_NUM_THREADS=1, DISABLE_JIT=False),
    # Decorators.
    "jit": jit,
    "njit": jit,
    "vectorize": vectorize,
    "guvectorize": guvectorize,
    "jitclass": jitclass,
    # `@register_jitable` must return the function unchanged, and `jit` does so with `forceobj=True`.
    "register_jitable": lambda *args, **options: jit(*args, forceobj=True),
    # The containers of `numba.typed`. The key "List" overrides `TYPES["List"]`, the constructor of a type.
    "List": List,
    "Dict": Dict,
    # Errors and warnings.
    "NumbaError": _NumbaError,
    "TypingError": _NumbaError,
    **{name: type(name, (Warning,), {}) for name in _WARNING_NAMES},
    # Hints for the compiler.
    "literally": lambda value: value,
    "literal_unroll": lambda value: value,
    "objmode": lambda **results: contextlib.nullcontext(),
    # Threads, of which a task has one.
    "prange": range,
    "get_num_threads": lambda: 1,
    "get_thread_id": lambda: 0,
    "set_num_threads": lambda count: None,
    "set_parallel_chunksize": lambda count: None,
}
_CUDA_NAMES: dict[str, object] = {"jit": _cuda_jit, "is_available": lambda: False}


def fill(module: ModuleType) -> None:
    """Gives `numba` or one of its submodules its content."""
    vars(module).update(_CUDA_NAMES if module.__name__ == "numba.cuda" else _NAMES)
    vars(module)["__getattr__"] = lambda name: _other_member(module.__name__, name)


def _other_member(module: str, name: str) -> object:
    """
    Supplies a name that `fill` has not set: a submodule, or else a function that raises when it is called.

    So `from numba import cfunc` succeeds, and only code that uses `cfunc` fails.
    """
    if name.startswith("__"):
        raise AttributeError(name)
    if module.startswith("numba.cuda"):
        return _refuse_gpu
    if name in _SUBMODULES:
        return importlib.import_module(f"{module}.{name}")

    def refuse(*args: object, **kwargs: object) -> NoReturn:
        raise NotImplementedError(f"a task has no compiler, so it cannot use {module}.{name}")

    return refuse
