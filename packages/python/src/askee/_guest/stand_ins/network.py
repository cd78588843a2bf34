"""Adds the names that packages mention when they are imported. Using them raises an `OSError`, as on a computer that is offline."""

from __future__ import annotations

import errno
import types
from typing import Any, NoReturn


def refuse(*args: Any, **kwargs: Any) -> NoReturn:
    raise OSError(errno.ENETUNREACH, "a task has no network")


def patch_socket(module: Any) -> None:
    if hasattr(module, "getaddrinfo") and not hasattr(module._socket, "getaddrinfo"):
        module.getaddrinfo = module.socket.__init__ = refuse
        for name in ("gethostbyname", "gethostbyname_ex", "gethostbyaddr", "getnameinfo", "getservbyname"):
            vars(module).setdefault(name, refuse)


def patch_http(module: Any) -> None:
    if hasattr(module, "HTTPSConnection"):
        return

    class HTTPSConnection(module.HTTPConnection):  # type: ignore[misc]
        default_port = 443
        connect = refuse

        def __init__(self, host: str, port: int | None = None, *args: Any, **kwargs: Any) -> None:
            super().__init__(host, port)

    module.HTTPSConnection = HTTPSConnection
    # `urllib.request` calls it for every opener.
    module._create_https_context = lambda version: types.SimpleNamespace()
