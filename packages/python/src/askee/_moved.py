"""
Keeps the module names of 0.6.0 importable.

Users' programs and pickles have these names. So do the pickled calls of a task, which gets this file too.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TypeVar

_Definition = TypeVar("_Definition", bound=Callable[..., object])

#: The present name of each module, by its old one. `_guest` and `_shipping` keep their names, as packages.
MOVED = {
    "_answers": "_client.answers",
    "_batches": "_client.batches",
    "_calls": "_client.calls",
    "_clock": "_shipping.clock",
    "_codec": "_guest.codec",
    "_codec_science": "_guest.codec_science",
    "_command": "_client.command",
    "_comparison": "_client.comparison.sample",
    "_continuation": "_client.resume.continuation",
    "_continued_campaign": "_client.resume.continued_campaign",
    "_difference": "_client.comparison.difference",
    "_estimators": "_shipping.estimators",
    "_executor": "_client.executor",
    "_files": "_shipping.files",
    "_fingerprint": "_client.resume.fingerprint",
    "_fork": "_client.comparison.fork",
    "_guest_files": "_guest.files",
    "_guest_main": "_guest.main",
    "_guest_model": "_guest.model",
    "_guest_numba": "_guest.numba",
    "_guest_preload": "_guest.preload",
    "_guest_random": "_guest.random",
    "_guest_settings": "_guest.settings",
    "_guest_state": "_guest.state",
    "_history": "_client.history",
    "_interrupts": "_client.interrupts",
    "_job": "_client.job",
    "_ledger": "_client.resume.ledger",
    "_library_variables": "_shipping.library_variables",
    "_members": "_shipping.members",
    "_modules": "_shipping.modules",
    "_native_main": "_client.comparison.native_main",
    "_numba": "_shipping.numba",
    "_packages": "_shipping.packages",
    "_positions": "_client.positions",
    "_private_values": "_shipping.private_values",
    "_process": "_client.process",
    "_progress": "_client.progress",
    "_queue": "_client.queue",
    "_record": "_client.record",
    "_remake": "_guest.estimators",
    "_remote": "_client.remote",
    "_request": "_client.request",
    "_results": "_client.results",
    "_runtime": "_client.runtime",
    "_session": "_shipping.session",
    "_settings": "_shipping.settings",
    "_snapshot": "_client.snapshot",
    "_source": "_shipping.source",
    "_stand_ins": "_guest.stand_ins",
    "_stored": "_client.stored",
    "_tailoring": "_client.tailoring",
    "_tasks": "_client.tasks",
    "_unsupported": "_shipping.unsupported",
}


def pickled_as(module: str) -> Callable[[_Definition], _Definition]:
    """
    Makes pickles refer to a function or class by its old module, such as `askee._codec`.

    The key and the seed of a call are digests of its pickle, so another name would discard finished results.
    """

    def rename(definition: _Definition) -> _Definition:
        # Pickle looks the definition up in the module that it names.
        sys.modules.setdefault(module, sys.modules[definition.__module__])
        definition.__module__ = module
        return definition

    return rename


def _present_name(name: str) -> str | None:
    """Translates a name such as `askee._stand_ins.pools`. Returns None for a module that has not moved."""
    package, _, rest = name.partition(".")
    top, dot, submodule = rest.partition(".")
    return f"askee.{MOVED[top]}{dot}{submodule}" if package == "askee" and top in MOVED else None


class _Importer:
    """Answers the import of an old name with the present module itself, not with a copy."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return ModuleSpec(name, self) if _present_name(name) else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, placeholder: ModuleType) -> None:
        # An import returns whatever `sys.modules` holds afterwards, so the empty placeholder is discarded.
        name = placeholder.__name__
        sys.modules[name] = importlib.import_module(_present_name(name) or name)


def _find_attribute(name: str) -> ModuleType:
    """Serves an old name as an attribute of the package, as in `askee._codec.Bunch`."""
    if name not in MOVED:
        raise AttributeError(f"module 'askee' has no attribute {name!r}")
    return importlib.import_module(f"askee.{MOVED[name]}")


sys.meta_path.insert(0, _Importer())
vars(sys.modules["askee"])["__getattr__"] = _find_attribute
