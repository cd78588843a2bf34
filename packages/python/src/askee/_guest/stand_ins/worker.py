"""
Imitates a pool's worker process within the task's only process.

A real worker has its own memory, so neither it nor its *parent*, the code that uses the pool, sees the
other's changes. A `Worker` therefore keeps copies of the researcher's variables and of some libraries'
settings. It swaps them in before each call, and swaps the parent's back in afterwards.

Variables belong to *owners*. An owner is a *scope*, the globals of one of the researcher's modules, or a
*definition*, a class or function that can be reached from a scope. At the start, the worker notes the
values of all variables, and replaces them with deep copies in two steps:

1. At once, it copies the variables of the definitions, and the globals that their code mentions by name.
2. Copying may come across further functions, such as a lambda among a call's arguments. It then copies the
   globals that those mention too.

For example, `def work(x): cache[x] = 1` gives the worker its own `cache` in step 1. A global `offsets` that
only `pool.map(lambda x: offsets[x], items)` mentions is copied in step 2. The other globals are never copied,
since that would be a waste for, say, a growing list of results.
"""

from __future__ import annotations

import contextlib
import functools
import sys
import warnings
from collections.abc import Callable, Iterable, Iterator
from types import FunctionType
from typing import Any, NamedTuple, TypeVar

from . import hooks
from .copying import CLONE, NO_REPLACEMENT, Replace, Value, copy
from .functions import CACHED_FUNCTION, names_in
from .worker_settings import initial_settings, swap_settings
from .worker_variables import Owner, find_definitions, read_variables, write_variables

_Result = TypeVar("_Result")

#: Code that mentions one of these names may read any global, so all are copied.
_REFLECTION = {"globals", "vars", "eval", "exec", "getattr"}


class _Slot(NamedTuple):
    """
    The place of a value that is to be replaced with a copy: `container[key]`.

    There are two kinds of slot:

    - One global. The container is the worker's dict of a scope's variables, and the key is the global's name.
    - All variables of one definition. The container is the list `Worker._swapped_out`, and the key is the
      definition's index in that list.
    """

    container: Any
    key: str | int

    def get(self) -> object:
        return self.container[self.key]

    def set(self, value: object) -> None:
        self.container[self.key] = value


class _PrivateVersion(NamedTuple):
    """The worker's version of a function that has `functools.lru_cache`."""

    function: object
    #: Held so that its `id` is not reused.
    original: object


class Worker:
    """
    Starts with the present variables, like a forked process, but with newly seeded global generators.

    :param mapped_bytes: the size above which an array among a call's arguments is not copied, but shared
        read-only, like joblib's memory maps. With None, all arrays are copied.
    """

    def __init__(self, mapped_bytes: int | None = None) -> None:
        scopes_by_id = {id(scope): scope for scope in hooks.own_scopes()}
        scopes = list(scopes_by_id.values())
        definitions = find_definitions(scopes)
        self._replacer = _Replacer(set(scopes_by_id), set(map(id, definitions)), mapped_bytes)
        #: The scopes come first, followed by the definitions.
        self._owners: list[Owner] = [*scopes, *definitions]
        self._scope_count = len(scopes)
        #: For each owner, the variables that are not in use: the worker's, or during a call the parent's.
        self._swapped_out = [read_variables(owner) for owner in self._owners]
        #: The names of the globals that have been copied, in every scope that has them.
        self._copied_names: set[str] = set()

        functions = [definition for definition in definitions if not isinstance(definition, type)]
        definition_indexes = range(self._scope_count, len(self._owners))
        definition_slots = [_Slot(self._swapped_out, index) for index in definition_indexes]
        self._copy_variables(functions, definition_slots)
        #: The libraries' settings that are not in use: the worker's, or during a call the parent's.
        self._swapped_out_settings = initial_settings()

    def call(self, function: Callable[..., _Result], *args: object) -> _Result:
        """Calls a copy of the function with copies of the arguments, and returns a copy of the result."""
        found_functions: list[FunctionType] = []
        replace = functools.partial(self._replacer.replace_argument, found_functions)
        function, args = copy((function, args), replace)
        # `replace` has filled `found_functions` with the lambdas and local functions in the call.
        self._copy_variables(found_functions)
        with self._running():
            return copy(function(*args))

    @contextlib.contextmanager
    def _running(self) -> Iterator[None]:
        self._swap()
        try:
            yield
        finally:
            self._swap()

    def _swap(self) -> None:
        """Exchanges the parent's state with the worker's."""
        previous = [read_variables(owner) for owner in self._owners]
        for owner, variables in zip(self._owners, self._swapped_out):
            write_variables(owner, variables)
        self._swapped_out = previous
        self._swapped_out_settings = swap_settings(self._swapped_out_settings)

    def _copy_variables(self, functions: Iterable[FunctionType], other_slots: Iterable[_Slot] = ()) -> None:
        """
        Gives the worker copies of the globals that the functions mention, and of the values in `other_slots`.

        No global is copied twice. If the copied values contain further functions, their globals follow.
        """
        scopes = self._swapped_out[: self._scope_count]
        uncopied = _mentioned_names(functions, scopes) - self._copied_names
        names = {name for name in uncopied if not name.startswith("__")}
        slots = []
        if names:
            self._copied_names |= names
            slots = [_Slot(scope, name) for scope in scopes for name in scope if name in names]
        slots.extend(other_slots)
        if not slots:
            return

        found_functions: list[FunctionType] = []
        replace = functools.partial(self._replacer.replace, found_functions)
        try:
            # Values that are copied together still share their common parts.
            copies = copy([slot.get() for slot in slots], replace)
        except Exception:
            # Copying them one by one finds the value that has failed, and still copies the others.
            copies = [_copy_or_share(slot, replace) for slot in slots]
        for slot, value in zip(slots, copies):
            slot.set(value)
        if found_functions:
            self._copy_variables(found_functions)


def _mentioned_names(functions: Iterable[FunctionType], scopes: list[dict[str, object]]) -> set[str]:
    """Returns the names by which the functions may read a global of these scopes."""
    names: set[str] = set()
    for function in functions:
        names.update(names_in(function.__code__))
    may_read_any_global = bool(names & _REFLECTION)
    if may_read_any_global:
        for scope in scopes:
            names.update(scope.keys())
    return names


def _copy_or_share(slot: _Slot, replace: Replace) -> object:
    """Returns a copy of the slot's value, or else warns and returns the value itself."""
    value = slot.get()
    try:
        return copy(value, replace)
    except Exception as error:
        label = slot.key if isinstance(slot.key, str) else "a variable of a class or function"
        warnings.warn(
            f"{label} cannot be copied ({error}), so in a task the pool's worker shares it with its parent",
            stacklevel=2,
        )
        return value


class _Replacer:
    """Decides what one worker gets for the values that `copy` alone would treat wrongly."""

    def __init__(self, scope_ids: set[int], definition_ids: set[int], mapped_bytes: int | None) -> None:
        self._scope_ids = scope_ids
        self._definition_ids = definition_ids
        #: The size above which an array among the arguments is shared read-only, or None to copy all.
        self._mapped_bytes = mapped_bytes
        #: The worker's cached and compiled functions, by the `id` of the original.
        self._private_versions: dict[int, _PrivateVersion] = {}

    def replace_argument(self, found_functions: list[FunctionType], value: Value) -> object:
        """Works like `replace`, but passes a large array as a read-only view."""
        # This avoids importing NumPy: unless it is loaded, no value is an array.
        is_array = type(value) is getattr(sys.modules.get("numpy"), "ndarray", None)
        is_large = is_array and self._mapped_bytes is not None and value.nbytes > self._mapped_bytes
        if is_large and not value.dtype.hasobject:
            view = value.view()
            view.flags.writeable = False
            return view
        return self.replace(found_functions, value)

    def replace(self, found_functions: list[FunctionType], value: Value) -> object:
        """
        Returns the object that the worker gets instead, or one of the markers `CLONE` and `NO_REPLACEMENT`.

        :param found_functions: receives the researcher's functions that are not among the definitions, such
            as lambdas. The caller must copy the globals that they mention.
        """
        kind = type(value)
        is_own_function = kind is FunctionType and self._is_researchers(value)
        if is_own_function and id(value) not in self._definition_ids:
            # `Worker._swap` covers only the definitions. Any other function, such as a lambda among a call's
            # arguments, is cloned so that the worker has its own closure, defaults and attributes.
            found_functions.append(value)
            return CLONE
        is_local_class = issubclass(kind, type) and "<locals>" in value.__qualname__
        if is_local_class:
            # The class itself is shared, but the globals that its methods mention must be copied.
            found_functions += filter(self._is_researchers, vars(value).values())
        is_own_cached_function = kind is CACHED_FUNCTION and self._is_researchers(value.__wrapped__)
        if is_own_cached_function:
            return self._private_version(value)
        if str(kind.__module__).startswith("matplotlib"):
            # A copy of a figure would open a second one.
            return value
        return NO_REPLACEMENT

    def _is_researchers(self, function: object) -> bool:
        """Whether the value is a function of the researcher's."""
        return id(getattr(function, "__globals__", None)) in self._scope_ids

    def _private_version(self, original: Value) -> object:
        """Returns a cached function that does not share its cache with the parent's."""
        if id(original) not in self._private_versions:
            function = functools.lru_cache(**original.cache_parameters())(original.__wrapped__)
            self._private_versions[id(original)] = _PrivateVersion(function, original)
        return self._private_versions[id(original)].function
