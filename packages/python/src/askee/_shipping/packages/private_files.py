"""Recognizes the files of a package or folder that may hold a secret. They are sent only if named."""

from __future__ import annotations

import functools
import re
from collections.abc import Sequence
from pathlib import Path

from .private_patterns import HIDDEN_PATH, KEY_LIKE_PATH, PRIVATE_KEY

_HIDDEN_PATH = re.compile(HIDDEN_PATH, re.IGNORECASE | re.VERBOSE)
_KEY_LIKE_PATH = re.compile(KEY_LIKE_PATH, re.IGNORECASE | re.VERBOSE)
_PRIVATE_KEY = re.compile(PRIVATE_KEY.encode(), re.VERBOSE)
#: Matches `/id_rsa.old` and `/server.pem`. Only the content shows whether such a file has a private key.
_POSSIBLE_KEY_NAME = re.compile(r"/id_(?:dsa|ecdsa|ed25519|rsa)[^/]*$|\.pem$", re.IGNORECASE)
#: A key is near the beginning of its file.
_SEARCHED_BYTES = 16 * 1024


def is_private(path: str, file: Path) -> bool:
    """
    Whether a file or folder is hidden, or a file is named like a key or has a private key.

    :param path: its path, whose first part is the package or the named folder, and does not count
    """
    is_hidden = _HIDDEN_PATH.search(path) is not None
    try:
        if file.is_dir():
            return is_hidden and any(file.iterdir())
        stat = file.stat()
        # An empty file reveals nothing, and neither does a pipe, which must not be opened.
        if stat.st_size == 0 or (path.endswith(".py") and not is_hidden):
            return False
        return has_private_name(path) or _has_private_key(file, stat.st_size, stat.st_mtime_ns)
    except OSError:
        return is_hidden


@functools.lru_cache(maxsize=2**17)
def _has_private_key(file: Path, _size: int, _modified_ns: int) -> bool:
    """The unused arguments make the cache read a changed file again."""
    with open(file, "rb") as opened:
        return _PRIVATE_KEY.search(opened.read(_SEARCHED_BYTES)) is not None


def has_private_name(path: str) -> bool:
    """Whether a path is hidden or named like a key. Its first part, the package's name, does not count."""
    below_top = "/" + path.partition("/")[2]
    return any(pattern.search(below_top) for pattern in (_HIDDEN_PATH, _KEY_LIKE_PATH))


def may_be_private(names: Sequence[str]) -> bool:
    """
    Judges by a path's parts alone, such as `("keys", "server.pem")`, whether it may hold a secret.

    Unlike `is_private`, this opens no file, so a name that only possibly belongs to a key counts too.
    """
    # With a leading slash, `has_private_name` has no package name to skip, and judges the whole name.
    paths = (f"/{name}" for name in names)
    return any(has_private_name(path) or _POSSIBLE_KEY_NAME.search(path) for path in paths)
