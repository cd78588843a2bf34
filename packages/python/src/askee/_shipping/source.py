"""Finds the source text of functions and classes. Bytecode would not run on the volunteers' version of Python."""

from __future__ import annotations
import __future__

import ast
import bisect
import contextlib
import dis
import functools
import linecache
import os
import re
import sys
import warnings
from collections.abc import Iterator
from dataclasses import dataclass
from types import CodeType
from typing import Any

from .._errors import AskeeError


@dataclass(frozen=True)
class Source:
    text: str
    #: The file's base name: volunteers need not know the researcher's folders.
    filename: str
    line: int
    node: Any

    @property
    def span(self) -> tuple[int, int] | None:
        """The byte offsets at which a lambda starts in its first line and ends in its last. None for other code."""
        return (
            (self.node.col_offset, self.node.end_col_offset or 0)
            if isinstance(self.node, ast.Lambda)
            else None
        )


def function_source(code: CodeType, scope: dict[str, Any]) -> Source:
    """Finds the source text of a function, or raises `askee/no-source`."""
    text = _timed_text(code) if code.co_filename.startswith("<timed ") else _text_of(code.co_filename, scope)
    if is_outdated(code, scope, text):
        # The module may have been reloaded since its text was cached.
        linecache.checkcache(code.co_filename)
        text = _text_of(code.co_filename, scope)
    found = (
        []
        if is_outdated(code, scope, text)
        else _definitions(text).get((code.co_name, code.co_firstlineno), [])
    )
    if len(found) > 1:
        found = [node for node in found if _is_source_of(node, code)]
    if found:
        # Of nested lambdas, the innermost one that covers the code comes last.
        return _source(text, code.co_filename, found[-1])
    if text:
        why = f"{code.co_filename} has changed since it was loaded. Load it again"
    else:
        why = "Python keeps none for code from a pipe, the basic prompt or exec. Define it in a file or a notebook"
    raise AskeeError(
        "askee/no-source", f"volunteers need the source text of the function {code.co_name}, but {why}"
    )


def has_source(code: CodeType, scope: dict[str, Any]) -> bool:
    return (code.co_name, code.co_firstlineno) in _definitions(_text_of(code.co_filename, scope))


def class_source(kind: type, scope: dict[str, Any]) -> Source | None:
    """Finds the newest `class` statement of `kind`: in the files of its methods, then its module, then the notebook's cells."""
    # A method that was assigned later may be in a file or cell that has another class of this name.
    members = [one for one in vars(kind).values() if hasattr(one, "__code__")]
    methods = [
        one.__code__
        for one in members
        if getattr(one, "__qualname__", "").startswith(f"{kind.__qualname__}.")
    ]
    cells = [name for name in reversed(list(linecache.cache)) if "ipykernel" in name or name.startswith("<")]
    for filename in (*(code.co_filename for code in methods), _file_of(scope) or "<string>", *cells):
        text = _text_of(filename, scope)
        found = _definitions(text).get((kind.__name__, None), [])
        lines = [code.co_firstlineno for code in methods if code.co_filename == filename]
        found = [
            node for node in found if any(node.lineno <= line <= node.end_lineno for line in lines)
        ] or found
        if found:
            if any(code.co_filename == filename and is_outdated(code, scope, text) for code in methods):
                raise AskeeError(
                    "askee/no-source",
                    f"{filename} has changed since the class {kind.__name__} was loaded. Load it again",
                )
            return _source(text, filename, found[-1])
    return None


def is_outdated(code: CodeType, scope: dict[str, Any], text: str | bytes) -> bool:
    """Whether the present text of a file defines a function differently from its loaded code."""
    # Notebooks and import hooks, such as that of pytest, compile something other than the file's text.
    if code.co_filename != _file_of(scope) or type(scope.get("__loader__")).__name__ not in (
        "SourceFileLoader",
        "NoneType",
    ):
        return False
    return _differs(code, text)


@functools.lru_cache(maxsize=4096)
def _differs(code: CodeType, text: str | bytes) -> bool:
    try:
        written = _compiled(text, code.co_flags & __future__.annotations.compiler_flag).get(code.co_name)
    except SyntaxError:
        return True
    # Reloading a module does not remove the functions that were deleted from its file.
    return (
        written is not None and code not in written and _instructions(code) not in map(_instructions, written)
    )


@functools.lru_cache(maxsize=32)
def _compiled(text: str | bytes, flags: int) -> dict[str, list[CodeType]]:
    found: dict[str, list[CodeType]] = {}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", SyntaxWarning)
        for code in codes_in(compile(text, "", "exec", flags, dont_inherit=True)):
            found.setdefault(code.co_name, []).append(code)
    return found


def _instructions(code: CodeType) -> Any:
    """Returns what a function does, without its line numbers and the optimizations that depend on the code around it."""
    kept = [
        one for one in dis.get_instructions(code) if one.opname not in ("NOP", "PUSH_NULL", "EXTENDED_ARG")
    ]
    offsets = [one.offset for one in kept]

    def operand(one: dis.Instruction) -> Any:
        if one.opcode in (*dis.hasjrel, *dis.hasjabs):
            return bisect.bisect_left(offsets, one.argval)
        return (
            _instructions(one.argval) if isinstance(one.argval, CodeType) else (type(one.argval), one.argval)
        )

    return code.co_varnames, [(one.opname.replace("LOAD_METHOD", "LOAD_ATTR"), operand(one)) for one in kept]


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes_in(constant)


@functools.lru_cache(maxsize=1024)
def global_names(code: CodeType) -> list[str]:
    """The global variables that the code itself reads, in order."""
    reads = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS")
    return list(dict.fromkeys(one.argval for one in dis.get_instructions(code) if one.opname in reads))


def _text_of(filename: str, scope: dict[str, Any]) -> str:
    if filename == "<string>" and sys.argv[:1] == ["-c"] and hasattr(sys, "orig_argv"):
        return sys.orig_argv[-len(sys.argv)]
    if filename == "<stdin>":
        # A script that the shell redirected from a file can be read again; a pipe cannot.
        with contextlib.suppress(OSError, AttributeError, UnicodeError):
            return os.pread(0, os.fstat(0).st_size, 0).decode()
    return "".join(linecache.getlines(filename, scope))


def _timed_text(code: CodeType) -> str:
    """Finds the source of code that ran under `%time` or `%%time`: the newest text in IPython's history that compiles to it."""
    for cell in reversed(sys.modules["IPython"].get_ipython().history_manager.input_hist_raw):
        for text in re.findall(r"\A\s*%%time.*\n+((?s:.*))", cell) + re.findall(r"%time +(.*)", cell):
            with contextlib.suppress(SyntaxError):
                if _signature(code) in map(
                    _signature, codes_in(compile(text, "", "exec", dont_inherit=True))
                ):
                    return str(text)
    return ""


@functools.lru_cache(maxsize=32)
def _definitions(text: str) -> dict[tuple[str, int | None], list[Any]]:
    """
    Indexes the functions and classes that a source text defines.

    A function's key is (name, first line), and a class's key is (name, None). Where several functions share a
    key, the outermost comes first.
    """
    found: dict[tuple[str, int | None], list[Any]] = {}
    with contextlib.suppress(SyntaxError):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.ClassDef):
                found.setdefault((node.name, None), []).append(node)
            elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
                found.setdefault((getattr(node, "name", "<lambda>"), _first_line(node)), []).append(node)
    return found


def _first_line(node: Any) -> int:
    return int(min(one.lineno for one in (node, *getattr(node, "decorator_list", ()))))


def _is_source_of(node: Any, code: CodeType) -> bool:
    """Whether the lambda `node` is the source of `code`. This tells apart several lambdas on one line."""
    if hasattr(code, "co_positions"):
        body = node.body
        spans = [(one[0], one[2], one[1], one[3]) for one in code.co_positions() if one[3]]
        start, end = (body.lineno, body.col_offset), (body.end_lineno, body.end_col_offset)
        if spans:
            return all(start <= span[:2] and span[2:] <= end for span in spans)
    outer = compile(f"lambda {', '.join(code.co_freevars)}: ({ast.unparse(node)})", "", "eval")
    return any(_signature(one) == _signature(code) for one in codes_in(outer))


def _signature(code: CodeType) -> Any:
    constants = [
        _signature(one) if isinstance(one, CodeType) else repr(one)
        for one in code.co_consts
        if "<lambda>" not in str(one)[-12:]
    ]
    return code.co_code, code.co_names, code.co_varnames, constants


def _source(text: str, filename: str, node: Any) -> Source:
    line = _first_line(node)
    lines = text.split("\n")[line - 1 : node.end_lineno]
    return Source("\n".join(lines), os.path.basename(filename), line, node)


def _file_of(scope: dict[str, Any]) -> Any:
    """Python removes a script's `__file__` when it ends, and an executor may send calls after that."""
    return scope.get("__file__") or getattr(scope.get("__loader__"), "path", None)
