"""Reads a job's results by its name, and checks its record."""

import askee

list(askee.map("task.wasm", ["a", "b"], name="letters", f=0))
assert [result.text for result in askee.results("letters")] == ["A", "B"]
assert askee.verify(askee.record("letters", "job.zip"), sample="all")["verdict"] == "verified"
