"""
Copies values as sending them to another process does: by pickling and unpickling them.

Each call of a batch gets its arguments in this way, and so do the imitated worker processes, queues and
managers. Unlike real pickling, it passes some objects *by reference*, so that the copy contains the very same
object: code, objects that belong to a library, and whatever cannot be pickled. The pickler puts such an
object in a table, and writes only its index. The unpickler gets the same table.
"""

from __future__ import annotations

import copyreg
import functools
import io
import pickle
import sys
import types
from collections.abc import Callable
from typing import Any, TypeVar

from . import hooks
from .functions import CACHED_FUNCTION, empty_clone, read_function, write_function
from .shared import Shared

_T = TypeVar("_T")
#: Any object of the researcher's.
Value = Any
#: A callback that overrides how a value is copied. It returns the object to put into the copy in the value's
#: place, or one of the two markers below.
Replace = Callable[[Value], object]
#: The value is a function, and the copy gets a new one with copies of its closure, defaults and attributes.
CLONE = object()
#: The value is copied as if there were no callback.
NO_REPLACEMENT = object()
#: Tells the unpickler how to rebuild an object, in the format of `object.__reduce__`.
_Reduction = tuple[object, ...]

_TYPES_BY_REFERENCE = (
    type,
    types.FunctionType,
    types.ModuleType,
    types.CodeType,
    CACHED_FUNCTION,
    property,
    staticmethod,
    classmethod,
    Shared,
)
#: The objects of these packages are passed by reference. They stand for something outside of the process, or
#: register themselves when they are unpickled.
_SHARED_PACKAGES = ("logging", "tempfile", "tqdm", "threading")


def copy(value: _T, replace: Replace | None = None) -> _T:
    """Returns a deep copy. `replace` sees each object in it, except for plain data such as lists."""
    file = io.BytesIO()
    pickler = _Pickler(file, replace)
    pickler.dump(value)
    file.seek(0)
    copied: _T = _Unpickler(file, pickler.references).load()
    return copied


class _Pickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO, replace: Replace | None) -> None:
        super().__init__(file, protocol=5)
        self.references: list[object] = []
        self._replace = replace

    def reducer_override(self, value: Value) -> Any:
        """Decides how an object is copied. Pickle calls this for all but plain data such as lists."""
        if value is _look_up_reference:
            # Every reference is a call of this function, so the function cannot be a reference itself.
            # `NotImplemented` lets pickle write its name, which `_Unpickler.find_class` then receives.
            return NotImplemented
        if self._replace is not None:
            replacement = self._replace(value)
            if replacement is CLONE:
                return self._as_clone(value)
            if replacement is not NO_REPLACEMENT:
                return self._by_reference(replacement)
        kind = type(value)
        # A bare `object()` has nothing but its identity.
        is_sentinel = kind is object
        if isinstance(value, _TYPES_BY_REFERENCE) or is_sentinel or _is_library_object(value):
            return self._by_reference(value)
        if kind is types.MethodType:
            # The same function is bound to a copy of the instance.
            return kind, (value.__func__, value.__self__)
        is_numpy_array = kind.__name__ == "ndarray" and kind.__module__ == "numpy"
        if is_numpy_array and not value.dtype.hasobject:
            # NumPy copies an array of plain data faster than pickle does, so the table gets a finished copy.
            return self._by_reference(value.copy(order="A"))
        return self._by_value_if_possible(value)

    def _by_reference(self, value: object) -> _Reduction:
        """Adds the value to the table, and returns the reduction that looks it up there."""
        index = len(self.references)
        self.references.append(value)
        return _look_up_reference, (index,)

    def _as_clone(self, function: types.FunctionType) -> _Reduction:
        """
        Returns a reduction in two steps, because a recursive function's closure contains the function itself.

        The unpickler first takes an empty clone from the table. It then copies `state`, and calls
        `write_function(clone, state)`.
        """
        create, arguments = self._by_reference(empty_clone(function))
        state = read_function(function)
        list_items = dict_items = None
        return create, arguments, state, list_items, dict_items, write_function

    def _by_value_if_possible(self, value: object) -> _Reduction:
        """Returns the reduction that pickle would use, or a reference if there is none."""
        kind = type(value)
        try:
            if kind in copyreg.dispatch_table:
                reduction = copyreg.dispatch_table[kind](value)
            else:
                reduction = value.__reduce_ex__(4)
        except (TypeError, ValueError, RuntimeError, pickle.PicklingError):
            # The object cannot be pickled, like an open file or a generator.
            return self._by_reference(value)
        if isinstance(reduction, str):
            # A string is the global name of a singleton, such as "Ellipsis".
            return self._by_reference(value)
        return reduction


def _look_up_reference(index: int) -> None:
    """Stands in the pickle for a lookup in the table. `_Unpickler.find_class` substitutes the real lookup."""


class _Unpickler(pickle.Unpickler):
    def __init__(self, file: io.BytesIO, references: list[object]) -> None:
        super().__init__(file)
        self._references = references

    def find_class(self, module: str, name: str) -> Callable[[int], object]:
        # All classes and functions are passed by reference, so the name can only be `_look_up_reference`.
        return self._references.__getitem__


def _is_library_object(value: object) -> bool:
    """Whether the object belongs to a library: a logger, NumPy's generator, or a global like `mpmath.mp`."""
    module = str(type(value).__module__)
    if module.partition(".")[0] in _SHARED_PACKAGES:
        return True
    if module.startswith("numpy"):
        # `_rand` is NumPy's global generator, of which `np.random.rand` is a bound method.
        return value is getattr(sys.modules.get("numpy.random.mtrand"), "_rand", None)
    return id(value) in _library_globals_by_id(module)


@functools.cache
def _library_globals_by_id(module: str) -> dict[int, object]:
    """
    Returns the globals of a module and of its top-level package. The researcher's own modules yield none.

    The package counts too, because the class of `mpmath.mp`, for example, is defined in `mpmath.ctx_mp`.
    """
    own_scope_ids = {id(scope) for scope in hooks.own_scopes()}
    package = module.partition(".")[0]
    objects = {}
    for name in (module, package):
        if name not in sys.modules or name == "__main__":
            continue
        scope = vars(sys.modules[name])
        if id(scope) in own_scope_ids:
            continue
        for value in list(scope.values()):
            objects[id(value)] = value
    return objects
