"""Decides whether a library's variable may be private. Volunteers can read what is sent, and the researcher has not asked to send it."""

from __future__ import annotations

import functools
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

_NAME = re.compile(
    r"(api|access|private).?key|(?<![a-z])(key|auth|user|login|pass|pwd)(?![a-z])|token(?![a-z])"
    r"|secret|passw|credential|username|authoriz|email|prox(y|ies)|cookie|header",
    re.IGNORECASE,
)
#: An address with a user or a query.
_ADDRESS = re.compile(r"://[^/\s@]{0,500}@|://[^\s?]{0,500}\?\w")
_MAX_PLAIN_DIGITS = 4


def words_in(text: str | bytes) -> frozenset[str]:
    return frozenset(re.findall(r"\w+", _decoded(text).lower()))


def may_be_private(package: str, steps: tuple[Any, ...], value: Any, written: frozenset[str]) -> bool:
    """
    Whether plain data has text that looks like a credential, or that came from outside the code, such as the environment or a file.

    :param written: the words of the researcher's source text
    """
    unknown: set[str] = set()
    for names, text in _texts(value, steps):
        if _NAME.search(str(names)) or _ADDRESS.search(text):
            return True
        unknown.update(
            word
            for word in words_in(text) - written
            if not (word.isdigit() and len(word) <= _MAX_PLAIN_DIGITS)
        )
    # A container may still hold the library's defaults.
    for file in _loaded_files(package):
        if not unknown:
            break
        unknown -= unknown & _words_of(file)
    return bool(unknown)


def _texts(value: Any, names: tuple[Any, ...]) -> Iterator[tuple[tuple[Any, ...], str]]:
    """Yields each text with the names and keys that lead to it."""
    if isinstance(value, (str, bytes)):
        yield names, _decoded(value)
    elif isinstance(value, dict):
        for key, one in value.items():
            yield from _texts(key, names)
            yield from _texts(one, (*names, key))
    elif isinstance(value, (list, tuple, set, frozenset)):
        for one in value:
            yield from _texts(one, names)


def _decoded(text: str | bytes) -> str:
    # Unlike a replacement character, an escape counts as a word.
    return text.decode(errors="backslashreplace") if isinstance(text, bytes) else text


def _loaded_files(package: str) -> Iterable[str]:
    modules = (
        module
        for name, module in list(sys.modules.items())
        if module is not None and name.partition(".")[0] == package
    )
    # Any other access would load a lazy module.
    files = (object.__getattribute__(module, "__dict__").get("__file__") for module in modules)
    return (file for file in files if type(file) is str and file.endswith(".py"))


@functools.lru_cache(maxsize=2048)
def _words_of(file: str) -> frozenset[str]:
    try:
        return words_in(Path(file).read_bytes())
    except OSError:
        return frozenset()
