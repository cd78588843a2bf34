"""
Words the summary and the warnings about the installed packages that `selection` has chosen.

Each `describe_` function yields sentences without a final period, or nothing if there is nothing to say.
`naming` tells the researcher how to ask for a package, and is a format such as `pass modules=[{!r}]`.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping

from .distribution import Distribution, project_of
from .versions import find_conflicts


def describe_packages(
    sent_bytes: Mapping[Distribution, int], named: Container[Distribution], left_out: set[str]
) -> Iterator[str]:
    """
    Lists the packages that are sent, each like `tabulate 0.9.0 (120 kB)`.

    :param named: the packages that the researcher has listed in `modules=`
    :param left_out: the labels of the projects that the sent packages need, and that a task cannot import
    """
    descriptions = [_describe(sent, size, is_named=sent in named) for sent, size in sent_bytes.items()]
    if not descriptions:
        return
    yield f"Tasks get these packages from your Python: {', '.join(sorted(descriptions, key=str.lower))}"
    if left_out:
        yield f"A task fails if it needs {' or '.join(sorted(left_out))}, which cannot be sent"


def describe_fallbacks(unsent_tops: Iterable[str], naming: str) -> Iterator[str]:
    """Warns of each installed top-level module whose fallback tasks will use, unlike this computer."""
    for top in sorted(unsent_tops):
        exclusion = naming.format(top).replace("modules", "exclude_modules", 1)
        yield (
            f"{top} cannot run on volunteers. Tasks use your code's fallback for it, so their results may "
            f"differ from yours. To hide this warning, {exclusion}"
        )


def describe_version_conflicts(
    sent: list[Distribution], python_version: str | None, runtime_versions: Mapping[str, str]
) -> Iterator[str]:
    """Warns of each sent package that requires other versions than the volunteers' runtime has."""
    # Tasks use the researcher's version of a named package, and not the runtime's.
    replaced = {project_of(distribution.info) for distribution in sent if distribution.info}
    versions = {name: version for name, version in runtime_versions.items() if name not in replaced}
    for distribution in sent:
        if conflicts := " and ".join(find_conflicts(distribution, python_version, versions)):
            yield (
                f"{distribution.label} may fail or give other results on volunteers, because it requires "
                f"{conflicts}. Install a release of it that supports their versions"
            )


def format_size(size: int) -> str:
    if size < 1e6:
        return f"{max(1, round(size / 1e3))} kB"
    megabytes = f"{size / 1e6:.1f}".removesuffix(".0")
    return f"{megabytes} MB"


def _describe(distribution: Distribution, size: int, is_named: bool) -> str:
    details = format_size(size)
    if distribution.is_editable and not is_named:
        details += ", editable, so without data files"
    elif distribution.compiled:
        details += ", without its compiled code"
    return f"{distribution.label} ({details})"
