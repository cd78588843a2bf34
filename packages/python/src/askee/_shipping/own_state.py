"""
Lists the present state of the researcher's own modules, as assignments for a task.

A task imports their files, so that their top-level statements run there too. It then gets the loaded value of
each variable and member that the code can reach. The others stay private.

A task *keeps* its own value if that is a definition in the file, if the loaded one cannot be sent, or if the
loaded one belongs to this computer or to a library. The *parts* of a kept value, such as attributes and
default arguments, are then treated in the same way.
"""

import enum
import os
import sys
from collections.abc import Callable, Container, Iterable, Iterator
from pathlib import Path
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from .._errors import AskeeError
from .._guest.own_modules import DELETED, REGISTERED
from .._guest.random import is_generator
from .._guest.wire import Assignment
from .bytecode import codes_in
from .classes import choice_attributes, members_of, registered_subclasses
from .library_variables import Script
from .module_text import read_module_text
from .modules import LoadedModule, Modules
from .session import MAIN_MODULES, closure_of, functions_in, is_portable, wrapped_parts

#: Attributes and indexes, which lead from one value to another.
type _Steps = tuple[str | int, ...]
#: How many steps may lead from a module to a value.
_MAX_DEPTH = 8


class _Place(NamedTuple):
    """A variable of a module, or a part of one."""

    module: str
    path: _Steps

    def __str__(self) -> str:
        return ".".join(map(str, (self.module, *self.path)))

    def below(self, *steps: str | int) -> _Place:
        return _Place(self.module, (*self.path, *steps))


class Trial(NamedTuple):
    """The outcome of pickling a value alone."""

    pickled: bytes
    #: Whether it has a copy of an object whose identity matters, such as a library's sentinel.
    loses_identity: bool


class _Verdict(NamedTuple):
    can_send: bool
    #: Whether a copy would mean something else in a task.
    is_local: bool


class OwnState:
    def __init__(
        self, modules: Modules, script: Script, try_pickling: Callable[[object], Trial | None]
    ) -> None:
        self._modules = modules
        self._script = script
        self._try_pickling = try_pickling
        # The caches of `_is_sent`, `_judge` and `_names_in`. Each batch asks again.
        self._decisions: dict[_Place, bool] = {}
        self._verdicts: dict[_Place, _Verdict] = {}
        self._names: dict[_Place, set[str]] = {}

    def assignments(self, classes: Iterable[type], names: set[str]) -> Iterator[Assignment]:
        """
        Yields the values of `names` in the loaded modules, and in those of their `classes` that are used.

        It adds to `names` what a task reaches through a value that it keeps.
        """
        for name, loaded in list(self._modules.loaded.items()):
            used = {key: value for key, value in vars(loaded.module).items() if _is_used(key, names)}
            withheld = self._incomplete_globals(loaded, used)
            for variable, value in used.items():
                visit = self._visit_kept if variable in withheld else self._visit
                yield from visit(_Place(name, (variable,)), value, names)
            yield from self._deletions(_Place(name, ()), loaded.module)
        for kind in list(classes):
            yield from self._visit_class(kind, names)

    def _incomplete_globals(self, loaded: LoadedModule, used: dict[str, object]) -> set[str]:
        """
        Returns the used globals that functions set, if one of them cannot be sent.

        They may depend on each other: a task must not get `is_connected = True` without the connection.
        """
        together = read_module_text(loaded.source).set_by_functions & used.keys()
        module = loaded.module.__name__
        is_complete = all(
            self._judge(_Place(module, (name,)), used[name]).can_send for name in sorted(together)
        )
        return set() if is_complete else together

    def _visit_class(self, kind: type, names: set[str]) -> Iterator[Assignment]:
        place = _Place(kind.__module__, tuple(kind.__qualname__.split(".")))
        for name, member in members_of(kind).items():
            if _is_used(name, names) or self._is_patched(place.below(name), member):
                yield from self._visit(place.below(name), member, names)
            elif callable(member) or hasattr(type(member), "__get__"):
                # Python or a library may call a method that the code never names.
                yield from self._visit_kept(place.below(name), member, names)
        for choice, attribute, value in choice_attributes(kind):
            if attribute in names:
                yield from self._visit(place.below(choice, attribute), value, names)
        if registered := registered_subclasses(kind):
            yield from self._visit(place.below(REGISTERED), registered, names)
        yield from self._deletions(place, kind)

    def _deletions(self, place: _Place, owner: object) -> Iterator[Assignment]:
        for target in self._script.deleted:
            parent, _, name = target.rpartition(".")
            if parent == str(place) and name not in vars(owner):
                yield Assignment(*place.below(name), DELETED)

    def _visit(self, place: _Place, value: object, names: set[str]) -> Iterator[Assignment]:
        if place not in self._decisions:
            self._decisions[place] = self._is_sent(place, value)
        if not self._decisions[place]:
            yield from self._visit_kept(place, value, names)
            return
        yield Assignment(*place, value)
        if isinstance(value, FunctionType):
            # The pickler does not read a function that it can send by name.
            names |= self._names_in(place, value)

    def _names_in(self, place: _Place, value: object) -> set[str]:
        """Returns the names that the researcher's functions in a value use."""
        if place not in self._names:
            functions = functions_in(value, self._modules.loaded)
            codes = [code for function in functions for code in codes_in(function.__code__)]
            self._names[place] = {name for code in codes for name in code.co_names}
        return self._names[place]

    def _visit_kept(self, place: _Place, value: object, names: set[str]) -> Iterator[Assignment]:
        names |= self._names_in(place, value)
        if len(place.path) >= _MAX_DEPTH or isinstance(value, (type, ModuleType)):
            return
        for steps, part in _data_parts(value, names, self._modules.loaded):
            yield from self._visit(place.below(*steps), part, names)
        for attribute, wrapped in wrapped_parts(value).items():
            yield from self._visit_kept(place.below(attribute), wrapped, names)

    def _is_patched(self, place: _Place, value: object) -> bool:
        """Whether a statement assigns the place from outside of its module, or it has the script's code."""
        has_script_code = not isinstance(value, type) and any(functions_in(value, MAIN_MODULES))
        return has_script_code or str(place) in self._script.assigned

    def _is_sent(self, place: _Place, value: object) -> bool:
        """:raises AskeeError: `askee/cannot-send` if the script has changed a value that cannot be sent"""
        loaded = self._modules.loaded[place.module]
        is_reassigned = place.module in self._script.reassigned_owners and is_portable(value)
        is_replaced = is_reassigned or self._is_patched(place, value)
        if not is_replaced and self._is_made_by_task(loaded, place, value):
            return False
        verdict = self._judge(place, value)
        origins = self._script.changed.get(str(place))
        # A task repeats the top-level statements of the modules that it imports.
        if not verdict.can_send and any(origin not in self._modules.loaded for origin in origins or ()):
            raise AskeeError(
                "askee/cannot-send",
                f"your code changes {place}, but its value cannot be sent. Change it in an initializer",
            )
        return verdict.can_send and (origins is not None or not verdict.is_local)

    def _judge(self, place: _Place, value: object) -> _Verdict:
        if place not in self._verdicts:
            trial = self._try_pickling(value)
            module = self._modules.loaded[place.module].module
            is_local = trial is not None and (
                trial.loses_identity or _names_local_path(value, trial.pickled, module)
            )
            self._verdicts[place] = _Verdict(can_send=trial is not None, is_local=is_local)
        return self._verdicts[place]

    def _is_made_by_task(self, loaded: LoadedModule, place: _Place, value: object) -> bool:
        """Whether the task's import gives a value that is as good, or suits its platform better."""
        if isinstance(value, ModuleType) or is_generator(value) or type(value).__name__ == "lazy_import":
            return True
        if not loaded.may_be_edited and _is_defined_at(place, value):
            return True
        if len(place.path) > 1:
            return False
        name = str(place.path[0])
        text = read_module_text(loaded.source)
        if name in text.set_by_functions:
            return False
        if name in text.conditional or (name in text.computed and type(value) is bool):
            return True
        origins = [*text.origins.get(name, []), *((module, name) for module, _ in text.origins.get("*", []))]
        return any(
            module not in self._modules.loaded and getattr(sys.modules.get(module), original, ...) is value
            for module, original in origins
        )


def _is_used(name: str, names: set[str]) -> bool:
    return name in names and not name.startswith("__")


def _is_defined_at(place: _Place, value: object) -> bool:
    """Whether the value is, or wraps, the function that the module's text defines under this name."""
    if isinstance(value, type):
        return False
    functions = functions_in(value, {place.module})
    return any(f"{place.module}.{function.__code__.co_qualname}" == str(place) for function in functions)


def _data_parts(value: Any, names: set[str], own: Container[str]) -> Iterator[tuple[_Steps, object]]:
    """Yields the steps to each part of a kept value that the code may use, with that part."""
    is_own_instance = type(value).__module__ in own
    if is_own_instance:
        yield ("__class__",), type(value)
    if isinstance(value, FunctionType) and value.__globals__.get("__name__") in own:
        for attribute in ("__defaults__", "__kwdefaults__"):
            if defaults := getattr(value, attribute):
                yield (attribute,), defaults
        yield from _closure_parts(value)
    if is_own_instance or isinstance(value, SimpleNamespace) or callable(value):
        for name, part in list(getattr(value, "__dict__", {}).items()):
            if _is_used(name, names) and (is_own_instance or not callable(part)):
                yield (name,), part


def _closure_parts(function: FunctionType) -> Iterator[tuple[_Steps, object]]:
    """Yields the data that a decorator keeps around a function."""
    if function.__code__.co_qualname.startswith("__create_fn__."):
        # The closure of a dataclass's method has that module's internals.
        return
    for name, content in closure_of(function).items():
        if not callable(content):
            yield ("__closure__", function.__code__.co_freevars.index(name), "cell_contents"), content


def _names_local_path(value: object, pickled: bytes, module: ModuleType) -> bool:
    """Whether a value is an absolute path, or holds one in the module's, the current or the home folder."""
    if isinstance(value, (str, os.PathLike)) and not isinstance(value, enum.Enum):
        return os.path.isabs(value)
    folders = [Path(module.__file__ or "").absolute().parent, Path.cwd(), Path(os.path.expanduser("~"))]
    texts = [text for folder in folders if folder.name for text in (str(folder), folder.as_posix())]
    return any(os.fsencode(text) in pickled for text in texts)
