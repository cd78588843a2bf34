"""Makes Matplotlib work without files of its own and without a screen."""

from __future__ import annotations

import functools
import io
import re
import zipfile
from types import ModuleType

_NEEDS_SCREEN = re.compile(r"tk|qt|gtk|wx|macosx|webagg|nbagg", re.IGNORECASE)
_FOLDER = "/tmp/.matplotlib"


def unpack_data(module: ModuleType) -> None:
    """
    Extracts Matplotlib's fonts and settings, before its code runs.

    It looks for them beside its `__file__`, but the default runtime has them in a nested archive.
    """
    try:
        archive = module.__loader__.get_data(f"{module.__path__[0]}/mpl-data.zip")  # type: ignore[union-attr]
    except (OSError, AttributeError, ImportError):
        # There is no archive, as when the job has left Matplotlib out and sent a stub instead. The import
        # must go on, so that the stub can end the task. The researcher's code could catch an error from here.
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
