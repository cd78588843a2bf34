"""
Decides whether the value of a library's variable may be private, in which case `settings` withholds it.

Volunteers can read what is sent, and the researcher has not asked to send such a variable.
"""

import functools
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from .._guest.settings import Step

#: A name or key under which credentials are commonly stored.
_PRIVATE_NAME = re.compile(
    r"(api|access|private).?key|(?<![a-z])(key|auth|user|login|pass|pwd)(?![a-z])|token(?![a-z])"
    r"|secret|passw|credential|username|authoriz|email|prox(y|ies)|cookie|header",
    re.IGNORECASE,
)
#: A URL with a user or a query.
_PRIVATE_URL = re.compile(r"://[^/\s@]{0,500}@|://[^\s?]{0,500}\?\w")
#: A number of up to this many digits is harmless even if the code does not state it, as in `f"Run {n}"`.
_MAX_PLAIN_DIGITS = 4


class _Text(NamedTuple):
    """A string within a variable's value."""

    content: str
    #: The attributes and keys that lead to the string: `("config", "token")` for `config["token"]`.
    names: tuple[object, ...]


def words_in(text: str | bytes) -> frozenset[str]:
    """Returns the words of a text, in lower case."""
    return frozenset(re.findall(r"\w+", _decoded(text).lower()))


def may_be_private(package: str, steps: tuple[Step, ...], value: object, written: frozenset[str]) -> bool:
    """
    Whether plain data has text that looks like a credential, or that came from outside the code.

    Text counts as coming from outside, such as from the environment or a file, if it has a word that is
    neither in the researcher's source text nor in the package's.

    :param steps: the path to the variable within the package
    :param written: the words of the researcher's source text
    """
    names = tuple(step if isinstance(step, str) else step.key for step in steps)
    unknown_words: set[str] = set()
    for text in _texts_in(value, names):
        if _PRIVATE_NAME.search(str(text.names)) or _PRIVATE_URL.search(text.content):
            return True
        unwritten_words = words_in(text.content) - written
        unknown_words.update(word for word in unwritten_words if not _is_short_number(word))

    # Words from the package's own source are harmless too: a container may still hold its defaults.
    for file in _loaded_files(package):
        if not unknown_words:
            break
        # Subtracting the file's words directly could loop over all of that much larger set.
        found_in_file = unknown_words & _words_in_file(file)
        unknown_words -= found_in_file
    return bool(unknown_words)


def _is_short_number(word: str) -> bool:
    return word.isdigit() and len(word) <= _MAX_PLAIN_DIGITS


def _texts_in(value: object, names: tuple[object, ...]) -> Iterator[_Text]:
    if isinstance(value, (str, bytes)):
        yield _Text(_decoded(value), names)
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from _texts_in(key, names)
            yield from _texts_in(item, (*names, key))
    elif isinstance(value, (list, tuple, set, frozenset)):
        for item in value:
            yield from _texts_in(item, names)


def _decoded(text: str | bytes) -> str:
    # An invalid byte becomes an escape such as `\xff`, so that binary data has words to check, here `xff`.
    return text.decode(errors="backslashreplace") if isinstance(text, bytes) else text


def _loaded_files(package: str) -> Iterator[str]:
    """Yields the source files of the package's modules that have been imported."""
    for name, module in list(sys.modules.items()):
        if module is None or name.partition(".")[0] != package:
            continue
        # A plain `module.__file__` would make a lazily imported module run its code.
        file = object.__getattribute__(module, "__dict__").get("__file__")
        if type(file) is str and file.endswith(".py"):
            yield file


@functools.lru_cache(maxsize=2048)
def _words_in_file(file: str) -> frozenset[str]:
    try:
        return words_in(Path(file).read_bytes())
    except OSError:
        return frozenset()
