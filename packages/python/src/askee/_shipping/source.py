"""
Finds the text that compiles to a loaded function. A task runs that text, so a record shows what has run.

A text counts only if compiling it as a task does yields the same instructions. A function without such a text
travels as bytecode.
"""

import __future__

import ast
import collections
import contextlib
import functools
import itertools
import linecache
import os
import warnings
from types import CodeType, FunctionType
from typing import NamedTuple

from .._guest import rebuild, wire
from .bytecode import behavior, codes_in

type FunctionNode = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
type DefinitionNode = FunctionNode | ast.ClassDef


class Source(NamedTuple):
    location: wire.Location
    options: wire.CompileOptions
    node: FunctionNode
    #: What a task gets by compiling the text.
    code: CodeType


def function_source(function: FunctionType) -> Source | None:
    code = function.__code__
    if source := _find(code, code.co_qualname, code.co_filename, text_of(function)):
        return source
    # The file may have been edited and loaded again since `linecache` read it.
    linecache.checkcache(code.co_filename)
    return _find(code, code.co_qualname, code.co_filename, text_of(function))


def text_of(function: FunctionType) -> str:
    """Returns the file, the notebook's cell or the prompt's input that has defined a function, if known."""
    code = function.__code__
    # Python keeps the text of the prompt and of `python -c` apart from the files, by code object.
    interactive: list[str] = getattr(linecache, "_getlines_from_code", lambda _: [])(code)
    return "".join(linecache.getlines(code.co_filename, function.__globals__) or interactive)


@functools.lru_cache(maxsize=4096)
def _find(code: CodeType, qualified_name: str, path: str, text: str) -> Source | None:
    """Tries each namesake in the text, the nearest first. Equal code may have another name or path."""
    flags = code.co_flags & __future__.annotations.compiler_flag
    options = wire.CompileOptions(_enclosing_class(qualified_name), flags)
    # pytest rewrites `assert` statements to call itself, so its code can only be recognized by its place.
    is_rewritten = any("@pytest_ar" in part.co_names for part in codes_in(code))
    nodes = [
        node for node in definitions_in(text).get(code.co_name, []) if not isinstance(node, ast.ClassDef)
    ]
    for node in sorted(nodes, key=lambda node: abs(first_line(node) - code.co_firstlineno)):
        location = _locate(node, path, text)
        with contextlib.suppress(SyntaxError, RecursionError), warnings.catch_warnings(action="ignore"):
            compiled = rebuild.compile_function(location, options, code.co_freevars)
            if behavior(compiled) == behavior(code) or (
                is_rewritten and location.line == code.co_firstlineno
            ):
                return Source(location, options, node, compiled)
    return None


def _locate(node: FunctionNode, path: str, text: str) -> wire.Location:
    line = first_line(node)
    lines = text.split("\n")[line - 1 : node.end_lineno]
    span = (node.col_offset, node.end_col_offset or 0) if isinstance(node, ast.Lambda) else None
    # Volunteers need not know the researcher's folders.
    return wire.Location("\n".join(lines), os.path.basename(path), line, span)


def _enclosing_class(qualified_name: str) -> str | None:
    """Returns `Box` for `Box.getter.<locals>.get`, in which `<locals>` follows each enclosing function."""
    scopes = itertools.pairwise(qualified_name.split("."))
    classes = [name for name, following in scopes if name.isidentifier() and following != "<locals>"]
    return classes[-1] if classes else None


@functools.lru_cache(maxsize=32)
def definitions_in(text: str) -> dict[str, list[DefinitionNode]]:
    """Returns the functions and classes of a text, at any depth, by name. An invalid text has none."""
    found = collections.defaultdict(list)
    with contextlib.suppress(SyntaxError, RecursionError), warnings.catch_warnings(action="ignore"):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef)):
                found[getattr(node, "name", "<lambda>")].append(node)
    return found


def first_line(node: DefinitionNode) -> int:
    """Returns the line at which a definition starts, including its decorators, as `co_firstlineno` does."""
    return min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))
