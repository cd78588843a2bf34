"""Runs in the volunteer's sandbox. Keeps a call from seeing what earlier calls of its batch did to arguments and variables."""

from __future__ import annotations

import collections
import contextlib
import copy
import enum
import functools
import gc
import io
import itertools
import operator
import pickle
import sys
import types
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

from . import codec
from .random import fingerprint, get_state, is_generator, is_global_generator, set_state

CACHED_FUNCTION = type(functools.lru_cache(len))
_DICTS = {dict, collections.defaultdict, collections.OrderedDict, collections.Counter}
_COLLECTIONS = {list, set, collections.deque}
_SCALARS = {int, float, str, bytes, bool, type(None)}
#: The total size of the objects that are checked after every call, in elements. Checking all would take quadratic time.
_WATCHED_SIZE = 2000


class _Saved(NamedTuple):
    """An object and its earlier content. There may be millions, so those of containers share their functions."""

    value: Any
    content: Any
    size: int
    has_content: Callable[[Any, Any], bool]
    write: Callable[[Any, Any], object]

    def has_changed(self) -> bool:
        return not self.has_content(self.value, self.content)

    def restore(self) -> bool:
        """Returns whether the object had changed."""
        if has_changed := self.has_changed():
            self.write(self.value, self.content)
        return has_changed


class Snapshot:
    """The content of mutable objects. They are restored in place, so that all references to them stay valid."""

    def __init__(self) -> None:
        self._watched: list[_Saved] = []
        self._others: list[_Saved] = []
        self._marked: dict[int, _Saved | None] = {}
        self._cache_misses: dict[Any, int] = {}
        self._iterators: dict[Any, Any] = {}

    def mark(self) -> None:
        """Keeps the changes so far out of the next `update`."""
        self._marked = {
            id(one.value): _save(one.value) for one in self._watched + self._others if one.has_changed()
        }

    def update(self, objects: Iterable[Any]) -> None:
        """Saves the objects that are new, or have changed since `mark`."""
        saved = {id(one.value): one for one in self._watched + self._others}
        for value in objects:
            earlier = self._marked.get(id(value)) or saved.get(id(value))
            if (earlier is None or earlier.has_changed()) and (fresh := _save(value)):
                saved[id(value)] = fresh
            elif type(value) is CACHED_FUNCTION:
                self._cache_misses.setdefault(value, value.cache_info().misses)
            elif is_iterator(value):
                self._iterators.setdefault(value, _position(value))
        self._watched, self._others, self._marked = [], [], {}
        total = 0
        for one in sorted(saved.values(), key=operator.attrgetter("size")):
            total += one.size + 10
            (self._watched if total <= _WATCHED_SIZE else self._others).append(one)

    def restore_watched(self) -> None:
        if sum(map(_Saved.restore, self._watched)):
            self.clear_caches()

    def restore_others(self) -> bool:
        """Returns whether any had changed. Those are watched from now on."""
        others, self._others = self._others, []
        for one in others:
            (self._watched if one.restore() else self._others).append(one)
        if has_changed := len(self._others) < len(others):
            self.clear_caches()
        return has_changed

    def used_iterators(self) -> list[Any]:
        """Returns the iterators that may have advanced. Python cannot rewind them."""
        return [
            one for one, position in self._iterators.items() if position == -1 or position != _position(one)
        ]

    def clear_caches(self) -> None:
        """A cached function may have made the changes that were undone, and must then run again."""
        for function, misses in self._cache_misses.items():
            if function.cache_info().misses != misses:
                function.cache_clear()
                self._cache_misses[function] = 0


def is_iterator(value: Any) -> bool:
    """Whether the value is an iterator of the standard library, which includes a file that is open only for reading."""
    if type(value).__module__ not in ("builtins", "itertools", "csv", "_csv", "_io") or not hasattr(
        type(value), "__next__"
    ):
        return False
    with contextlib.suppress(ValueError):
        return not isinstance(value, io.IOBase) or (
            value not in (sys.stdin, sys.stdin.buffer) and not value.writable()
        )
    return False


def _position(iterator: Any) -> Any:
    """Returns -1 if the iterator does not show its position."""
    if type(iterator) is itertools.count:
        return repr(iterator)
    if type(iterator) is types.GeneratorType:
        import inspect

        state = inspect.getgeneratorstate(iterator)
        return -1 if state == inspect.GEN_SUSPENDED else state
    with contextlib.suppress(OverflowError, OSError, ValueError):
        if isinstance(iterator, io.IOBase):
            return "closed" if iterator.closed else iterator.tell()
        if hasattr(iterator, "line_num"):
            return iterator.line_num
        if hasattr(iterator, "__length_hint__"):
            return operator.length_hint(iterator, -1)
        # One such as `zip` or `cycle` advances with the iterators that it holds.
        held = [
            one for part in gc.get_referents(iterator) for one in (part if type(part) is tuple else [part])
        ]
        positions = [
            _position(one) if is_iterator(one) or isinstance(one, io.IOBase) else -1
            for one in held
            if isinstance(one, Iterator)
        ]
        if positions and -1 not in positions:
            return positions
    return -1


def reachable(scopes: list[dict[str, Any]], definitions: list[Any]) -> Iterator[Any]:
    """Yields the objects that the researcher's code holds, without the internals of libraries."""
    own, seen = set(map(id, scopes)), {id(sys.modules)}
    queue = collections.deque([*scopes, *definitions])
    while queue:
        value = queue.popleft()
        if id(value) not in seen:
            seen.add(id(value))
            yield value
            queue.extend(child for child in _children(value, own) if type(child) not in _SCALARS)


def _children(value: Any, scopes: set[int]) -> Iterable[Any]:
    kind = type(value)
    if id(value) in scopes:
        return [child for name, child in value.items() if not name.startswith("__")]
    if kind in _DICTS:
        return list(value.values())
    if kind in _COLLECTIONS or isinstance(value, tuple):
        return list(value)
    if kind is types.FunctionType and id(value.__globals__) in scopes:
        return [*(value.__closure__ or ()), value.__defaults__, value.__kwdefaults__, vars(value)]
    if kind is types.CellType:
        return _cell_content(value)
    if kind in (types.MethodType, types.BuiltinFunctionType):
        return [value.__self__]
    if kind in (staticmethod, classmethod):
        return [value.__func__]
    if kind is functools.partial:
        return [value.func, value.args, value.keywords]
    if _is_own_class(value):
        return list(vars(value).values())
    if _is_own_class(kind):
        return [getattr(value, "__dict__", None), *_instance_elements(value)]
    # `get_params` marks an estimator of scikit-learn, `tocsr` a sparse matrix, and `adjacency` a graph of NetworkX.
    if kind.__name__ in ("SimpleNamespace", "Namespace") or any(
        hasattr(kind, name) for name in ("get_params", "tocsr", "adjacency")
    ):
        return [getattr(value, "__dict__", None)]
    return ()


def _is_own_class(value: Any) -> bool:
    return isinstance(value, type) and value in codec.CLASS_KEYS and not issubclass(value, enum.Enum)


def _cell_content(cell: Any) -> list[Any]:
    # An empty cell raises ValueError.
    with contextlib.suppress(ValueError):
        return [cell.cell_contents]
    return []


def _save(value: Any) -> _Saved | None:
    """Returns None for an object that is immutable, or whose content is unknown."""
    kind = type(value)
    content: Any
    if kind in _DICTS or kind in _COLLECTIONS:
        content = _elements(value, kind)
        return _Saved(value, content, len(content), _has_elements, _set_elements)
    if kind is types.CellType and _cell_content(value):
        return _Saved(
            value,
            _cell_content(value),
            1,
            _compared_by(_cell_content),
            lambda cell, old: setattr(cell, "cell_contents", old[0]),
        )
    if _is_own_class(value):
        content = _attributes(value)
        return _Saved(
            value,
            content,
            len(content),
            lambda one, old: _are_same(_attributes(one).values(), old.values()),
            _set_attributes,
        )
    if _is_own_class(kind) and any(_layout(value.__class__)):
        content = _instance_elements(value)
        return _Saved(value, content, len(content), _compared_by(_instance_elements), _set_instance_elements)
    if kind is bytearray or codec.is_a(value, "array", "array"):
        return _Saved(
            value,
            value[:],
            len(value) // 100,
            lambda a, b: bytes(a) == bytes(b),
            lambda a, b: operator.setitem(a, slice(None), b),
        )
    if is_generator(value) and not is_global_generator(value):
        before = fingerprint(value)
        return _Saved(value, get_state(value), 100, lambda one, _: fingerprint(one) == before, set_state)
    if codec.is_a(value, "numpy", "ndarray") and value.flags.writeable:
        view = sys.modules["numpy"].asarray(value).view()
        return _Saved(
            value,
            view.copy(),
            view.size // 100,
            lambda _, b: _has_same_bytes(view, b),
            lambda _, b: operator.setitem(view, ..., b),
        )
    if codec.is_a(value, "pandas", "DataFrame") or codec.is_a(value, "pandas", "Series"):
        return _Saved(
            value,
            value.copy(),
            500 + value.size // 100,
            kind.equals,
            lambda one, old: one._update_inplace(old.copy()),
        )
    return None


def _has_same_bytes(array: Any, other: Any) -> bool:
    step = 1 << 16
    return all(
        array.flat[at : at + step].tobytes() == other.flat[at : at + step].tobytes()
        for at in range(0, array.size, step)
    )


def _attributes(kind: type) -> dict[str, Any]:
    return {name: value for name, value in vars(kind).items() if not name.startswith("__")}


def _set_attributes(kind: type, attributes: dict[str, Any]) -> None:
    for name in _attributes(kind).keys() - attributes.keys():
        delattr(kind, name)
    for name, value in attributes.items():
        setattr(kind, name, value)


def _are_same(now: Any, saved: Any) -> bool:
    return len(now) == len(saved) and all(map(operator.is_, now, saved))


@functools.cache
def _compared_by(read: Callable[[Any], Any]) -> Callable[[Any, Any], bool]:
    return lambda value, saved: _are_same(read(value), saved)


def _elements(value: Any, kind: Any) -> tuple[Any, ...]:
    """Returns a container's elements, or a dict's keys and then its values. Calls the methods of `kind`, not of a subclass."""
    return (*kind.keys(value), *kind.values(value)) if kind in _DICTS else tuple(kind.__iter__(value))


def _has_elements(value: Any, saved: Any) -> bool:
    return _are_same(_elements(value, type(value)), saved)


def _set_elements(value: Any, saved: Any, base: Any = None) -> None:
    kind: Any = base or type(value)
    kind.clear(value)
    if kind in _DICTS:
        for item in zip(saved, saved[len(saved) // 2 :]):
            kind.__setitem__(value, *item)
    else:
        (kind.update if kind is set else kind.extend)(value, saved)


@functools.cache
def _layout(kind: Any) -> tuple[list[Any], Any]:
    """Returns the slots of a researcher's class, and the container that it extends, if any."""
    members = [one for base in kind.__mro__ if _is_own_class(base) for one in vars(base).values()]
    slots = [one for one in members if isinstance(one, types.MemberDescriptorType)]
    return slots, next((base for base in kind.__mro__ if base in _DICTS or base in _COLLECTIONS), None)


def _instance_elements(value: Any) -> list[Any]:
    """Returns what an instance holds outside its `__dict__`. An empty slot is represented by its descriptor."""
    slots, base = _layout(value.__class__)
    found = list(slots)
    for at, slot in enumerate(slots):
        with contextlib.suppress(AttributeError):
            found[at] = slot.__get__(value)
    return [*found, *(_elements(value, base) if base else ())]


def _set_instance_elements(value: Any, saved: Any) -> None:
    slots, base = _layout(value.__class__)
    for slot, content in zip(slots, saved):
        slot.__set__(value, content)
        if content is slot:
            slot.__delete__(value)
    if base:
        _set_elements(value, saved[len(slots) :], base)


#: The objects that pass by reference through the copy in progress.
_references: list[Any] = []


def _reference(index: int) -> Any:
    return _references[index]


class _Copier(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        is_code = (
            isinstance(value, (types.FunctionType, type, types.ModuleType, CACHED_FUNCTION))
            and value is not _reference
        )
        if is_code or type(value) is object or (is_generator(value) and is_global_generator(value)):
            _references.append(value)
        elif is_generator(value) or codec.is_a(value, "numpy", "ndarray"):
            _references.append(copy.deepcopy(value))
        else:
            return NotImplemented
        return _reference, (len(_references) - 1,)


def copy_call(call: Any) -> tuple[Any, list[Any]]:
    """Copies a call as sending it to a process would. Also returns the random generators in the copy."""
    file = io.BytesIO()
    try:
        _Copier(file, protocol=4).dump(call)
        return pickle.loads(file.getvalue()), [one for one in _references if is_generator(one)]
    finally:
        _references.clear()
