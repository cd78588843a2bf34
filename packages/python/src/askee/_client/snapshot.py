"""
Makes and caches snapshots of the interpreter's memory after a job's imports, from which tasks start faster.

`snapshot_files` chooses the modules to preload, imports them once in the local sandbox, and encodes the
memory that this has changed. The result is cached on disk, and is sent as one more file of the job.

docs/internals/execution.md describes the file format.
"""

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
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from .._errors import AskeeError
from .._guest.startup import PRELOAD
from .._shipping.files import Files
from .runtime import CODE_FOLDER, GUEST_FILES, Runtime

SNAPSHOT_FILE = f"{CODE_FOLDER}/snapshot"

#: These three match packages/wasm/src/module/snapshot-entry.ts, which saves and restores the memory. It saves
#: only what lies above the stack, from this address on.
_FIRST_ADDRESS = 16 * 1024 * 1024
_PAGE_BYTES = 65_536
_HEADER_BYTES = 65_536
#: The header consists of pairs: the added pages and the number of ranges, then each range's address and size.
_HEADER_PAIR = struct.Struct("<II")
_MAX_RANGES = _HEADER_BYTES // _HEADER_PAIR.size - 1
_CHECKSUM = struct.Struct("<I")
#: Memory is compared in blocks of this size.
_BLOCK_BYTES = 16_384

#: Of these packages, the subpackages that a job uses are preloaded too.
_WITH_SUBPACKAGES = ("scipy", "statsmodels")
#: The packages that are slow to import. Matplotlib is left out, because its import creates files.
_SLOW_PACKAGES = (*_WITH_SUBPACKAGES, "networkx", "numpy", "pandas", "patsy", "sklearn", "sympy")
#: `_NUMPY_MODULES` are preloaded with each slow package, except with these.
_WITHOUT_NUMPY = ("networkx", "sympy")
_NUMPY_MODULES = ("numpy", "numpy.fft", "numpy.ma", "numpy.random", "askee._guest.codec_science")
#: All jobs with scikit-learn get these, which import most of its other subpackages, most of SciPy, and
#: pandas. A task imports the rest.
_SKLEARN_SUBPACKAGES = (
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
#: An empty file with this suffix shows that a snapshot was needed once, but not made.
_NEEDED_SUFFIX = ".used"
#: A write must leave this share of the disk free, but at most this many bytes. They match `DISK_RESERVE` of
#: packages/core/src/adapters/disk-space.ts.
_RESERVE_SHARE = 0.05
_MAX_RESERVE_BYTES = 500_000_000

_LOG = logging.getLogger("askee")
_lock = threading.Lock()
#: Whether each snapshot that this process has made, checked or failed to make can be used.
_is_usable: dict[Path, bool] = {}


def snapshot_files(
    runtime: Runtime,
    imports: Iterable[str],
    names: Iterable[str],
    files: Files,
    may_skip: bool = False,
    options: Sequence[str] = (),
) -> Files:
    """
    Returns the file that makes tasks start from a snapshot, or no files if they must start without one.

    It makes the snapshot if that is not cached. A failure to do so is logged, and not tried again.

    :param imports: the modules that the job imports
    :param names: the names that its code uses
    :param files: its other files
    :param may_skip: whether only a single task needs the snapshot. Making a snapshot costs more than one
        task's imports, so it is put off until a second job needs the same snapshot
    :param options: options of `askee run` that select the job's own module, so that no second one is
        prepared. The snapshot works with every module
    """
    if runtime.snapshots is None:
        return {}
    if any(runtime.has(module) for module in _sent_modules(files)):
        # The job sends, say, its own `random.py`. The runtime's `random` in a snapshot would hide that file.
        return {}
    # A job that sets `os.environ` before `import numpy` needs that import to run in the task. It gets a
    # snapshot without any of the slow packages.
    modules = [] if _may_configure_imports(names, files) else _select_modules(imports)
    source = PRELOAD.format(env=dict(runtime.env), folder=CODE_FOLDER, modules=modules).encode()
    path = Path(runtime.snapshots, _file_name(source))
    with _lock:
        has_failed_before = _is_usable.get(path) is False
        if has_failed_before:
            return {}
        try:
            if may_skip and _is_first_need(path):
                _mark_as_needed(path)
                return {}
            if not _is_cached(path):
                _announce(modules)
                _store(path, _make(runtime, source, options))
            _postpone_eviction(path)
        except (OSError, AskeeError) as error:
            _LOG.warning(
                "Tasks start more slowly, because no snapshot of their imports could be made: %s", error
            )
            _is_usable[path] = False
            return {}
        _is_usable[path] = True
        return {SNAPSHOT_FILE: path}


def added_memory(files: Files) -> int:
    """Returns the bytes by which the snapshot among these files, if any, grows a task's memory."""
    path = files.get(SNAPSHOT_FILE)
    if not isinstance(path, Path):
        return 0
    with path.open("rb") as file:
        # This is the header's first number.
        added_pages = int.from_bytes(file.read(4), "little")
    return added_pages * _PAGE_BYTES


def read_content(file: bytes | Path) -> bytes:
    return file if isinstance(file, bytes) else file.read_bytes()


# Choosing the modules


def _sent_modules(files: Files) -> set[str]:
    """Returns the top-level names of the modules among a job's files."""
    prefix = f"{CODE_FOLDER}/"
    paths = [path.removeprefix(prefix) for path in files if path.startswith(prefix)]
    return {path.partition("/")[0].removesuffix(".py") for path in paths}


def _may_configure_imports(names: Iterable[str], files: Files) -> bool:
    """Whether the job may change environment variables, which a library may read when it is imported."""
    texts = [" ".join(names).encode()]
    for path, file in files.items():
        if _is_researchers_source(path, file):
            texts.append(read_content(file))
    return any(re.search(rb"\b(environ|putenv)\b", text) for text in texts)


def _is_researchers_source(path: str, file: bytes | Path) -> bool:
    """Whether a job's file is Python source that belongs to no installed package."""
    if not path.endswith(".py"):
        return False
    if path.startswith(CODE_FOLDER):
        # Here the researcher's modules are given by their content, and installed packages by their paths.
        return isinstance(file, bytes)
    return True


def _select_modules(imports: Iterable[str]) -> list[str]:
    """Returns the modules to preload. The choice is coarse, so that similar jobs share a snapshot."""
    selected = {module for imported in imports for module in _modules_for(imported)}
    if "sklearn" in selected:
        # `_SKLEARN_SUBPACKAGES` import pandas and most of SciPy anyway.
        selected = {module for module in selected if not module.startswith(("scipy", "pandas"))}
        selected.update(f"sklearn.{name}" for name in _SKLEARN_SUBPACKAGES)
    return sorted(selected)


def _modules_for(imported: str) -> list[str]:
    """Returns the modules to preload for one dotted name that a job imports."""
    package, *parts = imported.split(".")
    if package not in _SLOW_PACKAGES:
        return []
    modules = [package]
    if package not in _WITHOUT_NUMPY:
        modules += _NUMPY_MODULES
    if package in _WITH_SUBPACKAGES and parts:
        modules += _submodules_for(package, parts)
    return modules


def _submodules_for(package: str, parts: list[str]) -> list[str]:
    """
    Returns what to preload below the package.

    :param parts: the rest of the imported name, such as `["stats", "norm"]` for `scipy.stats.norm`
    """
    subpackage = parts[0]
    member = parts[1] if len(parts) > 1 else None
    is_public_module = subpackage[0].islower()
    if is_public_module and member == "api":
        # statsmodels has its public names in modules such as `statsmodels.formula.api`.
        return [f"{package}.{subpackage}.api"]
    if is_public_module:
        # `scipy.stats.norm` gives `scipy.stats`.
        return [f"{package}.{subpackage}"]
    if subpackage.startswith("_") and member is not None:
        # A private module, such as `scipy._lib._util`, with which SciPy's optimizers wrap a function.
        return [f"{package}.{subpackage}.{member}"]
    # What remains is a class, such as `scipy.LowLevelCallable`, or a name such as `scipy.__version__`.
    return []


# Making a snapshot


def _announce(modules: Iterable[str]) -> None:
    packages = ", ".join(name for name in modules if "." not in name) or "its standard library"
    print(
        f"Preparing a snapshot of Python with {packages}. This happens once for each set of imports.",
        file=sys.stderr,
    )


def _make(runtime: Runtime, source: bytes, options: Sequence[str]) -> bytes:
    """
    Returns a snapshot of what the source imports.

    If a task has the file `.askee-preload`, the runtime runs that instead of the task's script, and saves
    its memory before and after that in two more files.
    """
    files, messages = runtime.run_locally({".askee-preload": source}, b"", options)
    if ".askee-after" not in files:
        raise AskeeError("askee/runtime", messages.strip()[-1000:])
    return encode_snapshot(files[".askee-before"], files[".askee-after"])


@dataclass
class _Range:
    start: int
    end: int


def encode_snapshot(before: bytes, after: bytes) -> bytes:
    """Encodes the blocks of memory that the imports have changed: a header, the blocks, and a checksum."""
    ranges = _changed_ranges(before, after)
    added_pages = (len(after) - len(before)) // _PAGE_BYTES
    pairs = [_HEADER_PAIR.pack(added_pages, len(ranges))]
    pairs += [_HEADER_PAIR.pack(_FIRST_ADDRESS + span.start, span.end - span.start) for span in ranges]
    header = b"".join(pairs).ljust(_HEADER_BYTES, b"\0")
    blocks = [memoryview(after)[span.start : span.end] for span in ranges]
    content = b"".join([header, *blocks])
    return content + _CHECKSUM.pack(zlib.crc32(content))


def _changed_ranges(before: bytes, after: bytes) -> list[_Range]:
    ranges: list[_Range] = []
    zeros = bytes(_BLOCK_BYTES)
    for start in range(0, len(after), _BLOCK_BYTES):
        end = start + _BLOCK_BYTES
        # Memory that was added starts as zeros.
        old_block = before[start:end] or zeros
        if after[start:end] == old_block:
            continue
        is_adjacent = bool(ranges) and ranges[-1].end == start
        # Once the header is full, the last range grows to cover all further changes.
        if is_adjacent or len(ranges) == _MAX_RANGES:
            ranges[-1].end = end
        else:
            ranges.append(_Range(start, end))
    return ranges


# The cache


def _file_name(source: bytes) -> str:
    """Names a snapshot by the source that makes it, and by Askee's own code, which that source imports."""
    guest_code = [read_content(GUEST_FILES[path]) for path in sorted(GUEST_FILES)]
    digest = hashlib.sha256(b"".join([source, *guest_code])).hexdigest()
    return f"{digest[:32]}.snapshot"


def _is_first_need(path: Path) -> bool:
    """Whether no process has made the snapshot, or has put that off with `_mark_as_needed`."""
    return not path.exists() and not path.with_suffix(_NEEDED_SUFFIX).exists()


def _mark_as_needed(path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_suffix(_NEEDED_SUFFIX).touch()


def _postpone_eviction(path: Path) -> None:
    """Updates the access time, by which `_evict_oldest` goes."""
    # The modification time must stay, because `Runtime.store` would otherwise upload the file again.
    os.utime(path, ns=(time.time_ns(), path.stat().st_mtime_ns))


def _is_cached(path: Path) -> bool:
    """Whether an intact snapshot is at the path. A process verifies each checksum only once."""
    if not path.exists():
        return False
    was_verified = path in _is_usable
    return was_verified or _is_intact(path.read_bytes())


def _is_intact(snapshot: bytes) -> bool:
    if len(snapshot) <= _HEADER_BYTES:
        return False
    content = memoryview(snapshot)[: -_CHECKSUM.size]
    return snapshot.endswith(_CHECKSUM.pack(zlib.crc32(content)))


def _store(path: Path, snapshot: bytes) -> None:
    """Adds a snapshot to the cache atomically, and evicts old ones. Raises `OSError` if space is short."""
    folder = path.parent
    folder.mkdir(parents=True, exist_ok=True)
    disk = shutil.disk_usage(folder)
    reserve = min(_RESERVE_SHARE * disk.total, _MAX_RESERVE_BYTES)
    if disk.total > 0 and disk.free - len(snapshot) < reserve:
        raise OSError(f"the disk of {folder} is too full")
    with tempfile.TemporaryDirectory(dir=folder) as scratch:
        written = Path(scratch, path.name)
        written.write_bytes(snapshot)
        os.replace(written, path)
    _evict_oldest(folder)


def _evict_oldest(folder: Path) -> None:
    # Another process may be evicting or reading the same files.
    with contextlib.suppress(OSError):
        oldest_first = sorted(folder.glob("*.snapshot"), key=lambda file: file.stat().st_atime_ns)
        for file in oldest_first[:-_MAX_CACHED]:
            file.unlink()
