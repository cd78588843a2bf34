"""Answers the request of packages/jobs/src/python/installed.ts, which defines it."""

from __future__ import annotations

import json
import sys

from .selection import Packages, Unavailable


def main() -> None:
    request = json.load(sys.stdin.buffer)
    packages = Packages(
        frozenset(request["available"]).__contains__,
        request["limits"],
        'add the line "# askee: modules={}" to the script',
    )
    problems: list[str | None] = []
    for one in request["imports"]:
        try:
            if one["need"] == "named":
                packages.add_named(one["name"])
            else:
                packages.add(one["name"], one["need"] == "optional")
            problems.append(None)
        except Unavailable as error:
            problems.append(str(error))
    files = [(path, str(file)) for path, file in sorted(packages.files.items())]
    # A `.pth` file may have printed something before.
    print(
        "\n"
        + json.dumps(
            {
                "files": files,
                "problems": problems,
                "libraries": sorted(packages.libraries),
                "summary": packages.summary(),
            }
        )
    )
