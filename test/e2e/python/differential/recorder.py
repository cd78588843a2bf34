"""
Records what a generated program gets from Askee, and what it computes natively. It uses only the public API.

Each run prints one line of JSON, which `Observation` in oracle.ts describes.
"""

import contextlib
import io
import json
import logging
import os
import pathlib
import runpy
import sys
import time
import warnings

import askee


class Run(logging.Handler):
    """Surrounds one job, and then calls its function natively, in the current folder."""

    def __init__(self, function, items):
        super().__init__()
        self._function = function
        self._items = items
        self._seen = {"warnings": [], "notices": [], "delivered": []}

    def __enter__(self):
        warnings.showwarning = lambda message, *_: self._seen["warnings"].append(str(message))
        logging.getLogger("askee").addHandler(self)
        self._seen["startedAt"] = time.time()
        return self

    def __exit__(self, _type, error, _traceback):
        self._seen["endedAt"] = time.time()
        logging.getLogger("askee").removeHandler(self)
        is_refused = isinstance(error, askee.AskeeError)
        if is_refused:
            self._seen["refusal"] = str(error)
        self._seen["native"] = [call_natively(self._function, item) for item in self._items]
        print(json.dumps(self._seen))
        return is_refused

    def emit(self, record):
        self._seen["notices"].append(record.getMessage())

    def read_results(self, results):
        self._seen["delivered"] = [describe_result(result) for result in results]
        with contextlib.suppress(askee.TaskFailed):
            results.values()
        self._seen.update(id=results.id, confidence=results.confidence)

    def use_executor(self, executor):
        with executor:
            futures = [executor.submit(self._function, item) for item in self._items]
        for future in futures:
            error = future.exception()
            is_own_failure = isinstance(error, askee.TaskFailed) and not isinstance(error, askee.ResultDiffers)
            if isinstance(error, askee.AskeeError) and not is_own_failure:
                raise error
            self._seen["delivered"].append({"error": str(error)} if error else describe(future.result()))


def describe(value):
    return {"parts": [repr(part) for part in value]}


def describe_result(result):
    if result.error is not None:
        return {"error": result.error}
    return {**describe(result.value), "files": {name: data.decode() for name, data in result.files.items()}}


def call_natively(function, item):
    """Returns the outcome of a call, and removes what the call has created."""
    before = set(pathlib.Path().rglob("*"))
    try:
        outcome = describe(function(item))
    except OSError as error:
        outcome = {"error": f"{type(error).__name__}: {error}"}
    outcome["files"] = {}
    for path in sorted(set(pathlib.Path().rglob("*")) - before, reverse=True):
        if path.is_dir():
            path.rmdir()
        else:
            outcome["files"][path.as_posix()] = path.read_text()
            path.unlink()
    return outcome


def write(path, content):
    """Edits a file, or deletes it if the content is None."""
    if content is None:
        pathlib.Path(path).unlink()
    else:
        pathlib.Path(path).write_text(content)


def read_job(job, class_source, data):
    """Returns the outcomes that a job's id gives, with the classes that the source defines."""
    scope = {"__name__": "__main__"}
    exec(class_source, scope)  # noqa: S102
    outer = [value for name, value in scope.items() if name.startswith("Shape")]
    inner = [value for cls in outer for name, value in vars(cls).items() if name.startswith("Inner")]
    return [describe_result(result) for result in askee.results(job, classes=outer + inner, data=data)]


def run_script(item):
    """Runs the project's script natively, and returns the value whose parts it prints."""
    sys.argv[1:] = [str(item)]
    with contextlib.redirect_stdout(io.StringIO()):
        return runpy.run_path(os.path.abspath("main.py"), run_name="__main__")["values"]


if __name__ == "__main__":
    command, arguments = sys.argv[1], json.loads(sys.argv[2])
    sys.path[0] = os.getcwd()
    if command == "jobs":
        print(json.dumps([read_job(*job) for job in arguments]))
    else:
        print(json.dumps([call_natively(run_script, item) for item in arguments]))
