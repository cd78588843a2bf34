"""Compares the version limits in a project's metadata with the volunteers' Python and its packages."""

from __future__ import annotations

import operator
import re
from collections.abc import Iterator, Mapping

from .distribution import Distribution, normalize_project

#: Matches `numpy>=1.2,<2` and `numpy[extra] (>=1.2)`, but no requirement with a URL.
_REQUIREMENT = re.compile(r"(?P<name>[\w.-]+)\s*(?:\[.*?\])?\s*\(?(?P<limits>[^()@]*)\)?\s*")
#: Matches `>=1.2`, and `==1.2.*` or `<2.0rc1`, whose suffixes are `.*` and `rc1`.
_LIMIT = re.compile(r"\s*(?P<operator>[<>]=?|[=!~]=)\s*v?(?P<release>\d+(?:\.\d+)*)(?P<suffix>\S*)\s*")
#: Matches `python_version < "3.11"`, and captures `<` and `3.11`.
_PYTHON_CONDITION = re.compile(
    r"""\s*python_(?:full_)?version\s*(?P<operator>[<>=!~]+)\s*["'](?P<version>[\d.*]+)["']\s*"""
)
#: Matches the `1.2.3` of `1.2.3rc1`.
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

    A description, such as `numpy <2 (they have 2.1.0)`, follows the words "it requires" in a warning.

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
    """Whether a requirement certainly applies in a task, given a marker such as `python_version < "3.11"`."""
    if not marker.strip():
        return True
    for condition in marker.split(" and "):
        match = _PYTHON_CONDITION.fullmatch(condition)
        if match is None or python is None:
            # The condition cannot be judged, as with `extra == "plots"`.
            return False
        if _excludes(match["operator"] + match["version"], python):
            return False
    return True


def _excludes(limits: str, version: str) -> bool:
    """Whether limits such as `>=1.2,<2` exclude a version. Only the numbers of a release are compared."""
    release = _RELEASE.match(version)
    if release is None:
        return False
    for text in limits.split(","):
        limit = _LIMIT.fullmatch(text)
        if limit is not None and not _meets(_numbers(release[0]), limit):
            return True
    return False


def _meets(version: list[int], limit: re.Match[str]) -> bool:
    """Whether a version meets one match of `_LIMIT`."""
    bound = _numbers(limit["release"])
    padded = _pad(version, len(bound))
    if limit["operator"] == "~=":
        # `~=1.2.3` means `>=1.2.3,==1.2.*`.
        return padded >= bound and padded[: len(bound) - 1] == bound[:-1]
    compare = _COMPARISONS[limit["operator"]]
    if limit["suffix"] == ".*":
        # `==1.2.*` compares only the first two numbers.
        return bool(compare(padded[: len(bound)], bound))
    padded_bound = _pad(bound, len(padded))
    if limit["suffix"] and padded == padded_bound:
        # The numbers cannot decide, as for version 2.0 and `<2.0rc1`, so the limit counts as met.
        return True
    return bool(compare(padded, padded_bound))


def _pad(numbers: list[int], length: int) -> list[int]:
    return numbers + [0] * (length - len(numbers))


def _numbers(release: str) -> list[int]:
    return [int(number) for number in release.split(".")]
