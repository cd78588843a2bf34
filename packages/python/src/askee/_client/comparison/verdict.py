"""
Names the data that is exchanged with `askee compare-values`, which has the rules of the comparison.

A call runs as a task in the sandbox, natively, and sometimes natively again with other seeds: the repetition.
The request says how each `Outcome` ended, and lists each `UnequalPart` of their values. Its floats are in a
separate array of doubles. The command replies with a `Verdict`.

The field names are those of the JSON that packages/jobs/src/comparison/values.ts defines.
"""

from typing import Literal, NamedTuple, NotRequired, TypedDict


class NotComparable(Exception):
    """An item has no verdict. The message gives the reason in the job's summary."""


class Outcome(NamedTuple):
    """How one run of a call ended."""

    #: "value", "nothing" if the call returned None, "failure", or the signal that ended the process.
    ending: str
    #: The return value, or the description of the failure.
    value: object


class UnequalPart(TypedDict):
    """A part of a result in which the task is not identical to the native run."""

    #: One entry each for the task, the native run and its repetition. The entry's type depends on the value:
    #: - for a string, the string itself
    #: - for floats, the index at which they start in the request's doubles
    #: - for anything else, whether it equals the native value
    values: list[str | int | bool]
    #: The bytes of one float in the native value.
    width: NotRequired[int]
    isComplex: NotRequired[bool]
    #: The number of elements, for an array.
    length: NotRequired[int]


class Verdict(TypedDict):
    """Whether a task agrees with the native runs."""

    #: A "doubtful" difference may be rounding noise. "repeat" asks for a native run with other seeds, which
    #: shows the parts that are random or are timings.
    type: Literal["same", "doubtful", "different", "repeat", "unknown"]
    #: The index of the `UnequalPart` that decided. It is absent if the verdict concerns the whole result.
    part: NotRequired[int]
    #: The flat index of the element that decided, if that part is an array.
    element: NotRequired[int]
    #: Whether the task's number and the native one are both small enough to be a rounding error around 0.
    isTiny: NotRequired[bool]
    #: The environment variables that switch off fused multiply-add (FMA). If a native run with them agrees
    #: with the task, FMA is the cause.
    withoutFma: NotRequired[dict[str, str]]
    #: Why the verdict is "unknown".
    reason: NotRequired[Literal["too-large", "killed", "both-failed", "nothing", "varies"]]
    #: Whether the cause is state that was not sent: a new process agrees with the task, and only the copy of
    #: the script's process differs. The command never sets this field: `sample.py` adds it.
    isUnsent: NotRequired[bool]
