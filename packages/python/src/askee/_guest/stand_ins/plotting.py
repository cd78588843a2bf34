"""Makes Matplotlib work without files of its own and without a screen."""

from __future__ import annotations

import functools
import io
import re
import zipfile
from typing import Any

_NEEDS_SCREEN = re.compile(r"tk|qt|gtk|wx|macosx|webagg|nbagg", re.IGNORECASE)


def unpack_data(module: Any) -> None:
    """Matplotlib looks for its fonts and settings beside its `__file__`, but the default runtime has them in a nested archive."""
    try:
        archive = module.__loader__.get_data(f"{module.__path__[0]}/mpl-data.zip")
    except (OSError, AttributeError, ImportError):
        # An omitted Matplotlib has no data. Its stub must run, and end the task, before the caller can catch an error.
        return
    zipfile.ZipFile(io.BytesIO(archive)).extractall("/tmp/.matplotlib/mpl-data")
    module.__file__ = "/tmp/.matplotlib/__init__.py"


def patch_matplotlib(module: Any) -> None:
    """The backends for screens draw with Agg too, so the saved figures are the same."""
    if original := getattr(module, "use", None):

        @functools.wraps(original)
        def use(backend: str, *args: Any, **options: Any) -> None:
            original("agg" if _NEEDS_SCREEN.match(backend) else backend, *args, **options)

        module.use = use
