"""What a job's record publishes, as `askee.record(..., dry_run=True)` returns it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class RecordEntry:
    """A file, a package or a volunteer's name."""

    name: str
    bytes: int
    #: Only a package has one.
    version: str | None = None


@dataclass(frozen=True)
class RecordContent:
    """One kind of content."""

    count: int
    bytes: int
    #: Empty for receipts, which have no names.
    entries: tuple[RecordEntry, ...]


@dataclass(frozen=True)
class RecordListing:
    """What a record would publish. Printing it shows the first names of each kind."""

    #: The size of the file.
    bytes: int
    tasks: int
    #: The key to publish with the record.
    signer: str
    #: By kind, such as "packages", "shared" or "results". A kind without content is absent.
    contents: Mapping[str, RecordContent] = field(repr=False)
    #: The number of versions of each program, function or file of which the results used more than one.
    several_versions: Mapping[str, int]
    warnings: tuple[str, ...]
    report: str = field(repr=False)

    def __str__(self) -> str:
        return self.report


def read_listing(printed: Mapping[str, Any]) -> RecordListing:
    """Reads what `askee record --json` prints."""
    return RecordListing(
        bytes=printed["bytes"],
        tasks=printed["tasks"],
        signer=printed["signer"],
        contents={group["kind"]: _read_content(group) for group in printed["contents"]},
        several_versions={one["name"]: one["count"] for one in printed["severalVersions"]},
        warnings=tuple(printed["warnings"]),
        report=printed["report"],
    )


def _read_content(group: Mapping[str, Any]) -> RecordContent:
    entries = (RecordEntry(one["name"], one["bytes"], one.get("version")) for one in group["entries"])
    return RecordContent(group["count"], group["bytes"], tuple(entries))
