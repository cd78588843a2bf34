"""
Finds the modules on `sys.path` and the distributions that own them, without importing anything.

`Environment.find` repeats Python's own search, since `importlib` would import a submodule's parents.
`Environment.owners` then tells to which installed project the module's file belongs.

A *site* is a folder of `sys.path`. A module's *roots* are its file, or the folders of its package. A module
is *relocated* if its file is not where its name implies, so that only an import hook finds it.
"""

from __future__ import annotations

import contextlib
import functools
import os
import pkgutil
import sys
from collections.abc import Iterable, Iterator
from importlib.machinery import BuiltinImporter, FrozenImporter, PathFinder
from pathlib import Path

from .distribution import Distribution, normalize_project, project_of
from .installed import (
    Module,
    find_top,
    is_installed,
    is_module,
    is_relocated,
    module_name,
    module_of,
    prefixes,
    site_of,
    top_of,
)


class Environment:
    """What is installed on `sys.path`. It caches what it reads."""

    def __init__(self) -> None:
        self._modules: dict[str, Module | None] = {}
        self._distributions_by_site: dict[Path, list[Distribution]] = {}
        #: The distributions that may have a top-level module, by its site and its name.
        self._candidates: dict[tuple[Path, str], list[Distribution]] = {}
        #: The owner of each package that no metadata lists, by the package's root. None for no owner.
        self._unlisted: dict[Path, Distribution | None] = {}
        #: The installed projects, by normalized name. None until it is first needed.
        self._projects: dict[str, Distribution] | None = None
        # These caches belong to the instance, so that a new environment reads the disk again.
        self._list_folder = functools.cache(_list_folder)
        self._extends_path = functools.cache(_extends_path)

    def find(self, name: str) -> Module | None:
        if name not in self._modules:
            self._modules[name] = self._search(name)
        return self._modules[name]

    def separate_parts(self, name: str) -> dict[str, list[Path]]:
        """
        Returns the roots of each package on the way to a module that is not stored in its parent's folder.

        An editable installation may keep `lab.stats` in `src/statistics`, for example. For `lab.stats.fit`,
        the result is then `{"lab.stats": [Path("src/statistics")]}`.
        """
        parts = {}
        names = prefixes(name)
        for parent_name, child_name in zip(names, names[1:]):
            parent, child = self.find(parent_name), self.find(child_name)
            if parent is None or child is None:
                break
            if not all(_is_in_usual_place(root, child_name, parent) for root in child.roots):
                parts[child_name] = child.roots
        return parts

    def owners(self, name: str, file: Path) -> list[Distribution]:
        """
        Returns the distributions that have a module's file. The list is empty if the file belongs to none.

        There may be several, since the projects of a namespace can share its `__init__.py`.
        """
        if is_relocated(name, file):
            return self._owners_of_relocated(name, file)
        site = site_of(name, file)
        top = top_of(name)
        path = file.relative_to(site).as_posix()
        candidates = self._candidates_for(site, top)
        if listed := [candidate for candidate in candidates if path in candidate.paths]:
            return listed
        root = _outermost_package(site, name) or file
        # If a distribution lists `a/__init__.py` but not `a/added.py`, then the added file has no owner.
        init_path = f"{root.relative_to(site).as_posix()}/__init__.py"
        if any(init_path in candidate.paths for candidate in candidates):
            return []
        if root not in self._unlisted:
            self._unlisted[root] = self._owner_of_unlisted(site, root)
        owner = self._unlisted[root]
        return [] if owner is None else [owner]

    def project(self, name: str) -> Distribution | None:
        """Returns the installed project, or None if it is absent or editable, which hides its file list."""
        if self._projects is None:
            projects: dict[str, Distribution] = {}
            for distribution in self._all_distributions():
                if distribution.info:
                    # The first one on `sys.path` wins.
                    projects.setdefault(project_of(distribution.info), distribution)
            self._projects = projects
        found = self._projects.get(normalize_project(name))
        return None if found is None or found.editable_folder else found

    def _owner_of_unlisted(self, site: Path, root: Path) -> Distribution | None:
        """Returns the owner of a package that no metadata lists, or None if no project has the package."""
        name = module_name(root.relative_to(site).as_posix())
        if is_installed(root):
            # In `site-packages`, a package without metadata counts as a distribution of its own.
            return Distribution(site, None, root, name)
        return self._find_editable(site, root, name)

    def _owners_of_relocated(self, name: str, file: Path) -> list[Distribution]:
        """Returns the editable installation that has the file, if there is one."""
        found = self._innermost_package_with(name, file)
        if found is None:
            return []
        package, root = found
        if root not in self._unlisted:
            self._unlisted[root] = self._find_editable(root.parent, root, package)
        owner = self._unlisted[root]
        return [] if owner is None else [owner]

    def _innermost_package_with(self, name: str, file: Path) -> tuple[str, Path] | None:
        """Returns the name and the root of the innermost separately stored package that has the file."""
        top = top_of(name)
        module = self.find(top)
        outermost_first = {top: module.roots if module else [], **self.separate_parts(name)}
        for package, roots in reversed(outermost_first.items()):
            for root in roots:
                if file.is_relative_to(root):
                    return package, root
        return None

    def _search(self, name: str) -> Module | None:
        package, _, last_name = name.rpartition(".")
        if not package:
            return find_top(name)
        parent = self.find(package)
        if parent is None:
            return None
        is_package = bool(parent.folders or parent.hook_entries)
        if not is_package:
            return None
        folders = list(parent.folders)
        if parent.file and self._extends_path(parent.file):
            folders += [Path(os.path.abspath(entry), *package.split(".")) for entry in sys.path]
        module = self._search_folders(dict.fromkeys(folders), last_name)
        if module is not None:
            return module
        if parent.file and is_installed(parent.file):
            # A regular package in `site-packages` is taken to have all submodules in its folders.
            return None
        # An editable installation may add to a namespace, or keep a subpackage elsewhere.
        return _ask_import_hooks(name, parent)

    def _search_folders(self, folders: Iterable[Path], name: str) -> Module | None:
        """Searches as Python does, but prefers a source file to the extension that was compiled from it."""
        namespace_portions = []
        for folder in folders:
            subfolder = folder / name
            # For `fit`, these might be `fit` and `fit.py`. Only an entry without a suffix can be a package.
            entries_with_stem = self._list_folder(folder).get(name, [])
            may_be_package = name in entries_with_stem
            if may_be_package and (init_file := self._code_file(subfolder, "__init__")):
                return Module(init_file, (subfolder,))
            if file := self._code_file(folder, name):
                return Module(file, ())
            if may_be_package and subfolder.is_dir():
                namespace_portions.append(subfolder)
        return Module(None, tuple(namespace_portions)) if namespace_portions else None

    def _code_file(self, folder: Path, stem: str) -> Path | None:
        """Returns the source file with this stem, or else the extension."""
        names = self._list_folder(folder).get(stem, [])
        if f"{stem}.py" in names:
            return folder / f"{stem}.py"
        return next((folder / name for name in names if name.endswith((".so", ".pyd"))), None)

    def _candidates_for(self, site: Path, top: str) -> list[Distribution]:
        if (site, top) not in self._candidates:
            self._candidates[site, top] = [
                distribution
                for distribution in self._distributions_in(site)
                if distribution.may_have(top) and not distribution.editable_folder
            ]
        return self._candidates[site, top]

    def _find_editable(self, site: Path, root: Path, name: str) -> Distribution | None:
        """Returns the editable installation that has the package `name`."""
        top = top_of(name)
        for project in self._all_distributions():
            if not (project.editable_folder and project.info):
                continue
            if not root.resolve().is_relative_to(project.editable_folder.resolve()):
                continue
            # The project's folder may be on `sys.path`, with modules that are no part of it.
            if listed_tops := project.read("top_level.txt").split():
                is_part = top in listed_tops
            else:
                is_part = root.is_dir() or top == project_of(project.info)
            if is_part:
                return Distribution(site, project.info, root, name, is_editable=True)
        return None

    def _all_distributions(self) -> Iterator[Distribution]:
        for folder in sys.path:
            yield from self._distributions_in(Path(os.path.abspath(folder)))

    def _distributions_in(self, site: Path) -> list[Distribution]:
        if site not in self._distributions_by_site:
            names = [name for group in self._list_folder(site).values() for name in group]
            self._distributions_by_site[site] = [
                Distribution(site, site / name)
                for name in names
                if name.endswith((".dist-info", ".egg-info"))
            ]
        return self._distributions_by_site[site]


def current_environment() -> Environment:
    """Returns the same object until something is installed, since an executor may need it in every round."""
    folders = filter(os.path.isdir, map(os.path.abspath, sys.path))
    return _environment_for(tuple((folder, os.stat(folder).st_mtime_ns) for folder in folders))


@functools.lru_cache(maxsize=1)
def _environment_for(_state: object) -> Environment:
    """The unused state is the cache's key."""
    return Environment()


def _is_in_usual_place(root: Path, name: str, parent: Module) -> bool:
    """Whether the root of `lab.stats`, for example, is `stats` or `stats.py` in a folder of `lab`."""
    last_name = name.rpartition(".")[2]
    return root.parent in parent.folders and root.name.partition(".")[0] == last_name


def _outermost_package(site: Path, name: str) -> Path | None:
    """Returns the folder of the first regular package in a module's name, which skips namespace packages."""
    for package in prefixes(name):
        folder = site / package.replace(".", "/")
        if is_module(folder):
            return folder
    return None


def _ask_import_hooks(name: str, parent: Module) -> Module | None:
    """Finds a submodule with the finders that installed projects have added to Python's own."""
    searches = [
        functools.partial(finder.find_spec, name, list(map(str, parent.folders)))
        for finder in sys.meta_path
        if finder not in (BuiltinImporter, FrozenImporter, PathFinder) and hasattr(finder, "find_spec")
    ]
    for entry_finder in filter(None, map(pkgutil.get_importer, parent.hook_entries)):
        searches.append(functools.partial(entry_finder.find_spec, name))
    for search in searches:
        # A hook may rely on the parent having been imported.
        with contextlib.suppress(Exception):
            if spec := search():
                return module_of(spec)
    return None


def _extends_path(init_file: Path) -> bool:
    """Whether a package is a namespace in the older style of `pkgutil` or `pkg_resources`."""
    with contextlib.suppress(OSError):
        source = init_file.read_bytes()
        return b"extend_path(" in source or b"declare_namespace(" in source
    return False


def _list_folder(folder: Path) -> dict[str, list[str]]:
    """Returns a folder's entries by their stem, which is the part of the name before the first dot."""
    entries: dict[str, list[str]] = {}
    with contextlib.suppress(OSError):
        for name in sorted(os.listdir(folder)):
            entries.setdefault(name.partition(".")[0], []).append(name)
    return entries
