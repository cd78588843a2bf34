"""
Reads an installed project's metadata, and lists the files of it that can be sent.

A *site* is a folder of `sys.path`, such as `site-packages`. A *root* is a package's folder, or the file of a
module. A project's files are those in its `RECORD`, or without one those below its roots.
"""

from __future__ import annotations

import contextlib
import csv
import functools
import importlib.metadata
import json
import os
import re
import sys
import urllib.parse
import urllib.request
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path

from .imports import When, imports_of
from .installed import LIBRARY, is_installed, is_module, module_name, path_of, prefixes, top_of_path, walk

#: The first bytes of programs for Linux and macOS.
_EXECUTABLE_MAGIC = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
#: The metadata that is sent. Other files, such as `direct_url.json`, may have local paths and passwords.
_SENT_METADATA = re.compile(
    r"METADATA|PKG-INFO|(?:entry_points|top_level|requires)\.txt|(?i:licen[sc]e|copying|notice).*"
)
#: The names of the main metadata file. The empty one stands for an `.egg-info` that is itself that file.
_MAIN_METADATA = ("METADATA", "PKG-INFO", "")
#: Matches a project's description, which is usually its README: an old header, or all after the headers.
_DESCRIPTION = re.compile(rb"^Description:.*\n?(?:[ \t].*\n?)*|^\r?\n[\s\S]*", re.MULTILINE | re.IGNORECASE)
#: Matches a line of metadata whose URL has a password or token, such as
#: `Requires-Dist: a @ https://token@host/a.zip` or `Home-page: https://user:password@host`.
_CREDENTIAL = re.compile(
    r"""
    # A requirement, which has no header in requires.txt. The user `git` of an SSH address is no secret.
    ^(?:Requires-Dist:.* | \S+[ ]?@[ ]?\S+) :// (?!git@) [^/\s@]+ @
    # A project's address. A short word before the `@` is a mere user name, as in one copied from Bitbucket.
    | ^(?:Project-URL|Home-page|Download-URL):.* :// (?![^/\s@:]{1,19}@) [^/\s@]+ @
    """,
    re.MULTILINE | re.VERBOSE,
)


class Distribution:
    """
    An installed project, or a module in `site-packages` that has no metadata.

    A *path* is a file's name below a site in a task, with forward slashes. `locate` finds the file here.
    """

    def __init__(
        self,
        site: Path,
        info: Path | None,
        root: Path | None = None,
        root_name: str = "",
        is_editable: bool = False,
    ) -> None:
        """
        An ordinary installation needs only `site` and `info`.

        An editable one, and a package without metadata, also need their `root`, and as `root_name` the name
        under which that is imported.
        """
        #: The folder that has its top-level modules.
        self.site = site
        #: Its `.dist-info` or `.egg-info`. None if it has no metadata.
        self.info = info
        self.is_editable = is_editable
        #: Where its only package is on this computer, such as `~/lab/src/statistics`. None for an ordinary
        #: installation, whose metadata lists which files of `site` belong to it.
        self._package_here = root
        #: Where that package is below a site in a task, such as `lab/stats`.
        self._package_in_task = path_of(root_name, root) if root else ""

    def locate(self, path: str) -> Path:
        """Returns the file on this computer that a task gets under `path`."""
        if self._package_here is None:
            return self.site / path
        return self._package_here / path.removeprefix(self._package_in_task).lstrip("/")

    def read(self, name: str) -> str:
        """Returns a file of the metadata, or an empty string if there is none."""
        try:
            return (self.info / name).read_text("utf-8", "replace") if self.info else ""
        except OSError:
            return ""

    @functools.cached_property
    def label(self) -> str:
        """The project's name and version."""
        words = [word for word in (self._header("Name"), self._header("Version")) if word]
        if words:
            return " ".join(words)
        # Without these headers, the name of a file or folder must do.
        location = self._package_here or self.info or self.site
        return location.stem

    @functools.cached_property
    def python_limits(self) -> str:
        """The versions of Python that it supports, such as `>=3.9`."""
        return self._header("Requires-Python")

    @functools.cached_property
    def requirement_lines(self) -> list[str]:
        """Its requirements, with their versions and conditions."""
        if self.info is None:
            return []
        return importlib.metadata.PathDistribution(self.info).requires or []

    @functools.cached_property
    def requirements(self) -> list[str]:
        """The names of the projects that it needs without an extra."""
        names = []
        for requirement in self.requirement_lines:
            _, _, marker = requirement.partition(";")
            if "extra" not in marker:
                names.append(re.split(r"[^\w.-]", requirement)[0])
        return names

    @functools.cached_property
    def has_credential(self) -> bool:
        """Whether its metadata has a URL with a password or token."""
        # The description, which follows the first empty line, may have such URLs as examples.
        headers = [self.read(name).partition("\n\n")[0] for name in _MAIN_METADATA]
        return any(_CREDENTIAL.search(text) for text in (*headers, self.read("requires.txt")))

    @functools.cached_property
    def editable_folder(self) -> Path | None:
        """The project folder to which this metadata refers, after `pip install -e` or `setup.py develop`."""
        if self.info and self.info.suffix == ".egg-info":
            # `setup.py develop` leaves the `.egg-info` in the project, instead of in `site-packages`.
            return None if is_installed(self.info) else self.site
        with contextlib.suppress(ValueError, LookupError, TypeError):
            origin = json.loads(self.read("direct_url.json"))
            if origin["dir_info"]["editable"]:
                return Path(urllib.request.url2pathname(urllib.parse.urlparse(origin["url"]).path))
        return None

    def may_have(self, top: str) -> bool:
        """Whether it may have a top-level module. This is much cheaper than `paths`."""
        if self._record:
            return self._record.startswith(top) or f"\n{top}" in self._record
        return any(top_of_path(self._path_in_task(root)) == top for root in self._unrecorded_roots)

    @functools.cached_property
    def paths(self) -> frozenset[str]:
        """All its files below `site`, except for metadata."""
        if self._record:
            rows = csv.reader(self._record.splitlines())
            paths = [row[0].replace("\\", "/") for row in rows if row]
        else:
            paths = [self._path_in_task(file) for root in self._unrecorded_roots for file in walk(root)]
        return frozenset(filter(_is_in_module, paths))

    @functools.cached_property
    def files(self) -> dict[str, Path]:
        """The files to send, by path, apart from the metadata."""
        return {path: self.locate(path) for path in sorted(self.paths) if self._is_sent(path)}

    @functools.cached_property
    def metadata(self) -> dict[str, Path]:
        """The files of the metadata to send, by path."""
        if self.info is None:
            return {}
        files = {}
        for file in walk(self.info):
            if file == self.info or _SENT_METADATA.fullmatch(file.relative_to(self.info).parts[0]):
                files[file.relative_to(self.info.parent).as_posix()] = file
        return files

    @functools.cached_property
    def metadata_without_description(self) -> dict[str, bytes]:
        """What is sent in place of main metadata that has a description, which may show a token."""
        shortened = {}
        for path, file in self.metadata.items():
            if path.partition("/")[2] in _MAIN_METADATA:
                headers, count = _DESCRIPTION.subn(b"", file.read_bytes())
                if count > 0:
                    shortened[path] = headers
        return shortened

    def paths_without_stray_links(self) -> Iterable[str]:
        """Leaves out the symbolic links that point out of the package, unless it is in `site-packages`."""
        return self.paths if is_installed(self.site) else filter(self.contains, self.paths)

    def contains(self, path: str) -> bool:
        """Whether a file is really the distribution's, rather than a link that leaves its package."""
        # Some installers link every file into `site-packages`, so a link there is no sign of a foreign file.
        if is_installed(self.site) and self._is_all_linked:
            return True
        package = self._link_boundary(path)
        # Debian links data files to /usr/share.
        shared_data = Path(sys.base_prefix, "share")
        target = Path(os.path.realpath(self.locate(path)))
        return any(target.is_relative_to(os.path.realpath(folder)) for folder in (package, shared_data))

    @functools.cached_property
    def compiled(self) -> frozenset[str]:
        """The paths of its extensions, libraries and programs."""
        return frozenset(
            path
            for path in self.paths
            if "tests" not in path.split("/") and _is_compiled(path, self.locate(path))
        )

    @functools.cached_property
    def entries(self) -> list[str]:
        """Its outermost modules: usually the top-level ones, but `a.b` if `a` is a namespace package."""
        names = set(map(module_name, self._sources))
        return sorted(name for name in names if names.isdisjoint(_parents(name)))

    @functools.cached_property
    def loaded_libraries(self) -> dict[str, str]:
        """
        The paths of the libraries that no import statement names, by the package that has each.

        That package must load the library in another way, such as with ctypes. An example of the result is
        `{"solver": "solver/lib/libsolve.so"}`.
        """
        libraries = self._libraries_without_source()
        if not libraries:
            return {}
        uses = list(self._imports_among(set(libraries.values())))
        has_required_import = any(when is When.ALWAYS for _, when in uses)
        if uses and not has_required_import:
            # The project imports extensions only optionally, as in `try: import _speedups`. A library that
            # it never imports is taken to serve those extensions, and so to be optional too.
            return {}
        imported = {name for name, _ in uses}
        packages = {module_name(path) for path in self._sources if path.endswith("/__init__.py")}
        loaded = {}
        for path, name in libraries.items():
            enclosing = [parent for parent in _parents(name) if parent in packages]
            if enclosing and name not in imported:
                innermost_package = enclosing[-1]
                loaded[innermost_package] = path
        return loaded

    def _link_boundary(self, path: str) -> Path:
        """Returns the folder or file on this computer within which a link at `path` must stay."""
        if self._package_here is not None and self._package_here != self.site / self._package_in_task:
            # The package is not where its name implies, as when `lab.stats` is kept in `src/statistics`.
            return self._package_here
        top_level_name = path.partition("/")[0]
        return self.site / top_level_name

    def _header(self, name: str) -> str:
        """Returns the value of a header such as `Version`, or an empty string if there is none."""
        headers, _, _description = self._read_main_metadata().partition("\n\n")
        match = re.search(rf"^{name}: *(.*)", headers, re.MULTILINE)
        return match[1].strip() if match else ""

    def _read_main_metadata(self) -> str:
        for name in _MAIN_METADATA:
            if text := self.read(name):
                return text
        return ""

    def _libraries_without_source(self) -> dict[str, str]:
        """
        Returns the module name of each library that no `.py` file replaces, by path.

        mypyc's shared library is left out: only its compiled modules need it, and their sources replace them.
        """
        libraries = {}
        for path in sorted(self.compiled):
            name = module_name(path)
            has_source = f"{name.replace('.', '/')}.py" in self.paths
            if LIBRARY.search(path) and "__mypyc" not in path and not has_source:
                libraries[path] = name
        return libraries

    def _imports_among(self, modules: Collection[str]) -> Iterator[tuple[str, When]]:
        """Yields each import of one of these modules in the project's source files."""
        words = {name.rpartition(".")[2].encode() for name in modules}
        for path, file in self._sources.items():
            source = file.read_bytes()
            if not any(word in source for word in words):
                continue
            for imported, when in imports_of(file, module_name(path)).items():
                for name in prefixes(imported):
                    if name in modules:
                        yield name, when

    @functools.cached_property
    def _sources(self) -> dict[str, Path]:
        return {path: file for path, file in self.files.items() if path.endswith(".py")}

    @functools.cached_property
    def _record(self) -> str:
        """The list of its files. That of an editable installation does not have the project's files."""
        return "" if self.is_editable else self.read("RECORD")

    @functools.cached_property
    def _unrecorded_roots(self) -> list[Path]:
        """Its packages and modules, where no RECORD lists its files, as on Debian."""
        if self._package_here is not None:
            return [self._package_here]
        if self.info is None:
            return []
        project = project_of(self.info)
        roots: list[Path] = []
        # Without `top_level.txt`, the project is assumed to have one module with the project's name.
        tops = self.read("top_level.txt").split() or [project]
        for top in tops:
            if top.isidentifier():
                root = self._own_part_of(top, project)
                roots += filter(is_module, (root, root.with_suffix(".py")))
        return roots

    def _own_part_of(self, top: str, project: str) -> Path:
        """
        Returns the folder of `top` in the site, or only the project's subfolder if `top` is a namespace.

        For example, the project `lazr_uri` has only the part `lazr/uri` of the namespace `lazr`.
        """
        subfolder = self.site / top / project.removeprefix(f"{top}_")
        project_starts_with_top = subfolder.name != project
        if subfolder.is_dir() and project_starts_with_top:
            return subfolder
        return subfolder.parent

    @functools.cached_property
    def _is_all_linked(self) -> bool:
        return all(self.locate(path).is_symlink() for path in self.paths if path.endswith(".py"))

    def _is_sent(self, path: str) -> bool:
        *folders, name = path.split("/")
        # A project folder may hold anything, so an editable installation gives only its source.
        if "tests" in folders or (self.is_editable and not name.endswith(".py")):
            return False
        return path not in self.compiled and self.locate(path).is_file() and self.contains(path)

    def _path_in_task(self, file: Path) -> str:
        if self._package_here is None:
            return file.relative_to(self.site).as_posix()
        return (self._package_in_task / file.relative_to(self._package_here)).as_posix()


def total_size(files: Iterable[Path]) -> int:
    # An empty file counts as one byte, so that only a distribution without files has the size 0.
    return sum(max(1, file.stat().st_size) for file in files)


def normalize_project(name: str) -> str:
    return re.sub(r"[-_.]+", "_", name).lower()


def project_of(info: Path) -> str:
    """Returns the normalized name of a project, given its `NAME-VERSION.dist-info`."""
    return normalize_project(info.stem.partition("-")[0])


def _parents(name: str) -> list[str]:
    return prefixes(name)[:-1]


def _is_in_module(path: str) -> bool:
    """Excludes the other things in a RECORD: commands, metadata, `.pth` files, and paths outside of it."""
    parts = path.split("/")
    if any(part in ("..", "__pycache__") or ":" in part for part in parts):
        return False
    if len(parts) > 1:
        return parts[0].isidentifier()
    return path.endswith(".py") or LIBRARY.search(path) is not None


def _is_compiled(path: str, file: Path) -> bool:
    has_suffix = "." in path.rpartition("/")[2]
    if not has_suffix:
        with contextlib.suppress(OSError), open(file, "rb") as opened:
            return opened.read(4) in _EXECUTABLE_MAGIC
    return path.endswith(".exe") or LIBRARY.search(path) is not None
