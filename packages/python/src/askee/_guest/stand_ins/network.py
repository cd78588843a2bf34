"""
Lets code import networking packages in the sandbox, which has no network.

Its `socket` and `http.client` lack some names that such packages mention when they are imported. This module
adds them. Using them raises an `OSError`, as on a computer that is offline.
"""

from __future__ import annotations

import errno
from types import ModuleType, SimpleNamespace
from typing import NoReturn

_LOOKUPS = ("gethostbyname", "gethostbyname_ex", "gethostbyaddr", "getnameinfo", "getservbyname")


def refuse(*args: object, **kwargs: object) -> NoReturn:
    raise OSError(errno.ENETUNREACH, "a task has no network")


def patch_socket(module: ModuleType) -> None:
    """Makes `socket` refuse to create sockets and to look up hosts, if its compiled part is incomplete."""
    if not hasattr(module, "getaddrinfo"):
        # The standard library's `socket.py` always defines this wrapper, so this is some other module.
        return
    if hasattr(module._socket, "getaddrinfo"):
        # The compiled part, `_socket`, is complete.
        return
    vars(module)["getaddrinfo"] = refuse
    module.socket.__init__ = refuse
    for name in _LOOKUPS:
        vars(module).setdefault(name, refuse)


def patch_http(module: ModuleType) -> None:
    """Adds `HTTPSConnection` to `http.client`, which defines it only if it can import `ssl`."""
    if hasattr(module, "HTTPSConnection"):
        return

    class HTTPSConnection(module.HTTPConnection):  # type: ignore[misc, name-defined]
        default_port = 443
        connect = refuse

        def __init__(self, host: str, port: int | None = None, *args: object, **kwargs: object) -> None:
            super().__init__(host, port)

    vars(module)["HTTPSConnection"] = HTTPSConnection
    # Once `HTTPSConnection` exists, `urllib.request` calls this private function whenever it builds an
    # opener, even one that never uses HTTPS.
    vars(module)["_create_https_context"] = lambda version: SimpleNamespace()
