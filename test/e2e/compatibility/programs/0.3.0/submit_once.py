"""Repeats a call with an idempotency key, which submits nothing new."""

import json
import subprocess

import askee

for _ in range(2):
    assert [result.text for result in askee.map("task.wasm", ["once"], name="nightly", idempotency_key="monday", f=0)] == ["ONCE"]
campaigns = json.loads(subprocess.check_output(["askee", "campaigns", "--json"]))
assert sum(campaign.get("job", {}).get("name") == "nightly" for campaign in campaigns) == 1
