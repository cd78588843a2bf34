"""
Finds the imports of an installed source file, and whether each of them always runs.

This module scans lines and their indentation instead of using `ast`, for speed. Every run of a job reads the
files that its imports reach. For SymPy those are over 600, and choosing its files takes about 1 s with this
scanner, but almost 4 s with `ast`. The scanner has three steps:

1. It replaces each comment and each string with `""`, so that their text is not taken for code.
2. It reads the lines that begin with a keyword, and finds the block of each import by indentation.
3. It judges from those blocks `When` each import runs.
"""

from __future__ import annotations

import enum
import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path


def _string_pattern(quote: str) -> str:
    """Returns a pattern for a string literal with this quote character, tripled (long) or not (short)."""
    # Each `_text` matches a whole run of ordinary characters, which is much faster than one at a time.
    escape = r"\\[\s\S]"
    long_text = rf"[^{quote}\\]*"
    inner_quote = f"{quote}(?!{quote * 2})"
    long_string = f"{quote * 3}{long_text}(?:(?:{escape}|{inner_quote}){long_text})*{quote * 3}"
    short_text = rf"[^{quote}\\\n]*"
    short_string = f"{quote}{short_text}(?:{escape}{short_text})*{quote}"
    return f"{long_string}|{short_string}"


_COMMENT_OR_STRING = re.compile("|".join(["#.*", _string_pattern('"'), _string_pattern("'")]))
#: Matches `import_module("a.b")` and `__import__("a.b", ...)` in the original text.
_IMPORT_CALL = re.compile(r"""(?:import_module|__import__)\(\s*["']([\w.]+)["']\s*[,)]""")

# The remaining patterns see the text after step 1, in which comments and strings have become `""`.

_BLOCK_KEYWORDS = "try|except|else|elif|finally|if|for|while|with|def|async|class|match|case"
#: Matches a whole line such as `except ImportError:` or `from a import b`.
_KEYWORD_LINE = re.compile(
    rf"""
    ^(?P<indent>[ \t]*) (?P<keyword>import|from|raise|{_BLOCK_KEYWORDS})\b
    (?:[ \t]+ [\w.]+ [ \t]+ import [ \t]* \([^)]*)?  # Imported names in parentheses can span lines.
    .*
    """,
    re.MULTILINE | re.VERBOSE,
)
#: Matches each import in such a line. In `try: from a import b as c, d`, the origin is `a`, and the names are
#: `b as c, d`.
_IMPORT_STATEMENT = re.compile(
    r"""
    (?:^|[;:]) [ \t]*  # It begins the line, or follows another statement or the head of a block.
    (?:from [ \t]* (?P<origin>[\w.]+) [ \t]+)?
    import\b [ \t]* (?P<names>\([^)]* | [^;\n]*)
    """,
    re.VERBOSE,
)
#: Finds `b` and `d` in those names. It skips a parenthesis, and the `""` that was a comment.
_IMPORTED_NAME = re.compile(r"""(?:^|,)[\s("]*([\w.]+|\*)""")
#: Matches a condition that is false during an import: `if TYPE_CHECKING:`, `if False:`, or what remains of
#: `if __name__ == "__main__":`.
_FALSE_CONDITION = re.compile(r'\s*if\s+(?:[\w.]*TYPE_CHECKING|False|__name__\s*==\s*"")\s*:')
#: Matches in `except ImportError: raise`.
_RAISE_ON_SAME_LINE = re.compile(r":\s*raise\b")


class When(enum.IntEnum):
    """When an import runs, in the order of decreasing certainty."""

    ALWAYS = 0
    #: While its module loads, but under a condition, or in a `try` that tolerates its failure.
    GUARDED = 1
    #: Inside a function.
    LATER = 2
    NEVER = 3


@dataclass
class _Block:
    """The body of a compound statement, or the whole file."""

    #: The indentation of its head, such as the line `try:`.
    indent: int
    #: When it runs, judging by its head alone.
    when: When
    parent: _Block | None = None
    #: For a `try`, its `except` blocks.
    handlers: list[_Block] = field(default_factory=list)
    #: Whether it has a `raise` that is in no inner block.
    raises: bool = False

    def when_imports_run(self) -> When:
        """Returns when an import in this block runs. The scan must be over, because handlers come later."""
        tolerates_failure = any(not handler.raises for handler in self.handlers)
        when = When.GUARDED if tolerates_failure else self.when
        if self.parent is None:
            return when
        # The less certain of the two applies.
        return max(when, self.parent.when_imports_run())


def imports_of(file: Path, name: str) -> dict[str, When]:
    """
    Returns the absolute names that the module `name` may import, and when each import runs.

    Of several imports of a name, the most certain counts. `from a import b` gives `a.b`, even if `b` is not a
    module. A file that cannot be read has no imports. The result is cached, and must not be changed.
    """
    package = name if file.stem == "__init__" else name.rpartition(".")[0]
    try:
        return _read_imports(file, package, file.stat().st_mtime_ns)
    except OSError:
        return {}


def imported_by_name(source: str) -> list[str]:
    """Returns the literal arguments of `import_module` and `__import__`."""
    return _IMPORT_CALL.findall(source)


@functools.lru_cache(maxsize=2**14)
def _read_imports(file: Path, package: str, _modified_ns: int) -> dict[str, When]:
    """Does the work of `imports_of`. `_modified_ns` only makes the cache read a changed file again."""
    source = file.read_text("utf-8-sig", "replace")
    imports = [(name, block.when_imports_run()) for name, block in _scan(source)]
    imports += [(name, When.LATER) for name in imported_by_name(source)]
    most_certain: dict[str, When] = {}
    for name, when in imports:
        absolute = make_absolute(name, package)
        if not absolute or when is When.NEVER:
            continue
        if absolute not in most_certain or when < most_certain[absolute]:
            most_certain[absolute] = when
    return most_certain


def _scan(source: str) -> list[tuple[str, _Block]]:
    """Returns each name that an import statement has, with the innermost block around the statement."""
    # Each comment and string becomes `""`, and lines that end with a backslash are joined.
    code = _COMMENT_OR_STRING.sub('""', source).replace("\\\n", " ")
    imports = []
    block = _Block(indent=-1, when=When.ALWAYS)
    last_try_by_indent: dict[int, _Block] = {}
    for match in _KEYWORD_LINE.finditer(code):
        line = match[0]
        keyword = match["keyword"]
        indent = len(match["indent"])
        # Leave the blocks that have ended before this line.
        while block.parent is not None and block.indent >= indent:
            block = block.parent
        if keyword == "raise":
            block.raises = True
        elif keyword not in ("import", "from"):
            # Every other keyword opens a block.
            raises = _RAISE_ON_SAME_LINE.search(line) is not None
            block = _Block(indent, _when_block_runs(keyword, line), parent=block, raises=raises)
            if keyword == "try":
                last_try_by_indent[indent] = block
            elif keyword == "except" and indent in last_try_by_indent:
                last_try_by_indent[indent].handlers.append(block)
        # The head of a block may have an import too, as in `try: import a`.
        if "import" in line:
            imports += [(name, block) for name in _imported_names(line)]
    return imports


def _imported_names(line: str) -> Iterator[str]:
    """Yields `a.b` for `from a import b`, `.b` for `from . import b`, and `a.` for `from a import *`."""
    for statement in _IMPORT_STATEMENT.finditer(line):
        prefix = statement["origin"] or ""
        if prefix and not prefix.endswith("."):
            prefix += "."
        for name in _IMPORTED_NAME.findall(statement["names"]):
            yield prefix if name == "*" else prefix + name


def _when_block_runs(keyword: str, line: str) -> When:
    """Judges a block by its head, which is `line`."""
    if keyword in ("def", "async"):
        return When.LATER
    if keyword in ("try", "finally", "class"):
        # `_Block.when_imports_run` takes the handlers of a `try` into account.
        return When.ALWAYS
    if keyword == "with":
        # Under `with suppress(ImportError):`, an import may fail unnoticed.
        return When.GUARDED if "suppress" in line else When.ALWAYS
    return When.NEVER if _FALSE_CONDITION.match(line) else When.GUARDED


def make_absolute(name: str, package: str) -> str:
    """In the package `a.b`, turns `.c` into `a.b.c`, and `..c` into `a.c`. It also drops a final dot."""
    rest = name.lstrip(".")
    leading_dots = len(name) - len(rest)
    if leading_dots == 0:
        return name.rstrip(".")
    # The first dot stands for the package itself, and each further dot for a parent.
    levels_up = leading_dots - 1
    base = package.rsplit(".", levels_up)[0]
    return f"{base}.{rest}".strip(".")
