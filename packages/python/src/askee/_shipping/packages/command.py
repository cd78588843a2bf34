"""Chooses a script's packages for packages/jobs/src/python/installed.ts, which describes each field."""

from __future__ import annotations

import base64
import json
import sys
from typing import Literal, TypedDict

from .selection import Packages, Unavailable

#: How a script names a package that is to be sent whole.
_NAMING = 'add the line "# askee: modules={}" to the script'


class PackageImport(TypedDict):
    name: str
    need: Literal["excluded", "named", "required", "optional", "replaceable"]


class Request(TypedDict):
    imports: list[PackageImport]
    available: list[str]
    limits: dict[str, object]
    versions: dict[str, str]


class Answer(TypedDict):
    files: list[tuple[str, str]]
    rewritten: list[tuple[str, str]]
    problems: list[str | None]
    libraries: list[str]
    summary: str | None
    warnings: list[str]


def main() -> None:
    request: Request = json.load(sys.stdin.buffer)
    available = frozenset(request["available"])
    packages = Packages(lambda top: top in available, request["limits"], _NAMING, request["versions"])
    problems = [_add(packages, wanted) for wanted in request["imports"]]
    answer = Answer(
        files=[(path, str(file)) for path, file in sorted(packages.files.items())],
        rewritten=[(path, base64.b64encode(source).decode()) for path, source in packages.rewritten.items()],
        problems=problems,
        libraries=sorted(packages.libraries),
        summary=packages.summary(),
        warnings=packages.warnings(),
    )
    # The answer gets a line of its own, because a `.pth` file may have printed something before.
    print("\n" + json.dumps(answer))


def _add(packages: Packages, wanted: PackageImport) -> str | None:
    """Adds what an import needs. Returns the problem if a task cannot import it."""
    try:
        if wanted["need"] == "excluded":
            packages.exclude(wanted["name"])
        elif wanted["need"] == "replaceable":
            packages.leave_to_fallback(wanted["name"])
        elif wanted["need"] == "named":
            packages.add_named(wanted["name"])
        else:
            packages.add(wanted["name"], is_optional=wanted["need"] == "optional")
    except Unavailable as error:
        return str(error)
    return None
