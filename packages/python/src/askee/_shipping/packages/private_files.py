"""Recognizes the files of a package that may hold a secret. They are sent only if the package is named."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

#: Matches the end of a path such as `/server.key`, `/aws_credentials.json`, `/secrets/prod.yaml`,
#: `/auth.token` or `/keys.txt`, but not `/secrets.html` or `/tokens.txt`.
_KEY_LIKE_NAME = re.compile(
    r"""
    \.(?:env|jks|kdbx|key|keystore|keytab|p12|pfx|ppk)$
    | (?:
        [/_.-]
        (?:credential|secret|password|passwd|netrc|(?:api|access|private)[_-]?key|service[_-]?account)s?
        (?:[/_-][\w-]*)?
        | [/_.-]token
        | /keys?
    )
    (?:\.(?:cfg|conf|csv|dat|ini|json|pickle|pkl|properties|toml|txt|xml|ya?ml))?$  # Data, and not code.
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
    if path.endswith(".py") and "/." not in path:
        return False
    try:
        with open(file, "rb") as opened:
            beginning = opened.read(_SEARCHED_BYTES)
    except OSError:
        return False
    # An empty file, such as `.gitkeep`, reveals nothing.
    return bool(beginning) and (has_private_name(path) or _PRIVATE_KEY.search(beginning) is not None)


def has_private_name(path: str) -> bool:
    """Whether a path is hidden or named like a key. Its first part, the package's name, does not count."""
    below_top = "/" + path.partition("/")[2]
    return "/." in below_top or _KEY_LIKE_NAME.search(below_top) is not None


def may_be_private(names: Sequence[str]) -> bool:
    """Whether a file or folder that must not be opened may hold a secret, given the parts of its path."""
    paths = (f"/{name}" for name in names)
    return any(has_private_name(path) or _POSSIBLE_KEY_NAME.search(path) for path in paths)
