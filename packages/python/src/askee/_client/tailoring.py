"""Chooses the packages and the initial memory of the default runtime for a job: docs/internals/execution.md."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterable, Mapping
from typing import Any

from .._shipping.files import Files
from .snapshot import added_memory

#: With a larger snapshot, a task outgrows the default initial memory of 128 MiB, of which the interpreter takes 40.
_LARGE_SNAPSHOT_BYTES = 80 * 1024 * 1024

#: Set once a task has missed a package. Volunteers then have the whole library, so this process omits nothing any more.
missed_package = threading.Event()


def unlikely_packages(table: Mapping[str, Any], imports: Iterable[str], names: Iterable[str]) -> list[str]:
    """Returns the packages that a job with these imports, and with these names in its code, is unlikely to import."""
    used = {*names, *(name.partition(".")[0] for name in imports)}
    return (
        []
        if missed_package.is_set()
        else [package for package, words in table["likely"].items() if used.isdisjoint(words)]
    )


def unreachable_packages(
    table: Mapping[str, Any], names: Iterable[str], modules: Files, files: Iterable[str]
) -> list[str]:
    """
    Returns the packages that a job cannot import. The choice does not depend on earlier jobs.

    :param names: its imports, and the words in its pickled code
    :param files: the paths of its files, other than those of `modules`
    """
    sources = {path: file for path, file in modules.items() if path.endswith(".py")}
    if any(
        re.search(table["codeFile"], path, re.IGNORECASE)
        for path in (*files, *(modules.keys() - sources.keys()))
    ):
        return []
    texts = [
        *names,
        *(
            (file if isinstance(file, bytes) else file.read_bytes()).decode(errors="replace")
            for file in sources.values()
        ),
    ]
    used = {word for text in texts for word in re.findall(r"\w+", text)}
    return [
        package
        for package, words in table["possible"].items()
        if not any(used.issuperset(word.split(".")) for word in words)
    ]


def store_options(omitted: list[str], imports: Iterable[str], files: Files) -> list[str]:
    """Returns the options of `askee runtime --store`."""
    # Each initial memory is another module, and a job's first task may have no snapshot yet.
    is_large = (
        any(name.partition(".")[0] == "sklearn" for name in imports)
        or added_memory(files) > _LARGE_SNAPSHOT_BYTES
    )
    return [*(["--omit", *omitted] if omitted else []), *(["--initial-memory-mb", "256"] if is_large else [])]
