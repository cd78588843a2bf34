"""
The JSON that the client reads from the agent and from the `askee` command.

Only the fields that the client uses are listed. packages/client/src/api defines the agent's responses, and
apps/cli/src/commands/programs/runtime.ts the description of a runtime.
"""

from collections.abc import Mapping
from typing import Any, Literal, NotRequired, TypedDict, Union

#: `program`: outputs are in the encoding of @askee/wasi. `task`: they are plain bytes.
OutputFormat = Literal["program", "task"]
CampaignState = Literal["running", "finished", "expired", "cancelled"]
#: A message as pieces of text and the options that it names, which `with_keywords` spells for Python.
Phrase = list[Union[str, dict[str, str]]]


class Problem(TypedDict):
    """An error that the command prints with `--json`."""

    code: str
    message: str


class Status(TypedDict, total=False):
    """The response to `GET /v1/status`."""

    node: str
    peers: list[object]


class Plan(TypedDict):
    """The response to `POST /v1/runs/plan`: a job's options, with the agent's defaults and limits."""

    purpose: str
    kind: str
    memoryMb: int
    #: How many volunteers a task needs.
    replicas: int
    maxTasks: int
    #: The maximum size of one content that is sent within a request, and of all of them together.
    inlineBytes: int
    inlineTotalBytes: int


class Submission(TypedDict):
    """The response to `POST /v1/runs`."""

    #: The id of the new campaign.
    id: str
    kind: OutputFormat
    warnings: list[str]
    #: What to show for each trap and each cause of a failure.
    advice: dict[str, str]
    #: Remarks for the user, such as who can read the data.
    notes: NotRequired[list[Phrase]]
    #: `Submitter` adds the key of its request.
    idempotencyKey: NotRequired[str]


class JobLabels(TypedDict, total=False):
    """What a campaign records about its job."""

    #: The id of the job's first campaign. Only later campaigns have it.
    id: str
    name: str
    #: The folder to which `askee run` writes the results.
    outputDir: str
    format: OutputFormat
    #: Nonzero exit codes that count as success.
    okExit: list[int]
    #: The id of the first job that the script has sent with some of the same items.
    series: str
    #: When a run of the script last began or continued the job, in milliseconds since 1970.
    lastRun: int
    #: The warnings about paths that tasks lacked. Absent if the client has looked up no path.
    unsentPaths: list[str]


class _Campaign(TypedDict):
    id: str
    purpose: str
    state: CampaignState
    job: NotRequired[JobLabels]
    held: NotRequired[bool]
    #: Blocks of its program or data that were damaged on the agent's disk.
    lostBlocks: NotRequired[list[str]]


class CampaignSummary(_Campaign):
    """An element of the response to `GET /v1/campaigns`, which lists the newest campaign first."""

    #: The number of all tasks, of those with a result, and of those that have ended without one.
    tasks: int
    accepted: int
    undecided: int
    idempotencyKey: NotRequired[str]
    #: The number of tasks with each outcome.
    outcomes: dict[str, int]


class TaskResult(TypedDict):
    #: The trap that ended the task; None if it returned normally.
    trap: str | None


class TaskOverview(TypedDict):
    index: int
    state: Literal["pending", "running", "accepted", "undecidable"]
    result: TaskResult | None
    #: Why volunteers could not compute the task.
    failure: NotRequired[dict[str, object]]


class Confidence(TypedDict):
    """How thoroughly a campaign's results were verified."""

    #: The number of accepted tasks, which the other numbers count too.
    results: int
    audited: int
    lies: int
    recomputed: int
    #: The indexes of the tasks whose result was replaced or withdrawn.
    corrected: list[int]
    #: The upper bound on wrong results, at 95 % confidence.
    wrongAtMost: int
    #: How many tasks the agent has computed itself.
    refereed: int
    refereeBudget: int
    summary: str
    #: How many results rest on one of the researcher's own machines alone.
    own: NotRequired[int]
    faultyHosts: NotRequired[list[str]]


class CampaignOverview(_Campaign):
    """The response to `GET /v1/campaigns/ID/overview`."""

    tasks: list[TaskOverview]
    #: A campaign without a referee has none.
    confidence: NotRequired[Confidence]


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
