"""Chooses the packages and the initial memory of the default runtime for a job: docs/internals/python-snapshots.md."""

from __future__ import annotations

import threading
from collections.abc import Iterable

from ._files import Files
from ._snapshot import added_memory

_PLOTTING = "matplotlib mpl_toolkits pylab seaborn plot plotting hist boxplot from_estimator from_predictions"
#: Groups of large packages, each with the other imports and names that need it. A gap here costs a second attempt, never a result.
_GROUPS = {
    "sympy mpmath": "",
    "matplotlib mpl_toolkits seaborn fontTools": _PLOTTING,
    "PIL": f"{_PLOTTING} reportlab pypdf openpyxl read_excel to_excel ExcelFile ExcelWriter load_sample_image load_sample_images",
    "reportlab pypdf": "",
    "openpyxl xlsxwriter xlrd": "read_excel to_excel ExcelFile ExcelWriter",
    "networkx": "",
    "statsmodels patsy formulaic": "seaborn",
    "sklearn": "",
    "scipy pandas narwhals": "sklearn statsmodels patsy formulaic seaborn networkx sympy",
}
#: Code with one of these names may import anything.
_DYNAMIC = frozenset(("import_module", "__import__", "exec"))
#: With a larger snapshot, a task outgrows the default initial memory of 128 MiB, of which the interpreter takes 40.
_LARGE_SNAPSHOT_BYTES = 80 * 1024 * 1024

#: Set once a task has missed a package. Volunteers then have the whole library, so this process omits nothing any more.
missed_package = threading.Event()


def omitted_packages(imports: Iterable[str], names: Iterable[str]) -> list[str]:
    """Returns the packages that a job with these imports, and with these names in its code, is unlikely to import."""
    used = {*names, *(name.partition(".")[0] for name in imports)}
    if missed_package.is_set() or used & _DYNAMIC:
        return []
    return [one for group, users in _GROUPS.items() if used.isdisjoint(f"{group} {users}".split()) for one in group.split()]


def store_options(omitted: list[str], imports: Iterable[str], files: Files) -> list[str]:
    """Returns the options of `askee runtime --store`."""
    # Each initial memory is another module, and a job's first task may have no snapshot yet.
    is_large = any(name.partition(".")[0] == "sklearn" for name in imports) or added_memory(files) > _LARGE_SNAPSHOT_BYTES
    return [*(["--omit", *omitted] if omitted else []), *(["--initial-memory-mb", "256"] if is_large else [])]
