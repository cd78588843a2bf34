"""
Chooses the installed packages of a script, for `askee run`.

packages/jobs/src/python/installed.ts runs `main` in the researcher's Python. It reads a `Request` as JSON
from standard input, adds each import to one `Packages`, and prints an `Answer` as its last line.
"""

from __future__ import annotations

import base64
import json
import sys
from typing import Literal, TypedDict

from .installed import top_of
from .selection import Packages, Unavailable

#: How a script names a package that is to be sent whole.
_NAMING = 'add the line "# askee: modules={}" to the script'


class PackageImport(TypedDict):
    name: str
    #: An "excluded" package is never sent, and a "named" one is sent whole. The script may never import an
    #: "optional" one. It has a fallback for a "guarded" one.
    need: Literal["excluded", "named", "required", "optional", "guarded"]


class Request(TypedDict):
    imports: list[PackageImport]
    #: The top-level modules that tasks have already.
    available: list[str]
    #: The names that the script and its modules may compute, as `list_guesses` returns them.
    guesses: list[str]
    #: The runtime's Python version, and advice about the packages that it lacks.
    limits: dict[str, object]
    #: The versions of the runtime's packages, by distribution name.
    versions: dict[str, str]


class Answer(TypedDict):
    #: Each file's path below a folder of `sys.path` in a task, and its path here.
    files: list[tuple[str, str]]
    #: The paths of those whose package the researcher has named.
    named: list[str]
    #: The paths of the editable installations' modules that only a computed name may import.
    guessed: list[str]
    #: The paths of those whose content is replaced, each with the new content in base64.
    rewritten: list[tuple[str, str]]
    #: For each import of the request, None or the message of `Unavailable`.
    problems: list[str | None]
    summary: str | None
    warnings: list[str]


def main() -> None:
    request: Request = json.load(sys.stdin.buffer)
    available = frozenset(request["available"])
    packages = Packages(lambda top: top in available, request["limits"], _NAMING, request["versions"])
    packages.own.guess(request["guesses"])
    problems = [_add(packages, wanted) for wanted in request["imports"]]
    answer = Answer(
        files=[(path, str(file)) for path, file in sorted(packages.files.items())],
        named=sorted(packages.named_paths),
        guessed=sorted(packages.own.guessed),
        rewritten=[(path, base64.b64encode(source).decode()) for path, source in packages.rewritten.items()],
        problems=problems,
        summary=packages.summary(),
        warnings=packages.warnings(),
    )
    # The answer gets a line of its own, because a `.pth` file may have printed something before.
    print("\n" + json.dumps(answer))


def _add(packages: Packages, wanted: PackageImport) -> str | None:
    """Adds what an import needs. Returns the problem if a task cannot import it."""
    name, need = wanted["name"], wanted["need"]
    if need == "guarded":
        packages.note_fallback(top_of(name))
    try:
        if need == "excluded":
            packages.exclude(name)
        elif need == "named":
            packages.add_named(name)
        else:
            packages.add(name, is_optional=need != "required")
    except Unavailable as error:
        # `Packages.warnings` reports a guarded package, unless this computer lacks it too.
        return None if need == "guarded" else str(error)
    return None
