"""
Finds out whether the file of a module has been edited since the module was loaded.

A task imports the file as it is now, which may differ from what the researcher's session runs.
"""

import collections
import contextlib
import functools
import importlib.util
import os
import sys
import time
import warnings
from collections.abc import Iterator, Mapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType

from .._errors import AskeeError
from .bytecode import behavior, codes_in
from .packages.installed import module_name, top_of
from .session import functions_in

_HOOK_START = time.time()
#: The content at their latest import of the files that were written after `_HOOK_START`, by path.
_imported_sources: dict[str, bytes] = {}


class _RecordingFinder:
    """Finds the same modules as `PathFinder`, which it precedes, and records the new files among them."""

    @staticmethod
    def find_spec(
        name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target)
        if spec is not None and spec.origin is not None and spec.origin.endswith(".py"):
            with contextlib.suppress(OSError):
                if _is_new(spec.origin):
                    _imported_sources[spec.origin] = Path(spec.origin).read_bytes()
        return spec


if PathFinder in sys.meta_path:
    sys.meta_path.insert(sys.meta_path.index(PathFinder), _RecordingFinder)


def _is_new(file: str) -> bool:
    return _HOOK_START < os.path.getmtime(file) <= time.time()


def _was_rewritten(module: ModuleType) -> bool:
    """Whether the module's file has certainly been written since its import. The content may be the same."""
    # `vars` would make a lazily imported module load.
    file = object.__getattribute__(module, "__dict__").get("__file__") or ""
    with contextlib.suppress(OSError):
        if file in _imported_sources:
            return _imported_sources[file] != Path(file).read_bytes()
        # The hook would have a record if the import had come after the change.
        return _is_new(file)
    return False


def may_be_edited(module: ModuleType) -> bool:
    """Whether importing the module's file again may define something else than what is loaded."""
    spec = module.__spec__
    # Older bytecode shows an edit before `import askee`, or one in the second in which the file was compiled.
    # Python does not notice the latter, and loads the old code.
    with contextlib.suppress(OSError):
        if (
            spec
            and spec.cached
            and spec.origin
            and os.path.getmtime(spec.cached) < os.path.getmtime(spec.origin)
        ):
            return True
    return _was_rewritten(module)


def refuse_rewritten_packages(files: Mapping[str, Path]) -> None:
    """
    Raises `askee/no-source` for an installed package that was edited or upgraded after its import.

    :param files: the sent files of installed packages, by their paths below a folder of `sys.path`
    """
    names = (module_name(path) for path in files if path.endswith(".py"))
    rewritten = {top_of(name) for name in names if name in sys.modules and _was_rewritten(sys.modules[name])}
    if rewritten:
        raise AskeeError(
            "askee/no-source",
            f"the files of {min(rewritten)} have changed since it was imported, so tasks would run other "
            "code than this process. Restart Python to load the package again. Nothing was sent",
        )


def refuse_edited_functions(module: ModuleType, file: Path, source: bytes) -> None:
    """
    Raises `askee/no-source` if `source`, the content of `file`, defines a loaded function otherwise.

    Sending the loaded function would not be enough, because the import may already call the edited one.
    """
    # An import hook, such as that of pytest, compiles other code than the file has.
    if type(vars(module).get("__loader__")) is not SourceFileLoader:
        return
    if difference := next(_differences(module, _compile_by_name(source)), None):
        raise AskeeError(
            "askee/no-source",
            f"{file} has changed since it was loaded, so volunteers would {difference}. "
            f"Load it again: importlib.reload({module.__name__})",
        )


def _differences(module: ModuleType, written: dict[str, list[CodeType]]) -> Iterator[str]:
    if not written:
        yield "get a syntax error"
    for value in list(vars(module).values()):
        for function in functions_in(value, {module.__name__}):
            code = function.__code__
            namesakes = written.get(code.co_qualname) if code.co_filename == module.__file__ else None
            if namesakes and code not in namesakes and behavior(code) not in map(behavior, namesakes):
                yield f"run another function {code.co_qualname}"


@functools.lru_cache(maxsize=256)
def _compile_by_name(source: bytes) -> dict[str, list[CodeType]]:
    """Returns all code of a file, by qualified name. An invalid file has none."""
    found = collections.defaultdict(list)
    with contextlib.suppress(SyntaxError, ValueError), warnings.catch_warnings(action="ignore"):
        for code in codes_in(compile(importlib.util.decode_source(source), "", "exec", dont_inherit=True)):
            found[code.co_qualname].append(code)
    return found
