"""Prepares the interpreter whose memory `_client.snapshot` saves. This runs in the researcher's sandbox."""

from __future__ import annotations

import contextlib
import gc
import importlib
import sys

from . import stand_ins
from .main import has_open_files
from .observation import observer
from .random import Entropy


def preload(modules: list[str]) -> None:
    """
    Imports modules, and leaves the interpreter in a state from which any task can start.

    :raises OSError: if an import has left a file open, which a snapshot cannot hold
    """
    stand_ins.install()
    # A library that imports a clock by its name must get the observed one.
    observer.install()
    # The constructor installs hooks that record the random generators which the imports create.
    # Each task seeds those again, so the seed here does not matter.
    Entropy(seed=0)
    for name in modules:
        # The name may be that of a function, as in `from pandas import concat`.
        with contextlib.suppress(ModuleNotFoundError):
            importlib.import_module(name)
    # Python caches the listing of each folder on its path. Tasks have other files in these folders, so only
    # the listings of zip archives remain valid.
    for path in list(sys.path_importer_cache):
        if ".zip" not in path:
            del sys.path_importer_cache[path]
    gc.collect()
    # A task's garbage collections can skip the libraries' objects.
    gc.freeze()
    if has_open_files():
        raise OSError("an import has left a file open")
