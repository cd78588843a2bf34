"""
Runs in the sandbox, and imitates what its Python lacks: docs/internals/execution.md, "Stand-ins".

Scripts get this package under another name, so it imports nothing else of `askee`. Every task compiles this file, and each of
the others only when it imports the module that the file changes.
"""

from __future__ import annotations

import importlib
import os
import sys

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

#: The modules that exist only as stand-ins. packages/jobs/src/python/launcher.ts has the same list.
ADDED_MODULES = ("fcntl", "grp", "numba", "pwd", "readline", "resource", "syslog", "termios")
#: The modules that the library has but cannot import, each with the compiled part that it lacks.
_INCOMPLETE = {
    "ssl": "_ssl",
    "multiprocessing.synchronize": "_multiprocessing",
    "multiprocessing.shared_memory": "_posixshmem",
}
#: The function that changes each of these modules after its import.
_POOLS = {
    "concurrent.futures.process": "executors.patch_process",
    "concurrent.futures.thread": "executors.patch_thread",
    "joblib.parallel": "parallel.patch_joblib",
    "multiprocessing.context": "context.patch_context",
    "multiprocessing.pool": "pools.patch_pool",
}
_NETWORK = {"http.client": "network.patch_http", "socket": "network.patch_socket"}


class ImportHook:
    """Calls `importing` before the code of each wanted module runs, and `imported` afterwards."""

    def __init__(
        self,
        is_wanted: Callable[[str], bool],
        importing: Callable[[Any], None],
        imported: Callable[[Any], None],
    ) -> None:
        self._is_wanted, self._importing, self._imported = is_wanted, importing, imported
        self._loaders: dict[str, Any] = {}

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        for finder in sys.meta_path if self._is_wanted(name) else ():
            spec: Any = None if isinstance(finder, ImportHook) else finder.find_spec(name, path, target)
            if spec is not None:
                if spec.loader is not None:
                    self._loaders[name], spec.loader = spec.loader, self
                return spec
        return None

    def create_module(self, spec: Any) -> Any:
        return self._loaders[spec.name].create_module(spec)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._loaders[module.__name__]
        self._importing(module)
        module.__loader__.exec_module(module)
        self._imported(module)

    def get_data(self, path: str) -> bytes:
        """Serves `pkgutil.get_data`, which takes a package's loader before it imports the package."""
        with open(path, "rb") as file:
            return file.read()


class _MissingModules:
    """Provides the modules that the runtime lacks, unless the importing code has a fallback of its own."""

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        is_incomplete = name in _INCOMPLETE and _INCOMPLETE[name] not in sys.builtin_module_names
        if not is_incomplete and name.partition(".")[0] not in ADDED_MODULES:
            return None
        return _load("missing.find_spec")(name, path, is_incomplete)


_is_installed = False


def install() -> None:
    """Installs all stand-ins, once."""
    global _is_installed
    if _is_installed:
        return
    _is_installed = True
    is_sandbox = sys.platform == "wasi"
    _patch({**_POOLS, "matplotlib": "plotting.patch_matplotlib", **(_NETWORK if is_sandbox else {})})
    if is_sandbox:
        sys.meta_path.insert(0, _MissingModules())
        vars(os).setdefault("sched_getaffinity", lambda pid: {0})
        # platformdirs, and so Pint, imports it on every system but Windows.
        vars(os).setdefault("getuid", lambda: 1000)


def install_pools() -> None:
    """Installs only the pools, for a native run of functions that another process could not import."""
    _patch(_POOLS)


def _patch(patches: dict[str, str]) -> None:
    def importing(module: Any) -> None:
        if module.__name__ == "matplotlib":
            _load("plotting.unpack_data")(module)

    def imported(module: Any) -> None:
        _load(patches[module.__name__])(module)

    sys.meta_path.insert(0, ImportHook(patches.__contains__, importing, imported))
    for name in sorted(patches.keys() & sys.modules.keys()):
        imported(sys.modules[name])


def _load(name: str) -> Any:
    module, function = name.split(".")
    return getattr(importlib.import_module(f".{module}", __name__), function)
