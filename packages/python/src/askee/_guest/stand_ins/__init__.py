"""
Imitates what the sandbox's Python lacks, such as processes and threads, so that ordinary code runs.

A *stand-in* is such an imitation. `install` adds two kinds of import hooks: `ImportHook` patches a module
that exists, such as `multiprocessing.pool`, and `_MissingModules` supplies one that does not, such as `pwd`.
docs/internals/execution.md, "Stand-ins", describes how each behaves.

Every task spends time compiling this file. To keep the file short, the stand-ins are in other files, which
load only when needed: `import mmap`, for example, loads `mapped_files`.

This package must import nothing else of `askee`, because the tasks of `askee run` get it under another name.
"""

from __future__ import annotations

import importlib
import os
import sys

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from importlib.abc import Loader
    from importlib.machinery import ModuleSpec
    from types import ModuleType
    from typing import Any

#: The modules that exist only as stand-ins. packages/jobs/src/python/launcher.ts has the same list.
ADDED_MODULES = ("fcntl", "grp", "pwd", "readline", "resource", "syslog", "termios")
#: The modules that the library has but cannot import, each with the compiled part that it lacks.
_INCOMPLETE = {
    "ssl": "_ssl",
    "multiprocessing.synchronize": "_multiprocessing",
    "multiprocessing.shared_memory": "_posixshmem",
}

# Each table maps a module to the function of this package that changes it after its import.
_POOL_PATCHES = {
    "concurrent.futures.process": "executors.patch_process",
    "concurrent.futures.thread": "executors.patch_thread",
    "joblib.parallel": "parallel.patch_joblib",
    "multiprocessing.context": "context.patch_context",
    "multiprocessing.pool": "pools.patch_pool",
}
_PLOTTING_PATCHES = {"matplotlib": "plotting.patch_matplotlib"}
_NETWORK_PATCHES = {"http.client": "network.patch_http", "socket": "network.patch_socket"}
_FILE_PATCHES = {"mmap": "mapped_files.patch_mmap"}
_REFUSALS = {"locale": "refusals.patch_locale", "numpy": "refusals.patch_numpy"}

_is_installed = False


def install() -> None:
    """Installs all stand-ins, once."""
    global _is_installed
    if _is_installed:
        return
    _is_installed = True
    is_sandbox = sys.platform == "wasi"
    if not is_sandbox:
        # This is the native run that a task's results are compared with. Its Python lacks no modules.
        _install_patches(_POOL_PATCHES | _PLOTTING_PATCHES)
        return
    _install_patches(_POOL_PATCHES | _PLOTTING_PATCHES | _NETWORK_PATCHES | _FILE_PATCHES | _REFUSALS)
    sys.meta_path.insert(0, _MissingModules())
    # Adds two functions that the sandbox's `os` lacks. The first reports a single processor, number 0.
    vars(os).setdefault("sched_getaffinity", lambda pid: {0})
    # The package platformdirs, which Pint uses, imports `getuid` on every system but Windows.
    vars(os).setdefault("getuid", lambda: 1000)
    if __name__ == "_askee_stand_ins":
        # The task runs a script, whose launcher calls only this function.
        _load_function("script.observe")()


def install_pools() -> None:
    """Installs only the stand-ins for pools, so that a native run keeps its pools' work in one process."""
    _install_patches(_POOL_PATCHES)


def _install_patches(patches: dict[str, str]) -> None:
    """Patches the modules that are loaded now, and each of the others when it is imported."""

    def prepare(module: ModuleType) -> None:
        # Only Matplotlib also needs a step before its import: its fonts and settings must be unpacked.
        if module.__name__ == "matplotlib":
            _load_function("plotting.unpack_data")(module)

    def patch(module: ModuleType) -> None:
        _load_function(patches[module.__name__])(module)

    sys.meta_path.insert(0, ImportHook(lambda name: name in patches, importing=prepare, imported=patch))
    for name in sorted(patches.keys() & sys.modules.keys()):
        patch(sys.modules[name])


def _load_function(name: str) -> Any:
    """Imports a function of this package, given as `module.function`."""
    module, function = name.split(".")
    return getattr(importlib.import_module(f".{module}", __name__), function)


class ImportHook:
    """
    Calls `importing` before the code of each wanted module runs, and `imported` afterwards.

    Python imports a module in two steps, and the hook takes part in both:

    1. `find_spec` gets the module's spec from the other finders, and puts the hook in place of the loader.
    2. Python therefore calls the hook's `exec_module`, which runs the real loader between the two callbacks.
    """

    def __init__(
        self,
        is_wanted: Callable[[str], bool],
        importing: Callable[[ModuleType], None],
        imported: Callable[[ModuleType], None],
    ) -> None:
        self._is_wanted = is_wanted
        self._importing = importing
        self._imported = imported
        self._real_loaders: dict[str, Loader] = {}

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not self._is_wanted(name):
            return None
        for finder in sys.meta_path:
            # An `ImportHook` would search `sys.meta_path` in turn, and recurse without end.
            if isinstance(finder, ImportHook):
                continue
            spec = finder.find_spec(name, path, target)
            if spec is None:
                continue
            if spec.loader is not None:
                self._real_loaders[name] = spec.loader
                spec.loader = self  # type: ignore[assignment]
            return spec
        return None

    def create_module(self, spec: ModuleSpec) -> ModuleType | None:
        return self._real_loaders[spec.name].create_module(spec)

    def exec_module(self, module: ModuleType) -> None:
        loader = self._real_loaders[module.__name__]
        # The module's code, and whatever inspects the module later, must see the real loader.
        module.__loader__ = loader  # type: ignore[assignment]
        module.__spec__.loader = loader  # type: ignore[union-attr]
        self._importing(module)
        loader.exec_module(module)
        self._imported(module)

    def get_data(self, path: str) -> bytes:
        """
        Reads a package's data file for `pkgutil.get_data`.

        If the package is not imported yet, `pkgutil` takes the loader from `find_spec`, and so gets the hook.
        """
        with open(path, "rb") as file:
            return file.read()


class _MissingModules:
    """Provides the modules that the runtime lacks, unless the importing code has a fallback of its own."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Returns the spec of a stand-in, or None to leave the import to Python's other finders."""
        is_incomplete = _lacks_compiled_part(name)
        package = name.partition(".")[0]
        if is_incomplete or package in ADDED_MODULES:
            # Code such as `try: import pwd` has a fallback. It gets None here, and then an `ImportError`.
            spec: ModuleSpec | None = _load_function("missing.find_spec")(name, path, is_incomplete)
            return spec
        return None


def _lacks_compiled_part(name: str) -> bool:
    """Whether a module such as `ssl` needs a compiled part, `_ssl`, that this Python was built without."""
    return name in _INCOMPLETE and _INCOMPLETE[name] not in sys.builtin_module_names
