"""
A fake agent that runs nothing: it answers each call with twice its index.

A script of `test_rounds` imports its copy as `agent`, which replaces Askee's submitter and campaigns. It
prints the number of tasks of each campaign.
"""

import pickle
import threading
import types

import plain

from askee._campaign import Result
from askee._client import job, tasks
from askee._client.resume.continuation import Continuation
from askee._guest import codec

CALLS_PER_ROUND = 8

#: What a script may change: the fuel that a task reports, and whether the next campaign hangs until it is
#: cancelled.
state = types.SimpleNamespace(fuel_per_start=1, fuel_per_call=0, stalls=False)


class Submitter:
    def __init__(self, options):
        self.plan = {"maxTasks": 100, "replicas": 1, "memoryMb": 1, "peers": 1}
        self.agent = types.SimpleNamespace(control=None)

    def content(self, content):
        return content

    def submit(self, work, job, fields):
        print(len(fields["tasks"]))
        return {"id": "id", "tasks": fields["tasks"]}


class Campaign:
    id = "id"
    _is_over = False

    def __init__(self, agent, response, *_, **options):
        self.pending = list(enumerate(response["tasks"]))
        self.count = len(self.pending)
        self.cancelled = threading.Event()
        self.stalls = state.stalls
        state.stalls = False

    def __len__(self):
        return self.count

    def _is_computing(self):
        return self.stalls

    def cancel(self, reason):
        self.cancelled.set()

    def next_update(self):
        """Returns the result of the last pending task, or None if there is none."""
        if not self.pending:
            return None
        index, task = self.pending.pop()
        if self.stalls:
            self.cancelled.wait()
            return Result(index, None, error="cancelled", _is_own_failure=False)
        fuel = state.fuel_per_start + state.fuel_per_call * CALLS_PER_ROUND // len(self)
        return Result(index, None, files={".askee-answer": encode_answer(task)}, _fuel=fuel)


def encode_answer(task):
    """Returns an answer in which each call has a value, and no output, warnings or files."""
    indexes = pickle.loads(task["stdin"])[-2]
    return codec.dumps([(codec.dumps(2 * index), "", "", [], []) for index in indexes])


job.Submitter = Submitter
tasks.Campaign = Campaign
plain.PlainRuntime.store = lambda *_: {"module": "", "shared": ""}
# This agent stores nothing that a later run could continue.
Continuation.applies = lambda *_: False
