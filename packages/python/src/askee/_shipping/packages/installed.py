"""Locates this Python's modules without importing them, and the distributions that own them."""

from __future__ import annotations

import contextlib
import csv
import functools
import importlib.metadata
import importlib.util
import json
import os
import re
import sys
import sysconfig
import urllib.parse
import urllib.request
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from .imports import When, imports_of

LIBRARY = re.compile(r"\.(?:so(?:\.\d+)*|pyd|dylib|dll)$")
#: The first bytes of programs for Linux and macOS.
_EXECUTABLE = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
#: The metadata that is sent. Other files, such as `direct_url.json`, may have local paths and passwords.
_METADATA = re.compile(
    r"METADATA|PKG-INFO|(?:entry_points|top_level|requires)\.txt|(?i:licen[sc]e|copying|notice).*"
)
#: A requirement or a project's address with a password or token.
_CREDENTIAL = re.compile(
    r"^(?:(?:Requires-Dist|Project-URL|Home-page|Download-URL):.*|\S+ ?@ ?\S+)://(?!git@)[^/\s@]+@",
    re.MULTILINE,
)
_STANDARD_FOLDERS = Path(sysconfig.get_path("stdlib")), Path(sys.base_prefix, "DLLs")


@dataclass(frozen=True)
class Module:
    #: Its source or extension. None for a namespace package.
    file: Path | None
    #: The folders of a package.
    folders: tuple[Path, ...]

    @property
    def roots(self) -> list[Path]:
        return list(self.folders) or ([self.file] if self.file else [])


class Distribution:
    """An installed project, or a module in `site-packages` that has no metadata."""

    def __init__(
        self, site: Path, info: Path | None, root: Path | None = None, is_editable: bool = False
    ) -> None:
        """
        :param site: the folder that has its top-level modules
        :param root: its only package, if the metadata does not list its files
        """
        self.site, self.info, self.is_editable, self._root = site, info, is_editable, root

    def read(self, name: str) -> str:
        try:
            return (self.info / name).read_text("utf-8", "replace") if self.info else ""
        except OSError:
            return ""

    @functools.cached_property
    def label(self) -> str:
        """The project's name and version."""
        text = self.read("METADATA") or self.read("PKG-INFO") or self.read("")
        fields = (re.search(rf"^{name}: *(\S+)", text, re.MULTILINE) for name in ("Name", "Version"))
        return " ".join(one[1] for one in fields if one) or (self._root or self.info or self.site).stem

    @functools.cached_property
    def requirements(self) -> list[str]:
        """The projects that it needs without an extra."""
        lines = (self.info and importlib.metadata.PathDistribution(self.info).requires) or ()
        return [re.split(r"[^\w.-]", line)[0] for line in lines if "extra" not in line.partition(";")[2]]

    @functools.cached_property
    def has_credential(self) -> bool:
        """Ignores the description, which may have such addresses as examples."""
        headers = (self.read(name).partition("\n\n")[0] for name in ("METADATA", "PKG-INFO", ""))
        return any(map(_CREDENTIAL.search, (*headers, self.read("requires.txt"))))

    @functools.cached_property
    def editable_folder(self) -> Path | None:
        """The folder of the project that this metadata refers to, after `pip install -e` or `setup.py develop`."""
        if self.info and self.info.suffix == ".egg-info":
            return None if is_installed(self.info) else self.site
        with contextlib.suppress(ValueError, LookupError, TypeError):
            origin = json.loads(self.read("direct_url.json"))
            if origin["dir_info"]["editable"]:
                return Path(urllib.request.url2pathname(urllib.parse.urlparse(origin["url"]).path))
        return None

    @functools.cached_property
    def _record(self) -> str:
        return "" if self.is_editable else self.read("RECORD")

    @functools.cached_property
    def _roots(self) -> list[Path]:
        """Its packages, where no RECORD lists its files, as on Debian."""
        if self._root is not None or self.info is None:
            return [self._root] if self._root else []
        name = _project_of(self.info)
        tops = [top for top in self.read("top_level.txt").split() or [name] if top.isidentifier()]
        # The project `lazr.uri` has only one part of the namespace `lazr`.
        parts = [self.site / top / name.removeprefix(f"{top}_") for top in tops]
        roots = [part if part.is_dir() and part.name != name else part.parent for part in parts]
        return [one for root in roots for one in (root, root.with_suffix(".py")) if is_module(one)]

    def may_have(self, top: str) -> bool:
        if self._record:
            return self._record.startswith(top) or f"\n{top}" in self._record
        return any(root.relative_to(self.site).parts[0].removesuffix(".py") == top for root in self._roots)

    @functools.cached_property
    def paths(self) -> frozenset[str]:
        """All its files below `site`, except for metadata."""
        if self._record:
            paths: Iterable[str] = (
                row[0].replace("\\", "/") for row in csv.reader(self._record.splitlines()) if row
            )
        else:
            paths = (file.relative_to(self.site).as_posix() for root in self._roots for file in walk(root))
        return frozenset(path for path in paths if _is_in_module(path))

    @functools.cached_property
    def files(self) -> dict[str, Path]:
        """The files to send. A project folder may hold anything, so an editable installation gives only its source."""
        paths = [
            path
            for path in sorted(self.paths)
            if "tests" not in path.split("/")[:-1] and (path.endswith(".py") or not self.is_editable)
        ]
        files = {path: self.site / path for path in paths if path not in self.compiled}
        return {path: file for path, file in files.items() if file.is_file() and self.contains(path)}

    def contains(self, path: str) -> bool:
        """Whether a file is really the distribution's. Some installers link every file, and Debian links data to /usr/share."""
        root = self.site / path.partition("/")[0]
        if is_installed(self.site) and self._is_linked:
            return True
        target = Path(os.path.realpath(self.site / path))
        return any(
            target.is_relative_to(os.path.realpath(one)) for one in (root, Path(sys.base_prefix, "share"))
        )

    @functools.cached_property
    def _is_linked(self) -> bool:
        return all((self.site / path).is_symlink() for path in self.paths if path.endswith(".py"))

    @functools.cached_property
    def metadata(self) -> dict[str, Path]:
        if self.info is None:
            return {}
        files = {file.relative_to(self.info.parent): file for file in walk(self.info)}
        return {
            path.as_posix(): file
            for path, file in files.items()
            if file == self.info or _METADATA.fullmatch(path.parts[1])
        }

    @functools.cached_property
    def compiled(self) -> frozenset[str]:
        return frozenset(
            path for path in self.paths if "tests" not in path.split("/") and _is_compiled(self.site, path)
        )

    @functools.cached_property
    def entries(self) -> list[str]:
        """Its outermost modules, which lie deeper in a namespace package."""
        names = {module_name(path) for path in self.paths if path.endswith(".py") and path in self.files}
        return sorted(name for name in names if names.isdisjoint(prefixes(name)[:-1]))

    @functools.cached_property
    def loaded_libraries(self) -> dict[str, str]:
        """
        The libraries that no import statement names, by the package that must load them in another way, such as ctypes.

        If the project has named extensions and can do without all of them, the others are taken to be their parts.
        """
        libraries = {
            path: module_name(path)
            for path in sorted(self.compiled)
            if LIBRARY.search(path) and "__mypyc" not in path
        }
        libraries = {
            path: name for path, name in libraries.items() if f"{name.replace('.', '/')}.py" not in self.paths
        }
        words = {name.rpartition(".")[2].encode() for name in libraries.values()}
        sources = {path: file for path, file in self.files.items() if words and path.endswith(".py")}
        mentions = (path for path, file in sources.items() if any(map(file.read_bytes().__contains__, words)))
        imports = [item for path in mentions for item in imports_of(sources[path], module_name(path)).items()]
        extensions = set(libraries.values())
        uses = [(one, when) for name, when in imports for one in prefixes(name) if one in extensions]
        if uses and all(when is not When.ALWAYS for _, when in uses):
            return {}
        imported = {name for name, _ in uses}
        packages = {module_name(path) for path in sources if path.endswith("/__init__.py")}
        owners = {
            path: [one for one in prefixes(name)[:-1] if one in packages]
            for path, name in libraries.items()
            if name not in imported
        }
        return {names[-1]: path for path, names in owners.items() if names}


class Environment:
    """What is installed on `sys.path`. It caches what it reads."""

    def __init__(self) -> None:
        self._modules: dict[str, Module | None] = {}
        self._sites: dict[Path, list[Distribution]] = {}
        self._candidates: dict[tuple[Path, str], list[Distribution]] = {}
        self._unlisted: dict[Path, Distribution | None] = {}
        self._projects: dict[str, Distribution] | None = None
        self._list = functools.cache(_list_folder)

    def find(self, name: str) -> Module | None:
        if name not in self._modules:
            package, _, last = name.rpartition(".")
            parent = self.find(package) if package else None
            self._modules[name] = (
                self._find_in(parent.folders if parent else (), last) if package else find_top(name)
            )
        return self._modules[name]

    def _find_in(self, folders: Iterable[Path], name: str) -> Module | None:
        """Like Python's own search, but prefers a source file to the extension that was compiled from it."""
        portions = []
        for folder in folders:
            entries = self._list(folder).get(name, [])
            if name in entries and (
                file := _code_among(folder / name, self._list(folder / name).get("__init__", []))
            ):
                return Module(file, (folder / name,))
            if file := _code_among(folder, entries):
                return Module(file, ())
            if name in entries and (folder / name).is_dir():
                portions.append(folder / name)
        return Module(None, tuple(portions)) if portions else None

    def owners(self, name: str, file: Path) -> list[Distribution]:
        """Returns the distributions that have the file of a module. Several may share the `__init__.py` of a namespace."""
        site = site_of(name, file)
        path, top = file.relative_to(site).as_posix(), name.partition(".")[0]
        if (site, top) not in self._candidates:
            self._candidates[site, top] = [
                one for one in self._distributions(site) if one.may_have(top) and not one.editable_folder
            ]
        candidates = self._candidates[site, top]
        if listed := [one for one in candidates if path in one.paths]:
            return listed
        root = next(
            (
                site / one
                for one in (one.replace(".", "/") for one in prefixes(name))
                if is_module(site / one)
            ),
            file,
        )
        # A file that was added to a distribution's folder does not make the whole folder a package without metadata.
        if any(f"{root.relative_to(site).as_posix()}/__init__.py" in one.paths for one in candidates):
            return []
        if root not in self._unlisted:
            self._unlisted[root] = (
                Distribution(site, None, root) if is_installed(root) else self._editable(site, root, top)
            )
        return list(filter(None, [self._unlisted[root]]))

    def project(self, name: str) -> Distribution | None:
        """Returns the installed project with this name, unless it is editable, since its files are then not known."""
        if self._projects is None:
            self._projects = {_project_of(one.info): one for one in reversed(list(self._all())) if one.info}
        found = self._projects.get(_normalized(name))
        return None if found is None or found.editable_folder else found

    def _editable(self, site: Path, root: Path, top: str) -> Distribution | None:
        for one in self._all():
            if (
                one.editable_folder
                and one.info
                and root.resolve().is_relative_to(one.editable_folder.resolve())
            ):
                # The project's folder may be on `sys.path`, with modules that are no part of it.
                tops = one.read("top_level.txt").split()
                if top in tops if tops else root.is_dir() or top == _project_of(one.info):
                    return Distribution(site, one.info, root, is_editable=True)
        return None

    def _all(self) -> Iterator[Distribution]:
        return (one for folder in sys.path for one in self._distributions(Path(os.path.abspath(folder))))

    def _distributions(self, site: Path) -> list[Distribution]:
        if site not in self._sites:
            infos = [
                site / name
                for names in self._list(site).values()
                for name in names
                if name.endswith((".dist-info", ".egg-info"))
            ]
            self._sites[site] = [Distribution(site, one) for one in infos]
        return self._sites[site]


def current_environment() -> Environment:
    """Returns the same object until something is installed, since an executor may ask in each of many rounds."""
    folders = [os.path.abspath(folder) for folder in sys.path]
    return _environment_for(tuple((one, os.stat(one).st_mtime_ns) for one in folders if os.path.isdir(one)))


@functools.lru_cache(maxsize=1)
def _environment_for(_state: object) -> Environment:
    return Environment()


def find_top(top: str) -> Module | None:
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return None
    if spec is None:
        return None
    file = Path(os.path.abspath(spec.origin)) if spec.has_location and spec.origin else None
    if file is not None and (source := file.with_name(f"{file.name.partition('.')[0]}.py")).exists():
        file = source
    return Module(
        file, tuple(Path(os.path.abspath(folder)) for folder in spec.submodule_search_locations or ())
    )


def is_module(root: Path) -> bool:
    """Whether the path is a module or a regular package, rather than just a folder with that name."""
    return root.is_file() or (root / "__init__.py").is_file()


def is_installed(root: Path) -> bool:
    return not {"site-packages", "dist-packages"}.isdisjoint(root.parts)


def is_in_standard_library(root: Path) -> bool:
    return not is_installed(root) and any(map(root.is_relative_to, _STANDARD_FOLDERS))


def walk(root: Path) -> list[Path]:
    """Returns the files of a package, without hidden files and bytecode."""
    files = sorted(root.rglob("*")) if root.is_dir() else [root]
    return [
        file for file in files if file.is_file() and not any(map(_is_hidden, file.relative_to(root).parts))
    ]


def site_of(name: str, file: Path) -> Path:
    return file.parents[min(name.count(".") + file.name.startswith("__init__."), len(file.parents) - 1)]


def module_name(path: str) -> str:
    folder, _, name = path.rpartition("/")
    return f"{folder}/{name.partition('.')[0]}".removesuffix("/__init__").strip("/").replace("/", ".")


def prefixes(name: str) -> list[str]:
    """Returns `a`, `a.b` and `a.b.c` for the last of them."""
    parts = name.split(".")
    return [".".join(parts[: end + 1]) for end in range(len(parts))]


def _is_hidden(name: str) -> bool:
    return name.startswith(".") or name == "__pycache__"


def _is_in_module(path: str) -> bool:
    """Excludes what a RECORD lists besides modules: commands, metadata, `.pth` files, and paths that leave the folder."""
    first, *rest = path.split("/")
    is_top = first.isidentifier() if rest else first.endswith(".py") or LIBRARY.search(first) is not None
    return is_top and not any(part in ("..", "__pycache__") or ":" in part for part in (first, *rest))


def _is_compiled(site: Path, path: str) -> bool:
    if "." not in path.rpartition("/")[2]:
        with contextlib.suppress(OSError), open(site / path, "rb") as file:
            return file.read(4) in _EXECUTABLE
    return path.endswith(".exe") or LIBRARY.search(path) is not None


def _list_folder(folder: Path) -> dict[str, list[str]]:
    """Returns a folder's entries by the part of their names before the first dot."""
    entries: dict[str, list[str]] = {}
    with contextlib.suppress(OSError):
        for name in sorted(os.listdir(folder)):
            entries.setdefault(name.partition(".")[0], []).append(name)
    return entries


def _code_among(folder: Path, names: list[str]) -> Path | None:
    found = [name for name in names if name.partition(".")[2] == "py"] or [
        name for name in names if name.endswith((".so", ".pyd"))
    ]
    return folder / found[0] if found else None


def _normalized(project: str) -> str:
    return re.sub(r"[-_.]+", "_", project).lower()


def _project_of(info: Path) -> str:
    return _normalized(info.stem.partition("-")[0])
