"""
Serializes the functions, classes and values of a call, so that a task can rebuild them in another Python.

Code that volunteers can import is sent by name. Other code is sent as source text, together with the values
that it uses. Each `_reduce_*` returns a *reduction*: the function, mostly of `_guest.rebuild`, that
unpickling calls, with its arguments. None leaves the value to pickle's default way.

Pickling also records what else must be sent. To *require* a module is to make sure that a task can import it.
If that is impossible, `askee/missing-module` is raised, and says what needs the module: "the function".
"""

import __future__

import ast
import functools
import inspect
import io
import pathlib
import pickle
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import BuiltinFunctionType, CodeType, FunctionType, MethodType, ModuleType
from typing import Any, Protocol

from .._errors import AskeeError, ResultDiffersWarning
from .._guest import codec, rebuild, wire
from .._guest.model import Model
from .._guest.random import is_generator
from .._guest.state import CACHED_FUNCTION
from .._guest.wire import Namespace
from .bytecode import codes_in, global_names
from .class_patches import PatchFinder, deleted_paths
from .class_source import ClassSource, class_source, scope_of, visible_variables
from .class_state import data_attributes, is_plain_named_tuple, method_defaults
from .clock import CLOCKS
from .estimators import reduce_sklearn
from .files import File
from .library_variables import Script
from .members import changed_members
from .modules import Modules
from .nested_classes import NestedClasses
from .numba import reduce_numba
from .reducers import (
    Definition,
    is_importable,
    is_row_class,
    is_single_dispatch,
    needs_codec,
    reduce_cached,
    reduce_descriptor,
    reduce_global_generator,
    reduce_named_tuple,
    reduce_patched_class,
    reduce_row_class,
)
from .reduction import Reduction, reduce_to
from .relative_imports import list_relative_imports
from .session import closure_of, formula_names
from .source import Source, function_source
from .type_variables import defined_before, pseudo_field_names, reduce_annotation

#: The attributes of a function that are sent in addition to its `__dict__`.
_FUNCTION_ATTRIBUTES = ("__name__", "__qualname__", "__defaults__", "__kwdefaults__")
#: The number of fields in a `wire.Location` without its span.
_FIELDS_BEFORE_SPAN = wire.Location._fields.index("span")


class Cargo(Protocol):
    """What travels beside the pickles. `Shipment` implements it."""

    modules: Modules
    script: Script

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
        #: The `id` of each bare `object()` that was pickled as a copy.
        self.copied_sentinels: set[int] = set()
        self._calls = calls
        self._shipment = shipment
        self._modules = shipment.modules
        #: The dictionary of globals for a task, by the `id` of the native dictionary that it replaces.
        self._task_scopes: dict[int, Namespace] = {}
        self._nested_classes = NestedClasses()

    def reducer_override(self, value: object) -> Any:
        """Returns how to rebuild a value. Pickle calls this for all but the basic types."""
        if str(type(value).__module__).startswith("numba."):
            reduction = reduce_numba(value, self._modules)
            if reduction is not None:
                return reduction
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
        if module == "builtins" or (is_importable(definition) and not self._is_script_wrapper(definition)):
            self._modules.require(module, "the function")
            self.mentioned.update(definition.__qualname__.split("."))
            return reduce_patched_class(definition, module) if is_class else None
        if is_class and is_row_class(definition):
            return reduce_row_class(definition)
        if is_class and definition in self._nested_classes:
            key = self._shipment.allow(definition)
            return self._nested_classes.reduce(definition, key)
        if is_class:
            return self._reduce_class(definition)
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

    def _is_script_wrapper(self, definition: Definition) -> bool:
        """Whether `functools.wraps` has given a function of the script the name of one in an own module."""
        is_from_script = isinstance(definition, FunctionType) and definition.__globals__ is vars(
            sys.modules["__main__"]
        )
        return is_from_script and definition.__module__.partition(".")[0] in self._modules.own

    def _reduce_function(self, function: FunctionType) -> Reduction:
        """Serializes a function as its source text, the globals that it reads, its closure and attributes."""
        code = function.__code__
        source = function_source(code, function.__globals__)
        self._modules.require_imports(source.node, function.__name__)
        attributes = {name: getattr(function, name) for name in _FUNCTION_ATTRIBUTES}
        used_globals = self._collect_globals(list(codes_in(code)), function.__globals__)
        used_globals.update(self._require_relative_imports(source, function.__globals__))
        state = wire.FunctionState(
            used_globals=used_globals,
            closure=closure_of(function),
            attributes={**attributes, **vars(function)},
        )
        self.variables += [*state.used_globals.values(), *state.closure.values()]
        arguments = wire.FunctionArguments(
            location=self._locate(source),
            owner=_enclosing_class_name(function),
            free_variables=list(code.co_freevars),
            scope=self._task_scope(function.__globals__),
        )
        return reduce_to(
            rebuild.make_function, tuple(arguments), state=tuple(state), set_state=rebuild.fill_function
        )

    def _reduce_class(self, kind: type) -> Reduction:
        """Serializes a class as its statement, the globals that it reads, and its present members."""
        scope = scope_of(kind)
        try:
            source = class_source(kind, scope)
        except AskeeError:
            if is_plain_named_tuple(kind):
                return reduce_named_tuple(kind, self._shipment.allow(kind))
            raise
        self._modules.require_imports(source.node, kind.__name__)
        flags = _future_flags(scope)
        statement_globals, method_globals = self._globals_of_class(kind, source, scope, flags)
        statement_globals.update(self._require_relative_imports(source, scope))
        if annotation_names := pseudo_field_names(source.node, scope, are_strings=bool(flags)):
            statement_globals[rebuild.ANNOTATION_NAMES] = annotation_names
        # A class that is defined within a function gets separate globals, to leave the module's unchanged.
        is_local = "<locals>" in kind.__qualname__
        task_scope = _new_scope() if is_local else self._task_scope(scope)
        arguments = wire.ClassArguments(
            location=self._locate(source)[:_FIELDS_BEFORE_SPAN],
            scope=task_scope,
            used_globals=statement_globals,
            flags=flags,
        )
        members, defaults = self._members_and_defaults(kind, source)
        copies = self._nested_classes.add(kind, source.statement)
        state = wire.ClassState(
            scope=task_scope,
            used_globals=method_globals,
            key=self._shipment.allow(kind),
            members={**members, **copies},
            defaults=defaults,
            deleted=deleted_paths(kind, source.statement),
        )
        return reduce_to(
            rebuild.make_class, arguments.to_fields(), state=tuple(state), set_state=rebuild.fill_class
        )

    def _members_and_defaults(
        self, kind: type, source: ClassSource
    ) -> tuple[Namespace, dict[str, Namespace]]:
        """Returns the members to assign after the `class` statement, and the remaining methods' defaults."""
        attributes = data_attributes(kind)
        defaults = method_defaults(kind)
        changed = changed_members(kind, source.node, self._modules.own, self._can_send_member)
        for name in source.replaced:
            if name not in attributes:
                changed[name] = vars(kind)[name]
        other_defaults = {name: values for name, values in defaults.items() if name not in changed}
        finder = PatchFinder(self._modules.own, self._shipment.script.changed_names, self._can_send_member)
        return {**attributes, **changed, **finder.find(kind, source.statement)}, other_defaults

    def _globals_of_class(
        self, kind: type, source: ClassSource, scope: Namespace, flags: int
    ) -> tuple[Namespace, Namespace]:
        """Returns the globals that a `class` statement reads, and those that its methods read later."""
        statement = rebuild.compile_tree(ast.Module([source.node], []), source.filename, flags)
        codes = list(codes_in(statement))
        visible = visible_variables(kind, scope)
        statement_globals = self._collect_globals([code for code in codes if not _runs_later(code)], visible)
        method_globals = self._collect_globals([code for code in codes if _runs_later(code)], visible)
        # From Python 3.14 on, annotations are functions. But `dataclass` calls them while the statement runs.
        annotated = self._collect_globals([code for code in codes if code.co_name == "__annotate__"], visible)
        statement_globals.update(defined_before(kind, annotated, scope))
        # Only the methods can use the class itself, which does not exist while its statement runs.
        statement_globals = {name: value for name, value in statement_globals.items() if value is not kind}
        # `Base` may have been redefined since `class Child(Base)` ran. The task needs the original base.
        for base in kind.__bases__:
            if base.__name__ in statement.co_names:
                statement_globals[base.__name__] = base
        return statement_globals, method_globals

    def _require_relative_imports(self, source: Source, scope: Namespace) -> Namespace:
        """Requires the modules of any `from . import x`, and returns the `__package__` that resolves `.`."""
        package = scope.get("__package__")
        names = list_relative_imports(source.node, package) if package else []
        for name in names:
            # The module is optional because the import statement may never run.
            self._modules.require(name, "the function", is_optional=True)
        return {"__package__": package} if names else {}

    def _can_send_member(self, member: object) -> bool:
        # A trial must not start further trials, which would never end for a method that uses its class.
        is_trial = self._calls is None
        return not is_trial and self._shipment.can_send(member)

    def _locate(self, source: Source) -> wire.Fields:
        """Returns the fields of a `wire.Location`. The pickler for digests of calls overrides this."""
        return tuple(wire.Location(source.text, source.filename, source.line, source.span))

    def _task_scope(self, scope: Namespace) -> Namespace:
        """Returns the globals for a task. Functions that share their globals here share them there too."""
        return self._task_scopes.setdefault(id(scope), _new_scope())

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
        if isinstance(value, BuiltinFunctionType):
            self._record_builtin(value)
        special = reduce_global_generator(value) or reduce_descriptor(value) or reduce_annotation(value)
        return special or self._reduce_data(value)

    def _reduce_sentinel(self, value: object) -> Reduction | None:
        if sentinel := self._modules.sentinels.get(id(value)):
            return rebuild.module_value, (sentinel.module, sentinel.qualified_name)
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


def _enclosing_class_name(function: FunctionType) -> str | None:
    """Returns the class whose name a task needs to compile a function: `Box` for `Box.resize`."""
    *enclosing, _ = function.__qualname__.split(".")
    # Within another function, the last part is `<locals>`.
    if enclosing and enclosing[-1].isidentifier():
        return enclosing[-1]
    # A function within a method needs the class only for `self.__size`, which is compiled to `_Box__size`.
    names = [name for code in codes_in(function.__code__) for name in code.co_names]
    for owner in reversed(enclosing):
        private_prefix = f"_{owner.lstrip('_')}__"
        if any(name.startswith(private_prefix) for name in names):
            return owner
    return None


def _new_scope() -> Namespace:
    return {"__name__": "__main__"}


def _future_flags(scope: Mapping[str, object]) -> int:
    """Returns the compiler's flag for `from __future__ import annotations`, if a module has that import."""
    flag: int = __future__.annotations.compiler_flag
    return flag if scope.get("annotations") is __future__.annotations else 0


def _runs_later(code: CodeType) -> bool:
    """Whether code within a `class` statement is a function, which runs only when it is called."""
    has_own_locals = bool(code.co_flags & inspect.CO_NEWLOCALS)
    # The code of a comprehension is named `<listcomp>`, `<genexpr>` and so on.
    is_comprehension = code.co_name.endswith(("comp>", "expr>"))
    # The bases of `class Box[T](Base)` are evaluated in a scope of their own.
    return has_own_locals and not is_comprehension and not code.co_name.startswith("<generic parameters")


def _used_submodules(package: str, attributes: set[str]) -> Iterator[str]:
    """Yields the loaded submodules of a package that code can reach through `attributes`."""
    for attribute in sorted(attributes):
        submodule = f"{package}.{attribute}"
        if submodule in sys.modules and hasattr(sys.modules.get(package), "__path__"):
            yield submodule
            yield from _used_submodules(submodule, attributes)
