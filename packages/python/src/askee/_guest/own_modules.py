"""
Tracks the researcher's own modules in a task, and gives them the values that they have in the client.

A task imports these modules afresh, which loses what the script has assigned to them, as in `config.N = 7`.
So each is *adopted* after its import: the assignments are repeated, and its classes are registered with
`codec`, so that a call can return their instances. `configure` does that for the modules that are loaded by
then, and an import hook of `isolation` for later ones.
"""

from __future__ import annotations

import abc
import contextlib
import enum
import functools
import sys
from collections.abc import Container
from types import ModuleType
from typing import Any

from . import codec, rebuild
from .wire import Assignment, Namespace, Setup

#: The value of an assignment that stands for `del config.N`. A built-in keeps its identity in a pickle.
DELETED = delattr
#: The last step of an assignment whose value lists the registered subclasses of an abstract class.
REGISTERED = "<registered>"


class OwnModules:
    """The modules that the researcher wrote, as opposed to libraries. It is empty until `configure`."""

    def __init__(self) -> None:
        #: The names of the top-level modules and packages.
        self._top_names: list[str] = []
        #: The keys of the classes whose instances may be returned to the client.
        self._class_keys: Container[str] = ()
        #: The loaded values of each module, by the module's name.
        self._assignments: dict[str, list[Assignment]] = {}
        self._imported: list[ModuleType] = []

    def configure(self, setup: Setup, assignments: list[Assignment]) -> None:
        """Takes what the client has sent, and adopts the modules that unpickling has already imported."""
        self._top_names = setup.own_modules
        self._class_keys = setup.class_keys
        for assignment in assignments:
            self._assignments.setdefault(assignment.module, []).append(assignment)
        for name, module in list(sys.modules.items()):
            if self.is_own(name):
                self.adopt(module)

    def is_own(self, name: str) -> bool:
        return name.partition(".")[0] in self._top_names

    def is_own_scope(self, scope: Namespace) -> bool:
        """Whether these are the globals of an own module, or of code that was sent by value."""
        return id(scope) in rebuild.scopes or self.is_own(str(scope.get("__name__")))

    def adopt(self, module: ModuleType) -> None:
        """Registers a newly imported module and its classes, and applies the assignments to it."""
        self._imported.append(module)
        for key, kind in codec.classes_of(module).items():
            if key in self._class_keys:
                codec.CLASS_KEYS[kind] = key
        for assignment in self._assignments.get(module.__name__, ()):
            # For `config.Model.size = 7`, the owner is `config.Model` and the name is `size`.
            *owner_path, name = assignment.path
            # The owner may be read-only, or exist only on the researcher's platform.
            with contextlib.suppress(AttributeError):
                _assign(functools.reduce(_follow, owner_path, module), str(name), assignment.value)

    def is_outermost_import(self, module: ModuleType) -> bool:
        """False while another own module is being imported, as for `b` when the own `a` runs `import b`."""
        others = [name for name in sys.modules if self.is_own(name) and name != module.__name__]
        return not any(_is_being_imported(sys.modules[name]) for name in others)

    def imported_names(self) -> list[str]:
        return [module.__name__ for module in self._imported]

    def scopes(self) -> list[Namespace]:
        """Returns the globals of all of the researcher's code, whether it was rebuilt or imported."""
        imported = {id(vars(module)): vars(module) for module in self._imported}
        return list({**rebuild.scopes, **imported}.values())


def _follow(owner: Any, step: str | int) -> Any:
    if isinstance(step, int):
        return owner[step]
    # A path leads through a descriptor, such as a `staticmethod`, and not through what that returns.
    if isinstance(owner, type) and not isinstance(owner, enum.EnumType) and step in vars(owner):
        return vars(owner)[step]
    return getattr(owner, step)


def _assign(owner: Any, name: str, value: Any) -> None:
    if value is DELETED:
        delattr(owner, name)
    elif name == REGISTERED:
        for subclass in value:
            abc.ABCMeta.register(owner, subclass)
    else:
        # The value is already the outcome of any `__setattr__` of the researcher's, which may also refuse it.
        (type if isinstance(owner, type) else object).__setattr__(owner, name, value)


def _is_being_imported(module: ModuleType) -> bool:
    # importlib sets this private flag while the module's code runs. Nothing public tells that.
    return getattr(module.__spec__, "_initializing", False)
