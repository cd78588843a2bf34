"""
Chooses the installed packages that a job sends. `Packages.add` does so for one import of the job.

An import is added in three steps. The chosen files are part of the keys of users' results.

1. `Tracer` finds the modules that the import always loads. Their distributions are chosen.
2. `_with_requirements` adds the projects that the metadata of those distributions requires.
3. `_explore` adds the *extras*: small packages that the sent code may import, as in a function or a `try`.

A module is *named* if the researcher lists it in `modules=`. A *top* is a top-level module, and a *path* is a
file's name below a folder of `sys.path` in a task.
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from .descriptions import describe_fallbacks, describe_packages, describe_version_conflicts, format_size
from .distribution import Distribution, normalize_project, total_size
from .environment import current_environment
from .imports import When, imports_of
from .installed import LIBRARY, is_installed, module_name, path_of, prefixes, top_of, top_of_path
from .own_modules import OwnModules
from .tracing import Sources, StandIns, Tracer, Unavailable
from .unused_imports import STAND_IN_FILES

__all__ = ["MAX_BYTES", "Packages", "Unavailable"]

#: The most that is sent without being named.
MAX_BYTES = 100 * 10**6
#: The most that is sent for one import which a package neither requires nor always runs.
_MAX_EXTRA_BYTES = 5 * 10**6
#: Optional imports of these serve notebooks, tests and builds, and never a task.
_TOOLS = (
    "IPython",
    "ipykernel",
    "ipywidgets",
    "pytest",
    "_pytest",
    "nose",
    "hypothesis",
    "sphinx",
    "setuptools",
    "pip",
    "Cython",
    "mypy",
)

#: Files by their path below a folder of `sys.path`.
_Files = dict[str, Path]
_DISABLED_JIT: _Files = {"numba.py": Path(__file__).with_name("disabled_jit.py")}


class Packages:
    """The installed packages of one job."""

    def __init__(
        self,
        has: Callable[[str], bool],
        limits: Mapping[str, Any] | None,
        naming: str = "pass modules=[{!r}]",
        versions: Mapping[str, str] | None = None,
    ) -> None:
        """
        Starts with no packages.

        :param has: whether tasks have a top-level module already
        :param limits: the runtime's `pythonVersion`, and advice about `compiled` and other (`alternatives`)
            packages that it lacks, from packages/jobs/src/python/limits.ts
        :param naming: how the researcher names a package, as a format for messages
        :param versions: those of the runtime's packages, by distribution name
        """
        #: The files to send, from which the caller must still withhold the private ones.
        self.files: _Files = {}
        #: What is sent instead of a file's content, by path: it has stand-ins or lacks a description.
        self.rewritten: dict[str, bytes] = {}
        #: The top-level modules in `files`.
        self.tops: set[str] = set()
        #: The modules of the runtime's packages that are imported while these packages load.
        self.imports: set[str] = set()
        #: The paths of the named packages' files, which are sent even if they may hold a secret.
        self.named_paths: set[str] = set()
        #: The modules of editable installations, of which only those are sent that the code can import.
        self.own = OwnModules()
        #: Whether tasks get `_DISABLED_JIT` in place of Numba.
        self._replaces_numba = _is_jit_disabled()
        provided = {"numba"} if self._replaces_numba else set()
        self._has: Callable[[str], bool] = lambda top: top in provided or has(top)
        self._naming = naming
        self._environment = current_environment()
        table = limits or {}
        self._python_version: str | None = table.get("pythonVersion")
        self._versions = {normalize_project(name): version for name, version in (versions or {}).items()}
        self._tracer = Tracer(
            self._environment, self._has, table.get("compiled", {}), table.get("alternatives", {}), naming
        )
        #: The chosen distributions, each with the bytes that are sent of it.
        self._chosen: dict[Distribution, int] = {}
        #: The bytes that count towards `MAX_BYTES`.
        self._unnamed_bytes = 0
        #: The distributions of the modules that the researcher has named.
        self._named: set[Distribution] = set()
        #: The required projects that a task cannot import.
        self._unusable: set[Distribution] = set()
        #: For the summary: the labels of the projects that sent code needs, and that cannot be sent.
        self._left_out: set[str] = set()
        #: The installed top-level modules for which the job's code has a fallback.
        self._guarded: set[str] = set()
        #: The modules that were searched for optional imports.
        self._explored: set[str] = set()
        #: The error of each name that was passed to `add`, or None if it was added.
        self._outcomes: dict[str, Unavailable | None] = {}

    def exclude(self, name: str) -> None:
        """Keeps a module (`yaml`) or a project (`PyYAML`) from being sent. Call this before adding any."""
        is_module_name = self._environment.find(top_of(name)) is not None
        project = None if is_module_name else self._environment.project(name)
        modules = project.entries if project else [name]
        self._tracer.excluded.update(map(top_of, modules))

    def is_excluded(self, top: str) -> bool:
        return top in self._tracer.excluded

    def note_fallback(self, top: str) -> None:
        """Records that the job's code goes on without a module. `warnings` names it if it is not sent."""
        is_wanted = not (top in _TOOLS or self.is_excluded(top) or self._has(top))
        if is_wanted and self._environment.find(top):
            self._guarded.add(top)

    def add(self, name: str, is_optional: bool = False) -> None:
        """Adds what the import of `name` needs. Raises `Unavailable`, and then adds nothing."""
        name = name.removesuffix(".*")
        if is_optional and (top_of(name) in _TOOLS or self.is_excluded(top_of(name))):
            return
        if self._replace_numba(top_of(name)):
            return
        has_failed = self._outcomes.get(name) is not None
        # An import that has failed while it was optional may succeed with stand-ins.
        if name not in self._outcomes or (has_failed and not is_optional):
            self._outcomes[name] = self._try_to_add(name, is_optional)
        if (problem := self._outcomes[name]) is not None:
            raise problem

    def add_named(self, name: str) -> None:
        """Adds the whole folder of a module, or else a project, whatever its size. Raises `Unavailable`."""
        top = top_of(name)
        module = self._environment.find(top)
        if module is None and (project := self._environment.project(name)):
            for entry in filter(self._environment.find, project.entries):
                self.add_named(entry)
            return
        roots_by_package = {top: module.roots if module else [], **self.separate_parts(name)}
        # Without metadata (`info`), a `Distribution` lists every file below its root.
        folders = [
            Distribution(site=root.parent, info=None, root=root, root_name=package)
            for package, roots in roots_by_package.items()
            for root in roots
        ]
        # Tasks keep the runtime's copy if the researcher has no copy, or has a copy with compiled parts.
        if self._has(top) and (not folders or any(folder.compiled for folder in folders)):
            return
        self._add_folders(top, folders)

    def separate_parts(self, name: str) -> dict[str, list[Path]]:
        """Locates those among a module and its parents that lie outside of their own parent's folder."""
        return self._environment.separate_parts(name)

    def add_own(self, name: str, is_named: bool = False) -> None:
        """Adds the metadata and recorded data files of a researcher's own module, if it was installed."""
        owners = self._owners_of_module(name)
        if is_named:
            self._named.update(owners)
            self._choose_named({}, self._with_requirements(owners, is_named=True))
            return
        with contextlib.suppress(Unavailable):
            self._choose(name, {}, owners, MAX_BYTES)

    def add_named_files(self, files: _Files) -> None:
        """Adds files from the folder of a named module, even those that may hold a secret."""
        self.named_paths.update(files)
        self._include(files)

    def obstacle(self, name: str) -> Unavailable | None:
        """Returns why a task cannot import a module, without adding it."""
        try:
            self._tracer.trace(name)
        except Unavailable as error:
            return error
        return None

    def summary(self) -> str | None:
        """Describes what is sent. Returns None if that is nothing."""
        return ". ".join(describe_packages(self._sent_bytes(), self._named, self._left_out)) or None

    def warnings(self) -> list[str]:
        """Returns the reasons why these packages may give other results in a task."""
        return [
            *describe_fallbacks(self._guarded - self.tops, self._naming),
            *describe_version_conflicts(list(self._sent_bytes()), self._python_version, self._versions),
        ]

    def _replace_numba(self, top: str) -> bool:
        """Sends decorators that do nothing, if the module is Numba and they do nothing here too."""
        is_replaced = top == "numba" and self._replaces_numba
        if is_replaced:
            self._include(_DISABLED_JIT)
        return is_replaced

    def _sent_bytes(self) -> dict[Distribution, int]:
        """Returns the size of each chosen distribution of which any file is sent."""
        unsent = self.own.offered.keys() - self.own.choose().keys() - self.files.keys()
        sizes = {
            sent: size - total_size(sent.files[path] for path in unsent.intersection(sent.files))
            for sent, size in self._chosen.items()
            if size
        }
        return {sent: size for sent, size in sizes.items() if size}

    def _try_to_add(self, name: str, is_optional: bool) -> Unavailable | None:
        """Does the work of `add`, and returns its error instead of raising it."""
        try:
            sources, stand_ins = self._tracer.trace_with_stand_ins(name, may_replace=not is_optional)
            self._choose(name, sources, self._with_requirements(self._owners(sources)), MAX_BYTES)
        except Unavailable as error:
            return error
        self._add_stand_ins(stand_ins)
        self._explore(sources, adds_extras=True)
        return None

    def _add_folders(self, top: str, folders: list[Distribution]) -> None:
        """Adds a named module with all files of its folders, whether or not any metadata lists them."""
        self._tracer.named.add(top)
        sources, stand_ins = self._tracer.trace_with_stand_ins(top)
        files: _Files = {}
        for folder in folders:
            files.update({path: folder.locate(path) for path in folder.paths if _is_sent_if_named(path)})
        paths = sorted(files)
        modules = {module_name(path): files[path] for path in paths if path.endswith(".py")}
        # If no distribution has the modules, the folders themselves count as the distributions.
        owners = self._owners(modules) or folders
        self._named.update(owners)
        distributions = self._with_requirements([*owners, *self._owners(sources)], is_named=True)
        self._choose_named(sources, distributions)
        allowed = {path for folder in folders for path in folder.paths_without_stray_links()}
        self.add_named_files({path: files[path] for path in paths if path in allowed})
        self._add_stand_ins(stand_ins)
        self._explore(sources, adds_extras=True)

    def _add_stand_ins(self, stand_ins: StandIns) -> None:
        self.rewritten.update(stand_ins.sources)
        for _importer, top in stand_ins.imports:
            self.files.update(STAND_IN_FILES)
            owners = self._owners_of_module(top)
            self._left_out.add(owners[0].label if owners else top)

    def _owners_of_module(self, name: str) -> list[Distribution]:
        module = self._environment.find(name)
        return self._owners({name: module.file}) if module and module.file else []

    def _owners(self, sources: Sources) -> list[Distribution]:
        """Returns the distributions of these modules. A file with several owners is ignored."""
        distributions = []
        for name, file in sources.items():
            owners = self._environment.owners(name, file)
            if len(owners) == 1:
                distributions += owners
        return list(dict.fromkeys(distributions))

    def _with_requirements(
        self, distributions: Iterable[Distribution], is_named: bool = False
    ) -> list[Distribution]:
        """
        Returns the distributions, and their direct and indirect requirements that a task can import.

        Whatever is already chosen is left out. With `is_named`, the given distributions are kept even then,
        so that `_choose_named` can mark their files as named.
        """
        # The loop appends to this queue.
        queue = [given for given in dict.fromkeys(distributions) if is_named or given not in self._chosen]
        seen = set(queue)
        for distribution in queue:
            # An editable project may require much that only its other parts use.
            if distribution.is_editable and not is_named:
                continue
            for project in self._required_projects(distribution):
                if project in seen:
                    continue
                needed = self._resolve_requirement(project)
                new = [other for other in needed if other not in seen and other not in self._chosen]
                seen.update([project, *new])
                queue += new
        return queue

    def _required_projects(self, distribution: Distribution) -> Iterator[Distribution]:
        """Yields the distribution's requirements that are installed."""
        return filter(None, map(self._environment.project, distribution.requirements))

    def _resolve_requirement(self, project: Distribution) -> list[Distribution]:
        """
        Returns a required project, and the distributions that its import loads.

        Returns nothing if the runtime has the project, or if a task can import none of its modules. In the
        latter case it records the project in `_unusable`.
        """
        tops = {top_of_path(path) for path in project.paths if path.endswith(".py")}
        if self._runtime_has_project(tops):
            return []
        traces = []
        for entry in project.entries:
            with contextlib.suppress(Unavailable):
                traces.append(self._tracer.trace(entry))
        if project.paths and not traces:
            self._unusable.add(project)
            return []
        needed = [project]
        for sources in traces:
            needed += self._owners(sources)
        return needed

    def _runtime_has_project(self, tops: set[str]) -> bool:
        """Whether tasks already have the project with these top-level modules."""
        # Only public modules count, if there are any: PyYAML has a private module that the runtime lacks.
        if public_tops := {top for top in tops if not top.startswith("_")}:
            return all(map(self._tracer.is_provided, public_tops))
        return bool(tops) and all(map(self._tracer.is_provided, tops))

    def _choose(self, name: str, sources: Sources, distributions: list[Distribution], max_bytes: int) -> None:
        """Adds what the import of `name` needs, unless a check raises `Unavailable`."""
        files_of = {new: self._files_to_send(new) for new in distributions if new not in self._chosen}
        sizes = _sizes(files_of)
        self._check_credentials(name, files_of)
        self._check_size(name, sizes, max_bytes)
        self._unnamed_bytes += sum(sizes.values())
        self._record_choice(sources, files_of, sizes)

    def _choose_named(self, sources: Sources, distributions: list[Distribution]) -> None:
        """Adds without checks. The files of a named distribution that is already chosen become named."""
        files_of = {distribution: self._files_to_send(distribution) for distribution in distributions}
        self._record_choice(sources, files_of, _sizes(files_of))

    def _record_choice(
        self, sources: Sources, files_of: Mapping[Distribution, _Files], sizes: Mapping[Distribution, int]
    ) -> None:
        self._chosen.update(sizes)
        for distribution, files in files_of.items():
            self._record_left_out(distribution)
            if files:
                self.rewritten.update(distribution.metadata_without_description)
            if distribution in self._named:
                self.add_named_files(files)
            elif distribution.is_editable and files:
                self.own.offered.update({path: file for path, file in files.items() if path.endswith(".py")})
                self._include(distribution.metadata)
            else:
                self._include(files)
        self.own.need(sources)
        editable = {path for sent in self._chosen if sent.is_editable for path in sent.files}
        self._include({path: file for path, file in self.own.choose().items() if path in editable})
        # `files_of` lacks a traced module that lies in a `tests` folder, or that several projects share.
        self._include({path_of(module, file): file for module, file in sources.items()})
        self._tracer.sent.update(sources)

    def _check_credentials(self, name: str, files_of: Mapping[Distribution, _Files]) -> None:
        for distribution, files in files_of.items():
            if files and distribution.has_credential:
                raise Unavailable(
                    f", but the metadata of {distribution.label} has a URL with a password or token, "
                    f"which volunteers could read. {self._how_to_override(name)}"
                )

    def _check_size(self, name: str, sizes: Mapping[Distribution, int], max_bytes: int) -> None:
        added_bytes = sum(sizes.values())
        total_bytes = self._unnamed_bytes + added_bytes
        if added_bytes > max_bytes or total_bytes > MAX_BYTES:
            largest = max(sizes, key=lambda distribution: sizes[distribution])
            raise Unavailable(
                f", which brings the job's packages to {format_size(total_bytes)} "
                f"({largest.label} has {format_size(sizes[largest])}). "
                f"Askee sends at most {format_size(MAX_BYTES)} by itself. {self._how_to_override(name)}"
            )

    def _how_to_override(self, name: str) -> str:
        return f"To send it anyway, {self._naming.format(top_of(name))}"

    def _record_left_out(self, distribution: Distribution) -> None:
        if not distribution.is_editable:
            required = self._required_projects(distribution)
            self._left_out.update(project.label for project in required if project in self._unusable)

    def _include(self, files: _Files) -> None:
        self.files.update(files)
        self.tops.update(top_of(module_name(path)) for path in files if path.endswith(".py"))

    def _files_to_send(self, distribution: Distribution) -> _Files:
        """Returns a distribution's files and metadata, or nothing if none of its modules is wanted."""
        tops = set(map(top_of_path, distribution.files))
        wanted = {top for top in tops if self._is_wanted(top, distribution)}
        if tops and not wanted:
            return {}
        files = {path: file for path, file in distribution.files.items() if top_of_path(path) in wanted}
        return files | distribution.metadata

    def _is_wanted(self, top: str, distribution: Distribution) -> bool:
        """Whether the distribution's copy of a top-level module is to be sent."""
        module = self._environment.find(top)
        if module is None or self._tracer.is_provided(top) or self.is_excluded(top):
            return False
        if distribution.is_editable:
            # An editable installation is known only by the module that was found.
            return True
        # A module of the same name, earlier on `sys.path`, may hide the distribution's copy.
        return any(root.parent == distribution.site for root in module.roots)

    def _explore(self, sources: Sources, adds_extras: bool) -> None:
        """
        Follows all imports of these modules, including the optional ones, through the files that are sent.

        Imports of the runtime's packages are recorded in `imports`. With `adds_extras`, an
        imported module that is not sent is added if it can be, so that the importer behaves as it does here.
        """
        # The loop appends to this queue.
        queue = [(name, file) for name, file in sources.items() if name not in self._explored]
        self._explored.update(sources)
        for importer, importer_file in queue:
            for name, when in imports_of(importer_file, importer).items():
                top = top_of(name)
                if self._tracer.is_standard(top) or self._replace_numba(top):
                    continue
                if self._tracer.is_provided(top):
                    runs_while_loading = when < When.LATER and importer in sources
                    if runs_while_loading:
                        self.imports.add(name)
                    continue
                unexplored = self._unexplored_modules(name)
                is_sent = all(path_of(module, file) in self.files for module, file in unexplored.items())
                if is_sent:
                    self._explored.update(unexplored)
                    queue += unexplored.items()
                elif adds_extras:
                    with contextlib.suppress(Unavailable):
                        self._add_extra(name, is_importer_editable=not is_installed(importer_file))

    def _add_extra(self, name: str, is_importer_editable: bool) -> None:
        """
        Adds a module that sent code may import. Raises `Unavailable` if it is too large or cannot run.

        An extra must be small and have metadata, unless an editable project imports it.
        """
        was_passed_to_add = name in self._outcomes
        if top_of(name) in _TOOLS or was_passed_to_add:
            return
        sources = self._tracer.trace(name)
        owners = self._owners(sources)
        if is_importer_editable:
            max_bytes = MAX_BYTES
        elif all(owner.info for owner in owners):
            max_bytes = _MAX_EXTRA_BYTES
        else:
            return
        self._choose(name, sources, self._with_requirements(owners), max_bytes)
        self._explore(sources, adds_extras=False)

    def _unexplored_modules(self, name: str) -> Sources:
        """Returns those among a module and its parent packages that have a file, and were not explored."""
        sources = {}
        for prefix in prefixes(name):
            module = self._environment.find(prefix)
            if module and module.file and prefix not in self._explored:
                sources[prefix] = module.file
        return sources


def _is_jit_disabled() -> bool:
    """Whether Numba's own switch is set. Once Numba is imported, the variable may no longer apply."""
    if config := sys.modules.get("numba.core.config"):
        return bool(config.DISABLE_JIT)
    return os.environ.get("NUMBA_DISABLE_JIT") == "1"


def _is_sent_if_named(path: str) -> bool:
    """Excludes libraries and tests."""
    below_top = path.split("/")[1:]
    return not LIBRARY.search(path) and "tests" not in below_top


def _sizes(files_of: Mapping[Distribution, _Files]) -> dict[Distribution, int]:
    return {distribution: total_size(files.values()) for distribution, files in files_of.items()}
