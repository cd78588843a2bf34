"""
Finds the source text of functions and classes. Bytecode would not run on the volunteers' version of Python.

The text comes from a file, a notebook's cell or the command line. A file may have been edited since it was
loaded, so its text is compiled and compared with the loaded code.
"""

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
from typing import Any, NamedTuple, Union

from .._errors import AskeeError

FunctionNode = Union[ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda]
DefinitionNode = Union[FunctionNode, ast.ClassDef]
#: The globals of the module that has defined a function or class.
_Scope = dict[str, Any]
#: A line and a column. Python declares both as optional, but sets them for all parsed text.
_Position = tuple[Any, Any]

#: Instructions that depend on the code around a function, and not on what it does.
_PADDING_INSTRUCTIONS = ("NOP", "PUSH_NULL", "EXTENDED_ARG")
_GLOBAL_READS = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS")
#: The code that IPython times: the rest of a cell after `%%time`, and the rest of a line after `%time`.
_TIMED_CELL = r"\A\s*%%time.*\n+((?s:.*))"
_TIMED_LINE = r"%time +(.*)"


@dataclass(frozen=True)
class Source:
    """The whole lines that contain a definition."""

    text: str
    #: The file's base name: volunteers need not know the researcher's folders.
    filename: str
    #: The number of the text's first line in the file.
    line: int
    node: DefinitionNode

    @property
    def span(self) -> tuple[int, int] | None:
        """The byte offsets at which a lambda starts in its first line and ends in its last, or else None."""
        if not isinstance(self.node, ast.Lambda):
            return None
        return self.node.col_offset, self.node.end_col_offset or 0


@dataclass(frozen=True)
class FunctionSource(Source):
    node: FunctionNode


@dataclass(frozen=True)
class ClassSource(Source):
    node: ast.ClassDef


class _Definitions(NamedTuple):
    """An index of what a source text defines. In each list, outer definitions come before nested ones."""

    #: By name and first line.
    functions: dict[tuple[str, int], list[FunctionNode]]
    #: By name.
    classes: dict[str, list[ast.ClassDef]]


def function_source(code: CodeType, scope: _Scope) -> FunctionSource:
    """Finds the source text of a function, or raises `askee/no-source`."""
    if code.co_filename.startswith("<timed "):
        text = _timed_text(code)
    else:
        text = _text_of(code.co_filename, scope)
    if is_outdated(code, scope, text):
        # The module may have been reloaded since its text was cached.
        linecache.checkcache(code.co_filename)
        text = _text_of(code.co_filename, scope)
    node = None if is_outdated(code, scope, text) else _find_function(code, text)
    if node is None:
        raise _no_source_error(code, has_text=bool(text))
    return FunctionSource(_lines_of(node, text), os.path.basename(code.co_filename), first_line(node), node)


def _find_function(code: CodeType, text: str) -> FunctionNode | None:
    nodes = _index_definitions(text).functions.get((code.co_name, code.co_firstlineno), [])
    if len(nodes) > 1:
        # Only lambdas can share a line.
        nodes = [node for node in nodes if isinstance(node, ast.Lambda) and _is_source_of(node, code)]
    # Of nested lambdas, the innermost one that covers the code comes last.
    return nodes[-1] if nodes else None


def _no_source_error(code: CodeType, has_text: bool) -> AskeeError:
    if has_text:
        reason = f"{code.co_filename} has changed since it was loaded. Load it again"
    else:
        reason = (
            "Python keeps none for code from a pipe, the basic prompt or exec. "
            "Define it in a file or a notebook"
        )
    return AskeeError(
        "askee/no-source", f"volunteers need the source text of the function {code.co_name}, but {reason}"
    )


def has_source(code: CodeType, scope: _Scope) -> bool:
    text = _text_of(code.co_filename, scope)
    return (code.co_name, code.co_firstlineno) in _index_definitions(text).functions


def class_source(kind: type, scope: _Scope) -> ClassSource | None:
    """
    Finds the newest `class` statement of `kind`.

    It searches the files of the class's methods, then its module, and then the notebook's cells.
    """
    methods = _original_methods(kind)
    filenames = [code.co_filename for code in methods]
    filenames.append(_file_of(scope) or "<string>")
    filenames += _cells_newest_first()
    for filename in filenames:
        text = _text_of(filename, scope)
        methods_in_file = [code for code in methods if code.co_filename == filename]
        node = _find_class(kind.__name__, methods_in_file, text)
        if node is None:
            continue
        if any(is_outdated(code, scope, text) for code in methods_in_file):
            raise AskeeError(
                "askee/no-source",
                f"{filename} has changed since the class {kind.__name__} was loaded. Load it again",
            )
        return ClassSource(_lines_of(node, text), os.path.basename(filename), first_line(node), node)
    return None


def _original_methods(kind: type) -> list[CodeType]:
    """Omits methods that were assigned later: their file or cell may have another class of this name."""
    prefix = f"{kind.__qualname__}."
    functions = [member for member in vars(kind).values() if hasattr(member, "__code__")]
    return [
        function.__code__
        for function in functions
        if getattr(function, "__qualname__", "").startswith(prefix)
    ]


def _cells_newest_first() -> list[str]:
    """Returns the names under which the texts of a notebook's cells or a prompt's inputs are cached."""
    return [name for name in reversed(list(linecache.cache)) if "ipykernel" in name or name.startswith("<")]


def _find_class(name: str, methods: list[CodeType], text: str) -> ast.ClassDef | None:
    """Returns the last statement of this name, preferably among those that contain one of the methods."""
    nodes = _index_definitions(text).classes.get(name, [])
    for node in reversed(nodes):
        last_line = node.end_lineno or node.lineno
        if any(node.lineno <= code.co_firstlineno <= last_line for code in methods):
            return node
    return nodes[-1] if nodes else None


def is_outdated(code: CodeType, scope: _Scope, text: str | bytes) -> bool:
    """Whether the present text of a file defines a function differently from its loaded code."""
    # Notebooks and import hooks, such as that of pytest, compile something other than the file's text.
    if code.co_filename != _file_of(scope):
        return False
    loader_type = type(scope.get("__loader__")).__name__
    return loader_type in ("SourceFileLoader", "NoneType") and _differs(code, text)


@functools.lru_cache(maxsize=4096)
def _differs(code: CodeType, text: str | bytes) -> bool:
    flags = code.co_flags & __future__.annotations.compiler_flag
    try:
        namesakes = _compile_by_name(text, flags).get(code.co_name)
    except SyntaxError:
        return True
    if namesakes is None:
        # Reloading a module does not remove the functions that were deleted from its file.
        return False
    return code not in namesakes and _behavior(code) not in map(_behavior, namesakes)


@functools.lru_cache(maxsize=32)
def _compile_by_name(text: str | bytes, flags: int) -> dict[str, list[CodeType]]:
    codes: dict[str, list[CodeType]] = {}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", SyntaxWarning)
        for code in codes_in(compile(text, "", "exec", flags, dont_inherit=True)):
            codes.setdefault(code.co_name, []).append(code)
    return codes


def _behavior(code: CodeType) -> object:
    """
    Returns a value for comparing what functions do.

    It has no line numbers, and none of the optimizations that depend on the code around a function.
    """
    instructions = [
        instruction
        for instruction in dis.get_instructions(code)
        if instruction.opname not in _PADDING_INSTRUCTIONS
    ]
    offsets = [instruction.offset for instruction in instructions]
    steps = []
    for instruction in instructions:
        operand: object
        if instruction.opcode in dis.hasjrel or instruction.opcode in dis.hasjabs:
            # The padding shifts a jump's target, so the operand is that target's position in the list.
            operand = bisect.bisect_left(offsets, instruction.argval)
        elif isinstance(instruction.argval, CodeType):
            operand = _behavior(instruction.argval)
        else:
            # The type tells apart equal constants, such as 1 and 1.0.
            operand = (type(instruction.argval), instruction.argval)
        steps.append((instruction.opname.replace("LOAD_METHOD", "LOAD_ATTR"), operand))
    return code.co_varnames, steps


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes_in(constant)


@functools.lru_cache(maxsize=1024)
def global_names(code: CodeType) -> list[str]:
    """Returns the global variables that the code itself reads, in order."""
    reads = [instruction for instruction in dis.get_instructions(code) if instruction.opname in _GLOBAL_READS]
    return list(dict.fromkeys(read.argval for read in reads))


def stored_names(statement: ast.stmt) -> list[str]:
    """Returns the variables that a statement, or any part of it, assigns."""
    names = [node for node in ast.walk(statement) if isinstance(node, ast.Name)]
    return [name.id for name in names if isinstance(name.ctx, ast.Store)]


def first_line(node: DefinitionNode) -> int:
    """Returns the line at which a definition starts, including its decorators, as `co_firstlineno` does."""
    if isinstance(node, ast.Lambda):
        return node.lineno
    return min(part.lineno for part in (node, *node.decorator_list))


def _lines_of(node: DefinitionNode, text: str) -> str:
    lines = text.split("\n")
    return "\n".join(lines[first_line(node) - 1 : node.end_lineno])


def _file_of(scope: _Scope) -> str | None:
    # Python removes a script's `__file__` when it ends, and an executor may send calls after that.
    return scope.get("__file__") or getattr(scope.get("__loader__"), "path", None)


def _text_of(filename: str, scope: _Scope) -> str:
    """Returns the text that Python has compiled under this name, or an empty one."""
    if filename == "<string>" and sys.argv[:1] == ["-c"] and hasattr(sys, "orig_argv"):
        # In `sys.argv`, "-c" stands in place of the command's text.
        return sys.orig_argv[-len(sys.argv)]
    if filename == "<stdin>":
        # A script that the shell redirected from a file can be read again; a pipe cannot.
        with contextlib.suppress(OSError, AttributeError, UnicodeError):
            stdin = 0
            return os.pread(stdin, os.fstat(stdin).st_size, 0).decode()
    return "".join(linecache.getlines(filename, scope))


def _timed_text(code: CodeType) -> str:
    """Finds code that ran under `%time` or `%%time`: the newest text in IPython's history that yields it."""
    cells: list[str] = sys.modules["IPython"].get_ipython().history_manager.input_hist_raw
    for cell in reversed(cells):
        texts: list[str] = re.findall(_TIMED_CELL, cell) + re.findall(_TIMED_LINE, cell)
        for text in texts:
            with contextlib.suppress(SyntaxError):
                if _contains_equal(compile(text, "", "exec", dont_inherit=True), code):
                    return text
    return ""


@functools.lru_cache(maxsize=32)
def _index_definitions(text: str) -> _Definitions:
    definitions = _Definitions(functions={}, classes={})
    try:
        tree = ast.parse(text)
    except SyntaxError:
        return definitions
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            definitions.classes.setdefault(node.name, []).append(node)
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            name = "<lambda>" if isinstance(node, ast.Lambda) else node.name
            definitions.functions.setdefault((name, first_line(node)), []).append(node)
    return definitions


def _is_source_of(node: ast.Lambda, code: CodeType) -> bool:
    """Whether the lambda is the source of `code`. This tells apart several lambdas on one line."""
    spans = _instruction_spans(code)
    if spans:
        body_start = (node.body.lineno, node.body.col_offset)
        body_end = (node.body.end_lineno, node.body.end_col_offset)
        return all(body_start <= start and end <= body_end for start, end in spans)
    # The outer lambda's parameters give the inner one the same free variables as `code`.
    parameters = ", ".join(code.co_freevars)
    return _contains_equal(compile(f"lambda {parameters}: ({ast.unparse(node)})", "", "eval"), code)


def _instruction_spans(code: CodeType) -> list[tuple[_Position, _Position]]:
    """Returns where the text of each instruction starts and ends. Python records that since 3.11."""
    if not hasattr(code, "co_positions"):
        return []
    spans = []
    for line, end_line, column, end_column in code.co_positions():
        # Instructions that the compiler has added have no text.
        if end_column:
            spans.append(((line, column), (end_line, end_column)))
    return spans


def _contains_equal(outer: CodeType, code: CodeType) -> bool:
    """Whether `outer`, or code nested in it, has the same bytecode as `code`."""
    wanted = _bytecode(code)
    return any(_bytecode(candidate) == wanted for candidate in codes_in(outer))


def _bytecode(code: CodeType) -> object:
    """Returns a value for comparing code objects, regardless of where they were defined."""
    constants: list[object] = []
    for constant in code.co_consts:
        # Before Python 3.11, the qualified name of a nested lambda is a constant. It depends on the place.
        is_lambda_name = "<lambda>" in str(constant)[-12:]
        if not is_lambda_name:
            constants.append(_bytecode(constant) if isinstance(constant, CodeType) else repr(constant))
    return code.co_code, code.co_names, code.co_varnames, constants
