"""
Prints what identifies each of several function jobs, for python-keys.test.ts. It runs with the last release too.
A stand-in for the agent records the submissions, and nothing is computed.
"""

import base64
import collections
import dataclasses
import decimal
import enum
import functools
import hashlib
import json
import logging
import os
import pathlib
import pickle
import random
import sys
import warnings
import xml.dom

import numpy as np
import pandas as pd
from sklearn.linear_model import Ridge

import askee
from askee import _agent, _guest
from askee._client import runtime
from askee._guest import codec

warnings.simplefilter("ignore")
logging.disable()
submissions = []


def ask(agent, method, path, body=None):
    if path.startswith("/v1/status"):
        return {"features": ["jobs", "idempotency"], "node": "node", "peers": []}
    if path == "/v1/runs/plan":
        sizes = {"memoryMb": 1, "maxTasks": 100, "inlineBytes": 2**30, "inlineTotalBytes": 2**30}
        return {"purpose": "", "kind": "", "replicas": 1, **sizes}
    if path == "/v1/runs":
        submissions.append(body)
        return {"id": f"{len(submissions):012}", "kind": "program", "advice": {}}
    return []


class StoredRuntime(runtime.Runtime):
    def store(self, *arguments):
        return {"module": "", "shared": ""}


STANDARD = (
    "builtins collections copyreg dataclasses decimal enum fractions functools math pathlib random time xml"
)
MODULES = frozenset([*STANDARD.split(), "numba", "numpy", "pandas", "sklearn"])
_agent.Agent.ask = ask
runtime._runtimes[None] = StoredRuntime([], ["python"], {"A": "1"}, MODULES, {"scikit_learn": "0.1"})

pathlib.Path("data.txt").write_text("7")
pathlib.Path("helper.py").write_text(
    "import fractions\nSCALE = 1\nclass Box:\n    size = 1\n"
    "def scaled(x, offset=0):\n    return x * SCALE * Box.size + offset\n"
)
sys.path.insert(0, os.getcwd())
helper = __import__("helper")
helper.SCALE = 3
helper.Box.size = 2
helper.Box.grow = lambda self: 2

TABLE = np.arange(100_000.0)
GENERATOR = random.Random(1)
Pair = collections.namedtuple("Pair", "left right", defaults=[0])


class Color(enum.Enum):
    RED = 1


@dataclasses.dataclass
class Point:
    x: float
    y: float = 2.0
    unit = "m"

    def norm(self, power=2):
        return (self.x**power + self.y**power) ** (1 / power)

    @property
    def left(self):
        return Point(-self.x, self.y)

    @staticmethod
    def origin():
        return Point(0, 0)

    def removed(self):
        pass


del Point.removed
Point.added = functools.cached_property(lambda self: self.x)


@functools.cache
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


@functools.singledispatch
def describe(value):
    return "other"


describe.register(int, lambda value: "int")


def make_adder(amount):
    def add(x, *, twice=False):
        return x + amount * (1 + twice)

    return add


def use_modules(x):
    return helper.scaled(x), helper.Box, xml.dom.Node, random.random(), GENERATOR.random(), TABLE[x]


def identity(item):
    return item


def print_job(name, function, items, **options):
    ledgers = pathlib.Path(os.environ["ASKEE_CACHE"], "python-jobs")
    askee.map(function, items, compare="off", snapshot=False, batch_size=2, data=".", **options)
    (ledger,) = ledgers.glob("*.jsonl")
    lines = [json.loads(line) for line in ledger.read_text().split()]
    ledger.unlink()
    # The key of a submission is random, and the first field of a task's input is the time.
    parts = [{**part, "key": None} for kind, part in lines if kind == "part"]
    inputs = [
        pickle.loads(base64.b64decode(task["stdin"]["base64"]))[1:] for task in submissions[-1]["tasks"]
    ]
    job = {
        "name": name,
        "work": ledger.name.partition("-")[0],
        "parts": parts,
        "inputs": hashlib.sha256(repr(inputs).encode()).hexdigest(),
    }
    print(json.dumps(job))


print_job("lambda", lambda x: x + 1, [1, "two", 3.0, 1, 2**2000, "long" * 500])
print_job("closure", functools.partial(make_adder(2), twice=True), [{1, 2}, (1, [2]), list(range(100))])
print_job("classes", Point(1).norm, [Point(1), Color.RED, Pair(1)])
print_job("cache and dispatch", fibonacci, [describe, DeprecationWarning, askee.ResultDiffersWarning])
print_job("modules", use_modules, [1, 2, 3], files=["data.txt"], initializer=identity, initargs=[1], f=1)
print_job("files", identity, [askee.File("data.txt"), pathlib.Path("a/b")], time="1h")
print_job("tables", identity, [TABLE, TABLE, pd.DataFrame({"a": [1, 2]}), pd.Series(TABLE)])
print_job("returned values", identity, [codec.Bunch(a=1), codec.Record([1]), askee.Model.from_bytes(b"1")])
print_job("the class Model", identity, [askee.Model])
print_job("joblib", _guest.call_all, [[(identity, (1,), {})]])
print_job("estimator", identity, [Ridge(alpha=2.0, tol=1e-4)], files=["data.txt"])

decimal.getcontext().prec = 50
np.set_printoptions(precision=3)
pd.DataFrame.limit = 5
pd.io.formats.printing.limits = [1]
pd.io.formats.printing.limits.append(2)
warnings.filterwarnings("error", category=DeprecationWarning, message="never")
random.seed(1)
print_job("settings", lambda x: (np.sqrt(x), pd.NA), [1, 2, 3])
