"""Runs in the researcher's sandbox, and imports modules before the interpreter's memory is saved as a snapshot."""

from __future__ import annotations

import contextlib
import gc
import importlib
import sys

from . import stand_ins
from .main import has_open_files
from .random import Entropy


def preload(modules: list[str]) -> None:
    stand_ins.install()
    # It records the generators that the imports create, so that each task can seed them.
    Entropy(0)
    for name in modules:
        # The name may be that of a function, as in `from pandas import concat`.
        with contextlib.suppress(ModuleNotFoundError):
            importlib.import_module(name)
    # Tasks have other files in these folders.
    for path in [path for path in sys.path_importer_cache if ".zip" not in path]:
        del sys.path_importer_cache[path]
    gc.collect()
    gc.freeze()
    if has_open_files():
        raise OSError("an import has left a file open")
