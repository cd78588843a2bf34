"""Finds the variables of libraries that the researcher's code sets, as in `Image.MAX_IMAGE_PIXELS = None`, from its source text."""

from __future__ import annotations

import ast
import contextlib
import dis
import functools
import os
import re
import sys
import types
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from .._guest.settings import follow
from .packages.installed import is_in_standard_library, is_installed
from .private_values import words_in
from .source import codes_in

_MUTATORS = {"add", "append", "clear", "discard", "extend", "insert", "pop", "remove", "setdefault", "update"}
_SETTER = re.compile(r"^set(?!up)|(^|_)(set|use|enable|disable|config|configure)(_|$)")


class Site(NamedTuple):
    """A place in the researcher's code that may change something that it has imported."""

    #: `assign`, `mutate` or `call`.
    action: str
    #: The name of a module, and steps as in `Variable`.
    path: tuple[Any, ...]
    is_in_function: bool


class Script(NamedTuple):
    """What the researcher's script, notebook and modules state."""

    #: By the name of the researcher's module.
    sites: dict[str, list[Site]]
    #: Its keyword arguments and short strings, which may name parameters.
    words: frozenset[str]
    #: All words of its text, in lower case.
    written: frozenset[str]


class _Scan(NamedTuple):
    aliases: dict[str, tuple[str, ...]]
    sites: list[Site]
    words: frozenset[str]
    written: frozenset[str]


def scan_script() -> Script:
    sites, words, written = {}, set[str](), set[str]()
    for name, scans in _own_modules():
        aliases = {alias: path for scan in scans for alias, path in scan.aliases.items()}
        found = (one for scan in scans for one in scan.sites if one.path[0] in aliases)
        sites[name] = list(
            dict.fromkeys(one._replace(path=aliases[one.path[0]] + one.path[1:]) for one in found)
        )
        words.update(*(scan.words for scan in scans))
        written.update(*(scan.written for scan in scans))
    return Script(sites, frozenset(words), frozenset(written))


def _own_modules() -> Iterator[tuple[str, list[_Scan]]]:
    # Packages elsewhere may be large, as after an editable installation, and their statements are not the researcher's settings.
    script = os.path.abspath(getattr(sys.modules["__main__"], "__file__", None) or "notebook")
    folders = tuple(
        os.path.join(one, "")
        for one in (os.getcwd(), os.path.dirname(script), os.path.dirname(os.path.realpath(script)))
    )
    for name, module in list(sys.modules.items()):
        # Any other access would load a lazy module.
        scope = (
            object.__getattribute__(module, "__dict__") if issubclass(type(module), types.ModuleType) else {}
        )
        file = scope.get("__file__")
        if name == "__main__" and type(scope.get("_ih")) is list:
            # IPython's history has the cells that have run.
            yield name, [_scan(cell) for cell in scope["_ih"]]
        elif type(file) is str and (name == "__main__" or (file.startswith(folders) and _is_own(name, file))):
            yield name, [_scan_file(file)]


@functools.cache
def _is_own(name: str, file: str) -> bool:
    return file.endswith(".py") and not (
        is_standard(file) or is_installed(Path(file)) or name.partition(".")[0] in ("askee", "__mp_main__")
    )


def is_standard(file: str) -> bool:
    return file.startswith("<frozen ") or is_in_standard_library(Path(file))


def _scan_file(file: str) -> _Scan:
    try:
        return _scan(Path(file).read_bytes())
    except OSError:
        return _scan("")


@functools.lru_cache(maxsize=4096)
def _scan(source: str | bytes) -> _Scan:
    aliases: dict[str, tuple[str, ...]] = {}
    sites, words = [], set()
    pending: list[tuple[ast.AST, bool]] = []
    with contextlib.suppress(SyntaxError, ValueError, RecursionError, MemoryError, Warning):
        pending.append((ast.parse(source), False))
    while pending:
        node, is_in_function = pending.pop()
        is_function = isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda))
        pending += (
            (child, is_in_function or is_function) for child in reversed(list(ast.iter_child_nodes(node)))
        )
        if isinstance(node, ast.Import):
            for one in node.names:
                parts = tuple(one.name.split("."))
                aliases[one.asname or parts[0]] = parts if one.asname else parts[:1]
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            aliases.update(
                {one.asname or one.name: (*node.module.split("."), one.name) for one in node.names}
            )
        elif isinstance(node, ast.keyword) and node.arg:
            words.add(node.arg)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and len(node.value) < 100:
            # A pipeline's parameters have names such as `model__penalty`.
            words.add(node.value.rpartition("__")[2])
        elif change := _change(node):
            sites.append(Site(*change, is_in_function))
    return _Scan(aliases, sites, frozenset(words), words_in(source))


def _change(node: Any) -> tuple[str, tuple[Any, ...]] | None:
    if isinstance(node, (ast.Attribute, ast.Subscript)) and not isinstance(node.ctx, ast.Load):
        action, node = ("assign", node) if isinstance(node.ctx, ast.Store) else ("mutate", node.value)
    elif isinstance(node, ast.Call) and getattr(node.func, "id", "") == "setattr" and len(node.args) == 3:
        name = getattr(node.args[1], "value", None)
        action, node = "assign", ast.Attribute(node.args[0], name) if isinstance(name, str) else None
    elif isinstance(node, ast.Call):
        action, node = (
            ("mutate", node.func.value)  # type: ignore[attr-defined]
            if getattr(node.func, "attr", "") in _MUTATORS
            else ("call", node.func)
        )
    else:
        return None
    steps: list[Any] = []
    while isinstance(node, (ast.Attribute, ast.Subscript)):
        if isinstance(node, ast.Attribute):
            steps.append(node.attr)
        elif isinstance(node.slice, ast.Constant):
            steps.append((node.slice.value,))
        else:
            action, steps = "mutate" if action != "call" else "", []
        node = node.value
    return (action, (node.id, *reversed(steps))) if action and isinstance(node, ast.Name) else None


def resolve(path: tuple[Any, ...]) -> tuple[str, tuple[Any, ...], Any]:
    """Returns the last module on a path, the steps from there, and the value at the end. Raises if there is none."""
    value = module = sys.modules[path[0]]
    start = 1
    for at, step in enumerate(path[1:], 1):
        if isinstance(value, types.ModuleType):
            module, start = value, at
        value = follow(value, step)
    return module.__name__, path[start:], value


def set_by_call(path: tuple[Any, ...]) -> list[tuple[str, tuple[Any, ...]]]:
    """Returns the actions and paths of the global variables that a call such as `package.set_units("SI")` may change."""
    if not (isinstance(path[-1], str) and _SETTER.search(path[-1])):
        return []
    called = resolve(path)[2]
    if isinstance(called, types.MethodType) and not isinstance(called.__self__, type):
        return [("assign", (*path[:-1], name)) for name in vars(called.__self__)]
    pending = (
        [*vars(called).values()] if isinstance(called, type) else [getattr(called, "__wrapped__", called)]
    )
    changes: dict[tuple[Any, ...], str] = {}
    # A setter often leaves the work to a private function.
    for _ in range(2):
        functions, pending = [one for one in pending if isinstance(one, types.FunctionType)], []
        for function in functions:
            scope = function.__globals__
            for one in (one for code in codes_in(function.__code__) for one in dis.get_instructions(code)):
                if one.opname not in ("STORE_GLOBAL", "LOAD_GLOBAL") or one.argval not in scope:
                    continue
                variable, value = (*scope["__name__"].split("."), one.argval), scope[one.argval]
                pending.append(value)
                if one.opname == "STORE_GLOBAL":
                    changes[variable] = "assign"
                elif type(value) in (dict, list, set):
                    changes.setdefault(variable, "mutate")
    return [(action, variable) for variable, action in changes.items() if variable[0] == path[0]]
