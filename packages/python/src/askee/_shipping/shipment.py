"""
Pickles function calls to send to volunteers.

Code that volunteers cannot import is sent as source text, together with the values that the code uses.
Answers from volunteers are never unpickled: `codec` decodes them.
"""

from __future__ import annotations
import __future__

import ast
import collections
import enum
import functools
import hashlib
import inspect
import io
import pathlib
import pickle
import sys
import time
import types
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._errors import AskeeError, ResultDiffersWarning
from .._guest import codec, rebuild
from .._guest.model import Model
from .._guest.random import GLOBAL_GENERATORS, is_generator
from .._guest.state import CACHED_FUNCTION
from .clock import CLOCKS
from .estimators import reduce_sklearn
from .files import File, item_digest, item_path
from .library_variables import scan_script
from .members import changed_members, deleted_members, patched_members
from .modules import Modules
from .numba import reduce_numba
from .session import Assignment, assignments, closure_of, formula_names
from .settings import Settings, TaskState
from .source import Source, class_source, codes_in, function_source, global_names
from .unsupported import refuse_unsupported

#: A function with its positional and keyword arguments.
Call = tuple[Any, tuple[Any, ...], dict[str, Any]]

#: Arrays and frames from this size on become files, so that each volunteer gets one copy however many tasks use it.
_LARGE_BYTES = 256 * 1024
_PICKLING_ERRORS = (pickle.PicklingError, TypeError, AttributeError, RecursionError)


@dataclass(frozen=True)
class Parcel:
    """The pickled calls of one task."""

    pickled: bytes
    #: The file names of the `Shipment.values` that the calls use.
    values: frozenset[str]
    indexes: frozenset[int]
    #: The names that the researcher's code uses.
    names: frozenset[str]
    #: Identifies the calls. Unlike `pickled`, it does not depend on the time.
    digest: str


class Shipment:
    """The modules, large values and classes that the tasks of one campaign need."""

    def __init__(
        self, modules: Modules, settings: Settings, initializer: tuple[Any, tuple[Any, ...]] | None = None
    ) -> None:
        #: Seeds the unseeded random numbers of each call, together with its index.
        self.seed = 0
        self.initializer = initializer
        self._now = time.time()
        self._first_index: int | None = None
        self._assignments: dict[Any, tuple[list[Assignment], set[str]]] = {}
        self.script = scan_script()
        self._state = TaskState(settings, self.script, modules, self.can_send)
        #: The settings that the calls so far have needed.
        self.settings: Any = None
        self.modules = modules
        #: Large values and the files among the items, by their path in a task.
        self.values: dict[str, bytes | pathlib.Path] = {}
        #: The path of each `File` in a task, and the digest of its content.
        self.item_files: dict[pathlib.Path, tuple[str, str]] = {}
        #: The classes whose instances may come back.
        self.classes: dict[str, type] = {}
        #: Each large value and its file name, by `id`. Holding the value prevents the reuse of its id.
        self._stored: dict[int, tuple[Any, str]] = {}

    def pack(self, calls: Mapping[int, Call]) -> Parcel:
        """Pickles the calls of one task, by index. Raises `askee/missing-module`, `askee/no-source` or `askee/cannot-send`."""
        body, pickler = self._pickle(list(calls.values()))
        # An initializer may replace what the function calls.
        if self._first_index is None and self.initializer is None:
            refuse_unsupported(next(iter(calls.values()))[0], self.modules.limits.unsupported)
        if self._first_index is None:
            self._first_index = min(calls)
        pickled = pickle.dumps((self._now, self._first_index, self.seed, list(calls), body), 4)
        digest = hashlib.sha256(repr((self.seed, list(calls))).encode() + body).hexdigest()
        return Parcel(
            pickled, frozenset(pickler.values), frozenset(calls), frozenset(pickler.mentioned), digest
        )

    def derive_seed(self, calls: list[Call]) -> int:
        return int.from_bytes(hashlib.sha256(self._pickle(calls)[0]).digest()[:16], "little")

    def identify(self, call: Call) -> tuple[frozenset[Any], list[Any]]:
        """Identifies the code that a call runs, although a library may wrap it anew for each round. Also returns its variables."""
        pickler = self._pickle([call])[1]
        return frozenset(pickler.code), pickler.variables

    def _pickle(self, calls: list[Call]) -> tuple[bytes, CallPickler]:
        """Pickles the calls, then tuples of assignments to modules, then a list of the own modules, classes and settings."""
        file = io.BytesIO()
        pickler = CallPickler(file, self, calls)
        try:
            self.dump(pickler, (self.initializer, calls))
            self.settings = self._state.select(pickler.mentioned)
            pickler.dump([self.modules.own, dict.fromkeys(self.classes), self.settings, self._state.seeded])
        except _PICKLING_ERRORS as error:
            advice = "Create it inside the function, or in an initializer"
            used = (
                f" (the function uses {', '.join(dict.fromkeys(pickler.names))}). {advice}"
                if pickler.names
                else ""
            )
            raise AskeeError(
                "askee/cannot-send", f"a value cannot be sent to volunteers: {error}{used}"
            ) from error
        return file.getvalue(), pickler

    def dump(self, pickler: CallPickler, value: Any) -> None:
        """Pickles a value, and then the assignments to modules that its code needs."""
        pickler.dump(value)
        sent: set[Any] = set()
        # An assigned function may use further variables.
        while update := tuple(one for one in self._assignments_for(pickler.mentioned) if one[:2] not in sent):
            sent.update(one[:2] for one in update)
            pickler.dump(update)

    def _assignments_for(self, names: set[str]) -> list[Assignment]:
        loaded = list(self.modules.loaded)
        key = frozenset(names), len(loaded)
        if key not in self._assignments:
            self._assignments[key] = list(assignments(loaded, names, self.can_send)), set(names)
            for module, _ in loaded:
                self.classes.update(codec.classes_of(module))
        found, reached = self._assignments[key]
        names |= reached
        return found

    def can_send(self, value: Any) -> bool:
        try:
            CallPickler(io.BytesIO(), self, None).dump(value)
        except (*_PICKLING_ERRORS, AskeeError):
            return False
        return True

    def encode(self, value: Any) -> bytes | str:
        """Returns the encoded value, or for a large value the name of the file that stores it. Raises `NotData`."""
        if id(value) not in self._stored:
            encoded = codec.dumps(value)
            if len(encoded) < _LARGE_BYTES:
                return encoded
            name = f".askee-{hashlib.sha256(encoded).hexdigest()}"
            self.values[name] = encoded
            self._stored[id(value)] = value, name
        return self._stored[id(value)][1]

    def attach(self, file: pathlib.Path) -> tuple[str, str]:
        """Adds a `File` to the values, and returns its path in a task and its digest."""
        if file not in self.item_files:
            self.item_files[file] = item_path(file), item_digest(file)
            self.values[self.item_files[file][0]] = file
        return self.item_files[file]

    def allow(self, kind: type) -> str:
        """Lets answers hold instances of a class, and returns its key."""
        known = next(
            (key for key, one in self.classes.items() if one is kind), f"{len(self.classes)}:{kind.__name__}"
        )
        self.classes[known] = kind
        return known


class CallPickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO, shipment: Shipment, calls: list[Call] | None) -> None:
        """:param calls: searched for formulas. None for a trial, which does not follow formulas"""
        super().__init__(file, protocol=4)
        self._calls = calls
        #: All names in the pickled code, including attributes.
        self.mentioned: set[str] = set()
        self.values: set[str] = set()
        #: The pickled functions and classes.
        self.code: set[Any] = set()
        #: The values of the functions' globals and closures, and the arguments of partial functions.
        self.variables: list[Any] = []
        #: The variables that were sent with functions, for messages.
        self.names: list[str] = []
        self._shipment = shipment
        self._modules = shipment.modules
        #: Functions that share their globals here share them at the volunteer too.
        self._scopes: dict[int, dict[str, Any]] = {}

    def reducer_override(self, value: Any) -> Any:
        if str(type(value).__module__).startswith("numba.") and (
            reduced := reduce_numba(value, self._modules)
        ):
            return reduced
        if isinstance(value, functools.partial):
            self.variables += [*value.args, *value.keywords.values()]
        if isinstance(value, types.FunctionType):
            self.code.add(value.__code__)
        elif callable(value):
            self.code.add(
                id(value) if isinstance(value, type) else (type(value), str(getattr(value, "__name__", "")))
            )
        if isinstance(value, (types.FunctionType, type, CACHED_FUNCTION)):
            return self._definition(value)
        if callable(value):
            # A compiled function, such as `np.square`, is pickled by its name alone.
            self._modules.imports.add(getattr(value, "__module__", None) or type(value).__module__)
        if isinstance(value, types.ModuleType):
            self._modules.require(value.__name__, "the function")
            return rebuild.make_module, (value.__name__, [])
        if isinstance(value, _Import):
            self._modules.require(value.name, "the function")
            for submodule in value.submodules:
                self._modules.require_attribute(submodule)
            return rebuild.make_module, (value.name, value.submodules)
        if isinstance(value, (types.MethodType, types.BuiltinFunctionType)) and is_generator(value.__self__):
            return getattr, (value.__self__, value.__name__)
        if isinstance(value, types.BuiltinFunctionType) and value.__module__:
            self._modules.require(value.__module__, "the function")
            self.mentioned.add(value.__name__)
            self._modules.reads_clock |= value.__module__ == "time" and value.__name__ in CLOCKS
        if isinstance(value, types.BuiltinFunctionType) and isinstance(value.__self__, type):
            self._modules.reads_clock |= value.__name__ in CLOCKS
        for module, name in GLOBAL_GENERATORS:
            if module in sys.modules and value is getattr(sys.modules[module], name, None):
                return rebuild.module_value, (module, name)
        if type(value) in (staticmethod, classmethod):
            return type(value), (value.__func__,)
        if type(value) is property:
            return property, (value.fget, value.fset, value.fdel, value.__doc__)
        if type(value) is functools.cached_property:
            return functools.cached_property, (value.func,), {"attrname": value.attrname}
        if isinstance(value, pathlib.Path):
            return rebuild.make_path, (value.as_posix(),)
        if isinstance(value, File):
            path, digest = self._shipment.attach(value.path)
            self.values.add(path)
            return rebuild.make_path, (path, digest)
        if isinstance(value, Model):
            self._modules.imports.add("sklearn")
            return self._data(value)
        if type(value).__module__.startswith("sklearn."):
            return reduce_sklearn(value, self._modules, self._shipment.script.words)
        return self._data(value) if _is_table(value) else NotImplemented

    def _data(self, value: Any) -> Any:
        """Pickles an array or data frame through `codec`, because pandas pickles do not load in other pandas versions."""
        try:
            encoded = self._shipment.encode(value)
        except codec.NotData:
            return NotImplemented
        self._modules.imports.add(type(value).__module__)
        if isinstance(encoded, bytes):
            return codec.loads, (encoded,)
        self.values.add(encoded)
        return rebuild.load_value, (encoded,)

    def _definition(self, value: Any) -> Any:
        module = value.__module__ or ""
        is_class = isinstance(value, type)
        is_absent = value is ResultDiffersWarning or not self._modules.is_available(module)
        if is_class and issubclass(value, Warning) and is_absent:
            # scikit-learn sends all warning filters of this process, whichever package set them.
            return rebuild.make_warning, (value.__name__,)
        if module == "builtins" or _is_importable(value):
            self._modules.require(module, "the function")
            self.mentioned.update(value.__qualname__.split("."))
            bases = [base for base in value.__mro__ if _is_importable(base)] if is_class else []
            if patches := [(base, members) for base in bases if (members := patched_members(base))]:
                return (
                    rebuild.module_value,
                    (module, value.__qualname__),
                    patches,
                    None,
                    None,
                    rebuild.patch_classes,
                )
            return NotImplemented
        if (
            not is_class
            and hasattr(value, "dispatch")
            and getattr(value, "__globals__", None) is vars(functools)
        ):
            return (
                functools.singledispatch,
                (value.__wrapped__,),
                dict(value.registry),
                None,
                None,
                rebuild.fill_dispatcher,
            )
        if isinstance(value, CACHED_FUNCTION):
            return rebuild.make_cached, (value.__wrapped__, value.cache_parameters())
        return self._class(value) if is_class else self._function(value)

    def _function(self, function: Any) -> Any:
        code = function.__code__
        source = function_source(code, function.__globals__)
        self._modules.require_imports(source.node, function.__name__)
        attributes = {
            name: getattr(function, name)
            for name in ("__name__", "__qualname__", "__defaults__", "__kwdefaults__")
        }
        used = self._used(list(codes_in(code)), function.__globals__)
        self.variables += [*used.values(), *closure_of(function).values()]
        state = used, closure_of(function), {**attributes, **vars(function)}
        owner = ["", *function.__qualname__.split(".")][-2]
        free = list(code.co_freevars)
        args = (
            self._locate(source),
            owner if owner.isidentifier() else None,
            free,
            self._scope(function.__globals__),
        )
        return rebuild.make_function, args, state, None, None, rebuild.fill_function

    def _class(self, kind: Any) -> Any:
        methods = [one for one in vars(kind).values() if isinstance(one, types.FunctionType)]
        scope = vars(sys.modules[kind.__module__]) if kind.__module__ in sys.modules else {}
        source = class_source(kind, scope)
        if source is None and issubclass(kind, tuple) and hasattr(kind, "_fields"):
            make = functools.partial(collections.namedtuple, defaults=list(kind._field_defaults.values()))
            return (
                make,
                (kind.__name__, kind._fields),
                ({}, {}, self._shipment.allow(kind), patched_members(kind), {}, []),
                None,
                None,
                rebuild.fill_class,
            )
        if source is None:
            text = f"volunteers need the source text of the class {kind.__qualname__}: define it in a file or a notebook"
            raise AskeeError("askee/no-source", text)
        self._modules.require_imports(source.node, kind.__name__)
        flags = (
            __future__.annotations.compiler_flag if scope.get("annotations") is __future__.annotations else 0
        )
        codes = list(codes_in(rebuild.compile_tree(ast.Module([source.node], []), source.filename, flags)))
        # Methods run later, and may use the class itself.
        is_deferred = [
            bool(code.co_flags & inspect.CO_NEWLOCALS) and not code.co_name.endswith(("comp>", "expr>"))
            for code in codes
        ]
        visible = collections.ChainMap(*map(closure_of, methods), scope)
        now, later = (
            self._used([code for code, one in zip(codes, is_deferred) if one is wanted], visible)
            for wanted in (False, True)
        )
        now = {name: value for name, value in now.items() if value is not kind}
        now.update({base.__name__: base for base in kind.__bases__ if base.__name__ in codes[0].co_names})
        # A class of a function must not change the globals of its module.
        shared = self._scope(scope) if "<locals>" not in kind.__qualname__ else {"__name__": "__main__"}
        args = *self._locate(source)[:3], shared, now, flags
        values, defaults = _class_state(kind)
        # A trial must not start further trials, which would never end for a method that uses its class.
        can_send = self._shipment.can_send if self._calls is not None else lambda _: False
        changed = changed_members(kind, source.node, self._modules.own, can_send)
        defaults = {name: one for name, one in defaults.items() if name not in changed}
        state = (
            shared,
            later,
            self._shipment.allow(kind),
            {**values, **changed},
            defaults,
            deleted_members(kind, source.node),
        )
        return rebuild.make_class, args, state, None, None, rebuild.fill_class

    def _locate(self, source: Source) -> tuple[Any, ...]:
        return source.text, source.filename, source.line, source.span

    def _scope(self, scope: dict[str, Any]) -> dict[str, Any]:
        return self._scopes.setdefault(id(scope), {"__name__": "__main__"})

    def _used(self, codes: Sequence[types.CodeType], scope: Any) -> dict[str, Any]:
        """The globals that the code reads."""
        attributes = {name for code in codes for name in code.co_names}
        names = [
            name
            for code in codes
            for name in global_names(code)
            if name in scope and name not in ("__name__", "__annotations__")
        ]
        if self._calls is not None:
            quoted = formula_names(codes, [self._calls, [scope[name] for name in names]])
            attributes.update(quoted)
            names += [
                name
                for name in quoted
                if name in scope and not name.startswith("_") and self._shipment.can_send(scope[name])
            ]
        self.mentioned |= attributes
        self.names.extend(names)
        return {
            name: _Import(value.__name__, list(_submodules(value.__name__, attributes)))
            if isinstance(value, types.ModuleType)
            else value
            for name, value in ((name, scope[name]) for name in names)
        }


@dataclass
class _Import:
    """An imported module and the submodules that a function uses as its attributes, such as `xml.dom`."""

    name: str
    submodules: list[str]


def _class_state(kind: type) -> tuple[dict[str, Any], dict[str, Any]]:
    """Returns a class's attributes and its methods' defaults. Running the `class` statement again may give other values."""
    if issubclass(kind, (enum.Enum, tuple)):
        return {}, {}
    members = vars(kind).items()
    values = {
        name: value
        for name, value in members
        if not (
            name.endswith("__")
            or name.startswith(("_abc_", "_is_", "_sklearn_"))
            or callable(value)
            or hasattr(value, "__get__")
        )
    }
    # A dataclass marks a default that a factory makes with an object which it compares by identity.
    defaults = {
        name: {
            key: one.default
            for key, one in inspect.signature(method, follow_wrapped=False).parameters.items()
            if _is_default(one)
        }
        for name, method in members
        if isinstance(method, types.FunctionType)
    }
    return values, defaults


def _is_default(parameter: inspect.Parameter) -> bool:
    return parameter.default is not parameter.empty and type(parameter.default).__module__ != "dataclasses"


def _submodules(name: str, attributes: set[str]) -> Iterable[str]:
    for attribute in sorted(attributes):
        if f"{name}.{attribute}" in sys.modules and hasattr(sys.modules.get(name), "__path__"):
            yield f"{name}.{attribute}"
            yield from _submodules(f"{name}.{attribute}", attributes)


def _is_importable(value: Any) -> bool:
    """Whether a function or class can be imported by its module and qualified name."""
    module: Any = sys.modules.get(value.__module__)
    if module is None or value.__module__ in ("__main__", "__mp_main__"):
        return False
    for name in value.__qualname__.split("."):
        module = getattr(module, name, None)
    return module is value


def _is_table(value: Any) -> bool:
    """Whether the value is sent through `codec`: a large NumPy array of plain values, or a pandas object."""
    package, name = type(value).__module__.partition(".")[0], type(value).__name__
    if package == "numpy":
        return name == "ndarray" and value.dtype.kind in "biufcSUMm" and value.nbytes >= _LARGE_BYTES
    return package == "pandas"
