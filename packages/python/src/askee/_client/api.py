"""
The JSON that the client reads from the agent and from the `askee` command.

Only the fields that the client uses are listed. packages/client/src/api defines the agent's responses, and
apps/cli/src/commands/programs/runtime.ts the description of a runtime.
"""

from collections.abc import Mapping
from typing import Any, Literal, NotRequired, TypedDict

#: `program`: outputs are in the encoding of @askee/wasi. `task`: they are plain bytes.
OutputFormat = Literal["program", "task"]
#: A message as pieces of text and the options that it names, which `with_keywords` spells for Python.
Phrase = list[str | dict[str, str]]
#: Why an earlier result is rejected: it is a failure, or depends on unseeded random numbers or on the date.
Cause = Literal["failure", "draws", "date"]


class Problem(TypedDict):
    """An error that the command prints with `--json`."""

    code: str
    message: str


class Plan(TypedDict):
    """The response to `POST /v1/runs/plan`: a job's options, with the agent's defaults and limits."""

    memoryMb: int
    #: How many computers are connected.
    peers: int
    #: How many volunteers a task needs.
    replicas: int
    maxTasks: int
    #: The maximum size of one content that is sent within a request, and of all of them together.
    inlineBytes: int
    inlineTotalBytes: int
    notes: NotRequired[list[Phrase]]


class Notice(TypedDict):
    #: A notice is shown once for each key.
    key: str
    phrase: Phrase


class RunView(TypedDict):
    """What the agent has told a run about its job. The run returns it with each request."""

    job: NotRequired[str]
    #: The number of positions that earlier runs have filled.
    length: int


class ReusedTask(TypedDict):
    index: int
    #: The present position of each of its items, or None for an unwanted one.
    positions: list[int | None]
    #: The highest value of an answer's field `draws` that is accepted.
    maxDraws: int


class ReusedCampaign(TypedDict):
    """A campaign of an earlier run that has results for this one."""

    id: str
    kind: OutputFormat
    isRunning: bool
    taskCount: int
    hasSameSeed: bool
    #: Whether a value that depends on the date is accepted.
    acceptsDates: bool
    #: The campaign's label of that name.
    difference: NotRequired[str]
    tasks: list[ReusedTask]


class Joined(TypedDict):
    """The response to `POST /v1/runs/join`."""

    type: Literal["joined"]
    view: RunView
    seed: str
    seen: int
    hasEarlier: bool
    reused: list[ReusedCampaign]
    notices: list[Notice]


class Question(TypedDict):
    """A response that asks for the run's earlier calls, or which of these scripts no longer exist."""

    type: Literal["earlier-calls", "scripts"]
    paths: NotRequired[list[str]]


class Submission(TypedDict):
    """The response to `POST /v1/runs`."""

    #: The id of the new campaign.
    id: str
    kind: OutputFormat
    warnings: list[str]
    #: What to show for each trap and each cause of a failure.
    advicePhrases: dict[str, Phrase]
    #: Remarks for the user, such as who can read the data.
    notes: NotRequired[list[Phrase]]
    notices: NotRequired[list[Notice]]
    #: `Submitter` adds the key of its request.
    idempotencyKey: NotRequired[str]


class JobLabels(TypedDict, total=False):
    """What a campaign records about its job."""

    #: The folder to which `askee run` writes the results.
    outputDir: str
    format: OutputFormat
    #: Nonzero exit codes that count as success.
    okExit: list[int]
    #: The difference from a native run that has stopped the job. Empty once it no longer stands.
    difference: str
    #: The warnings about paths that tasks lacked. Absent if the client has looked up no path.
    unchecked: dict[str, object] | None


class FoundCampaign(TypedDict):
    id: str
    job: JobLabels
    #: None for a task that the job no longer uses.
    names: list[str | None]


class FoundJob(TypedDict):
    """The response to `GET /v1/runs/find`."""

    #: Oldest first.
    campaigns: list[FoundCampaign]
    #: The names of the tasks in use, in the order of the job's table.
    order: list[str]
    notes: list[Phrase]


class CampaignSummary(TypedDict):
    """An element of the response to `GET /v1/campaigns`."""

    id: str
    state: Literal["running", "finished", "expired", "cancelled"]
    held: NotRequired[bool]
    #: The number of all tasks, of those with a result, and of those that have ended without one.
    tasks: int
    accepted: int
    undecided: int


class Report(TypedDict):
    """The response to `GET /v1/runs/ID/report`: what to tell a user who waits for a campaign."""

    notices: list[Notice]
    #: Those about the whole project, such as alarms.
    projectNotices: list[Notice]
    #: How far the campaign has come, unless a notice says why it does not advance.
    progress: NotRequired[str]
    #: The first failure of a task at a volunteer, with its `message`, `code` and `cause`.
    failure: NotRequired[dict[str, str]]
    #: The number of results so far.
    answers: int
    #: Whether a volunteer has reported progress on an unfinished task, and the campaign is not held.
    isComputing: bool
    #: Blocks of its program or data that were damaged on the agent's disk.
    lostBlocks: list[str]


class Sampling(TypedDict):
    """Which calls are compared with a native run."""

    #: The sampled calls of a group, as fractions from 0 (its first call) to 1 (its last).
    positions: list[float]
    #: The groups whose number is a power of this are sampled.
    groupFactor: int


class OmittablePackages(TypedDict):
    """The packages that can be left out of the runtime's library."""

    #: For each package, the words in a job's code that make an import of it likely.
    likely: dict[str, list[str]]
    #: The exit code of a task that has imported an omitted package.
    exitCode: int


#: What the runtime cannot do. Only `Limits` reads this table.
LimitsTable = Mapping[str, Any]


class RuntimeDescription(TypedDict):
    """What `askee runtime --json` prints. `Runtime` explains the fields."""

    args: list[str]
    env: dict[str, str]
    modules: list[str] | None
    packages: dict[str, str]
    snapshots: NotRequired[str]
    sampling: Sampling
    zone: str
    omittable: NotRequired[OmittablePackages]
    limits: LimitsTable
    build: str
    bytecode: NotRequired[str]


class StoredProgram(TypedDict):
    """What `askee runtime --json --store` adds: the `program` of a submission, which the client passes on."""

    module: object
    shared: object


class RecordedOutput(TypedDict):
    #: In hexadecimal.
    output: str
    trap: str | None
    fuel: str


class RecordedTask(TypedDict):
    name: str
    result: RecordedOutput | None
    #: Why it has no result.
    reason: str | None
    format: OutputFormat
    okExit: list[int]
    #: The plain form of a function's calls: `position`, and either `item` or `args` and `kwargs`.
    calls: NotRequired[list[dict[str, Any]]]


class RecordFacts(TypedDict):
    #: Whether the tasks' names state the positions of their items.
    hasPositions: bool
    #: What the reader must know, such as that nothing was replayed.
    notes: list[str]


class RecordedResults(TypedDict):
    """What `askee results --json --for-python` prints for a record."""

    record: RecordFacts
    tasks: list[RecordedTask]
