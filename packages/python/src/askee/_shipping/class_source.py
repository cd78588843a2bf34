"""
Finds the `class` statement that a task must run to rebuild a loaded class, `kind`.

Python keeps no text of a class, and a file or notebook may have had several statements of its name. Each is a
*candidate*, and is compared with the class. Of those without a conflict, the closest one is sent.
"""

import ast
import collections
import os
import re
import sys
import weakref
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import NamedTuple

from .._errors import AskeeError
from . import marimo
from .bytecode import codes_in
from .class_fit import Difference, Severity, Statement, compare_class, with_loaded_values
from .members import own_methods
from .session import closure_of
from .source import Source, excerpt, first_line, index_definitions, rebound_names
from .texts import Scope, cells_newest_first, describe_mismatch, file_of, has_changed, texts_newest_first

_REMEDY = "Run its definition again, or reload its module, and then create its objects again"
#: The lines that were last sent for each class. They decide among statements that fit equally well.
_sent_lines: weakref.WeakKeyDictionary[type, str] = weakref.WeakKeyDictionary()


@dataclass(frozen=True)
class ClassSource(Source):
    """The lines of the chosen statement."""

    node: ast.ClassDef
    #: The names of the loaded members that the statement would make differently.
    replaced: tuple[str, ...]
    statement: Statement


class _Candidate(NamedTuple):
    """A statement with the name of the class, and how it differs from the class."""

    filename: str
    #: The whole file or cell.
    text: str
    written: ast.ClassDef
    #: The statement as it was compiled, which differs only in marimo.
    compiled: ast.ClassDef
    differences: list[Difference]

    @property
    def lines(self) -> str:
        """The text that would be sent."""
        return excerpt(self.written, self.compiled, self.text)[0]

    def having(self, severity: Severity) -> list[Difference]:
        return [found for found in self.differences if found.severity is severity]


def scope_of(kind: type) -> Scope:
    """Returns the globals with which a class was defined. A tool may have run it outside of its module."""
    methods = own_methods(kind)
    if methods:
        _name, first_method = methods[0]
        return first_method.__globals__
    return vars(sys.modules[kind.__module__]) if kind.__module__ in sys.modules else {}


def visible_variables(kind: type, scope: Scope) -> Mapping[str, object]:
    """Returns the variables with which a task runs a class's statement and methods."""
    methods = [member for member in vars(kind).values() if isinstance(member, FunctionType)]
    return collections.ChainMap(*map(closure_of, methods), scope)


def is_superseded(kind: type, scope: Scope) -> bool:
    """Whether the name of a top-level class now stands for something else."""
    return scope.get(kind.__qualname__, kind) is not kind


def class_source(kind: type, scope: Scope) -> ClassSource:
    """
    Returns the statement that differs least from a class, and remembers it to break later ties.

    :raises AskeeError: `askee/no-source` if none fits, or if it is unclear which one does
    """
    best = _choose(kind, scope)
    replaced = dict.fromkeys(found.member for found in best.differences if found.member is not None)
    lines, node = excerpt(best.written, best.compiled, best.text)
    _sent_lines[kind] = lines
    statement = Statement(best.compiled, best.text, visible_variables(kind, scope))
    filename = os.path.basename(best.filename)
    return ClassSource(lines, filename, first_line(node), node, tuple(replaced), statement)


def _choose(kind: type, scope: Scope) -> _Candidate:
    """Returns the first exact fit, or else the closest candidate without a conflict."""
    methods = [method for _name, method in own_methods(kind)]
    candidates = []
    for candidate in _candidates(kind, methods, scope):
        if not candidate.differences and _is_in_place(candidate, kind, methods):
            return candidate
        candidates.append(candidate)
    fitting = _without_conflicts(candidates)
    if not fitting:
        fitting = _without_conflicts([_restore_variables(candidate, kind, scope) for candidate in candidates])
    if not fitting:
        raise _no_source_error(kind, _describe_misfit(candidates, scope))
    closest = _closest(fitting, kind, methods)
    # Tied candidates may still differ in expressions that could not be checked. The newest one is taken to
    # have made the class that has the name now, but a superseded class could stem from any of them.
    unchecked_parts = {tuple(candidate.having(Severity.UNCHECKED)) for candidate in closest}
    if len(unchecked_parts) > 1 and is_superseded(kind, scope):
        raise _no_source_error(kind, f"it was defined again, and several texts may be its own. {_REMEDY}")
    return closest[0]


def _without_conflicts(candidates: list[_Candidate]) -> list[_Candidate]:
    return [candidate for candidate in candidates if not candidate.having(Severity.CONFLICT)]


def _restore_variables(candidate: _Candidate, kind: type, scope: Scope) -> _Candidate:
    """
    Rewrites a candidate whose variables have changed since the class was defined.

    If `class Model(Base)` was followed by `Base = Other`, the statement would now make another class. So the
    loaded class's own bases and values replace such variables in the text. A candidate that cannot be
    rewritten is returned unchanged, with its conflicts.
    """
    statement = Statement(candidate.written, candidate.text, visible_variables(kind, scope))
    conflicts = candidate.having(Severity.CONFLICT)
    variables = {name for conflict in conflicts for name in conflict.variables if name in statement.scope}
    is_changed_by_marimo = candidate.compiled is not candidate.written
    if not variables or is_changed_by_marimo:
        return candidate
    new_text = with_loaded_values(kind, statement, variables)
    namesakes = index_definitions(new_text).classes.get(candidate.written.name, [])
    new_node = next((node for node in namesakes if node.lineno == candidate.written.lineno), None)
    if new_node is None:
        return candidate
    # The loaded methods were compiled from the original text, so the comparison needs that text.
    differences = compare_class(kind, Statement(new_node, candidate.text, statement.scope))
    return _Candidate(candidate.filename, new_text, new_node, new_node, differences)


def _closest(candidates: list[_Candidate], kind: type, methods: list[FunctionType]) -> list[_Candidate]:
    """Returns the candidates that tie for best: by place, then by differences, then by having been sent."""

    def distance(candidate: _Candidate) -> tuple[bool, int, bool]:
        is_elsewhere = not _is_in_place(candidate, kind, methods)
        is_unsent = candidate.lines != _sent_lines.get(kind)
        return is_elsewhere, len(candidate.differences), is_unsent

    least = min(map(distance, candidates))
    return [candidate for candidate in candidates if distance(candidate) == least]


def _candidates(kind: type, methods: list[FunctionType], scope: Scope) -> Iterator[_Candidate]:
    """Searches the files of the class's methods, its module and the notebook's cells, newest first."""
    name = marimo.written_name(kind.__name__)
    filenames = [method.__code__.co_filename for method in methods]
    # `<string>` is the file name of the code of `python -c`.
    filenames += [file_of(scope) or "<string>", *cells_newest_first()]
    private = _marimo_private_names(kind, methods, scope)
    variables = visible_variables(kind, scope)
    for filename in dict.fromkeys(filenames):
        for text in texts_newest_first(filename, scope):
            # Only a text with `class Name` is worth parsing. A backslash may continue that line.
            if not re.search(rf"class[\s\\]+{re.escape(name)}\b", text):
                continue
            for written in reversed(index_definitions(text).classes.get(name, [])):
                compiled = marimo.as_compiled(written, private)
                differences = compare_class(kind, Statement(compiled, text, variables))
                yield _Candidate(filename, text, written, compiled, differences)


def _marimo_private_names(kind: type, methods: list[FunctionType], scope: Scope) -> dict[str, str]:
    """Returns what marimo has renamed for the class's cell, such as `{"_rate": "_cell_Hbol_rate"}`."""
    used_names = [name for method in methods for code in codes_in(method.__code__) for name in code.co_names]
    base_names = [base.__name__ for base in kind.__bases__]
    # If several cells have a `_rate`, the last in this list wins. So the class's own names come last.
    return marimo.private_names([*scope, *base_names, *used_names, kind.__name__])


def _is_in_place(candidate: _Candidate, kind: type, methods: list[FunctionType]) -> bool:
    """Whether the statement is where the class was defined, as far as Python has recorded that."""
    lines = range(first_line(candidate.written), (candidate.written.end_lineno or 0) + 1)
    codes = [method.__code__ for method in methods]
    if codes:
        return any(code.co_filename == candidate.filename and code.co_firstlineno in lines for code in codes)
    # A class that no statement has made lacks this attribute. Any place then counts.
    return vars(kind).get("__firstlineno__", lines.start) in lines


def _describe_misfit(candidates: list[_Candidate], scope: Scope) -> str:
    """Returns the `reason` for `_no_source_error`, given candidates that each have a conflict."""
    if not candidates:
        return "none was found. Define it in a file or a notebook"
    newest = candidates[0]
    conflict = newest.having(Severity.CONFLICT)[0]
    variables = [name for name in conflict.variables if name in scope]
    has_one_statement = len({candidate.lines for candidate in candidates}) == 1
    is_original_statement = has_one_statement and not has_changed(newest.filename)
    # Blame the variables that the text assigns more than once.
    blamed = [name for name in variables if name in rebound_names(newest.text)]
    if not blamed and is_original_statement:
        # Neither an edit nor another statement explains the conflict, so a variable must have changed.
        blamed = variables
    if blamed:
        return (
            f"with the present value of {' and '.join(blamed)}, that text makes a class that "
            f"differs in its {conflict.subject}. Give each value a variable of its own, "
            "or define the class in a module"
        )
    return f"{describe_mismatch(newest.filename)}: the class differs in its {conflict.subject}. {_REMEDY}"


def _no_source_error(kind: type, reason: str) -> AskeeError:
    """
    Returns the error for a class without a usable statement.

    For example: "volunteers need the source text of the class Point, but model.py has changed since it was
    loaded: the class differs in its fields. Run its definition again, ...".
    """
    return AskeeError(
        "askee/no-source", f"volunteers need the source text of the class {kind.__qualname__}, but {reason}"
    )
