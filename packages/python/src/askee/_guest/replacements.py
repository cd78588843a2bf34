"""
Replaces built-in functions for `observation`, so that the calling code does not notice.

A replacement leaves no frame in a traceback.
"""

from __future__ import annotations

import gc
import os
import sys

from .callers import calling_frames, is_own_frame

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

    #: A function of the standard library, with whatever arguments it takes.
    Function = Callable[..., Any]


class _Replacement:
    """Stands for a built-in function. A `def` would wrongly get `self` after `class A: opener = open`."""

    def __init__(self, original: Function, handler: Function) -> None:
        self.__wrapped__ = original
        self.__name__ = self.__qualname__ = original.__name__
        self._handler = handler

    def __call__(self, /, *args: Any, **options: Any) -> Any:
        try:
            return self._handler(self.__wrapped__, *args, **options)
        except BaseException as error:
            # From Python 3.11 on, a bare `raise` does not add this frame again.
            _drop_own_frames(error)
            raise

    def __reduce__(self) -> str:
        return self.__name__

    def __repr__(self) -> str:
        return repr(self.__wrapped__)


class AliasListing:
    """The result of `os.scandir` for an alias. Its entries have the path by which the code knows them."""

    def __init__(self, entries: Iterable[os.DirEntry[str]], folder: str) -> None:
        self._entries = iter([_AliasEntry(entry, folder) for entry in entries])

    def __iter__(self) -> AliasListing:
        return self

    def __next__(self) -> _AliasEntry:
        return next(self._entries)

    def __enter__(self) -> Iterator[_AliasEntry]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter(())


class _AliasEntry:
    def __init__(self, entry: os.DirEntry[str], folder: str) -> None:
        self._entry = entry
        self.path = os.path.join(folder, entry.name)

    def __fspath__(self) -> str:
        return self.path

    def __getattr__(self, name: str) -> object:
        return getattr(self._entry, name)


def without_own_entries(listing: Any, folder: str) -> Any:
    """Hides Askee's own files and folders from a result of `os.listdir` or `os.scandir`."""
    if isinstance(listing, list):
        return [name for name in listing if not name.startswith(".askee")]
    return AliasListing([entry for entry in listing if not entry.name.startswith(".askee")], folder)


def replace_function(module: Any, name: str, handler: Function) -> None:
    """Makes `module.name(...)` call `handler(original, ...)`, if this platform has the function."""
    original = getattr(module, name, None)
    if original is None:
        return
    replacement = _Replacement(original, handler)
    # Pickle finds a function by its module and its name.
    replacement.__module__ = module.__name__
    setattr(module, name, replacement)
    # Code such as `shutil` looks a function up in these sets, to see which arguments it takes.
    for supported in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
        if original in supported:
            supported.add(replacement)


def replace_sqlite_connect(handler: Function) -> None:
    """Replaces `sqlite3.connect` now if it is loaded, and otherwise just before its import."""
    if "_sqlite3" not in sys.modules:
        sys.meta_path.insert(0, _SqliteHook(handler))
    # The last two modules import the function by its name.
    for name in ("_sqlite3", "sqlite3", "sqlite3.dbapi2"):
        replace_function(sys.modules.get(name), "connect", handler)


class _SqliteHook:
    """An import hook that finds nothing. It spares other tasks the import of SQLite."""

    def __init__(self, handler: Function) -> None:
        self._handler = handler

    def find_spec(self, name: str, *_: object, **__: object) -> None:
        if name == "sqlite3.dbapi2":
            import _sqlite3

            replace_function(_sqlite3, "connect", self._handler)


def replace_class_method(kind: type, name: str, handler: Function) -> None:
    """Changes a built-in class in place. A subclass in its stead would fail every test for the exact type."""
    # A built-in class refuses `setattr`. `vars` gives a read-only view, which refers to its real dictionary.
    (members,) = gc.get_referents(vars(kind))
    original = members[name]
    is_instance_method = isinstance(original, type(str.join))
    # A method that was replaced before is a `classmethod`, which cannot be called.
    original = getattr(original, "__func__", original)
    # `utcnow` warns that it is deprecated.
    call_original = _with_callers_location(original) if name == "utcnow" else original

    def method(cls: type, /, *args: object, **options: object) -> object:
        try:
            return handler(call_original, cls, *args, **options)
        except BaseException as error:
            _drop_own_frames(error)
            raise

    method.__name__ = name
    members[name] = method if is_instance_method else classmethod(method)
    # Python caches the methods of classes, and misses this change. No public function clears that cache.
    clear_caches = getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache
    clear_caches()


def _drop_own_frames(error: BaseException) -> None:
    while error.__traceback__ is not None and is_own_frame(error.__traceback__.tb_frame):
        error.__traceback__ = error.__traceback__.tb_next


def _with_callers_location(function: Function) -> Function:
    """Wraps a built-in function so that its warnings name the caller's module and line."""
    forward = lambda function, args, options: function(*args, **options)

    def call(*args: object, **options: object) -> object:
        caller = next(calling_frames())
        code = forward.__code__.replace(co_filename=caller.f_code.co_filename, co_firstlineno=caller.f_lineno)
        # This is `types.FunctionType`, without the cost of that import.
        function_type: Any = type(forward)
        return function_type(code, caller.f_globals)(function, args, options)

    return call
