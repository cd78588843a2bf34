"""Checks that the file of one of the researcher's modules, which tasks import, still has the loaded code."""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib.util
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

from .._errors import AskeeError
from .._guest.codec import field_names
from .class_fit import Severity, Statement, compare_class, written_tuple_fields
from .session import functions_in
from .source import index_definitions, is_outdated, stored_names
from .texts import describe_mismatch, file_of, remember_text


def refuse_edited(module: ModuleType, file: Path, source: bytes) -> None:
    """Raises `askee/no-source` if importing `source` would define other functions or classes."""
    text = ""
    with contextlib.suppress(SyntaxError, UnicodeError):
        text = importlib.util.decode_source(source)
    outdated = [*_outdated_functions(module, text), *_outdated_classes(module, text)]
    if outdated:
        raise AskeeError(
            "askee/no-source",
            f"{describe_mismatch(str(file))}, so volunteers would run another {outdated[0]}. "
            f"Load it again: importlib.reload({module.__name__})",
        )
    remember_text(file_of(vars(module)) or str(file), text)


def _outdated_functions(module: ModuleType, text: str) -> Iterator[str]:
    for value in list(vars(module).values()):
        for function in functions_in(value, {module.__name__}):
            if is_outdated(function.__code__, vars(module), text):
                yield f"function {function.__qualname__}"


def _outdated_classes(module: ModuleType, text: str) -> Iterator[str]:
    for name, value in list(vars(module).items()):
        is_defined_here = isinstance(value, type) and value.__module__ == module.__name__
        if is_defined_here and value.__qualname__ == name and _is_outdated_class(value, module, text):
            yield f"class {name}"


def _is_outdated_class(kind: type, module: ModuleType, text: str) -> bool:
    """Whether the text defines the class's name, but never as loaded. Each branch of an `if` may do so."""
    nodes = index_definitions(text).classes.get(kind.__name__, [])
    for node in nodes:
        differences = compare_class(kind, Statement(node, text, vars(module), is_imported=True))
        if not any(found.severity in (Severity.CONFLICT, Severity.OUTDATED) for found in differences):
            return False
    values = _assigned_values(text).get(kind.__name__, [])
    # Reloading a module does not remove the classes that were deleted from its file.
    is_defined = bool(nodes or values)
    return is_defined and not any(_may_make(value, kind) for value in values)


@functools.lru_cache(maxsize=8)
def _assigned_values(text: str) -> dict[str, list[ast.expr]]:
    values: dict[str, list[ast.expr]] = {}
    with contextlib.suppress(SyntaxError):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Assign):
                for name in stored_names(node):
                    values.setdefault(name, []).append(node.value)
    return values


def _may_make(value: ast.expr, kind: type) -> bool:
    """Whether an expression may yield the class. Only a call of `namedtuple` can be checked."""
    fields = written_tuple_fields(value)
    return fields is None or fields == field_names(kind)
