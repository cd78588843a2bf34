"""Finds the imports of a source file by its lines' indentation. Parsing a large package would take seconds."""

from __future__ import annotations

import enum
import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

_NOT_CODE = re.compile(
    "|".join(
        [
            "#.*",
            *(
                rf"{q}{q}{q}[^{q}\\]*(?:(?:\\[\s\S]|{q}(?!{q}{q}))[^{q}\\]*)*{q}{q}{q}|{q}[^{q}\\\n]*(?:\\[\s\S][^{q}\\\n]*)*{q}"
                for q in "\"'"
            ),
        ]
    )
)
_KEYWORDS = "import|from|raise|try|except|else|elif|finally|if|for|while|with|def|async|class|match|case"
_LINE = re.compile(rf"^([ \t]*)({_KEYWORDS})\b(?:[ \t]+[\w.]+[ \t]+import[ \t]*\([^)]*)?.*", re.MULTILINE)
_IMPORT = re.compile(r"(?:^|[;:])[ \t]*(?:from[ \t]*([\w.]+)[ \t]+)?import\b[ \t]*(\([^)]*|[^;\n]*)")
_BY_NAME = re.compile(r"""(?:import_module|__import__)\(\s*["']([\w.]+)["']\s*[,)]""")
_NEVER = re.compile(r"\s*if\s+(?:[\w.]*TYPE_CHECKING|False|__name__\s*==\s*\"\")\s*:")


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
    keyword: str
    indent: int
    when: When
    parent: _Block | None = None
    #: For a `try`, its handlers.
    handlers: list[_Block] = field(default_factory=list)
    raises: bool = False

    def certainty(self) -> When:
        when = When.GUARDED if any(not one.raises for one in self.handlers) else self.when
        return when if self.parent is None else max(when, self.parent.certainty())


def imports_of(file: Path, name: str) -> dict[str, When]:
    """Returns the absolute names that the module `name` imports. Those from `from a import b` may be no modules."""
    try:
        return _read(
            file, name if file.stem == "__init__" else name.rpartition(".")[0], file.stat().st_mtime_ns
        )
    except OSError:
        return {}


def imported_by_name(source: str) -> list[str]:
    """Returns the literal arguments of `import_module` and `__import__`."""
    return _BY_NAME.findall(source)


@functools.lru_cache(maxsize=2**14)
def _read(file: Path, package: str, _modified: int) -> dict[str, When]:
    source = file.read_text("utf-8-sig", "replace")
    stated = [(name, block.certainty()) for name, block in list(_statements(source))]
    found: dict[str, When] = {}
    for name, when in [*stated, *((name, When.LATER) for name in imported_by_name(source))]:
        rest = name.lstrip(".")
        base = package.rsplit(".", len(name) - len(rest) - 1)[0] if rest != name else ""
        absolute = f"{base}.{rest}".strip(".")
        if absolute and when < found.get(absolute, When.NEVER):
            found[absolute] = when
    return found


def _statements(source: str) -> Iterator[tuple[str, _Block]]:
    """Yields each imported name with its block, which is complete only at the end."""
    block = _Block("", -1, When.ALWAYS)
    tries: dict[int, _Block] = {}
    for line in _LINE.finditer(_NOT_CODE.sub('""', source).replace("\\\n", " ")):
        text, indent, keyword = line[0], len(line[1]), line[2]
        while block.parent is not None and block.indent >= indent:
            block = block.parent
        if keyword == "raise":
            block.raises = True
        elif keyword not in ("import", "from"):
            block = _Block(
                keyword, indent, _when(keyword, text), block, raises=bool(re.search(r":\s*raise\b", text))
            )
            if keyword == "try":
                tries[indent] = block
            elif keyword == "except" and indent in tries:
                tries[indent].handlers.append(block)
        for origin, names in _IMPORT.findall(text) if "import" in text else ():
            prefix = origin if not origin or origin.endswith(".") else f"{origin}."
            for name in re.findall(r"(?:^|,)[\s(\"]*([\w.]+|\*)", names):
                yield prefix + name.strip("*"), block


def _when(keyword: str, text: str) -> When:
    if keyword in ("def", "async"):
        return When.LATER
    if keyword in ("try", "finally", "class") or (keyword == "with" and "suppress" not in text):
        return When.ALWAYS
    return When.NEVER if _NEVER.match(text) else When.GUARDED
