"""Calls a method of a model that was saved as bytes."""

import askee

saved = bytes(askee.Model({"slope": 2}))
assert askee.Model.from_bytes(saved).call("get", "slope") == 2
