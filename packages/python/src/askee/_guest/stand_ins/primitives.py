"""
Stand-ins for the locks, queues, shared values and managers of `multiprocessing`.

Each public name here takes the place of the same name in `multiprocessing`. A pool's imitated worker lives in
its parent's process, and gets copies of most objects. The objects of this module are not copied, since they
are `Shared` or come from `threading`. So worker and parent hold the very same queue or lock.

The data that passes through a queue or a manager is copied, as between real processes. After
`queue.put(row)`, a change to `row` does not show in what `queue.get()` returns.
"""

from __future__ import annotations

import array
import functools
import queue
import threading
import types
from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING, Any

from .copying import copy
from .shared import Shared

if TYPE_CHECKING:
    from typing_extensions import Self

#: The type codes of `array` that shared values may have.
_NUMBER_CODES = ("b", "B", "h", "H", "i", "I", "q", "Q", "f", "d")
#: A C `long` has 64 bits on the researcher's computer, and 32 in a task.
_LONG_CODES = {"l": "q", "L": "Q"}
#: The type code for each signed integer of `ctypes`, by its name without `c_`.
_SIGNED_CTYPES = {
    "byte": "b",
    "short": "h",
    "int": "i",
    "long": "q",
    "longlong": "q",
    "int8": "b",
    "int16": "h",
    "int32": "i",
    "int64": "q",
}
_UNSIGNED_CTYPES = {f"u{name}": code.upper() for name, code in _SIGNED_CTYPES.items()}
#: The type code for each type of `ctypes`, by its name without `c_`.
_CTYPES = {"double": "d", "float": "f", "bool": "b", "size_t": "Q", **_SIGNED_CTYPES, **_UNSIGNED_CTYPES}

# `copying` passes the objects of `threading` by reference, so a worker already shares them with its parent.
RLock = threading.RLock
Semaphore = threading.Semaphore
BoundedSemaphore = threading.BoundedSemaphore
Event = threading.Event
# A semaphore with one permit serves as the lock. With a single thread, acquiring a held lock can never
# succeed: the semaphore then raises an error, whereas a real lock would abort the task.
Lock = threading.BoundedSemaphore


class Queue(queue.Queue, Shared):  # type: ignore[type-arg]
    def put(self, item: object, block: bool = True, timeout: float | None = None) -> None:
        super().put(copy(item), block, timeout)

    def close(self) -> None:
        pass

    # There is no feeder thread, so these do nothing either.
    join_thread = cancel_join_thread = close


JoinableQueue = SimpleQueue = Queue


class _SharedArray(array.array, Shared):  # type: ignore[type-arg]
    """A shared array, whose slices are lists. With one element, it also serves as a shared value."""

    def __getitem__(self, key: Any) -> Any:
        if isinstance(key, slice):
            return super().__getitem__(key).tolist()
        return super().__getitem__(key)

    def __setitem__(self, key: Any, value: Any) -> None:
        if isinstance(key, slice):
            value = array.array(self.typecode, value)
        super().__setitem__(key, value)

    @property
    def value(self) -> object:
        return self[0]

    @value.setter
    def value(self, value: object) -> None:
        self[0] = value

    def get_obj(self) -> _SharedArray:
        return self

    def get_lock(self) -> threading.RLock:
        # Calls run one after another, so there is nothing to exclude, and a new lock serves.
        return RLock()


def Array(
    typecode_or_type: str | type, size_or_initializer: int | Iterable[float], *, lock: object = True
) -> _SharedArray:
    code = _type_code(typecode_or_type)
    if isinstance(size_or_initializer, int):
        return _SharedArray(code, [0] * size_or_initializer)
    return _SharedArray(code, size_or_initializer)


RawArray = Array


def Value(typecode_or_type: str | type, value: float = 0, *, lock: object = True) -> _SharedArray:
    return Array(typecode_or_type, [value])


def _type_code(typecode_or_type: str | type) -> str:
    """Returns the code of `array`, such as "d" for `ctypes.c_double`. Only numbers are accepted."""
    name = typecode_or_type if isinstance(typecode_or_type, str) else typecode_or_type.__name__
    ctypes_name = name.removeprefix("c_")
    if ctypes_name in _CTYPES:
        code = _CTYPES[ctypes_name]
    elif name in _LONG_CODES:
        code = _LONG_CODES[name]
    else:
        # The name is already a type code, such as "d", or else is rejected below.
        code = name
    if code not in _NUMBER_CODES:
        raise TypeError(f"a task can share only numbers between processes, not values of the type {name}")
    return code


def _call_target(name: str, proxy: _Proxy, /, *args: object, **kwargs: object) -> object:
    """Calls a method of the object behind a proxy, with copies of the arguments and of the result."""
    method = getattr(proxy._target, name)
    result = method(*copy(args), **copy(kwargs))
    if name in ("keys", "values", "items"):
        # A view of a dict cannot be copied, and the real manager returns a list too.
        result = list(result)
    return copy(result)


def _forward_to_target(name: str) -> Callable[..., object]:
    """Returns a method for `_Proxy` that calls the target's method of this name."""
    return lambda proxy, *args: _call_target(name, proxy, *args)


class _Proxy(Shared):
    """What `manager.dict()` and the like return. Whatever goes into its target or comes out is a copy."""

    #: A dict, a list or a namespace.
    _target: Any

    def __init__(self, target: object) -> None:
        # `self._target = ...` would go to `__setattr__` below, which sets the attribute on the target.
        vars(self)["_target"] = copy(target)

    def __getattr__(self, name: str) -> Any:
        attribute = getattr(self._target, name)
        if isinstance(attribute, types.BuiltinMethodType):
            return functools.partial(_call_target, name, self)
        return copy(attribute)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._target, name, copy(value))

    def __iter__(self) -> Iterator[object]:
        items: Iterable[object] = copy(self._target)
        return iter(items)

    def __str__(self) -> str:
        return repr(self._target)

    def __bool__(self) -> bool:
        return bool(self._target)

    def __iadd__(self, values: Iterable[object]) -> Self:  # type: ignore[misc]
        self.extend(values)
        return self

    def _getvalue(self) -> object:
        """Belongs to the documented interface of a real proxy, despite its underscore."""
        return copy(self._target)

    # Python looks up operators on the class, without `__getattr__`.
    __len__ = _forward_to_target("__len__")
    __contains__ = _forward_to_target("__contains__")
    __getitem__ = _forward_to_target("__getitem__")
    __setitem__ = _forward_to_target("__setitem__")
    __delitem__ = _forward_to_target("__delitem__")
    __add__ = _forward_to_target("__add__")
    __mul__ = _forward_to_target("__mul__")


class Manager(Shared):
    """What `multiprocessing.Manager()` returns. Its locks and queues are the ones above."""

    Queue = Queue
    JoinableQueue = JoinableQueue
    Lock = Lock
    Semaphore = Semaphore
    BoundedSemaphore = BoundedSemaphore
    Event = Event
    # `RLock` is a function and not a class, so it would otherwise be bound as a method.
    RLock = staticmethod(RLock)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        pass

    def shutdown(self) -> None:
        pass

    def dict(self, *args: object, **kwargs: object) -> _Proxy:
        return _Proxy(dict(*args, **kwargs))

    def list(self, values: Iterable[object] = ()) -> _Proxy:
        return _Proxy(list(values))

    def Namespace(self, **values: object) -> _Proxy:
        return _Proxy(types.SimpleNamespace(**values))

    def Value(self, typecode: object, value: object, lock: object = True) -> _Proxy:
        return self.Namespace(value=value)

    def Array(self, typecode: str, sequence: Iterable[float], lock: object = True) -> _SharedArray:
        return Array(typecode, sequence)
