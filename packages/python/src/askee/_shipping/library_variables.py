"""
Finds the variables of libraries that the researcher's code may set, as in `Image.MAX_IMAGE_PIXELS = None`.

A task imports each library anew, so it would miss such a change. `settings` sends the values, and finds them
with these steps:

1. `scan_script` lists the *sites*: the places in the source text that assign, mutate or call an import.
2. `set_by_call` guesses from a called function's name and code which variables it sets.
3. `resolve` looks up the present value of each variable.
"""

import ast
import dis
import functools
import itertools
import os
import re
import sys
import types
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, NamedTuple

from .._guest.settings import ItemStep, Step, Variable, follow
from .bytecode import codes_in
from .packages.installed import is_in_standard_library, is_installed
from .private_values import words_in
from .syntax import called_name

#: What code does with an object: it replaces it, changes it in place, calls it, deletes it, or reassigns any
#: of its attributes with `setattr`.
Action = Literal["assign", "mutate", "call", "delete", "reassign"]

#: The methods that change a container in place.
MUTATORS = {"add", "append", "clear", "discard", "extend", "insert", "pop", "remove", "setdefault", "update"}
#: The containers whose changes in place can be sent.
MUTABLE_CONTAINERS = (dict, list, set)

#: The name of a function that probably changes a setting: `seterr` or `use_style`, but not `setup`.
_SETTER = re.compile(r"^set(?!up)|(^|_)(set|use|enable|disable|config|configure)(_|$)")
#: A setter often leaves the work to a private function, so the functions that it uses are searched too.
_SETTER_DEPTH = 2
#: A string of this length or more is not taken for the name of a parameter.
_MAX_WORD_LENGTH = 100


class Reference(NamedTuple):
    """An expression such as `library.options["size"]`."""

    #: The name of a top-level module, such as `numpy`. In a `_Scan`'s sites it is still the variable that the
    #: source text uses, such as `np`, until `_sites_in_imports` expands it.
    root: str
    #: The attributes and items that follow: `("options", ItemStep("size"))`.
    steps: tuple[Step, ...]


class Change(NamedTuple):
    """An action, and the expression that it applies to."""

    action: Action
    target: Reference


class Site(NamedTuple):
    """A place in the researcher's code that may change something that it has imported."""

    action: Action
    target: Reference
    is_in_function: bool


@dataclass(frozen=True)
class Script:
    """What the source text of the researcher's script, notebook and modules contains."""

    #: The sites of each of the researcher's modules, by its name.
    sites: dict[str, list[Site]]
    #: The names of its keyword arguments, and its short strings. They may name an estimator's parameters.
    words: frozenset[str]
    #: All words of its text, in lower case. They help to judge whether a variable's value may be private.
    written: frozenset[str]

    @functools.cached_property
    def changed(self) -> dict[str, list[str]]:
        """Each target such as `config.TABLE` that is assigned or changed, with the modules that surely do."""
        origins: dict[str, list[str]] = {}
        for origin, sites in self.sites.items():
            for site in sites:
                if site.action in ("assign", "mutate"):
                    # A function may never have run.
                    origins.setdefault(_dotted(site.target), []).extend(
                        [] if site.is_in_function else [origin]
                    )
        return origins

    @functools.cached_property
    def assigned(self) -> list[str]:
        return self._targets_of("assign")

    @functools.cached_property
    def deleted(self) -> list[str]:
        return self._targets_of("delete")

    @functools.cached_property
    def reassigned_owners(self) -> list[str]:
        return self._targets_of("reassign")

    def _targets_of(self, action: Action) -> list[str]:
        sites = (site for sites in self.sites.values() for site in sites if site.action == action)
        return sorted({_dotted(site.target) for site in sites})


def _dotted(reference: Reference) -> str:
    """Returns `config.TABLE` for `config.TABLE["a"].size`."""
    attributes = itertools.takewhile(lambda step: isinstance(step, str), reference.steps)
    return ".".join(map(str, (reference.root, *attributes)))


class _Scan(NamedTuple):
    """What one file or one cell of a notebook contains."""

    #: What each name that an import binds refers to.
    imports: dict[str, Reference]
    sites: list[Site]
    #: The names of its keyword arguments, and its short strings.
    words: frozenset[str]
    #: All words of its text, in lower case.
    written: frozenset[str]


def scan_script() -> Script:
    """Scans the researcher's modules that are loaded now."""
    sites: dict[str, list[Site]] = {}
    words: set[str] = set()
    written: set[str] = set()
    for name, scans in _scan_own_modules():
        sites[name] = _sites_in_imports(scans)
        for scan in scans:
            words.update(scan.words)
            written.update(scan.written)
    return Script(sites, frozenset(words), frozenset(written))


def _sites_in_imports(scans: list[_Scan]) -> list[Site]:
    """Returns the distinct sites of one module that start at an imported name, with that name expanded."""
    imports: dict[str, Reference] = {}
    for scan in scans:
        imports.update(scan.imports)

    sites = []
    for scan in scans:
        for site in scan.sites:
            imported = imports.get(site.target.root)
            if imported is not None:
                target = Reference(imported.root, imported.steps + site.target.steps)
                sites.append(site._replace(target=target))
    return list(dict.fromkeys(sites))


def _scan_own_modules() -> Iterator[tuple[str, list[_Scan]]]:
    """Yields the name of each module, with a scan of its file or of each of its cells."""
    folders = _project_folders()
    for name, module in list(sys.modules.items()):
        # `isinstance` and `vars` would read an attribute, which makes a lazily imported module load.
        if not issubclass(type(module), types.ModuleType):
            continue
        scope = object.__getattribute__(module, "__dict__")
        file = scope.get("__file__")
        # `_ih` is IPython's documented list of the cells that have run.
        cells = scope.get("_ih")
        is_main = name == "__main__"
        if is_main and type(cells) is list:
            yield name, [_scan(cell) for cell in cells]
        elif type(file) is str:
            is_in_project = is_main or (file.startswith(folders) and _is_own(name, file))
            if is_in_project:
                yield name, [_scan_file(file)]


def _project_folders() -> tuple[str, ...]:
    """
    Returns the working folder and the script's folder, each with a final separator.

    Packages elsewhere may be large, as after an editable installation, and their statements are not the
    researcher's settings.
    """
    # A notebook has no file. With a made-up name, its folder is the working folder.
    script = os.path.abspath(getattr(sys.modules["__main__"], "__file__", None) or "notebook")
    folders = (os.getcwd(), os.path.dirname(script), os.path.dirname(os.path.realpath(script)))
    return tuple(os.path.join(folder, "") for folder in folders)


@functools.cache
def _is_own(name: str, file: str) -> bool:
    """Whether a module is the researcher's, as opposed to Askee's, Python's or an installed package's."""
    # `__mp_main__` is the name under which `multiprocessing` registers the script a second time.
    if not file.endswith(".py") or name.partition(".")[0] in ("askee", "__mp_main__"):
        return False
    return not is_standard(file) and not is_installed(Path(file))


def is_standard(file: str) -> bool:
    """Whether a file belongs to the standard library."""
    return file.startswith("<frozen ") or is_in_standard_library(Path(file))


def _scan_file(file: str) -> _Scan:
    try:
        return _scan(Path(file).read_bytes())
    except OSError:
        return _scan("")


@functools.lru_cache(maxsize=4096)
def _scan(source: str | bytes) -> _Scan:
    imports: dict[str, Reference] = {}
    sites: list[Site] = []
    words: set[str] = set()
    for node, function in _walk(source):
        is_in_function = function is not None
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Del):
            deletion = _change_to(node, "delete")
            sites += [Site(*deletion, is_in_function)] if deletion else []
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            imports.update(_names_bound_by(node))
        elif isinstance(node, ast.keyword) and node.arg:
            words.add(node.arg)
        elif isinstance(node, ast.Constant):
            if isinstance(node.value, str) and len(node.value) < _MAX_WORD_LENGTH:
                # A pipeline's parameters have names such as `model__penalty`.
                words.add(node.value.rpartition("__")[2])
        elif change := _change_made_by(node):
            sites.append(Site(change.action, change.target, is_in_function))
    return _Scan(imports, sites, frozenset(words), words_in(source))


def _walk(source: str | bytes) -> Iterator[tuple[ast.AST, str | None]]:
    """Yields each node in source order, with the name of its function. Yields nothing for invalid text."""
    try:
        tree = ast.parse(source)
    except SyntaxError, ValueError, RecursionError, MemoryError, Warning:
        return
    # Generated code can be nested too deeply for recursion.
    pending: list[tuple[ast.AST, str | None]] = [(tree, None)]
    while pending:
        node, function = pending.pop()
        yield node, function
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            function = getattr(node, "name", "<lambda>")
        for child in reversed(list(ast.iter_child_nodes(node))):
            pending.append((child, function))


def _names_bound_by(statement: ast.Import | ast.ImportFrom) -> dict[str, Reference]:
    """Returns what each name that an absolute import binds refers to."""
    names = {}
    if isinstance(statement, ast.Import):
        for alias in statement.names:
            package, *submodules = alias.name.split(".")
            if alias.asname:
                names[alias.asname] = Reference(package, tuple(submodules))
            else:
                names[package] = Reference(package, ())
    elif statement.module and not statement.level:
        for alias in statement.names:
            package, *submodules = statement.module.split(".")
            names[alias.asname or alias.name] = Reference(package, (*submodules, alias.name))
    return names


def _change_made_by(node: ast.AST) -> Change | None:
    """Returns what an assignment, a deletion or a call may change."""
    if isinstance(node, (ast.Attribute, ast.Subscript)):
        if isinstance(node.ctx, ast.Store):
            return _change_to(node, "assign")
        if isinstance(node.ctx, ast.Del):
            return _change_to(node.value, "mutate")
    if not isinstance(node, ast.Call):
        return None
    function = node.func
    # `object` is that of `mock.patch.object(owner, name, value)`.
    if called_name(node) in ("setattr", "object") and len(node.args) == 3:
        owner, name, _value = node.args
        if isinstance(name, ast.Constant) and isinstance(name.value, str):
            return _change_to(ast.Attribute(owner, name.value), "assign")
        return _change_to(owner, "reassign")
    if isinstance(function, ast.Attribute) and function.attr in MUTATORS:
        return _change_to(function.value, "mutate")
    return _change_to(function, "call")


def _change_to(target: ast.expr, action: Action) -> Change | None:
    """Returns the change, or None unless the target is a name followed only by attributes and items."""
    steps: list[Step] = []
    # The syntax tree has the last step outermost.
    while isinstance(target, (ast.Attribute, ast.Subscript)):
        if isinstance(target, ast.Attribute):
            steps.append(target.attr)
        elif isinstance(target.slice, ast.Constant):
            steps.append(ItemStep(target.slice.value))
        elif action == "call":
            # The text does not show which function `lib.handlers[name]()` calls.
            return None
        else:
            # The key is computed, so `lib.table[i].size = 1` counts as a change of all of `lib.table`.
            action = "mutate"
            steps = []
        target = target.value
    if not isinstance(target, ast.Name):
        return None
    return Change(action, Reference(target.id, tuple(reversed(steps))))


def resolve(target: Reference, is_in_place: bool = False) -> Variable:
    """
    Returns the live variable that a reference leads to, or raises if it does not exist.

    The variable's path starts at the innermost module: `a.b.options.size` becomes `options.size` in `a.b`.

    :param is_in_place: whether the code mutates the value instead of replacing it. The result records that
    """
    module = sys.modules[target.root]
    steps_from_module = target.steps
    value: object = module
    for position, step in enumerate(target.steps):
        if isinstance(value, types.ModuleType):
            module = value
            steps_from_module = target.steps[position:]
        value = follow(value, step)
    return Variable(module.__name__, steps_from_module, value, is_in_place)


def set_by_call(callee: Reference) -> list[Change]:
    """
    Returns the changes that a call such as `package.set_units("SI")` may make to its package.

    Like `resolve`, it raises if a function with the name of a setter does not exist.
    """
    if not callee.steps:
        return []
    *owner_steps, name = callee.steps
    if not isinstance(name, str) or not _SETTER.search(name):
        return []
    setter = resolve(callee).value
    if isinstance(setter, types.MethodType) and not isinstance(setter.__self__, type):
        # The method of `lib.config.set_size(3)` may assign any attribute of `lib.config`.
        targets = (Reference(callee.root, (*owner_steps, attribute)) for attribute in vars(setter.__self__))
        return [Change("assign", target) for target in targets]
    # The setter may stem from another package, whose variables are left out.
    return [change for change in _changes_to_globals(setter) if change.target.root == callee.root]


def _changes_to_globals(setter: object) -> list[Change]:
    """Returns the global variables that a function or class assigns, and the global containers it uses."""
    if isinstance(setter, type):
        candidates = list(vars(setter).values())
    else:
        candidates = [getattr(setter, "__wrapped__", setter)]

    actions: dict[Reference, Action] = {}
    for use in _reachable_uses(candidates):
        if use.is_assignment:
            actions[use.variable] = "assign"
        elif type(use.value) in MUTABLE_CONTAINERS:
            # Any use of a container may change it. If the variable is also assigned, "assign" wins.
            actions.setdefault(use.variable, "mutate")
    return [Change(action, variable) for variable, action in actions.items()]


def _reachable_uses(values: list[object]) -> Iterator[_GlobalUse]:
    """Yields the uses of globals by the functions among `values`, then by the functions that those use."""
    for _ in range(_SETTER_DEPTH):
        functions = [value for value in values if isinstance(value, types.FunctionType)]
        uses = [use for function in functions for use in _uses_of_globals(function)]
        yield from uses
        values = [use.value for use in uses]


class _GlobalUse(NamedTuple):
    """An instruction that reads or assigns a global variable."""

    variable: Reference
    value: object
    is_assignment: bool


def _uses_of_globals(function: types.FunctionType) -> Iterator[_GlobalUse]:
    scope = function.__globals__
    for code in codes_in(function.__code__):
        for instruction in dis.get_instructions(code):
            name = instruction.argval
            if instruction.opname in ("STORE_GLOBAL", "LOAD_GLOBAL") and name in scope:
                package, *submodules = scope["__name__"].split(".")
                variable = Reference(package, (*submodules, name))
                yield _GlobalUse(variable, scope[name], is_assignment=instruction.opname == "STORE_GLOBAL")
