"""
Makes importable the module names that stored pickles have.

Those are the calls in jobs and records, and the models that users have saved. A task gets this file too.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TypeVar

_Definition = TypeVar("_Definition", bound=Callable[..., object])

#: The module that has the definitions, by the name that pickles use.
_MODULES = {
    "askee._codec": "askee._guest.codec",
    "askee._guest_model": "askee._guest.model",
    "askee._guest_numba": "askee._guest.numba",
    "askee._remake": "askee._guest.estimators",
}


def pickled_as(module: str) -> Callable[[_Definition], _Definition]:
    """
    Makes pickles refer to a function or class by a fixed module name, such as `askee._codec`.

    The key and the seed of a call are digests of its pickle, so another name would discard finished results.
    """

    def rename(definition: _Definition) -> _Definition:
        # Pickle looks the definition up in the module that it names.
        sys.modules.setdefault(module, sys.modules[definition.__module__])
        definition.__module__ = module
        return definition

    return rename


class _Importer:
    """Answers the import of such a name with the module itself, not with a copy."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in _MODULES else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, placeholder: ModuleType) -> None:
        # An import returns whatever `sys.modules` holds afterwards, so the empty placeholder is discarded.
        name = placeholder.__name__
        sys.modules[name] = importlib.import_module(_MODULES[name])


sys.meta_path.insert(0, _Importer())
