"""
A fake agent whose campaigns outlive the script, in a file of the working directory.

A script of `test_resume` imports its copy as `agent`, which replaces Askee's requests to the real one. It
computes a campaign in the fake sandbox when the results are read. Askee's log goes to the file `notices`.
"""

import base64
import copy
import itertools
import logging
import pathlib
import pickle
import struct
import threading

import plain

import askee
from askee import _agent
from askee._client import runtime

STATE_FILE = pathlib.Path("campaigns")
ANSWER_FILE = ".askee-answer"
PLAN = {
    "purpose": "",
    "kind": "",
    "memoryMb": 1,
    "replicas": 1,
    "maxTasks": 100,
    "inlineBytes": 2**20,
    "inlineTotalBytes": 2**30,
}
#: The types of the records in a program's output.
EXIT_RECORD = 0
FILE_RECORD = 3
#: The exit code of a task in which a call has raised an exception.
EXIT_CALL_FAILED = 70

#: The campaigns of all scripts so far, by id, oldest first.
campaigns = pickle.loads(STATE_FILE.read_bytes()) if STATE_FILE.exists() else {}
#: The number of items in each submission of this script.
sent = []
lock = threading.RLock()


def after_submit():
    """Runs after a campaign was stored, and before Askee gets the response. A script may replace it."""


def run(function, items, **options):
    """Maps without a comparison, and with all items in one task."""
    return askee.map(function, items, **{"compare": "off", "batch_size": 100, **options})


def count_jobs():
    return len({job_id(campaign) for campaign in campaigns.values()})


def job_id(campaign):
    """Returns the id of the first campaign of the same job."""
    return campaign["job"].get("id", campaign["id"])


def store(_runtime, _control, _memory_mb, files, *_):
    """Replaces `Runtime.store`. The reference to the shared files holds the files themselves."""
    return {"module": "", "shared": pickle.dumps(files).hex()}


def ask(_self, _method, path, body=None):
    """Replaces `Agent.ask`."""
    segments = path.split("?")[0].split("/")[2:]
    with lock:
        response = route(segments, body)
        STATE_FILE.write_bytes(pickle.dumps(campaigns))
    if path == "/v1/runs":
        after_submit()
    return copy.deepcopy(response)


def route(segments, body):
    """Answers a request, given the segments of its path after `/v1`."""
    if segments == ["status"]:
        return {"version": "0.7.0", "node": "node", "peers": []}
    if segments == ["runs", "plan"]:
        return PLAN
    if segments == ["runs"]:
        return submit(body)
    if segments == ["campaigns"]:
        return list(reversed(campaigns.values()))
    if segments[0] != "campaigns" or segments[1] not in campaigns:
        raise askee.AskeeError("compute/unknown-campaign", "")

    campaign = campaigns[segments[1]]
    action = segments[2]
    if action == "copy":
        return copy_campaign(campaign, body)
    if action == "annotate":
        campaign["names"] = body.get("taskNames", campaign["names"])
        campaign["job"].update(body.get("job", {}))
    if action == "cancel":
        campaign["state"] = "cancelled"
    return {**campaign, "tasks": list_tasks(campaign)}


def copy_campaign(original, request):
    labels = {"name": original["job"]["name"], **({"id": request["job"]} if request else {})}
    own = {"id": next_id(), "job": labels, "names": [None] * original["tasks"], "idempotencyKey": None}
    campaigns[own["id"]] = {**copy.deepcopy(original), **own, "state": "finished"}
    return {"id": own["id"]}


def next_id():
    """The ids are 0aaaaaaaaaaa, 1aaaaaaaaaaa, and so on."""
    ids = (f"{number:x}".ljust(12, "a") for number in itertools.count(len(campaigns)))
    return next(one for one in ids if one not in campaigns)


def submit(request):
    # A new task takes its name from the earlier tasks of its job.
    for earlier in campaigns.values():
        if job_id(earlier) == request["job"].get("id"):
            earlier["names"] = [None if name in request["taskNames"] else name for name in earlier["names"]]

    campaign_id = next_id()
    inputs = [base64.b64decode(task["stdin"]["base64"]) for task in request["tasks"]]
    campaigns[campaign_id] = {
        "id": campaign_id,
        "job": {**request["job"], "name": request["options"].get("name")},
        "names": request["taskNames"],
        "idempotencyKey": request["idempotencyKey"],
        "state": "running",
        "purpose": "",
        "tasks": len(inputs),
        "outcomes": {},
        "accepted": 0,
        "undecided": 0,
        # Only this fake reads the remaining fields.
        "inputs": inputs,
        "files": request["program"]["shared"],
        "outputs": {},
    }
    sent.append(sum(count_items(stdin) for stdin in inputs))
    return {"id": campaign_id, "kind": "program", "advice": {}}


def count_items(stdin):
    """Returns the number of items of a task, whose input lists their indexes in its fourth field."""
    indexes = pickle.loads(stdin)[3]
    return len(indexes)


def list_tasks(campaign):
    tasks = []
    for index in range(campaign["tasks"]):
        result = {"trap": None} if index in campaign["outputs"] else None
        tasks.append({"index": index, "state": "", "result": result})
    return tasks


def stream_results(_self, path):
    """Replaces `Agent.lines`. It computes each missing result, unless the campaign was cancelled."""
    campaign = campaigns[path.split("/")[3]]
    outputs = campaign["outputs"]
    for index, stdin in enumerate(campaign["inputs"]):
        if index not in outputs and campaign["state"] == "running":
            outputs[index] = compute(campaign, stdin)
        if index in outputs:
            output = base64.b64encode(outputs[index])
            yield {"type": "accepted", "index": index, "trap": None, "output": output}
        else:
            yield {"type": "undecidable", "index": index, "reason": "cancelled"}
    if campaign["state"] == "running":
        campaign["state"] = "finished"
    yield {"type": "over"}


def compute(campaign, stdin):
    """Runs one task, and returns its files and its exit code in the format of a program's output."""
    shared_files = pickle.loads(bytes.fromhex(campaign["files"]))
    files, _ = runtime._runtimes[None].run_locally(shared_files, stdin, [])
    output = b""
    for name, content in files.items():
        if not name.startswith(".askee/"):
            output += encode_record(FILE_RECORD, struct.pack("<I", len(name)) + name.encode() + content)
    exit_code = EXIT_CALL_FAILED if b"traceback" in files[ANSWER_FILE] else 0
    return output + encode_record(EXIT_RECORD, struct.pack("<i", exit_code))


def encode_record(record_type, payload):
    return struct.pack("<BI", record_type, len(payload)) + payload


logging.getLogger("askee.advice").setLevel("ERROR")
logging.basicConfig(filename="notices", filemode="w", format="%(message)s")
plain.PlainRuntime.store = store
_agent.Agent.ask = ask
_agent.Agent.lines = stream_results
