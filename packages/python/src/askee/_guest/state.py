"""
Keeps a call from seeing what earlier calls of its batch did to arguments and variables. Runs in the sandbox.

Each call gets its arguments from `copy_call`. Variables are shared instead: `reachable` finds their objects,
and a `Snapshot` restores those between calls. Two kinds of object cannot be restored. A cached function is
cleared instead, and an iterator is only checked for whether it has advanced.
"""

from __future__ import annotations

import collections
import contextlib
import copy
import functools
import gc
import io
import itertools
import operator
import sys
import types
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TypeVar

from .codec_base import UserValue
from .random import RandomGenerator, is_generator, is_global_generator
from .saved_objects import COLLECTIONS, DICTS, Saved, cell_content, instance_elements, is_own_class, save
from .stand_ins import copying
from .stand_ins.functions import CACHED_FUNCTION

_Call = TypeVar("_Call")

#: The total `Saved.size` of the objects that are checked after every call.
#: Checking all objects would take quadratic time.
_MAX_WATCHED_SIZE = 2000
#: What each watched object adds to that total, besides its own size.
_OBJECT_OVERHEAD = 10

#: The modules whose iterators are checked.
_ITERATOR_MODULES = ("builtins", "itertools", "csv", "_csv", "_io")
#: The position of an iterator that does not show how far it has advanced.
_UNKNOWN_POSITION = -1

_SCALARS = {int, float, str, bytes, bool, type(None)}
#: These attributes mark an estimator of scikit-learn, a sparse matrix of SciPy and a graph of NetworkX.
_LIBRARY_MARKERS = ("get_params", "tocsr", "adjacency")


class Snapshot:
    """
    The content of mutable objects. They are restored in place, so all references to them stay valid.

    Suppose that a call runs `seen.append(1)` and then `import plugin`. Python runs `plugin` only once, so the
    import's changes must last, while the `append` must still be undone. So `exclude_changes_so_far` runs
    before the import, and `update` after it. If the import changes `seen` too, `seen` is saved anew, and both
    changes last.
    """

    def __init__(self) -> None:
        #: The objects that are restored after every call: the smallest, and those that a call has changed.
        self._watched: list[Saved] = []
        #: The remaining objects, which are too large to be compared that often.
        self._others: list[Saved] = []
        #: During an import: each object that the call had already changed, by `id`, with the content that the
        #: object had when the import began. None means that this content could not be saved.
        self._before_import: dict[int, Saved | None] = {}
        #: The number of misses of each cached function. More misses mean that it has run.
        self._cache_misses: dict[functools._lru_cache_wrapper[object], int] = {}
        #: The `_position` at which each iterator was first seen.
        self._iterator_positions: dict[object, object] = {}

    def exclude_changes_so_far(self) -> None:
        """Makes the next `update` ignore the changes made until now, so that they can still be undone."""
        changed = (saved.value for saved in self._watched + self._others if saved.has_changed())
        self._before_import = {id(value): save(value) for value in changed}

    def update(self, objects: Iterable[UserValue]) -> None:
        """
        Saves the new and the changed objects. After `exclude_changes_so_far`, only later changes count.

        Cached functions and iterators cannot be saved, so only the extent of their use is recorded.
        """
        saved_by_id = {id(saved.value): saved for saved in self._watched + self._others}
        for value in objects:
            baseline = self._before_import.get(id(value))
            if baseline is None:
                baseline = saved_by_id.get(id(value))
            needs_saving = baseline is None or baseline.has_changed()
            if not needs_saving:
                # The old entry stays, so restoring still undoes what the call did before the import.
                continue
            saved = save(value)
            if saved is not None:
                saved_by_id[id(value)] = saved
            elif type(value) is CACHED_FUNCTION:
                self._cache_misses.setdefault(value, value.cache_info().misses)
            elif is_iterator(value):
                self._iterator_positions.setdefault(value, _position(value))
        self._before_import = {}
        self._watch_smallest(saved_by_id.values())

    def _watch_smallest(self, all_saved: Iterable[Saved]) -> None:
        """Divides the objects anew: the smallest are watched, up to a total of `_MAX_WATCHED_SIZE`."""
        self._watched = []
        self._others = []
        total_size = 0
        for saved in sorted(all_saved, key=operator.attrgetter("size")):
            total_size += saved.size + _OBJECT_OVERHEAD
            if total_size <= _MAX_WATCHED_SIZE:
                self._watched.append(saved)
            else:
                self._others.append(saved)

    def restore_watched(self) -> None:
        """Restores the watched objects. If any had changed, it also clears the caches."""
        has_changed = False
        for saved in self._watched:
            if saved.restore():
                has_changed = True
        if has_changed:
            self.clear_caches()

    def restore_others(self) -> bool:
        """
        Restores the objects that are not watched, and returns whether any had changed.

        The changed objects are watched from now on, and the caches are cleared as in `restore_watched`.
        """
        unchanged = []
        for saved in self._others:
            if saved.restore():
                self._watched.append(saved)
            else:
                unchanged.append(saved)
        has_changed = len(unchanged) < len(self._others)
        self._others = unchanged
        if has_changed:
            self.clear_caches()
        return has_changed

    def used_iterators(self) -> list[object]:
        """Returns the iterators that may have advanced. Python cannot rewind them."""
        return [
            iterator
            for iterator, position in self._iterator_positions.items()
            if position == _UNKNOWN_POSITION or position != _position(iterator)
        ]

    def clear_caches(self) -> None:
        """Clears the cached functions that have run, so that they repeat any side effect that was undone."""
        for function, misses in self._cache_misses.items():
            if function.cache_info().misses != misses:
                function.cache_clear()
                self._cache_misses[function] = 0


def is_iterator(value: object) -> bool:
    """Whether the value is an iterator of the standard library, or a file that is open only for reading."""
    kind = type(value)
    if kind.__module__ not in _ITERATOR_MODULES or not hasattr(kind, "__next__"):
        return False
    if not isinstance(value, io.IOBase):
        return True
    try:
        standard_input: tuple[object, object] = (sys.stdin, sys.stdin.buffer)
        return value not in standard_input and not value.writable()
    except ValueError:
        # The file is closed.
        return False


def _position(iterator: object) -> object:
    """Returns a value that changes when the iterator advances, or `_UNKNOWN_POSITION`."""
    if type(iterator) is itertools.count:
        return repr(iterator)
    if type(iterator) is types.GeneratorType:
        import inspect

        # A generator shows only whether it has started or ended, not how many values it has yielded.
        state = inspect.getgeneratorstate(iterator)
        return _UNKNOWN_POSITION if state == inspect.GEN_SUSPENDED else state
    with contextlib.suppress(OverflowError, OSError, ValueError):
        if isinstance(iterator, io.IOBase):
            return "closed" if iterator.closed else iterator.tell()
        if hasattr(iterator, "line_num"):
            # A `csv.reader` counts the lines that it has read.
            return iterator.line_num
        if hasattr(iterator, "__length_hint__"):
            return operator.length_hint(iterator, _UNKNOWN_POSITION)
        positions = _inner_positions(iterator)
        if positions and _UNKNOWN_POSITION not in positions:
            return positions
    return _UNKNOWN_POSITION


def _inner_positions(iterator: object) -> list[object]:
    """Returns the positions of the iterators that a wrapper such as `zip` or `cycle` reads from."""
    # Only the garbage collector exposes the inner iterators. `zip(a, b)` holds `a` and `b` in a tuple.
    parts: list[object] = []
    for referent in gc.get_referents(iterator):
        if type(referent) is tuple:
            parts.extend(referent)
        else:
            parts.append(referent)

    positions = []
    for part in parts:
        if isinstance(part, Iterator):
            is_standard = is_iterator(part) or isinstance(part, io.IOBase)
            positions.append(_position(part) if is_standard else _UNKNOWN_POSITION)
    return positions


def reachable(scopes: Sequence[Mapping[str, object]], definitions: Iterable[object]) -> Iterator[object]:
    """
    Yields the objects that the researcher's code holds, without the internals of libraries.

    :param scopes: the global variables of that code
    :param definitions: its functions and classes
    """
    scope_ids = set(map(id, scopes))
    # `sys.modules` counts as seen, so that it is never restored, even if a variable refers to it.
    seen = {id(sys.modules)}
    queue = collections.deque([*scopes, *definitions])
    while queue:
        value = queue.popleft()
        if id(value) not in seen:
            seen.add(id(value))
            yield value
            queue.extend(child for child in _children(value, scope_ids) if type(child) not in _SCALARS)


def _children(value: UserValue, scope_ids: set[int]) -> Iterable[object]:
    """Returns the objects that a value holds. `scope_ids` identifies the globals of the researcher's code."""
    kind = type(value)
    if id(value) in scope_ids:
        return [child for name, child in value.items() if not name.startswith("__")]
    if kind in DICTS:
        return list(value.values())
    if kind in COLLECTIONS or isinstance(value, tuple):
        return list(value)
    if kind is types.FunctionType and id(value.__globals__) in scope_ids:
        cells = value.__closure__ or ()
        return [*cells, value.__defaults__, value.__kwdefaults__, vars(value)]
    if kind is types.CellType:
        return [cell_content(value)]
    if kind in (types.MethodType, types.BuiltinFunctionType):
        return [value.__self__]
    if kind in (staticmethod, classmethod):
        return [value.__func__]
    if kind is functools.partial:
        return [value.func, value.args, value.keywords]
    if is_own_class(value):
        return list(vars(value).values())
    if is_own_class(kind):
        return [getattr(value, "__dict__", None), *instance_elements(value)]
    if _holds_data_in_attributes(kind):
        return [getattr(value, "__dict__", None)]
    return ()


def _holds_data_in_attributes(kind: type) -> bool:
    """Whether the attributes of a library's class are the researcher's data, and not its internals."""
    is_namespace = kind.__name__ in ("SimpleNamespace", "Namespace")
    return is_namespace or any(hasattr(kind, marker) for marker in _LIBRARY_MARKERS)


def copy_call(call: _Call) -> tuple[_Call, list[RandomGenerator]]:
    """Copies a call as sending it to a process would. Also returns the random generators in the copy."""
    generators = []

    def replace(value: object) -> object:
        if not is_generator(value):
            return copying.NO_REPLACEMENT
        generators.append(value if is_global_generator(value) else copy.deepcopy(value))
        return generators[-1]

    return copying.copy(call, replace), generators
