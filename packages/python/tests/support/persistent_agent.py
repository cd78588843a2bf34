"""
A fake agent whose campaigns outlive the script, in a file of the working directory.

A script of `test_resume` imports its copy as `agent`, which replaces Askee's requests to the real one. It
computes a campaign in the fake sandbox when the results are read. It decides nothing about earlier runs: a
script sets `offers`. Askee's log goes to the file `notices`.
"""

import base64
import copy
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
    "peers": 0,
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
#: The paths and bodies of this script's requests.
requests = []
#: The campaigns that the next join offers, and the notices about the project.
offers = []
project_notices = []
lock = threading.RLock()


def run(function, items, **options):
    """Maps without a comparison, and with all items in one task."""
    return askee.map(function, items, **{"compare": "off", "batch_size": 100, **options})


def bodies(path):
    return [body for requested, body in requests if requested == path]


def offer(campaign, positions, **terms):
    """Offers a campaign's first task, whose items now have these positions."""
    task = {"index": 0, "positions": positions, "maxDraws": terms.pop("maxDraws", 2)}
    defaults = {"isRunning": False, "hasSameSeed": True, "acceptsDates": True}
    offers.append({"id": campaign, "kind": "program", "taskCount": 1, "tasks": [task], **defaults, **terms})


def store(_runtime, _control, _memory_mb, files, *_):
    """Replaces `Runtime.store`. The reference to the shared files holds the files themselves."""
    return {"module": "", "shared": pickle.dumps(files).hex()}


def ask(_self, _method, path, body=None):
    """Replaces `Agent.ask` and `Agent.ask_once`."""
    with lock:
        requests.append((path, copy.deepcopy(body)))
        response = route(path.split("?")[0].split("/")[2:], body)
        STATE_FILE.write_bytes(pickle.dumps(campaigns))
    return copy.deepcopy(response)


def route(segments, body):
    """Answers a request, given the segments of its path after `/v1`."""
    match segments:
        case ["runs", "plan"]:
            return PLAN
        case ["runs", "join"]:
            reused = [offers.pop(0) for _ in range(len(offers))]
            view = {"length": 0, **({"job": reused[0]["id"]} if reused else {})}
            return {
                "type": "joined",
                "view": view,
                "seed": body["seed"],
                "seen": 0,
                "hasEarlier": False,
                "reused": reused,
                "notices": [],
            }
        case ["runs"]:
            return submit(body)
        case ["runs", _, "report"]:
            return {"projectNotices": project_notices, "notices": [], "answers": 0, "lostBlocks": []}
        case ["runs", _, "confidence"]:
            return {"confidence": {"results": 1, "summary": requests[-1][0].partition("?doubt=")[2]}}
        case ["runs", "find"]:
            name = requests[-1][0].partition("=")[2]
            return {
                "campaigns": [one for one in campaigns.values() if one["job"]["name"] == name],
                "order": [name for one in campaigns.values() for name in one["names"]],
                "notes": [],
            }
        case ["campaigns"]:
            return list(reversed(campaigns.values()))
        case ["campaigns", campaign, "annotate"]:
            campaigns[campaign]["job"].update(body.get("job", {}))
            for change in body.get("rejections", ()):
                campaigns[campaign]["rejections"][change["task"], change.get("call")] = change["reason"]
        case ["campaigns", campaign, "cancel"]:
            campaigns[campaign]["state"] = "cancelled"
    return campaigns[segments[1]]


def submit(request):
    """The ids are 0aaaaaaaaaaa, 1aaaaaaaaaaa, and so on."""
    campaign_id = f"{len(campaigns):x}".ljust(12, "a")
    inputs = [base64.b64decode(task["stdin"]["base64"]) for task in request["tasks"]]
    campaigns[campaign_id] = {
        "id": campaign_id,
        "job": {**request["job"], "name": request["options"].get("name")},
        "names": [",".join(map(str, task["positions"])) for task in request["tasks"]],
        "state": "running",
        "tasks": len(inputs),
        "accepted": 0,
        "undecided": 0,
        # Only this fake reads the remaining fields.
        "inputs": inputs,
        "files": request["program"]["shared"],
        "outputs": {},
        "rejections": {},
    }
    sent.append(sum(len(task["positions"]) for task in request["tasks"]))
    return {"id": campaign_id, "kind": "program"}


def stream_results(_self, path):
    """Replaces `Agent.follow`. It computes each missing result, unless the campaign was cancelled."""
    campaign = campaigns[path.split("/")[3]]
    outputs = campaign["outputs"]
    for index, stdin in enumerate(campaign["inputs"]):
        if index not in outputs and campaign["state"] == "running":
            outputs[index] = compute(campaign, stdin)
        if index in outputs:
            output = base64.b64encode(outputs[index])
            stored = campaign["rejections"].items()
            rejections = [
                {"call": call, "reason": why} for (task, call), why in stored if task == index and why
            ]
            yield {
                "type": "accepted",
                "index": index,
                "trap": None,
                "output": output,
                "rejections": rejections,
            }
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
_agent.Agent.ask = _agent.Agent.ask_once = ask
_agent.Agent.follow = stream_results
