"""
Checks that the file of one of the researcher's modules still has the code that was loaded from it.

A task imports the file as it is now. After an edit without a reload, it would run other code than the
researcher's session does. So each function and class of the loaded module is compared with the file's text.
The comparison of classes is inexact, so it is skipped if the file is known to be unedited.
"""

import ast
import contextlib
import functools
import importlib.util
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import TypeVar

from .._errors import AskeeError
from .._guest.codec import field_names
from .class_fit import Severity, Statement, compare_class, written_tuple_fields
from .load_record import is_unedited, was_rewritten
from .packages.installed import module_name, top_of
from .session import functions_in
from .source import (
    DefinitionNode,
    FunctionNode,
    compiles_to,
    index_definitions,
    is_outdated,
    patched_names,
    stored_names,
)
from .texts import describe_mismatch, file_of, may_be_rewritten, remember_text

_Node = TypeVar("_Node", bound=DefinitionNode)


def refuse_edited(module: ModuleType, file: Path, source: bytes) -> None:
    """
    Raises `askee/no-source` if importing `source`, the content of `file`, would define other code.

    For example: "model.py has changed since it was loaded, so volunteers would run another function fit. Load
    it again: importlib.reload(model)". A text that passes is remembered, for objects that outlive a reload.
    """
    # Content that cannot be decoded counts as empty.
    text = ""
    with contextlib.suppress(SyntaxError, UnicodeError):
        text = importlib.util.decode_source(source)
    outdated = list(_outdated_functions(module, text))
    if not is_unedited(module, file, source):
        outdated += _outdated_classes(module, text)
    if outdated:
        raise AskeeError(
            "askee/no-source",
            f"{describe_mismatch(str(file))}, so volunteers would run another {outdated[0]}. "
            f"Load it again: importlib.reload({module.__name__})",
        )
    remember_text(file_of(vars(module)) or str(file), text)


def describe_rewritten_packages(files: Mapping[str, Path]) -> Iterator[str]:
    """
    Warns of each installed package that was edited or upgraded after its import.

    :param files: the sent files of installed packages, by their paths below a folder of `sys.path`
    """
    modules = (module_name(path) for path in files if path.endswith(".py"))
    for top in sorted(
        {top_of(name) for name in modules if name in sys.modules and was_rewritten(sys.modules[name])}
    ):
        yield (
            f"the files of {top} have changed since it was imported, and tasks get the new ones, so their "
            "results may differ from yours. Restart Python to load the package again"
        )


def _outdated_functions(module: ModuleType, text: str) -> Iterator[str]:
    """Yields a phrase such as "function fit" for each function or method that the text defines otherwise."""
    for name, value in list(vars(module).items()):
        if isinstance(value, FunctionType) and _is_overridden(name, value, module, text):
            yield f"function {name}"
        for function in functions_in(value, {module.__name__}):
            if is_outdated(function.__code__, vars(module), text):
                yield f"function {function.__qualname__}"


def _is_overridden(name: str, function: FunctionType, module: ModuleType, text: str) -> bool:
    """
    Whether the text replaces the loaded function with another definition further down.

    `is_outdated` misses a second `def fit` that was appended to the file, since the first still matches.
    """
    code = function.__code__
    is_defined_here = function.__globals__ is vars(module) and code.co_name == name
    if not is_defined_here or may_be_rewritten(code.co_filename, vars(module)):
        return False
    nodes = index_definitions(text).functions.get(name, [])
    lasting = _without_overridden(nodes)
    if len(lasting) == len(nodes):
        # No definition overrides another.
        return False
    # An assignment such as `fit = earlier_fit` may bring back an overridden definition.
    if name in _assigned_values(text):
        return False
    return not any(_may_yield_code(node, code, text) for node in lasting)


def _may_yield_code(node: FunctionNode, code: CodeType, text: str) -> bool:
    """Whether running a definition may leave the function's name with the loaded code."""
    if getattr(node, "decorator_list", None):
        # A decorator such as `@fit.register` may return the earlier function.
        return True
    return compiles_to(node, code, text)


def _without_overridden(nodes: list[_Node]) -> list[_Node]:
    """
    Returns those definitions of one name that may be in effect after the import.

    An unindented definition always runs, so it overrides all earlier ones. An indented one may not run.
    """
    last_unindented_line = max((node.lineno for node in nodes if node.col_offset == 0), default=0)
    return [node for node in nodes if node.lineno >= last_unindented_line]


def _outdated_classes(module: ModuleType, text: str) -> Iterator[str]:
    """Yields a phrase such as "class Point" for each top-level class that the text defines otherwise."""
    for name, value in list(vars(module).items()):
        is_defined_here = isinstance(value, type) and value.__module__ == module.__name__
        if is_defined_here and value.__qualname__ == name and _is_outdated_class(value, module, text):
            yield f"class {name}"


def _is_outdated_class(kind: type, module: ModuleType, text: str) -> bool:
    """
    Whether the text defines the class's name, but none of those definitions fits the loaded class.

    There may be several, as in the branches of an `if`, and an assignment is one too: `P = namedtuple(...)`.
    """
    nodes = _without_overridden(index_definitions(text).classes.get(kind.__name__, []))
    if any(_statement_fits(node, kind, module, text) for node in nodes):
        return False
    values = _assigned_values(text).get(kind.__name__, [])
    if not nodes and not values:
        # Reloading a module does not remove the classes that were deleted from its file.
        return False
    return not any(_may_make(value, kind) for value in values)


def _statement_fits(node: ast.ClassDef, kind: type, module: ModuleType, text: str) -> bool:
    """Whether a `class` statement of the text may have made the loaded class."""
    differences = compare_class(kind, Statement(node, text, vars(module), is_imported=True))
    severities = {found.severity for found in differences}
    if Severity.CONFLICT in severities:
        return False
    if Severity.OUTDATED in severities:
        # Members may differ if the text has a line such as `del Point.scale`, which a task runs too.
        return node.name in patched_names(text)
    return True


@functools.lru_cache(maxsize=8)
def _assigned_values(text: str) -> dict[str, list[ast.expr]]:
    """Returns the right sides of all plain assignments in a text, at any depth, by the assigned name."""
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
