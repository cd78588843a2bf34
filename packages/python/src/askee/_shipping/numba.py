"""
Pickles Numba's compiled functions, types and typed containers as what they were made from.

The sandbox has only an imitation of Numba, so a compiled function travels as its Python function and its
decorator's arguments. `_guest.numba` applies the decorator again.

Numba keeps much of this in private attributes, such as a list's item type, and whether a decorator declared
signatures. If a new version of Numba renames them, this module must follow.
"""

import sys
from types import FunctionType

from .._errors import AskeeError
from .._guest import numba as guest_numba
from .._guest import rebuild
from .._guest.numba import NumbaObject
from .modules import Modules
from .reduction import Reduction, reduce_to

#: The options of `numba.jit` that are sent.
_OPTIONS = ("nopython", "forceobj", "parallel", "fastmath", "error_model", "nogil", "boundscheck")


def reduce_numba(value: NumbaObject, modules: Modules) -> Reduction | None:
    """
    Returns how to pickle an object of Numba, or None for the default way.

    It also adds Numba and NumPy to the `modules` that the tasks need.

    :raises AskeeError: `askee/unsupported` for CUDA, and `askee/cannot-send` for a jitclass
    """
    numba = sys.modules["numba"]
    if type(value).__module__.startswith("numba.cuda"):
        raise AskeeError(
            "askee/unsupported",
            "the function uses numba.cuda, but a task has no GPU. Use numba.njit or NumPy. Nothing was sent",
        )
    modules.require("numba", "the function")
    modules.imports.add("numpy")
    if _is_a(value, "Type"):
        return guest_numba.parse_type, (repr(value),)
    if _is_a(value, "Signature"):
        return guest_numba.parse_type, (_format_signature(value),)
    if isinstance(value, numba.typed.List):
        return _reduce_list(value)
    if isinstance(value, numba.typed.Dict):
        return _reduce_dict(value)
    _refuse_jitclass(value)
    if _is_a(value, "Dispatcher", "DUFunc", "GUFunc"):
        return _reduce_compiled_function(value, modules)
    return None


def _is_a(value: NumbaObject, *class_names: str) -> bool:
    """Like `isinstance`, but by name, so that none of Numba's internal modules needs to be imported."""
    return any(base.__name__ in class_names for base in type(value).__mro__)


def _reduce_list(typed_list: NumbaObject) -> Reduction:
    # `_typed` is false until a container has a type, which may come from its first item.
    item_type = repr(typed_list._dtype) if typed_list._typed else None
    return reduce_to(guest_numba.make_list, (item_type,), list_items=iter(typed_list))


def _reduce_dict(typed_dict: NumbaObject) -> Reduction:
    types = []
    if typed_dict._typed:
        types = [repr(typed_dict._dict_type.key_type), repr(typed_dict._dict_type.value_type)]
    return reduce_to(guest_numba.make_dict, (types,), dict_items=iter(typed_dict.items()))


def _refuse_jitclass(value: NumbaObject) -> None:
    """Raises for an instance of a `@jitclass`, and for such a class that a task cannot import."""
    # `Box` is the base class of all instances of jitclasses.
    is_instance = _is_a(value, "Box")
    # A class that `ABCMeta` has created dynamically names `abc` as its module, and cannot be imported either.
    is_class_of_script = _is_a(value, "JitClassType") and value.__module__ in ("__main__", "abc")
    if is_instance or is_class_of_script:
        raise AskeeError(
            "askee/cannot-send",
            "a jitclass cannot be sent from a script or notebook. "
            "Create its instances in the function, from a class in a module of yours",
        )


def _reduce_compiled_function(compiled: NumbaObject, modules: Modules) -> Reduction:
    """Reduces the result of `jit` (a `Dispatcher`), `vectorize` (`DUFunc`) or `guvectorize` (`GUFunc`)."""
    gufunc_builder = getattr(compiled, "gufunc_builder", None)
    if gufunc_builder:
        # Only a `GUFunc` has a builder.
        function: FunctionType = gufunc_builder.py_func
    else:
        # A `DUFunc` wraps a dispatcher. The result of `jit` is a dispatcher itself.
        dispatcher: NumbaObject = getattr(compiled, "_dispatcher", compiled)
        function = dispatcher.py_func
    module, name = function.__module__, function.__name__
    is_importable = module != "__main__" and getattr(sys.modules.get(module), name, None) is compiled
    if is_importable:
        modules.require(module, name)
        return rebuild.module_value, (module, name)

    # Signatures are sent only if the decorator declared them. Otherwise the arguments of each call decide.
    if gufunc_builder is not None:
        return _reduce_guvectorized(compiled, function)
    if _is_a(compiled, "DUFunc"):
        return _reduce_vectorized(compiled, function)
    return _reduce_jitted(compiled, function)


def _reduce_guvectorized(compiled: NumbaObject, function: FunctionType) -> Reduction:
    builder = compiled.gufunc_builder
    has_declared = not compiled.is_dynamic
    signatures = [_format_signature(signature) for signature in builder._sigs] if has_declared else []
    # The builder's `signature` is no list of types, but a layout such as `(n),()->(n)`.
    return guest_numba.make_ufunc, (function, signatures, builder.signature)


def _reduce_vectorized(compiled: NumbaObject, function: FunctionType) -> Reduction:
    has_declared = compiled._frozen
    overloads = compiled._dispatcher.overloads.values() if has_declared else []
    signatures = [_format_signature(overload.signature) for overload in overloads]
    return guest_numba.make_ufunc, (function, signatures, None)


def _reduce_jitted(compiled: NumbaObject, function: FunctionType) -> Reduction:
    has_declared = not compiled._can_compile
    declared = compiled.nopython_signatures if has_declared else []
    signatures = [_format_signature(signature) for signature in declared]
    options = {key: compiled.targetoptions[key] for key in _OPTIONS if key in compiled.targetoptions}
    return reduce_to(
        guest_numba.make_dispatcher,
        (function, options),
        state=signatures or None,
        set_state=guest_numba.declare,
    )


def _format_signature(signature: NumbaObject) -> str:
    """Returns a text such as `float64(int64, int64)`."""
    parameters = ", ".join(map(repr, signature.args))
    return f"{signature.return_type!r}({parameters})"
