"""Compares the version limits in a project's metadata with the volunteers' Python and its packages."""

from __future__ import annotations

import operator
import re
from collections.abc import Iterator, Mapping

from .distribution import Distribution, normalize_project

_REQUIREMENT = re.compile(r"(?P<name>[\w.-]+)\s*(?:\[.*?\])?\s*\(?(?P<limits>[^()@]*)\)?\s*")
_LIMIT = re.compile(r"\s*(?P<operator>[<>]=?|[=!~]=)\s*v?(?P<release>\d+(?:\.\d+)*)(?P<suffix>\S*)\s*")
_PYTHON_CONDITION = re.compile(r"""\s*python_(?:full_)?version\s*([<>=!~]+)\s*["']([\d.*]+)["']\s*""")
_RELEASE = re.compile(r"\d+(?:\.\d+)*")
_COMPARISONS = {
    "<": operator.lt,
    "<=": operator.le,
    "==": operator.eq,
    "!=": operator.ne,
    ">=": operator.ge,
    ">": operator.gt,
}


def find_conflicts(project: Distribution, python: str | None, packages: Mapping[str, str]) -> Iterator[str]:
    """
    Describes each of a project's limits that tasks do not meet. A limit that cannot be judged counts as met.

    :param python: the volunteers' version, if it is known
    :param packages: the versions of the runtime's packages that tasks use, by normalized name
    """
    if python and _excludes(project.python_limits, python):
        yield f"Python {project.python_limits} (they have {python})"
    for line in project.requirement_lines:
        requirement, _, marker = line.partition(";")
        match = _REQUIREMENT.fullmatch(requirement)
        if match is None or not _applies(marker, python):
            continue
        version = packages.get(normalize_project(match["name"]))
        if version and _excludes(match["limits"], version):
            yield f"{match['name']} {match['limits'].strip()} (they have {version})"


def _applies(marker: str, python: str | None) -> bool:
    """Whether a requirement has no conditions, or only ones that the volunteers' version of Python meets."""
    if not marker.strip():
        return True
    for condition in marker.split(" and "):
        match = _PYTHON_CONDITION.fullmatch(condition)
        if match is None or python is None or _excludes(match[1] + match[2], python):
            return False
    return True


def _excludes(limits: str, version: str) -> bool:
    """Whether limits such as `>=1.2,<2` exclude a version. Only the numbers of a release are compared."""
    release = _RELEASE.match(version)
    if release is None:
        return False
    matches = filter(None, map(_LIMIT.fullmatch, limits.split(",")))
    return not all(_meets(_numbers(release[0]), limit) for limit in matches)


def _meets(version: list[int], limit: re.Match[str]) -> bool:
    bound = _numbers(limit["release"])
    version = version + [0] * (len(bound) - len(version))
    if limit["operator"] == "~=":
        return version >= bound and version[: len(bound) - 1] == bound[:-1]
    if limit["suffix"] == ".*":
        version = version[: len(bound)]
    bound += [0] * (len(version) - len(bound))
    if version == bound and limit["suffix"] not in ("", ".*"):
        # The limit names a pre-release or post-release of this version.
        return True
    return bool(_COMPARISONS[limit["operator"]](version, bound))


def _numbers(release: str) -> list[int]:
    return [int(number) for number in release.split(".")]
