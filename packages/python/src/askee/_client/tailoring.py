"""
Chooses the packages and the initial memory of the default runtime for a job.

Volunteers must download the runtime's library, so a job omits the packages that it should not need. There
are two ways to choose them, both from the table in packages/jobs/src/python/packages.ts:

- `unlikely_packages` guesses. If a task then imports an omitted package, this process sends it again with
  the whole library.
- `unreachable_packages` omits only what is safe, for a job that may have to finish without this process.

`store_options` turns the choice into options of the command that uploads the runtime. A local run takes
the same options, and repeats a task by itself if it needs more.
"""

import threading
from collections.abc import Iterable

from .._shipping.files import Files
from .api import OmittablePackages
from .helper import ask
from .snapshot import added_memory, read_content

#: With a larger snapshot of its imports, a task outgrows the default initial memory of 128 MiB, of which the
#: interpreter takes 40. A volunteer cannot reuse a sandbox whose memory has grown.
_LARGE_SNAPSHOT_BYTES = 80 * 1024 * 1024
_LARGE_INITIAL_MEMORY_MB = 256

#: The module `calls` sets this event once a task has imported an omitted package. Volunteers then get the
#: whole library, so omitting saves nothing for the rest of this process.
missed_package = threading.Event()


def unlikely_packages(table: OmittablePackages, imports: Iterable[str], names: Iterable[str]) -> list[str]:
    """Returns the packages that a job with these imports and these names in its code is unlikely to need."""
    if missed_package.is_set():
        return []
    used = {*names, *_top_level_names(imports)}
    # A package's hints are the words that make an import of it likely, such as "sklearn" for SciPy.
    return [package for package, hints in table["likely"].items() if used.isdisjoint(hints)]


def unreachable_packages(names: set[str], modules: Files, files: Iterable[str]) -> list[str]:
    """
    Returns the packages that a job cannot import. The choice does not depend on earlier jobs.

    :param names: the job's imports, and the words in its pickled code
    :param modules: the files of the modules that the job sends
    :param files: the paths of the job's other files
    """
    sources = [read_content(file) for path, file in modules.items() if path.endswith(".py")]
    # Pickled code has the two parts of `sys.path` as separate names.
    words = [*names, "sys.path"] if {"sys", "path"} <= {*names, *_top_level_names(names)} else names
    others = [*files, *(path for path in modules if not path.endswith(".py"))]
    texts = [" ".join(words), *(source.decode(errors="replace") for source in sources)]
    unreachable: list[str] = ask("unreachable", sources=texts, files=others)
    return unreachable


def store_options(omitted: list[str], imports: Iterable[str], files: Files) -> list[str]:
    """
    Returns the options of `askee runtime --store` that omit packages and set the initial memory.

    :param imports: the modules that the job imports
    :param files: the files that its tasks share, which include its snapshot if it has one
    """
    options = []
    if omitted:
        options += ["--omit", *omitted]
    # The initial memory is part of the WebAssembly module, so volunteers need a second module if it changes.
    # scikit-learn's snapshot is always large, so its jobs get the larger memory even before they have one.
    if "sklearn" in _top_level_names(imports) or added_memory(files) > _LARGE_SNAPSHOT_BYTES:
        options += ["--initial-memory-mb", str(_LARGE_INITIAL_MEMORY_MB)]
    return options


def _top_level_names(modules: Iterable[str]) -> set[str]:
    return {module.partition(".")[0] for module in modules}
