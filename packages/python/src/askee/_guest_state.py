"""Runs in the volunteer's sandbox. Keeps a call from seeing what earlier calls of its batch did to arguments and variables."""

from __future__ import annotations

import collections
import contextlib
import copy
import enum
import functools
import io
import itertools
import operator
import pickle
import sys
import types
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from . import _codec
from ._guest_random import fingerprint, get_state, is_generator, is_global_generator, set_state

CACHED_FUNCTION = type(functools.lru_cache(len))
_DICTS = {dict, collections.defaultdict, collections.OrderedDict, collections.Counter}
_COLLECTIONS = {list, set, collections.deque, bytearray}
_SCALARS = {int, float, str, bytes, bool, type(None)}
#: The total size of the objects that are checked after every call, in elements. Checking all would take quadratic time.
_WATCHED_SIZE = 2000

#: Restores an object in place, and returns whether it had changed.
_Restore = Callable[[], bool]


class Snapshot:
    """The content of mutable objects. They are restored in place, so that all references to them stay valid."""

    def __init__(self, objects: Iterable[Any]) -> None:
        self._watched: list[_Restore] = []
        self._others: list[_Restore] = []
        total = 0
        for size, restore in sorted(filter(None, map(_save, objects)), key=operator.itemgetter(0)):
            total += size + 10
            (self._watched if total <= _WATCHED_SIZE else self._others).append(restore)

    def restore_watched(self) -> None:
        for restore in self._watched:
            restore()

    def restore_others(self) -> bool:
        """Returns whether any had changed. Those are watched from now on."""
        others, self._others = self._others, []
        for restore in others:
            (self._watched if restore() else self._others).append(restore)
        return len(self._others) < len(others)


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
    if kind is functools.partial:
        return [value.func, value.args, value.keywords]
    if _is_own_class(value):
        return list(vars(value).values())
    # `get_params` marks an estimator of scikit-learn.
    if _is_own_class(kind) or kind.__name__ in ("SimpleNamespace", "Namespace") or hasattr(kind, "get_params"):
        return [getattr(value, "__dict__", None)]
    return ()


def _is_own_class(value: Any) -> bool:
    return isinstance(value, type) and value in _codec.CLASS_KEYS and not issubclass(value, enum.Enum)


def _cell_content(cell: Any) -> list[Any]:
    # An empty cell raises ValueError.
    with contextlib.suppress(ValueError):
        return [cell.cell_contents]
    return []


def _save(value: Any) -> tuple[int, _Restore] | None:
    """Returns the size of a mutable object, and a function that restores its present content."""
    kind = type(value)
    if kind in _DICTS:
        items = dict(value)
        return _save_elements(lambda: itertools.chain(value, value.values()), lambda _: (value.clear(), value.update(items)))
    if kind in _COLLECTIONS:
        return _save_elements(lambda: value, lambda saved: (value.clear(), (value.update if kind is set else value.extend)(saved)))
    if kind is types.CellType and _cell_content(value):
        return _save_elements(lambda: _cell_content(value), lambda saved: setattr(value, "cell_contents", saved[0]))
    if _is_own_class(value):
        attributes = _attributes(value)
        return _save_elements(lambda: _attributes(value).values(), lambda _: _set_attributes(value, attributes))
    if is_generator(value) and not is_global_generator(value):
        state, before = get_state(value), fingerprint(value)
        return 100, _restorer(lambda: fingerprint(value) == before, lambda: set_state(value, state))
    if _codec.is_a(value, "numpy", "ndarray") and value.flags.writeable:
        array = sys.modules["numpy"].asarray(value).view()
        saved = array.copy()
        return array.size // 100, _restorer(lambda: _has_same_bytes(array, saved), lambda: operator.setitem(array, ..., saved))
    if _codec.is_a(value, "pandas", "DataFrame") or _codec.is_a(value, "pandas", "Series"):
        frame = value.copy()
        return 500 + value.size // 100, _restorer(lambda: value.equals(frame), lambda: value._update_inplace(frame.copy()))
    return None


def _has_same_bytes(array: Any, other: Any) -> bool:
    step = 1 << 16
    return all(array.flat[at : at + step].tobytes() == other.flat[at : at + step].tobytes() for at in range(0, array.size, step))


def _attributes(kind: type) -> dict[str, Any]:
    return {name: value for name, value in vars(kind).items() if not name.startswith("__")}


def _set_attributes(kind: type, attributes: dict[str, Any]) -> None:
    for name in _attributes(kind).keys() - attributes.keys():
        delattr(kind, name)
    for name, value in attributes.items():
        setattr(kind, name, value)


def _save_elements(read: Callable[[], Iterable[Any]], write: Callable[[list[Any]], object]) -> tuple[int, _Restore]:
    saved = list(read())
    return len(saved), _restorer(lambda: len(now := list(read())) == len(saved) and all(map(operator.is_, now, saved)), lambda: write(saved))


def _restorer(is_unchanged: Callable[[], bool], write: Callable[[], object]) -> _Restore:
    def restore() -> bool:
        if is_unchanged():
            return False
        write()
        return True

    return restore


#: The objects that pass by reference through the copy in progress.
_references: list[Any] = []


def _reference(index: int) -> Any:
    return _references[index]


class _Copier(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        is_code = isinstance(value, (types.FunctionType, type, types.ModuleType, CACHED_FUNCTION)) and value is not _reference
        if is_code or type(value) is object or (is_generator(value) and is_global_generator(value)):
            _references.append(value)
        elif is_generator(value) or _codec.is_a(value, "numpy", "ndarray"):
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
