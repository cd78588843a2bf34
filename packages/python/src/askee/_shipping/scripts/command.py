"""
The program with which `askee run` analyzes a script and its modules, without running them.

It reads source files as JSON from standard input, and prints the `Facts` of each: what it imports, and what
may go wrong in a task. packages/jobs/src/python/analysis.ts sends the request, and describes each field.
"""

from __future__ import annotations

import ast
import binascii
import contextlib
import gc
import json
import re
import sys
import warnings
from collections.abc import Iterable
from typing import TypedDict

from ..._limits import Limits
from ..failing_calls import Unsupported
from ..fallbacks import find_fallbacks
from ..possible_imports import list_guesses, list_relative_names
from ..syntax import Import, list_imports
from .parsing import PARSE_ERRORS, decode_source, describe_error, recover_imports
from .unsupported import FailingCalls, find_failing_calls, may_avoid_calls

#: Matches `import_module("a.b")` or `__import__("a.b")` anywhere in the text, even in a string for `exec`.
#: The matched modules are sent, so a stricter pattern would change the keys of tasks.
_IMPORT_BY_NAME = re.compile(r"""\b(?:import_module|__import__)\(\s*["'](\w[\w.]*)["']\s*[,)]""", re.ASCII)
#: Matches the sign of an import that `recover_imports` does not find.
_OTHER_IMPORT = re.compile(r"\bfrom\s*\.|import_module|__import__|pkgutil|__all__")
#: `_blank_strings` keeps a string of one word, because it may name a type, as in `dtype="int"`.
_WORD = re.compile(r"\w+", re.ASCII)
_ELLIPSIS = "…"
#: A larger file gets no syntax tree, which can take 500 times the file's size in memory.
_MAX_PARSED_LENGTH = 500_000


class Table(TypedDict):
    """The part of packages/jobs/src/python/limits.ts that is not read through `Limits`."""

    unsupported: list[Unsupported]


class SourceFile(TypedDict):
    base64: str
    isScript: bool


class Request(TypedDict):
    files: list[SourceFile]
    limits: Table


class ImportedName(TypedDict):
    name: str
    isNested: bool


class Pitfall(TypedDict):
    line: str
    advice: str


class Checks(TypedDict):
    """What only a complete syntax tree shows."""

    methods: list[str]
    fallbacks: list[str]
    pitfalls: list[Pitfall]
    mayAvoidCalls: bool
    failingCalls: list[FailingCalls]


class Facts(TypedDict):
    imports: list[ImportedName]
    importsByName: list[str]
    relativeImports: list[str]
    guesses: list[str]
    checks: Checks | None
    error: str | None


def main() -> None:
    request: Request = json.load(sys.stdin.buffer)
    # The parser warns about such things as invalid escape sequences.
    warnings.simplefilter("ignore")
    # Syntax trees have no cycles to collect, and the collector's search takes longer than the parsing.
    gc.disable()
    print(json.dumps([_analyze(file, request["limits"]) for file in request["files"]]))


def _analyze(file: SourceFile, table: Table) -> Facts:
    text = decode_source(binascii.a2b_base64(file["base64"]))
    by_name = list(dict.fromkeys(_IMPORT_BY_NAME.findall(text)))
    if len(text) > _MAX_PARSED_LENGTH:
        return _recover(text, by_name, _skipped_checks(), f"more than {_MAX_PARSED_LENGTH:,} characters")
    try:
        tree = ast.parse(text)
        return Facts(
            imports=_distinct(list_imports(tree)),
            importsByName=by_name,
            relativeImports=list_relative_names(tree),
            guesses=list_guesses(tree),
            # The checks come last, because they change the tree.
            checks=_check(tree, file["isScript"], table),
            error=None,
        )
    except PARSE_ERRORS as error:
        return _recover(text, by_name, None, describe_error(error))


def _recover(text: str, by_name: list[str], checks: Checks | None, error: str) -> Facts:
    """Returns the facts of a file that has no syntax tree."""
    return Facts(
        imports=_distinct(recover_imports(text)),
        importsByName=by_name,
        relativeImports=[],
        guesses=["*"] if _OTHER_IMPORT.search(text) else [],
        checks=checks,
        error=error,
    )


def _skipped_checks() -> Checks:
    """
    Returns the checks of a file that is too large to parse.

    There are no findings, but `mayAvoidCalls` is true, because the unread code may end the script early.
    `checks=None` would make `askee run` try again with the volunteers' Python, as it does for newer syntax.
    """
    return Checks(methods=[], fallbacks=[], pitfalls=[], mayAvoidCalls=True, failingCalls=[])


def _distinct(imports: Iterable[Import]) -> list[ImportedName]:
    return [ImportedName(name=found.name, isNested=found.is_nested) for found in dict.fromkeys(imports)]


def _check(tree: ast.Module, is_script: bool, table: Table) -> Checks:
    limits = Limits(table)
    nodes = list(ast.walk(tree))
    called = _called_methods(nodes)
    # This changes the tree in place, for all of the checks below.
    _blank_strings(nodes)
    return Checks(
        methods=[method for method in limits.methods if method in called],
        fallbacks=sorted(find_fallbacks(tree)),
        pitfalls=[Pitfall(line=line, advice=advice) for line, advice in limits.pitfalls(_unparse(tree))],
        mayAvoidCalls=may_avoid_calls(tree, nodes),
        failingCalls=find_failing_calls(tree, table["unsupported"]) if is_script else [],
    )


def _called_methods(nodes: Iterable[ast.AST]) -> set[str]:
    callees = (node.func for node in nodes if isinstance(node, ast.Call))
    return {callee.attr for callee in callees if isinstance(callee, ast.Attribute)}


def _blank_strings(nodes: Iterable[ast.AST]) -> None:
    """Replaces the text of strings, so that the pitfalls' patterns do not match a docstring or a message."""
    for node in nodes:
        if isinstance(node, ast.JoinedStr):
            node.values = [ast.Constant(_ELLIPSIS)]
        elif isinstance(node, ast.Constant) and isinstance(node.value, (str, bytes)):
            is_word = isinstance(node.value, str) and _WORD.fullmatch(node.value)
            if not is_word:
                node.value = _ELLIPSIS


def _unparse(tree: ast.Module) -> str:
    """Returns the code without comments, and without statements that are nested too deeply to unparse."""
    statements = []
    for statement in tree.body:
        with contextlib.suppress(*PARSE_ERRORS):
            statements.append(ast.unparse(statement))
    return "\n".join(statements)
