"""Imitates a worker process: it has copies of the researcher's variables, which are swapped in while it runs a call."""

from __future__ import annotations

import collections
import contextlib
import enum
import functools
import sys
import types
import warnings
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

from . import hooks
from .copying import CACHED_FUNCTION, Clone, copy, names_in, read_cells, read_function, write_function

#: Code with one of these names may read any variable.
_REFLECTION = {"globals", "vars", "eval", "exec", "getattr"}


class _Setting(NamedTuple):
    """A part of a library's state. Each function gets the module."""

    module: str
    read: Callable[[Any], Any]
    write: Callable[[Any, Any], object]
    #: Sets the state of a new process. Without it, a worker starts with its parent's state.
    reset: Callable[[Any], object] | None = None


def _write_dict(target: Any, content: Any) -> None:
    dict.clear(target)
    dict.update(target, content)


def _write_environment(module: Any, content: dict[str, str]) -> None:
    if module.environ != content:
        module.environ.clear()
        module.environ.update(content)


def _describe_process(module: Any) -> Any:
    """Returns what `multiprocessing.current_process()` gives in a worker."""
    process = module.BaseProcess(name="PoolWorker-1")
    process._identity = (1,)
    return process


_PROCESS = _Setting(
    "multiprocessing.process",
    lambda m: m._current_process,
    lambda m, one: setattr(m, "_current_process", one),
)
_SETTINGS = (
    _Setting("os", lambda m: m.getcwd(), lambda m, folder: m.chdir(folder)),
    _Setting("os", lambda m: dict(m.environ), _write_environment),
    _Setting(
        "sys",
        lambda m: (m.stdout, m.stderr),
        lambda m, streams: vars(m).update(stdout=streams[0], stderr=streams[1]),
    ),
    _Setting(
        "random",
        lambda m: m._inst.getstate(),
        lambda m, state: m._inst.setstate(state),
        lambda m: m._inst.seed(),
    ),
    _Setting(
        "numpy.random.mtrand",
        lambda m: m._rand.get_state(),
        lambda m, state: m._rand.set_state(state),
        lambda m: m._rand.seed(),
    ),
    _Setting(
        "decimal", lambda m: m.getcontext().copy(), lambda m, context: _copy_context(context, m.getcontext())
    ),
    _Setting("mpmath", lambda m: m.mp.prec, lambda m, bits: setattr(m.mp, "prec", bits)),
    _Setting(
        "matplotlib", lambda m: dict.copy(m.rcParams), lambda m, values: _write_dict(m.rcParams, values)
    ),
    _Setting(
        "matplotlib._pylab_helpers",
        lambda m: m.Gcf.figs,
        lambda m, figures: setattr(m.Gcf, "figs", figures),
        lambda m: setattr(m.Gcf, "figs", collections.OrderedDict()),
    ),
    _PROCESS,
)


def _copy_context(source: Any, target: Any) -> None:
    for name in ("prec", "rounding", "Emin", "Emax", "traps"):
        setattr(target, name, getattr(source, name))


def _read_settings() -> dict[_Setting, Any]:
    # A pool may be created while one of the modules is being imported.
    loaded = [
        one
        for one in _SETTINGS
        if one.module in sys.modules and not getattr(sys.modules[one.module].__spec__, "_initializing", False)
    ]
    return {one: one.read(sys.modules[one.module]) for one in loaded}


def _swap_settings(saved: dict[_Setting, Any]) -> dict[_Setting, Any]:
    present = _read_settings()
    for one in present:
        if one in saved:
            one.write(sys.modules[one.module], saved[one])
        elif one.reset is not None:
            one.reset(sys.modules[one.module])
    return present


def _read(owner: Any) -> Any:
    """Returns the variables of a module's globals, a class or a function."""
    if isinstance(owner, dict):
        return dict(owner)
    if isinstance(owner, type):
        return {name: value for name, value in vars(owner).items() if not name.startswith(("__", "_abc_"))}
    return read_function(owner)


def _write(owner: Any, content: Any) -> None:
    if isinstance(owner, dict):
        _write_dict(owner, content)
    elif isinstance(owner, type):
        for name in _read(owner).keys() - content.keys():
            delattr(owner, name)
        for name, value in content.items():
            if vars(owner).get(name, owner) is not value:
                setattr(owner, name, value)
    else:
        write_function(owner, content)


def _definitions(scopes: list[dict[str, Any]]) -> list[Any]:
    """Returns the functions and classes that the code with these globals has defined."""
    own, modules = set(map(id, scopes)), {scope.get("__name__") for scope in scopes}
    found: dict[int, Any] = {}
    queue = [value for scope in scopes for value in scope.values()]
    while queue:
        value = queue.pop()
        kind = type(value)
        if id(value) in found:
            continue
        if kind is types.FunctionType:
            queue += [one for one in (*read_cells(value).values(), *vars(value).values()) if callable(one)]
            found[id(value)] = value if id(value.__globals__) in own else None
        elif issubclass(kind, type) and value.__module__ in modules and not issubclass(value, enum.Enum):
            found[id(value)] = value
            queue += vars(value).values()
        elif kind in (staticmethod, classmethod):
            queue.append(value.__func__)
        elif kind is property:
            queue.append(value.fget)
        elif kind is CACHED_FUNCTION or hasattr(kind, "for_worker"):
            queue.append(value.__wrapped__)
    return [value for value in found.values() if value is not None]


class Worker:
    """It starts with the variables as they are now, like a forked process, but with newly seeded global generators."""

    def __init__(self, mapped_bytes: int | None = None) -> None:
        """:param mapped_bytes: the size above which the arguments' arrays are shared read-only, as joblib does"""
        self._mapped_bytes = mapped_bytes
        scopes = list({id(scope): scope for scope in hooks.own_scopes()}.values())
        definitions = _definitions(scopes)
        self._scopes = set(map(id, scopes))
        self._owners = [*scopes, *definitions]
        self._known = set(map(id, definitions))
        #: The worker's versions of cached and compiled functions, with the originals.
        self._replaced: dict[int, tuple[Any, Any]] = {}
        self._contents = [_read(owner) for owner in self._owners]
        #: The names whose values were copied. Copying the others, such as a growing list of results, would waste time and memory.
        self._copied: set[str] = set()
        self._copy_variables([one for one in definitions if not isinstance(one, type)], len(scopes))
        self._settings = {one: value for one, value in _read_settings().items() if one.reset is None}
        if _PROCESS in self._settings:
            self._settings[_PROCESS] = _describe_process(sys.modules[_PROCESS.module])

    def call(self, function: Callable[..., Any], *args: Any) -> Any:
        """Calls a copy of the function with copies of the arguments, and returns a copy of the result."""
        sent: list[Any] = []
        function, args = copy((function, args), functools.partial(self._replace_argument, sent))
        self._copy_variables(sent)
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
        present = [_read(owner) for owner in self._owners]
        for owner, content in zip(self._owners, self._contents):
            _write(owner, content)
        self._contents = present
        self._settings = _swap_settings(self._settings)

    def _copy_variables(self, functions: Iterable[Any], first_definition: int | None = None) -> None:
        """Copies the globals that these functions mention, and the variables of the definitions from the given position on."""
        names = {name for function in functions for name in names_in(function.__code__)}
        scopes = self._contents[: len(self._scopes)]
        if not names.isdisjoint(_REFLECTION):
            names.update(name for scope in scopes for name in scope)
        names = {name for name in names - self._copied if not name.startswith("__")}
        self._copied |= names
        places: list[tuple[Any, Any]] = (
            [(scope, name) for scope in scopes for name in scope if name in names] if names else []
        )
        if first_definition is not None:
            places += [(self._contents, at) for at in range(first_definition, len(self._contents))]
        found: list[Any] = []
        replace = functools.partial(self._replace, found)
        try:
            copies = copy([holder[key] for holder, key in places], replace) if places else []
        except Exception:
            copies = [self._copy_or_share(holder[key], key, replace) for holder, key in places]
        for (holder, key), value in zip(places, copies):
            holder[key] = value
        if found:
            self._copy_variables(found)

    def _copy_or_share(self, value: Any, name: Any, replace: Callable[[Any], Any]) -> Any:
        try:
            return copy(value, replace)
        except Exception as error:
            label = name if isinstance(name, str) else "a variable of a class or function"
            warnings.warn(
                f"{label} cannot be copied ({error}), so in a task the pool's worker shares it with its parent",
                stacklevel=2,
            )
            return value

    def _replace(self, found: list[Any], value: Any) -> Any:
        """:param found: receives the researcher's functions that no module holds, such as lambdas"""
        kind = type(value)
        if (
            kind is types.FunctionType
            and id(value.__globals__) in self._scopes
            and id(value) not in self._known
        ):
            found.append(value)
            return Clone
        if issubclass(kind, type) and "<locals>" in value.__qualname__:
            found += [
                one for one in vars(value).values() if id(getattr(one, "__globals__", None)) in self._scopes
            ]
        is_cached = (
            kind is CACHED_FUNCTION and id(getattr(value.__wrapped__, "__globals__", None)) in self._scopes
        )
        if is_cached or hasattr(kind, "for_worker"):
            if id(value) not in self._replaced:
                fresh = (
                    functools.lru_cache(**value.cache_parameters())(value.__wrapped__)
                    if is_cached
                    else value.for_worker()
                )
                self._replaced[id(value)] = fresh, value
            return self._replaced[id(value)][0]
        # A copy of a figure would open a second one.
        return value if str(kind.__module__).startswith("matplotlib") else NotImplemented

    def _replace_argument(self, found: list[Any], value: Any) -> Any:
        is_array = type(value) is getattr(sys.modules.get("numpy"), "ndarray", None)
        if (
            is_array
            and self._mapped_bytes is not None
            and value.nbytes > self._mapped_bytes
            and not value.dtype.hasobject
        ):
            view = value.view()
            view.flags.writeable = False
            return view
        return self._replace(found, value)
