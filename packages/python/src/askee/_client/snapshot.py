"""Makes and caches snapshots of the interpreter's memory with a job's imports: docs/internals/execution.md."""

from __future__ import annotations

import contextlib
import hashlib
import logging
import os
import re
import shutil
import struct
import sys
import tempfile
import threading
import time
import zlib
from collections.abc import Iterable
from pathlib import Path

from .._errors import AskeeError
from .._shipping.files import Files
from .runtime import CODE_FOLDER, GUEST_FILES, Runtime

SNAPSHOT_FILE = f"{CODE_FOLDER}/snapshot"

#: These match packages/wasm/src/module/snapshot-entry.ts.
_FIRST_ADDRESS, _PAGE_BYTES, _HEADER_BYTES = 16 * 1024 * 1024, 65_536, 65_536
_BLOCK_BYTES = 16_384
#: The packages that are slow to import. For those in `_PARTS`, the subpackages that a job uses are imported too.
#: Matplotlib is left out, because its import creates files.
_PARTS = ("scipy", "statsmodels")
_PACKAGES = (*_PARTS, "networkx", "numpy", "pandas", "patsy", "sklearn", "sympy")
_WITH_NUMPY = ("numpy", "numpy.fft", "numpy.ma", "numpy.random", "askee._guest.codec_science")
#: All jobs with scikit-learn get these, which import most of its other subpackages, most of SciPy, and pandas. A task imports the rest.
_WITH_SKLEARN = (
    "cluster",
    "compose",
    "datasets",
    "ensemble",
    "impute",
    "model_selection",
    "naive_bayes",
    "neural_network",
    "pipeline",
)
_MAX_CACHED = 12
#: What a write leaves free: `DISK_RESERVE` of packages/core/src/adapters/disk-space.ts.
_RESERVE_SHARE, _MAX_RESERVE_BYTES = 0.05, 500_000_000
_PRELOAD = """import os, sys
os.environ.update({env!r})
sys.dont_write_bytecode = True
sys.path.insert(0, "/{folder}")
from askee._guest.preload import preload
preload({modules!r})
sys.path.remove("/{folder}")
"""

_LOG = logging.getLogger("askee")
_lock = threading.Lock()
#: Whether each snapshot that this process has made, checked or failed to make can be used.
_is_usable: dict[Path, bool] = {}


def snapshot_files(
    runtime: Runtime, imports: Iterable[str], names: Iterable[str], files: Files, may_skip: bool = False
) -> Files:
    """
    Returns the file that makes tasks start from a snapshot, or none if they must start without one.

    :param imports: the modules that the job imports
    :param names: the names that its code uses
    :param files: its other files
    :param may_skip: whether a single task needs it. Making a snapshot costs more than that task's imports, so it waits for the next
    """
    sent = {path.split("/")[1].removesuffix(".py") for path in files if path.startswith(f"{CODE_FOLDER}/")}
    # A module in the snapshot would hide one of the same name that is sent.
    if runtime.snapshots is None or any(map(runtime.has, sent)):
        return {}
    modules = [] if _may_configure_imports(names, files) else _select_modules(imports)
    source = _PRELOAD.format(env=dict(runtime.env), folder=CODE_FOLDER, modules=modules).encode()
    guest = [one if isinstance(one, bytes) else one.read_bytes() for _, one in sorted(GUEST_FILES.items())]
    path = Path(runtime.snapshots, f"{hashlib.sha256(b''.join([source, *guest])).hexdigest()[:32]}.snapshot")
    with _lock:
        if _is_usable.get(path) is False:
            return {}
        try:
            if may_skip and not path.exists() and _is_first_use(path):
                return {}
            if not (path.exists() and (path in _is_usable or _is_intact(path.read_bytes()))):
                packages = ", ".join(name for name in modules if "." not in name) or "its standard library"
                print(
                    f"Preparing a snapshot of Python with {packages}. This happens once for each set of imports.",
                    file=sys.stderr,
                )
                _store(path, _make(runtime, source))
            # The access time orders the cache. Another modification time would cause another upload.
            os.utime(path, ns=(time.time_ns(), path.stat().st_mtime_ns))
            _is_usable[path] = True
        except (OSError, AskeeError) as error:
            _LOG.warning(
                "Tasks start more slowly, because no snapshot of their imports could be made: %s", error
            )
            _is_usable[path] = False
    return {SNAPSHOT_FILE: path} if _is_usable[path] else {}


def added_memory(files: Files) -> int:
    """Returns the bytes by which the snapshot among these files, if any, grows a task's memory."""
    path = files.get(SNAPSHOT_FILE)
    if not isinstance(path, Path):
        return 0
    with path.open("rb") as file:
        return int.from_bytes(file.read(4), "little") * _PAGE_BYTES


def _is_first_use(path: Path) -> bool:
    marker = path.with_suffix(".used")
    if marker.exists():
        return False
    path.parent.mkdir(parents=True, exist_ok=True)
    marker.touch()
    return True


def _may_configure_imports(names: Iterable[str], files: Files) -> bool:
    """Whether the job may change settings that a library reads when it is imported."""
    # Installed packages, which are given by path, do not count.
    own = [
        one
        for path, one in files.items()
        if path.endswith(".py") and (isinstance(one, bytes) or not path.startswith(CODE_FOLDER))
    ]
    texts = [" ".join(names).encode(), *(one if isinstance(one, bytes) else one.read_bytes() for one in own)]
    return any(re.search(rb"\b(environ|putenv)\b", text) for text in texts)


def _select_modules(imports: Iterable[str]) -> list[str]:
    """Returns the modules to preload. The choice is coarse, so that similar jobs share a snapshot."""
    selected = set()
    for parts in (name.split(".") for name in imports):
        if parts[0] in _PACKAGES:
            selected.update([parts[0], *(() if parts[0] in ("networkx", "sympy") else _WITH_NUMPY)])
        if parts[0] in _PARTS and len(parts) > 1 and parts[1][0].islower():
            selected.add(".".join(parts[: 3 if parts[2:3] == ["api"] else 2]))
        elif parts[0] in _PARTS and len(parts) > 2 and parts[1][0] == "_":
            # A private module, such as the one with which SciPy's optimizers wrap a function.
            selected.add(".".join(parts[:3]))
    if "sklearn" in selected:
        selected = {name for name in selected if not name.startswith(("scipy", "pandas"))} | {
            f"sklearn.{name}" for name in _WITH_SKLEARN
        }
    return sorted(selected)


def encode_snapshot(before: bytes, after: bytes) -> bytes:
    """Encodes the blocks of memory that the imports have changed."""
    ranges: list[list[int]] = []
    zeros = bytes(_BLOCK_BYTES)
    for start in range(0, len(after), _BLOCK_BYTES):
        end = start + _BLOCK_BYTES
        if after[start:end] == (before[start:end] or zeros):
            continue
        if ranges and (ranges[-1][1] == start or len(ranges) == _HEADER_BYTES // 8 - 1):
            ranges[-1][1] = end
        else:
            ranges.append([start, end])
    pairs = [
        ((len(after) - len(before)) // _PAGE_BYTES, len(ranges)),
        *((_FIRST_ADDRESS + start, end - start) for start, end in ranges),
    ]
    header = b"".join(struct.pack("<II", *pair) for pair in pairs).ljust(_HEADER_BYTES, b"\0")
    content = b"".join([header, *(memoryview(after)[start:end] for start, end in ranges)])
    return content + struct.pack("<I", zlib.crc32(content))


def _is_intact(snapshot: bytes) -> bool:
    return len(snapshot) > _HEADER_BYTES and snapshot[-4:] == struct.pack(
        "<I", zlib.crc32(memoryview(snapshot)[:-4])
    )


def _make(runtime: Runtime, source: bytes) -> bytes:
    made, messages = runtime.run_locally({".askee-preload": source}, b"", [])
    if ".askee-after" not in made:
        raise AskeeError("askee/runtime", messages.strip()[-1000:])
    return encode_snapshot(made[".askee-before"], made[".askee-after"])


def _store(path: Path, snapshot: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    disk = shutil.disk_usage(path.parent)
    if disk.total > 0 and disk.free - len(snapshot) < min(_RESERVE_SHARE * disk.total, _MAX_RESERVE_BYTES):
        raise OSError(f"the disk of {path.parent} is too full")
    with tempfile.TemporaryDirectory(dir=path.parent) as scratch:
        Path(scratch, path.name).write_bytes(snapshot)
        os.replace(Path(scratch, path.name), path)
    # Another process may be evicting or reading the same files.
    with contextlib.suppress(OSError):
        for old in sorted(path.parent.glob("*.snapshot"), key=lambda one: one.stat().st_atime_ns)[
            :-_MAX_CACHED
        ]:
            old.unlink()
