"""
Serializes the functions, classes and values of a call, so that a task can rebuild them in another Python.

Code that volunteers can import is sent by name. Other functions and classes are sent by value, as they are in
memory. Each `_reduce_*` returns a *reduction*: the function, mostly of `_guest.rebuild`, that unpickling
calls, with its arguments. None leaves the value to pickle's default way.

Pickling also records what else must be sent. To *require* a module is to make sure that a task can import it.
If that is impossible, `askee/missing-module` is raised, and says what needs the module: "the function".
"""

import functools
import importlib.util
import io
import os
import pathlib
import pickle
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import BuiltinFunctionType, CellType, CodeType, FunctionType, MethodType, ModuleType
from typing import Any, Protocol

from .._errors import AskeeError, ResultDiffersWarning
from .._guest import codec, rebuild, wire
from .._guest.model import Model
from .._guest.random import is_generator
from .._guest.stand_ins.functions import CACHED_FUNCTION
from .._guest.wire import Namespace
from .bytecode import codes_in, global_names, imported_names, pack_code
from .classes import reduce_class
from .clock import CLOCKS
from .estimators import reduce_sklearn
from .files import File
from .library_variables import Script
from .modules import Modules
from .reducers import (
    Definition,
    is_importable,
    is_library_state,
    is_row_class,
    is_single_dispatch,
    needs_codec,
    reduce_cached,
    reduce_descriptor,
    reduce_global_generator,
    reduce_patched_class,
    reduce_row_class,
)
from .reduction import Computed, Reduction, reduce_to
from .relative_imports import list_relative_imports
from .session import MAIN_MODULES, closure_of, formula_names
from .source import Source, function_source
from .type_variables import reduce_annotation

#: The attributes of a function that are sent in addition to its `__dict__`.
_FUNCTION_ATTRIBUTES = ("__name__", "__qualname__", "__module__", "__defaults__", "__kwdefaults__")


class Cargo(Protocol):
    """What travels beside the pickles. `Shipment` implements it."""

    modules: Modules
    script: Script
    generators: dict[int, object]

    def can_send(self, value: object) -> bool:
        """Whether a trial succeeds in pickling the value."""

    def encode(self, value: object) -> bytes | str:
        """Returns the encoded value, or for a large value the name of the file that stores it."""

    def attach(self, file: pathlib.Path) -> tuple[str, str]:
        """Sends a file along, and returns its path in a task and its digest."""

    def allow(self, kind: type) -> str:
        """Lets answers hold instances of a class, and returns the key by which they name it."""


@dataclass
class _Import:
    """An imported module and the submodules that a function uses as its attributes, such as `xml.dom`."""

    name: str
    submodules: list[str]


class CallPickler(pickle.Pickler):
    """Pickles calls, and records the names, files and modules that they use."""

    def __init__(self, file: io.BytesIO, shipment: Cargo, calls: list[wire.Call] | None) -> None:
        """
        Creates a pickler that writes to `file`.

        :param calls: the calls to search for formulas such as `"y ~ scale(x)"`, whose globals are sent too.
            None makes this pickler a *trial*, which only tests whether a value can be sent
        """
        super().__init__(file, protocol=wire.PICKLE_PROTOCOL)
        #: All names in the pickled code, including attributes.
        self.mentioned: set[str] = set()
        #: The paths in a task of the large values and the `File`s that the pickle refers to.
        self.files: set[str] = set()
        #: The identities of the pickled functions and classes.
        self.code: set[object] = set()
        #: The values of the functions' globals and closures, and the arguments of partial functions.
        self.variables: list[object] = []
        #: The names of the globals that were sent, for messages.
        self.sent_globals: list[str] = []
        #: The classes that were sent by value, each with its `wire.ClassArguments.made`.
        self.sent_classes: dict[type, list[type]] = {}
        #: The classes that a task imports from the researcher's modules, as an ordered set.
        self.imported_classes: dict[type, None] = {}
        #: The `id` of each bare `object()` that was pickled as a copy.
        self.copied_sentinels: set[int] = set()
        #: Whether a trial has copied an object that a library holds.
        self.has_copied_library_state = False
        self._calls = calls
        self._shipment = shipment
        self._modules = shipment.modules
        #: The dictionary of globals for a task, by the `id` of the native dictionary that it replaces.
        self._task_scopes: dict[int, Namespace] = {}

    def reducer_override(self, value: object) -> Any:
        """Returns how to rebuild a value. Pickle calls this for all but the basic types."""
        self._record_identity(value)
        if isinstance(value, (FunctionType, type, CACHED_FUNCTION)):
            reduction = self._reduce_definition(value)
        else:
            reduction = self._reduce_object(value)
        return NotImplemented if reduction is None else reduction

    def _record_identity(self, value: object) -> None:
        """Adds to `code` and `variables`, which are equal for two separately created `partial(fit, 3)`."""
        if isinstance(value, functools.partial):
            self.variables += [*value.args, *value.keywords.values()]
        if isinstance(value, FunctionType):
            self.code.add(value.__code__)
        elif isinstance(value, type):
            self.code.add(id(value))
        elif callable(value):
            self.code.add((type(value), str(getattr(value, "__name__", ""))))

    # Functions and classes

    def _reduce_definition(self, definition: Definition) -> Reduction | None:
        """Returns how to rebuild a function or class. With None, pickle refers to it by name."""
        module = definition.__module__ or ""
        is_class = isinstance(definition, type)
        is_absent_in_task = definition is ResultDiffersWarning or not self._modules.is_available(module)
        if is_class and issubclass(definition, Warning) and is_absent_in_task:
            # scikit-learn sends all warning filters of this process, and a filter may name the warning class
            # of a package that tasks lack. A new class of the same name takes its place.
            return rebuild.make_warning, (definition.__name__,)
        if (is_class and module == "builtins") or self._is_imported_by_task(definition):
            self.mentioned.update(definition.__qualname__.split("."))
            if not is_class:
                return None
            ancestors = [kind for kind in definition.__mro__ if kind.__module__ in self._modules.loaded]
            self.imported_classes.update(dict.fromkeys(filter(is_importable, ancestors)))
            return reduce_patched_class(definition, module)
        if is_class and is_row_class(definition):
            return reduce_row_class(definition)
        if is_class:
            made = self.sent_classes.setdefault(definition, [])
            return reduce_class(definition, self._shipment.allow(definition), made, self._is_library)
        if is_single_dispatch(definition):
            return reduce_to(
                functools.singledispatch,
                (definition.__wrapped__,),
                state=dict(definition.registry),
                set_state=rebuild.fill_dispatcher,
            )
        if isinstance(definition, CACHED_FUNCTION):
            return reduce_cached(definition)
        return self._reduce_function(definition)

    def _is_imported_by_task(self, definition: Definition) -> bool:
        """Whether a task finds this very function or class under its name. It also requires the module."""
        if not is_importable(definition):
            return False
        module = definition.__module__
        self._modules.require(module, "the function")
        if module not in self._modules.loaded:
            return True
        if isinstance(definition, type):
            return not any(self._may_be_edited(kind.__module__) for kind in definition.__mro__)
        # `functools.wraps` gives a replacement the name of the original.
        is_from_script = getattr(definition, "__globals__", {}).get("__name__") in MAIN_MODULES
        is_replaced = f"{module}.{definition.__qualname__}" in self._shipment.script.assigned
        return not (is_from_script or is_replaced or self._may_be_edited(module))

    def _may_be_edited(self, module: str) -> bool:
        return module in self._modules.loaded and self._modules.loaded[module].may_be_edited

    def _is_library(self, value: object) -> bool:
        module = value.__name__ if isinstance(value, ModuleType) else getattr(value, "__module__", None)
        return self._modules.is_library(module or "builtins")

    def _reduce_function(self, function: FunctionType) -> Reduction:
        """Serializes a function as its code, the globals that it reads, its closure and its attributes."""
        source = function_source(function)
        code = source.code if source else function.__code__
        scope, used_globals = self._scope_of(function, list(codes_in(code)), source)
        attributes = {name: getattr(function, name) for name in _FUNCTION_ATTRIBUTES}
        state = wire.FunctionState(used_globals, closure_of(function), {**attributes, **vars(function)})
        self.variables += [*state.used_globals.values(), *state.closure.values()]
        cells = dict(zip(function.__code__.co_freevars, function.__closure__ or ()))
        arguments = wire.FunctionArguments(*self._describe_code(code, source), cells, scope)
        return reduce_to(
            rebuild.make_function, tuple(arguments), state=tuple(state), set_state=rebuild.fill_function
        )

    def _scope_of(
        self, function: FunctionType, codes: list[CodeType], source: Source | None
    ) -> tuple[Any, Namespace]:
        """Returns a function's globals in a task, and the variables to add to them. Requires its imports."""
        scope = function.__globals__
        loaded = self._modules.loaded.get(scope.get("__name__", ""))
        if loaded and vars(loaded.module) is scope:
            # The task imports this module, and `own_state` sends the variables that are mentioned.
            self._collect_globals(codes, {})
            return Computed(rebuild.module_value, loaded.module.__name__, "__dict__"), {}
        if source:
            self._modules.require_imports(source.node, function.__name__, scope.get("__package__") or "")
            package = self._require_relative_imports(source, scope)
        else:
            self._require_imports_of_bytecode(codes, function.__name__)
            package = {}
        # Functions that share their globals here share them in a task too.
        task_scope = self._task_scopes.setdefault(id(scope), {"__name__": "__main__"})
        return task_scope, {**self._collect_globals(codes, scope), **package}

    def _describe_code(
        self, code: CodeType, source: Source | None
    ) -> tuple[wire.Fields, wire.Fields | bytes]:
        """Returns the location and the recipe of `wire.FunctionArguments`. Digests of calls override this."""
        if source:
            return tuple(source.location), tuple(source.options)
        version = importlib.util.MAGIC_NUMBER
        if self._modules.bytecode not in (None, version.hex()):
            raise AskeeError(
                "askee/no-source",
                f"the function {code.co_qualname} has no source text, and the volunteers' Python cannot run "
                "the bytecode of yours. Define it in a file, or use the volunteers' version of Python",
            )
        filename = os.path.basename(code.co_filename)
        label = f"def {code.co_name}(...): ...  # Sent as bytecode, because no source text compiles to it."
        return (label, filename, code.co_firstlineno), version + pack_code(code, filename)

    def _require_imports_of_bytecode(self, codes: list[CodeType], user: str) -> None:
        for code in codes:
            self._modules.reads_clock |= not CLOCKS.keys().isdisjoint(code.co_names)
            if not {"getattr", "hasattr"}.isdisjoint(code.co_names):
                self._modules.looked_up.update(text for text in code.co_consts if isinstance(text, str))
            if not {"import_module", "__import__", "pkgutil"}.isdisjoint(code.co_names):
                self._modules.allow_any_import()
            for name in imported_names(code):
                # The instructions do not show whether an import always runs.
                self._modules.require(name, user, is_optional=True)

    def _require_relative_imports(self, source: Source, scope: Namespace) -> Namespace:
        """Requires the modules of any `from . import x`, and returns the `__package__` that resolves `.`."""
        package = scope.get("__package__")
        names = list_relative_imports(source.node, package) if package else []
        for name in names:
            # The module is optional because the import statement may never run.
            self._modules.require(name, "the function", is_optional=True)
        return {"__package__": package} if names else {}

    def _collect_globals(self, codes: Sequence[CodeType], scope: Mapping[str, object]) -> Namespace:
        """
        Returns the variables in `scope` that the code reads, directly or through a formula.

        It also adds to `mentioned` and `sent_globals`.
        """
        mentioned = {name for code in codes for name in code.co_names}
        names = []
        for code in codes:
            for name in global_names(code):
                if name in scope and name not in ("__name__", "__annotations__"):
                    names.append(name)
        if self._calls is not None:
            # A formula such as `"y ~ scale(x)"` may be in a call's arguments, or in one of the globals.
            global_values = [scope[name] for name in names]
            in_formulas = formula_names(codes, [self._calls, global_values])
            mentioned.update(in_formulas)
            # These names are guesses, so a value that cannot be sent is left out instead of raising an error.
            for name in in_formulas:
                if name in scope and not name.startswith("_") and self._shipment.can_send(scope[name]):
                    names.append(name)
        self.mentioned |= mentioned
        self.sent_globals.extend(names)
        used = {}
        for name in names:
            value: Any = scope[name]
            # In Python 3.15, `lazy import` binds a placeholder until its first use.
            if type(value).__name__ == "lazy_import":
                value = value.resolve()
            if isinstance(value, ModuleType):
                value = _Import(value.__name__, list(_used_submodules(value.__name__, mentioned)))
            used[name] = value
        return used

    # Other objects

    def _reduce_object(self, value: object) -> Reduction | None:
        if type(value) is object:
            return self._reduce_sentinel(value)
        if type(value) is CellType:
            # Closures that share a variable share its cell. `fill_function` sets the content.
            return rebuild.make_cell, ()
        if callable(value):
            # A compiled function, such as `np.square`, is pickled by its name alone.
            self._modules.imports.add(getattr(value, "__module__", None) or type(value).__module__)
        if isinstance(value, ModuleType):
            return self._reduce_import(_Import(value.__name__, []))
        if isinstance(value, _Import):
            return self._reduce_import(value)
        if isinstance(value, (MethodType, BuiltinFunctionType)) and is_generator(value.__self__):
            # A method such as `random.random` is looked up on the generator that the task rebuilds.
            return getattr, (value.__self__, value.__name__)
        if is_generator(value):
            self._shipment.generators[id(value)] = value
        if isinstance(value, BuiltinFunctionType):
            self._record_builtin(value)
        if self._calls is None and self._is_library(type(value)) and is_library_state(value):
            self.has_copied_library_state = True
        special = reduce_global_generator(value) or reduce_descriptor(value) or reduce_annotation(value)
        return special or self._reduce_data(value)

    def _reduce_sentinel(self, value: object) -> Reduction | None:
        if sentinel := self._modules.sentinels.get(id(value)):
            self._modules.require(sentinel[0], "the function")
            return rebuild.module_value, sentinel
        self.copied_sentinels.add(id(value))
        return None

    def _reduce_import(self, module: _Import) -> Reduction:
        self._modules.require(module.name, "the function")
        for submodule in module.submodules:
            self._modules.require_attribute(submodule)
        return rebuild.make_module, (module.name, module.submodules)

    def _record_builtin(self, function: BuiltinFunctionType) -> None:
        """Records the module of a compiled function, and whether the function reads the clock."""
        if function.__module__:
            self._modules.require(function.__module__, "the function")
            self.mentioned.add(function.__name__)
        # A clock is a function of `time`, or a class method such as `datetime.now`.
        may_be_clock = function.__module__ == "time" or isinstance(function.__self__, type)
        if may_be_clock and function.__name__ in CLOCKS:
            self._modules.reads_clock = True

    def _reduce_data(self, value: object) -> Reduction | None:
        if isinstance(value, pathlib.Path):
            return rebuild.make_path, (value.as_posix(),)
        if isinstance(value, File):
            path, digest = self._shipment.attach(value.path)
            self.files.add(path)
            return rebuild.make_path, (path, digest)
        if isinstance(value, Model):
            self._modules.imports.add("sklearn")
            return self._reduce_with_codec(value)
        if type(value).__module__.startswith("sklearn."):
            return reduce_sklearn(value, self._modules, self._shipment.script.words)
        if needs_codec(value):
            return self._reduce_with_codec(value)
        return None

    def _reduce_with_codec(self, value: object) -> Reduction | None:
        """Encodes a value, which becomes a file if it is large."""
        try:
            encoded = self._shipment.encode(value)
        except codec.NotData:
            return None
        self._modules.imports.add(type(value).__module__)
        if isinstance(encoded, bytes):
            return codec.loads, (encoded,)
        file_name = encoded
        self.files.add(file_name)
        return rebuild.load_value, (file_name,)


def _used_submodules(package: str, attributes: set[str]) -> Iterator[str]:
    """Yields the loaded submodules of a package that code can reach through `attributes`."""
    for attribute in sorted(attributes):
        submodule = f"{package}.{attribute}"
        if submodule in sys.modules and hasattr(sys.modules.get(package), "__path__"):
            yield submodule
            yield from _used_submodules(submodule, attributes)
