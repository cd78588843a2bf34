"""
Makes Matplotlib work in a task, which has no screen, and whose runtime has Matplotlib's data in an archive.

When Matplotlib is imported, `unpack_data` runs before its code, and `patch_matplotlib` afterwards. Both must
also accept a *stub*: the small module that a job sends in place of a package which it has left out, and which
ends the task if it is imported.
"""

from __future__ import annotations

import functools
import io
import re
import zipfile
from types import ModuleType

#: Matches the start of a backend's name such as "TkAgg" or "Qt5Agg", but not "pdf" or "svg".
_NEEDS_SCREEN = re.compile(r"tk|qt|gtk|wx|macosx|webagg|nbagg", re.IGNORECASE)
_FOLDER = "/tmp/.matplotlib"


def unpack_data(module: ModuleType) -> None:
    """
    Extracts Matplotlib's fonts and settings, before its code runs.

    The default runtime has them in a nested archive. Matplotlib looks for them beside its `__file__`, so this
    also points `__file__` at the folder with the extracted files.
    """
    try:
        archive = module.__loader__.get_data(f"{module.__path__[0]}/mpl-data.zip")  # type: ignore[union-attr]
    except (OSError, AttributeError, ImportError):
        # There is no archive, as with a stub. The import must go on, so that the stub can end the task: the
        # researcher's code could catch an error from here.
        return
    zipfile.ZipFile(io.BytesIO(archive)).extractall(f"{_FOLDER}/mpl-data")
    module.__file__ = f"{_FOLDER}/__init__.py"


def patch_matplotlib(module: ModuleType) -> None:
    """Replaces the backends for screens with Agg. They draw with it too, so saved figures are the same."""
    # A stub, or the researcher's own module of this name, may have no `use`.
    original_use = getattr(module, "use", None)
    if not original_use:
        return

    @functools.wraps(original_use)
    def use(backend: str, *args: object, **options: object) -> None:
        if _NEEDS_SCREEN.match(backend):
            backend = "agg"
        original_use(backend, *args, **options)

    vars(module)["use"] = use
