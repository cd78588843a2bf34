"""
Chooses the modules of the researcher's own packages that the sent code can import.

A module is *needed* if import statements lead to it, and *guessed* if only a computed name may do so. The
callers withhold a guessed module that may hold a secret. packages/jobs/src/python/own-modules.ts does the
same for the modules in a script's folder.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Mapping
from pathlib import Path

from ..possible_imports import list_guesses, list_relative_names
from ..syntax import list_imports, list_literal_arguments
from .imports import make_absolute
from .installed import module_name, prefixes, top_of_path


class OwnModules:
    """Files are known by their paths below a folder of `sys.path`."""

    def __init__(self) -> None:
        #: The source files of the packages that the code imports.
        self.offered: dict[str, Path] = {}
        #: The paths of the chosen files that are not needed.
        self.guessed: set[str] = set()
        self._chosen: dict[str, Path] = {}
        #: The names of the needed modules, and of the packages above them.
        self._needed: set[str] = set()
        #: As `list_guesses` returns them, but absolute.
        self._guesses: set[str] = set()
        self._settled_sizes = (0, 0, 0)

    def need(self, names: Iterable[str]) -> None:
        self._needed.update(prefix for name in names for prefix in prefixes(name))

    def guess(self, guesses: Iterable[str]) -> None:
        self._guesses.update(prefix for guess in guesses for prefix in prefixes(guess))

    def follow(self, tree: ast.AST, package: str = "", is_guessed: bool = False) -> None:
        """Records what some code can import. Its relative imports start in `package`."""
        names = [
            *(imported.name for imported in list_imports(tree)),
            *list_relative_names(tree),
            *list_literal_arguments(tree, ("import_module", "__import__"), position=0),
        ]
        # `from a import *` does not import every submodule.
        absolute = [make_absolute(name, package).removesuffix(".*") for name in names]
        (self.guess if is_guessed else self.need)(absolute)
        self.guess(make_absolute(guess, package) for guess in list_guesses(tree))

    def choose(self) -> Mapping[str, Path]:
        """Returns the offered files that the code so far can import."""
        while self._settled_sizes != (sizes := (len(self.offered), len(self._needed), len(self._guesses))):
            self._settled_sizes = sizes
            starts = tuple(guess[:-1] for guess in self._guesses if guess.endswith("*"))
            for path in sorted(self.offered):
                name = module_name(path)
                is_new = path not in self._chosen
                if name in self._needed and (is_new or path in self.guessed):
                    self.guessed.discard(path)
                    self._add(path)
                elif is_new and (name in self._guesses or name.startswith(starts)):
                    self.guessed.add(path)
                    self.guess([name])
                    self._add(path)
        return self._chosen

    def _add(self, path: str) -> None:
        file = self._chosen[path] = self.offered[path]
        try:
            tree = ast.parse(file.read_bytes())
        except (SyntaxError, ValueError, RecursionError):
            # The volunteers' Python may be newer, and able to run the file.
            self.guess([f"{top_of_path(path)}.*"])
        else:
            self.follow(tree, path.rpartition("/")[0].replace("/", "."), path in self.guessed)
