"""Chooses a script's packages for packages/jobs/src/python/installed.ts, which describes each field."""

from __future__ import annotations

import json
import sys
from typing import Literal, TypedDict

from .selection import Packages, Unavailable

#: How a script names a package that is to be sent whole.
_NAMING = 'add the line "# askee: modules={}" to the script'


class PackageImport(TypedDict):
    name: str
    need: Literal["named", "required", "optional"]


class Request(TypedDict):
    imports: list[PackageImport]
    available: list[str]
    limits: dict[str, object]


class Answer(TypedDict):
    files: list[tuple[str, str]]
    problems: list[str | None]
    libraries: list[str]
    summary: str | None


def main() -> None:
    request: Request = json.load(sys.stdin.buffer)
    available = frozenset(request["available"])
    packages = Packages(lambda top: top in available, request["limits"], _NAMING)
    problems = [_add(packages, wanted) for wanted in request["imports"]]
    answer = Answer(
        files=[(path, str(file)) for path, file in sorted(packages.files.items())],
        problems=problems,
        libraries=sorted(packages.libraries),
        summary=packages.summary(),
    )
    # The answer gets a line of its own, because a `.pth` file may have printed something before.
    print("\n" + json.dumps(answer))


def _add(packages: Packages, wanted: PackageImport) -> str | None:
    """Adds what an import needs. Returns the problem if a task cannot import it."""
    try:
        if wanted["need"] == "named":
            packages.add_named(wanted["name"])
        else:
            packages.add(wanted["name"], is_optional=wanted["need"] == "optional")
    except Unavailable as error:
        return str(error)
    return None
