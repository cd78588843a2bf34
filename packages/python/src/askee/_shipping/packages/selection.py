"""Follows a job's imports through the installed packages, and collects the distributions that its tasks need."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from .imports import When, imports_of
from .installed import (
    LIBRARY,
    Distribution,
    current_environment,
    is_in_standard_library,
    is_installed,
    module_name,
    prefixes,
    site_of,
)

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
_LIST = "`askee runtime` lists the volunteers' packages"

#: The source file of each module, by its name.
Sources = dict[str, Path]


class Unavailable(Exception):
    """A task cannot import a module. The message continues a sentence that ends with the module's name."""


class Packages:
    """The installed packages of one job."""

    def __init__(
        self,
        has: Callable[[str], bool],
        limits: Mapping[str, Any] | None,
        naming: str = "pass modules=[{!r}]",
    ) -> None:
        """
        :param has: whether tasks have a top-level module already
        :param limits: the table of packages/jobs/src/python/limits.ts
        :param naming: how the researcher names a package
        """
        #: The files to send, by their path below a folder of `sys.path`.
        self.files: dict[str, Path] = {}
        self.tops: set[str] = set()
        #: The modules of the runtime's packages that are imported while these packages load.
        self.imports: set[str] = set()
        #: The runtime's packages that they may import at any time.
        self.libraries: set[str] = set()
        self._has, self._naming = has, naming
        self._compiled: Mapping[str, str] = (limits or {}).get("compiled", {})
        self._advice = {**self._compiled, **(limits or {}).get("alternatives", {})}
        self._environment = current_environment()
        self._sizes: dict[Distribution, int] = {}
        self._unnamed_bytes = 0
        self._named: set[str] = set()
        #: The requirements of sent projects that a task cannot import.
        self._left_out: set[str] = set()
        self._unusable: set[Distribution] = set()
        self._whole: set[Distribution] = set()
        self._loaded: Sources = {}
        self._explored: set[str] = set()
        self._outcomes: dict[str, Unavailable | None] = {}

    def add(self, name: str, is_optional: bool = False) -> None:
        """Adds what the import of `name` needs. Raises `Unavailable`, and then adds nothing."""
        name = name.removesuffix(".*")
        if is_optional and name.partition(".")[0] in _TOOLS:
            return
        if name not in self._outcomes:
            try:
                sources = self._trace(name)
                self._commit(sources, self._closure(self._owners(sources)), name, MAX_BYTES)
                self._add_extras(sources)
                self._outcomes[name] = None
            except Unavailable as error:
                self._outcomes[name] = error
        if (problem := self._outcomes[name]) is not None:
            raise problem

    def add_named(self, name: str) -> None:
        """Adds the whole folder of a module, or else a project, whatever its size. Raises `Unavailable`."""
        top = name.partition(".")[0]
        module = self._environment.find(top)
        if module is None and (project := self._environment.project(name)):
            for entry in filter(self._environment.find, project.entries):
                self.add_named(entry)
            return
        # An unlisted distribution has every file of its folder.
        folders = [Distribution(root.parent, None, root) for root in (module.roots if module else ())]
        # The runtime's copy has its compiled parts.
        if self._has(top) and (not folders or any(one.compiled for one in folders)):
            return
        self._named.add(top)
        sources = self._trace(top)
        files = {
            path: one.site / path
            for one in folders
            for path in one.paths
            if not LIBRARY.search(path) and "tests" not in path.split("/")[1:]
        }
        owners = (
            self._owners(
                {module_name(path): file for path, file in sorted(files.items()) if path.endswith(".py")}
            )
            or folders
        )
        self._whole.update(owners)
        self._commit(sources, self._closure([*owners, *self._owners(sources)], is_named=True), top, None)
        allowed = {
            path for one in folders for path in one.paths if is_installed(one.site) or one.contains(path)
        }
        self._include({path: files[path] for path in sorted(files.keys() & allowed)})
        self._add_extras(sources)

    def add_own(self, top: str, is_named: bool = False) -> None:
        """Adds the metadata and recorded data files of a module that is sent as the researcher's own, if it was installed."""
        module = self._environment.find(top)
        owners = self._owners({top: module.file} if module and module.file else {})
        self._whole.update(owners if is_named else ())
        with contextlib.suppress(Unavailable):
            self._commit(
                {},
                self._closure(owners, is_named) if is_named else owners,
                top,
                None if is_named else MAX_BYTES,
            )

    def obstacle(self, name: str) -> Unavailable | None:
        try:
            self._trace(name)
        except Unavailable as error:
            return error
        return None

    def summary(self) -> str | None:
        """Describes what is sent."""
        parts = sorted(
            (
                f"{one.label} ({_format_size(size)}{self._omission(one)})"
                for one, size in self._sizes.items()
                if size
            ),
            key=str.lower,
        )
        missing = (
            f". A task fails if it needs {' or '.join(sorted(self._left_out))}, which cannot be sent"
            if self._left_out
            else ""
        )
        return f"Tasks get these packages from your Python: {', '.join(parts)}{missing}" if parts else None

    def _omission(self, distribution: Distribution) -> str:
        if distribution.is_editable and distribution not in self._whole:
            return ", editable, so without data files"
        return ", without its compiled code" if distribution.compiled else ""

    def _is_provided(self, top: str) -> bool:
        return top not in self._named and (self._has(top) or (top.startswith("_") and self._is_standard(top)))

    def _is_standard(self, top: str) -> bool:
        module = self._environment.find(top)
        roots = module.roots if module else []
        return (
            any(map(is_in_standard_library, roots))
            if roots
            else top in getattr(sys, "stdlib_module_names", sys.builtin_module_names)
        )

    def _trace(self, wanted: str) -> Sources:
        """Returns the new modules that an import always loads. Raises `Unavailable` if a task cannot load one of them."""
        sources: Sources = {}
        # An import statement is the better explanation.
        suspicion = None
        queue, seen = [(name, "") for name in prefixes(wanted)], set(prefixes(wanted))
        for name, importer in queue:
            top = name.partition(".")[0]
            if name in self._loaded or self._is_provided(top):
                continue
            module = self._environment.find(name)
            file = module.file if module else None
            owners = self._environment.owners(name, file) if file else []
            subject = f"{importer} imports {name}, which" if importer else "it" if name == top else name
            advice = self._advice.get(top) or self._advice.get(wanted.partition(".")[0]) or _LIST
            if top not in self._named and top in self._compiled:
                raise _refusal(f"{subject} needs compiled code", advice)
            if top not in self._named and self._is_standard(top):
                raise _refusal(f"{subject} is a standard module that their Python lacks", advice)
            code = f"compiled code of {owners[0].label}" if owners else "compiled code"
            if file is not None and LIBRARY.search(file.name):
                raise _refusal(f"{subject} is {code}", advice)
            if library := _library_of(name, owners):
                suspicion = suspicion or _refusal(f"{subject} comes with {library}, {code}", advice)
            if not importer and name == top and module is None:
                raise _absence(self._advice.get(top, "Askee then sends it, if it is pure Python"))
            if file is not None and not (owners or is_installed(file) or top in self._named):
                if not importer:
                    raise Unavailable(
                        f", which is no installed package. To send it, {self._naming.format(top)}"
                    )
            elif file is not None:
                sources[name] = file
                always = (one for one, when in imports_of(file, name).items() if when is When.ALWAYS)
                new = [
                    one
                    for one in dict.fromkeys(part for one in always for part in prefixes(one))
                    if one not in seen
                ]
                seen.update(new)
                queue += [(one, name) for one in new]
        if suspicion is not None:
            raise suspicion
        if not sources and not self._is_known(wanted):
            raise _absence(f"The missing part is {wanted}")
        return sources

    def _is_known(self, name: str) -> bool:
        """False for a missing part of a namespace package."""
        return (
            self._is_provided(name.partition(".")[0])
            or self._environment.find(name) is not None
            or not self._loaded.keys().isdisjoint(prefixes(name))
        )

    def _owners(self, sources: Sources) -> list[Distribution]:
        owners = (self._environment.owners(name, file) for name, file in sources.items())
        return list(dict.fromkeys(one[0] for one in owners if len(one) == 1))

    def _closure(self, distributions: Iterable[Distribution], is_named: bool = False) -> list[Distribution]:
        """Adds the requirements that a task can import. An editable project may require much that only its other parts use."""
        found = [one for one in dict.fromkeys(distributions) if is_named or one not in self._sizes]
        seen = set(found)
        for distribution in found:
            projects = map(
                self._environment.project,
                distribution.requirements if is_named or not distribution.is_editable else (),
            )
            for project in filter(None, projects):
                new = (
                    [one for one in self._usable(project) if one not in seen and one not in self._sizes]
                    if project not in seen
                    else []
                )
                seen.update([project, *new])
                found += new
        return found

    def _usable(self, project: Distribution) -> list[Distribution]:
        """Returns a required project with what its import loads, or nothing if the runtime has it or it needs compiled code."""
        tops = {path.partition("/")[0].removesuffix(".py") for path in project.paths if path.endswith(".py")}
        # PyYAML has a private top-level module that the runtime's copy lacks.
        if tops and all(map(self._is_provided, {top for top in tops if not top.startswith("_")} or tops)):
            return []
        traces = []
        for entry in project.entries:
            with contextlib.suppress(Unavailable):
                traces.append(self._trace(entry))
        if project.paths and not traces:
            self._unusable.add(project)
            return []
        return [project, *(one for sources in traces for one in self._owners(sources))]

    def _commit(
        self, sources: Sources, distributions: list[Distribution], name: str, limit: int | None
    ) -> None:
        files = {one: self._files_of(one) for one in distributions if one not in self._sizes}
        sizes = {one: sum(file.stat().st_size or 1 for file in part.values()) for one, part in files.items()}
        total = sum(sizes.values())
        exposed = [
            one.label for one, part in files.items() if limit is not None and part and one.has_credential
        ]
        if exposed:
            raise Unavailable(
                f", but the metadata of {exposed[0]} has a URL with a password or token, which volunteers could read."
                f" To send it anyway, {self._naming.format(name.partition('.')[0])}"
            )
        if limit is not None and total > min(limit, MAX_BYTES - self._unnamed_bytes):
            largest = max(sizes, key=sizes.__getitem__)
            raise Unavailable(
                f", which brings the job's packages to {_format_size(self._unnamed_bytes + total)} ({largest.label} has {_format_size(sizes[largest])})."
                f" Askee sends at most {_format_size(MAX_BYTES)} by itself. To send it anyway, {self._naming.format(name.partition('.')[0])}"
            )
        self._unnamed_bytes += 0 if limit is None else total
        self._sizes.update(sizes)
        required = (
            self._environment.project(one)
            for part in files
            if not part.is_editable
            for one in part.requirements
        )
        self._left_out.update(one.label for one in required if one and one in self._unusable)
        for part in files.values():
            self._include(part)
        # These may be in a folder of tests, or shared by the projects of a namespace.
        self._include(
            {file.relative_to(site_of(one, file)).as_posix(): file for one, file in sources.items()}
        )
        self._loaded.update(sources)

    def _include(self, files: Mapping[str, Path]) -> None:
        self.files.update(files)
        self.tops.update(module_name(path).partition(".")[0] for path in files if path.endswith(".py"))

    def _files_of(self, distribution: Distribution) -> dict[str, Path]:
        """Leaves out top-level modules that the runtime has, or that another of the same name hides here."""

        def is_wanted(top: str) -> bool:
            module = self._environment.find(top)
            return (
                not self._is_provided(top)
                and module is not None
                and any(root.parent == distribution.site for root in module.roots)
            )

        tops = {path: path.partition("/")[0].removesuffix(".py") for path in distribution.files}
        wanted = set(filter(is_wanted, set(tops.values())))
        files = {path: file for path, file in distribution.files.items() if tops[path] in wanted}
        return {**files, **distribution.metadata} if files or not tops else {}

    def _add_extras(self, sources: Sources) -> None:
        """Adds the small packages that these modules may import, so that they behave as they do here."""
        for name, is_editable in self._optional_imports(sources):
            top = name.partition(".")[0]
            if top not in _TOOLS and name not in self._outcomes:
                with contextlib.suppress(Unavailable):
                    extra = self._trace(name)
                    owners = self._owners(extra)
                    if all(one.info for one in owners) or is_editable:
                        self._commit(
                            extra, self._closure(owners), name, MAX_BYTES if is_editable else _MAX_EXTRA_BYTES
                        )
                        # Their own optional imports are not followed, but count among the runtime's modules that are used.
                        list(self._optional_imports(extra))

    def _optional_imports(self, sources: Sources) -> Iterator[tuple[str, bool]]:
        """Yields what the modules, and the sent modules that they refer to, import from other packages. Records the runtime's."""
        queue = [(name, file) for name, file in sources.items() if name not in self._explored]
        self._explored.update(sources)
        for importer, file in queue:
            is_editable = not is_installed(file)
            for name, when in imports_of(file, importer).items():
                top = name.partition(".")[0]
                if self._is_standard(top):
                    continue
                if self._is_provided(top):
                    self.libraries.add(top)
                    self.imports.update([name] if when < When.LATER and importer in sources else [])
                    continue
                modules = ((one, self._environment.find(one)) for one in prefixes(name))
                files = {
                    one: module.file
                    for one, module in modules
                    if module and module.file and one not in self._explored
                }
                if all(
                    file.relative_to(site_of(one, file)).as_posix() in self.files
                    for one, file in files.items()
                ):
                    self._explored.update(files)
                    queue += files.items()
                else:
                    yield name, is_editable


def _library_of(name: str, owners: list[Distribution]) -> str | None:
    return next((one.loaded_libraries[name] for one in owners if name in one.loaded_libraries), None)


def _refusal(reason: str, advice: str) -> Unavailable:
    return Unavailable(f", which cannot run on volunteers: {reason}. {advice}")


def _absence(advice: str) -> Unavailable:
    remedy = "Install the project that provides it, or activate the environment that has it"
    return Unavailable(f", which neither the volunteers' Python nor {sys.executable} has. {remedy}. {advice}")


def _format_size(size: int) -> str:
    return f"{size / 1e6:.1f} MB".replace(".0 ", " ") if size >= 1e6 else f"{max(1, round(size / 1e3))} kB"
