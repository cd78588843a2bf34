"""
Imitates a worker process within the task's only process.

The worker has its own copies of the researcher's variables and of some libraries' settings. They are swapped
in while it runs a call, so neither side sees the other's changes.

Variables belong to *owners*: the globals of a module (a *scope*), or a class or function (a *definition*).
Those of definitions are copied at the start. A global is copied only once some function mentions its name.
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
from .worker_variables import Owner, find_definitions, is_compiled, read_variables, write_variables

_Result = TypeVar("_Result")

#: Code with one of these names may read any variable.
_REFLECTION = {"globals", "vars", "eval", "exec", "getattr"}


class _Slot(NamedTuple):
    """
    The place of a value that the worker needs a copy of: `container[key]`.

    For a global, these are the worker's version of a scope and a name. For a definition, whose variables are
    copied as one value, they are the list `Worker._variables` and an index.
    """

    container: Any
    key: str | int

    def get(self) -> object:
        return self.container[self.key]

    def set(self, value: object) -> None:
        self.container[self.key] = value


class _OwnVersion(NamedTuple):
    """The worker's version of a cached or compiled function."""

    function: object
    #: Held so that its `id` is not reused.
    original: object


class Worker:
    """Starts with the present variables, like a forked process, but with newly seeded global generators."""

    def __init__(self, mapped_bytes: int | None = None) -> None:
        #: The size above which the arguments' arrays are shared read-only, as joblib does.
        self._mapped_bytes = mapped_bytes
        scopes_by_id = {id(scope): scope for scope in hooks.own_scopes()}
        scopes = list(scopes_by_id.values())
        definitions = find_definitions(scopes)
        self._scope_ids = set(scopes_by_id)
        self._definition_ids = {id(definition) for definition in definitions}
        self._scope_count = len(scopes)
        self._owners: list[Owner] = [*scopes, *definitions]
        #: For each owner, the variables that are swapped out: the worker's, or during a call the parent's.
        self._variables = [read_variables(owner) for owner in self._owners]
        #: The globals that were copied. Copying others, such as a growing list of results, would be a waste.
        self._copied_names: set[str] = set()
        #: The worker's cached and compiled functions, by the `id` of the original.
        self._own_versions: dict[int, _OwnVersion] = {}

        functions = [definition for definition in definitions if not isinstance(definition, type)]
        definition_indexes = range(self._scope_count, len(self._owners))
        definition_slots = [_Slot(self._variables, index) for index in definition_indexes]
        self._copy_slots(self._claim_globals(functions) + definition_slots)
        self._settings = initial_settings()

    def call(self, function: Callable[..., _Result], *args: object) -> _Result:
        """Calls a copy of the function with copies of the arguments, and returns a copy of the result."""
        new_functions: list[FunctionType] = []
        replace = functools.partial(self._replace_argument, new_functions)
        function, args = copy((function, args), replace)
        # Copying has collected the lambdas and local functions in the call. They may mention more globals.
        self._copy_slots(self._claim_globals(new_functions))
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
        for owner, variables in zip(self._owners, self._variables):
            write_variables(owner, variables)
        self._variables = previous
        self._settings = swap_settings(self._settings)

    def _claim_globals(self, functions: Iterable[FunctionType]) -> list[_Slot]:
        """Returns the uncopied globals that the functions mention, and marks them as copied by the caller."""
        # The scopes come first among the owners.
        scopes = self._variables[: self._scope_count]
        mentioned: set[str] = set()
        for function in functions:
            mentioned.update(names_in(function.__code__))
        if not mentioned.isdisjoint(_REFLECTION):
            for scope in scopes:
                mentioned.update(scope.keys())
        names = {name for name in mentioned - self._copied_names if not name.startswith("__")}
        if not names:
            return []
        self._copied_names |= names
        return [_Slot(scope, name) for scope in scopes for name in scope if name in names]

    def _copy_slots(self, slots: list[_Slot]) -> None:
        """Replaces each value with a copy, and then the globals that any functions among them mention."""
        if not slots:
            return
        new_functions: list[FunctionType] = []
        replace = functools.partial(self._replace, new_functions)
        try:
            # Values that are copied together still share their common parts.
            copies = copy([slot.get() for slot in slots], replace)
        except Exception:
            # Copying them one by one finds the value that has failed, and still copies the others.
            copies = [_copy_or_share(slot, replace) for slot in slots]
        for slot, value in zip(slots, copies):
            slot.set(value)
        if new_functions:
            self._copy_slots(self._claim_globals(new_functions))

    def _replace_argument(self, new_functions: list[FunctionType], value: Value) -> object:
        """Works like `_replace`, but passes a large array as a read-only view."""
        is_array = type(value) is getattr(sys.modules.get("numpy"), "ndarray", None)
        is_large = is_array and self._mapped_bytes is not None and value.nbytes > self._mapped_bytes
        if is_large and not value.dtype.hasobject:
            view = value.view()
            view.flags.writeable = False
            return view
        return self._replace(new_functions, value)

    def _replace(self, new_functions: list[FunctionType], value: Value) -> object:
        """
        Returns what the worker gets for a value, as a `Replace` does.

        :param new_functions: receives the researcher's functions that no module holds, such as lambdas
        """
        kind = type(value)
        if kind is FunctionType and self._is_own(value) and id(value) not in self._definition_ids:
            new_functions.append(value)
            return CLONE
        is_local_class = issubclass(kind, type) and "<locals>" in value.__qualname__
        if is_local_class:
            # The class itself is shared, but the globals that its methods mention must be copied.
            new_functions += filter(self._is_own, vars(value).values())
        if (kind is CACHED_FUNCTION and self._is_own(value.__wrapped__)) or is_compiled(value):
            return self._own_version(value)
        if str(kind.__module__).startswith("matplotlib"):
            # A copy of a figure would open a second one.
            return value
        return NO_REPLACEMENT

    def _is_own(self, function: object) -> bool:
        """Whether the value is a function of the researcher's."""
        return id(getattr(function, "__globals__", None)) in self._scope_ids

    def _own_version(self, original: Value) -> object:
        """Returns a cached or compiled function that does not share its cache with the parent's."""
        if id(original) not in self._own_versions:
            if is_compiled(original):
                function = original.for_worker()
            else:
                function = functools.lru_cache(**original.cache_parameters())(original.__wrapped__)
            self._own_versions[id(original)] = _OwnVersion(function, original)
        return self._own_versions[id(original)].function


def _copy_or_share(slot: _Slot, replace: Replace) -> object:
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
