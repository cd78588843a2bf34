"""Judges whether a package that a task can import may still fail there once it is used."""

from __future__ import annotations

import re

from .environment import Environment
from .imports import When, imports_of
from .installed import prefixes, top_of
from .tracing import Sources, Tracer, Unavailable

#: Matches the signs of threads, processes, the network and native libraries, none of which a task has.
_UNSUPPORTED = re.compile(
    rb"\b(?:Thread|Timer|Process|_thread|subprocess|socket|asyncio|urlopen|ctypes|signal\.alarm"
    rb"|os\.(?:system|popen|fork|pipe|exec[lv]\w*|spawn[lv]\w*))\b"
)


def may_fail_in_task(sources: Sources, environment: Environment, tracer: Tracer) -> bool:
    """
    Whether these modules, or those of their packages that they import later, use what a task lacks.

    :param sources: the modules that an import always loads
    """
    tops = set(map(top_of, sources))
    seen = set(sources)
    # The loop appends to this queue.
    queue = list(sources.items())
    for importer, file in queue:
        if _UNSUPPORTED.search(file.read_bytes()):
            return True
        for name, when in imports_of(file, importer).items():
            if when is When.LATER and not _can_import(name, environment, tracer):
                return True
            for prefix in prefixes(name) if top_of(name) in tops else ():
                module = None if prefix in seen else environment.find(prefix)
                seen.add(prefix)
                if module and module.file and module.file.suffix == ".py":
                    queue.append((prefix, module.file))
    return False


def _can_import(name: str, environment: Environment, tracer: Tracer) -> bool:
    """A module that is missing here too makes no difference."""
    try:
        tracer.trace(name)
    except Unavailable:
        return environment.find(top_of(name)) is None
    return True
