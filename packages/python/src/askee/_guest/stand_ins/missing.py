"""Modules that the runtime lacks. Code can import them and mention their names, but calling one raises an error."""

from __future__ import annotations

import dis
import importlib.machinery
import sys
from typing import Any, NoReturn

from .network import refuse

_NUMBA_PARTS = ("core", "cuda", "errors", "experimental", "extending", "misc", "np", "typed", "types")


def find_spec(name: str, path: Any, is_incomplete: bool) -> Any:
    """:param is_incomplete: whether the runtime's library has a file for the module"""
    top, part, *_ = *name.split("."), ""
    if top == "numba" and part:
        is_provided = part in _NUMBA_PARTS and isinstance(
            getattr(sys.modules.get(top), "__loader__", None), _Loader
        )
    else:
        found = importlib.machinery.BuiltinImporter.find_spec(
            name
        ) or importlib.machinery.PathFinder.find_spec(name, path)
        is_sent = found is not None and not (
            is_incomplete and str(found.origin).startswith("/usr/local/lib/python")
        )
        is_provided = not is_sent and not _has_fallback(sys._getframe(2))
    loader: Any = _Loader()
    return importlib.machinery.ModuleSpec(name, loader, is_package=top == "numba") if is_provided else None


def _has_fallback(frame: Any) -> bool:
    """Whether the code only probes for the module, or imports it within a `try`, directly or through other modules."""
    is_importer = True
    while frame is not None:
        module = frame.f_globals.get("__name__", "")
        if module == "importlib.util" and is_importer:
            return True
        if not module.startswith(("importlib", "_frozen_importlib", __package__)):
            if (
                is_importer or dis.opname[frame.f_code.co_code[frame.f_lasti]] == "IMPORT_NAME"
            ) and _is_in_try(frame):
                return True
            is_importer = False
        frame = frame.f_back
    return False


def _is_in_try(frame: Any) -> bool:
    code = frame.f_code.co_code
    for entry in getattr(dis.Bytecode(frame.f_code), "exception_entries", ()):
        if entry.start <= frame.f_lasti < entry.end:
            first, second = (str(dis.opname[one]) for one in code[entry.target : entry.target + 4 : 2])
            # Generators and `with` statements have handlers too.
            return first == "PUSH_EXC_INFO" and second != "WITH_EXCEPT_START"
    return False


class _Loader:
    def create_module(self, spec: Any) -> None:
        return None

    def exec_module(self, module: Any) -> None:
        if module.__name__.startswith("numba"):
            from .numba_api import fill

            fill(module)
        else:
            module.__getattr__ = lambda name: vars(module).setdefault(
                name, _make_member(module.__name__, name)
            )


class _Context:
    """An `ssl.SSLContext`. Packages configure one when they are imported, long before they connect."""

    options = verify_flags = 0
    wrap_socket = wrap_bio = refuse

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        pass

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return (lambda *args, **kwargs: None) if name.startswith(("load_", "set_")) else None


class _Constants(type):
    """The type of classes such as `ssl.TLSVersion`, whose attributes are constants."""

    def __getattr__(cls, name: str) -> int:
        if name[0].isupper():
            return 0
        raise AttributeError(name)


def _make_member(module: str, name: str) -> Any:
    def fail(*args: Any, **kwargs: Any) -> NoReturn:
        if module == "ssl":
            refuse()
        raise OSError(f"{module}.{name} is not available in a task")

    if name.startswith("__"):
        raise AttributeError(name)
    if module == "ssl" and name.lower().endswith("context"):
        return _Context
    if name.lower().endswith("error"):
        return type(name, (OSError,), {"__module__": module})
    if name.partition("_")[0].isupper():
        return {"OPENSSL_VERSION": "", "OPENSSL_VERSION_INFO": (0, 0, 0, 0, 0)}.get(name, 0)
    return _Constants(name, (), {"__module__": module, "__init__": fail}) if name[0].isupper() else fail
