"""Recognizes the files of a package that may hold a secret. They are sent only if the package is named."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

#: Matches the end of a path such as `/server.key`, `/aws_credentials.json`, `/secrets/prod.yaml`,
#: `/auth.token` or `/keys.txt`, but not `/secrets.html` or `/tokens.txt`.
_KEY_LIKE_NAME = re.compile(
    r"""
    # Either a suffix that marks keys or settings, whatever the name before it:
    \.(?:env|jks|kdbx|key|keystore|keytab|p12|pfx|ppk)$
    # Or one of three kinds of name:
    | (?:
        # 1. A telling word after a separator, and perhaps more words, as in `/secrets/prod`.
        [/_.-]
        (?:credential|secret|password|passwd|netrc|(?:api|access|private)[_-]?key|service[_-]?account)s?
        (?:[/_-][\w-]*)?
        # 2. A name whose last word is `token`.
        | [/_.-]token
        # 3. The whole name `key` or `keys`.
        | /keys?
    )
    # Such a name must have no suffix, or the suffix of a data file.
    (?:\.(?:cfg|conf|csv|dat|ini|json|pickle|pkl|properties|toml|txt|xml|ya?ml))?$
    """,
    re.IGNORECASE | re.VERBOSE,
)
#: Matches `/id_rsa` and `/server.pem`. Only the content shows whether such a file has a private key.
_POSSIBLE_KEY_NAME = re.compile(r"/id_(?:dsa|ecdsa|ed25519|rsa)[^/]*$|\.pem$", re.IGNORECASE)
#: Matches `-----BEGIN RSA PRIVATE KEY-----` and the start of the key. In JSON, the line end is escaped.
_PRIVATE_KEY = re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn])+[\w+/]{4}")
#: A key is near the beginning of its file.
_SEARCHED_BYTES = 16 * 1024


def is_private(path: str, file: Path) -> bool:
    """Whether a file with this path in a task is hidden, is named like a key, or has a private key."""
    is_hidden = "/." in path
    if path.endswith(".py") and not is_hidden:
        return False
    try:
        with open(file, "rb") as opened:
            beginning = opened.read(_SEARCHED_BYTES)
    except OSError:
        return False
    if not beginning:
        # An empty file, such as `.gitkeep`, reveals nothing.
        return False
    return has_private_name(path) or _PRIVATE_KEY.search(beginning) is not None


def has_private_name(path: str) -> bool:
    """Whether a path is hidden or named like a key. Its first part, the package's name, does not count."""
    below_top = "/" + path.partition("/")[2]
    return "/." in below_top or _KEY_LIKE_NAME.search(below_top) is not None


def may_be_private(names: Sequence[str]) -> bool:
    """
    Judges by a path's parts alone, such as `("keys", "server.pem")`, whether it may hold a secret.

    Unlike `is_private`, this opens no file, so a name that only possibly belongs to a key counts too.
    """
    # With a leading slash, `has_private_name` has no package name to skip, and judges the whole name.
    paths = (f"/{name}" for name in names)
    return any(has_private_name(path) or _POSSIBLE_KEY_NAME.search(path) for path in paths)
