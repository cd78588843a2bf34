"""The locks, queues and shared values of `multiprocessing`, for the calls of a pool."""

from __future__ import annotations

import array
import functools
import queue
import threading
import types
from typing import Any

from .copying import copy
from .shared import Shared

#: These have 64 bits on the researcher's computer, and 32 in a task.
_LONG_CODES = {"l": "q", "L": "Q"}
_SIGNED = {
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
_CTYPES = {
    "double": "d",
    "float": "f",
    "bool": "b",
    "size_t": "Q",
    **_SIGNED,
    **{f"u{name}": code.upper() for name, code in _SIGNED.items()},
}

# Objects of `threading` are shared anyway. A second `acquire` of a semaphore raises an error, where that of a lock would abort.
Lock = threading.BoundedSemaphore
RLock, Semaphore, BoundedSemaphore, Event = (
    threading.RLock,
    threading.Semaphore,
    threading.BoundedSemaphore,
    threading.Event,
)


class Queue(queue.Queue, Shared):  # type: ignore[type-arg]
    def put(self, item: Any, block: bool = True, timeout: float | None = None) -> None:
        super().put(copy(item), block, timeout)

    def close(self) -> None:
        pass

    join_thread = cancel_join_thread = close


JoinableQueue = SimpleQueue = Queue


class _SharedArray(array.array, Shared):  # type: ignore[type-arg]
    def __getitem__(self, key: Any) -> Any:
        found = super().__getitem__(key)
        return found.tolist() if isinstance(key, slice) else found

    def __setitem__(self, key: Any, value: Any) -> None:
        super().__setitem__(key, array.array(self.typecode, value) if isinstance(key, slice) else value)

    @property
    def value(self) -> Any:
        return self[0]

    @value.setter
    def value(self, value: Any) -> None:
        self[0] = value

    def get_obj(self) -> Any:
        return self

    def get_lock(self) -> Any:
        return RLock()


def Array(typecode_or_type: Any, size_or_initializer: Any, *, lock: Any = True) -> Any:
    name = typecode_or_type if isinstance(typecode_or_type, str) else typecode_or_type.__name__
    code = _CTYPES.get(name.removeprefix("c_"), _LONG_CODES.get(name, name))
    if code not in tuple("bBhHiIqQfd"):
        raise TypeError(f"a task can share only numbers between processes, not values of the type {name}")
    return _SharedArray(
        code, [0] * size_or_initializer if isinstance(size_or_initializer, int) else size_or_initializer
    )


RawArray = Array


def Value(typecode_or_type: Any, value: Any = 0, *, lock: Any = True) -> Any:
    return Array(typecode_or_type, [value])


class _Proxy(Shared):
    """An object of a manager's process: whatever goes in or comes out is a copy."""

    def __init__(self, target: Any) -> None:
        vars(self)["_target"] = copy(target)

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._target, name)
        return (
            functools.partial(_call, name, self)
            if isinstance(found, types.BuiltinMethodType)
            else copy(found)
        )

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self._target, name, copy(value))

    def __iter__(self) -> Any:
        return iter(copy(self._target))

    def __str__(self) -> str:
        return repr(self._target)

    def __bool__(self) -> bool:
        return bool(self._target)

    def __iadd__(self, values: Any) -> Any:
        self.extend(values)
        return self

    def _getvalue(self) -> Any:
        return copy(self._target)


def _call(name: str, proxy: _Proxy, /, *args: Any, **kwargs: Any) -> Any:
    result = getattr(proxy._target, name)(*copy(args), **copy(kwargs))
    return copy(list(result) if name in ("keys", "values", "items") else result)


for _name in ("__len__", "__contains__", "__getitem__", "__setitem__", "__delitem__", "__add__", "__mul__"):
    setattr(_Proxy, _name, lambda self, *args, name=_name: _call(name, self, *args))


class Manager(Shared):
    Queue, JoinableQueue, Lock, Semaphore, BoundedSemaphore, Event = (
        Queue,
        Queue,
        Lock,
        Semaphore,
        BoundedSemaphore,
        Event,
    )
    RLock = staticmethod(RLock)

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *error: object) -> None:
        pass

    def shutdown(self) -> None:
        pass

    def dict(self, *args: Any, **kwargs: Any) -> Any:
        return _Proxy(dict(*args, **kwargs))

    def list(self, values: Any = ()) -> Any:
        return _Proxy(list(values))

    def Namespace(self, **values: Any) -> Any:
        return _Proxy(types.SimpleNamespace(**values))

    def Value(self, typecode: Any, value: Any, lock: Any = True) -> Any:
        return self.Namespace(value=value)

    def Array(self, typecode: Any, sequence: Any, lock: Any = True) -> Any:
        return Array(typecode, sequence)
