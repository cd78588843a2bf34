"""
The code that runs in the sandbox. It imports nothing of the client.

A task starts in `main`, which runs a `batch` of calls. `wire` defines what it receives and returns.
Every edit must declare whether results can change: docs/internals/execution.md, "Generations".
"""

from .rebuild import (
    call_all,
    fill_class,
    fill_dispatcher,
    fill_function,
    load_value,
    make_cached,
    make_class,
    make_function,
    make_module,
    make_path,
    make_warning,
    module_value,
    patch_classes,
)

#: Pickled calls refer to these functions by the name of this package.
__all__ = [
    "call_all",
    "fill_class",
    "fill_dispatcher",
    "fill_function",
    "load_value",
    "make_cached",
    "make_class",
    "make_function",
    "make_module",
    "make_path",
    "make_warning",
    "module_value",
    "patch_classes",
]
