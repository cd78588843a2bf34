"""
The code that runs in the sandbox. It imports nothing of the client.

A task starts in `main`, which runs a `batch` of calls. `wire` defines what it receives and returns.
Every edit must declare whether results can change: docs/internals/execution.md, "Generations".
"""

import sys

from . import codec, model

# The results and models that users have pickled with earlier releases name these modules.
sys.modules.update({"askee._codec": codec, "askee._guest_model": model})
