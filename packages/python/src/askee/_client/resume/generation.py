"""
States the generation of Askee's code in the sandbox: docs/internals/execution.md, "Generations".

A call's key covers that generation instead of the code's bytes, so that an update keeps finished results.
"""

from collections.abc import Collection

#: Raise it if a change to the code in the sandbox can alter a finished result.
GENERATION = 3


def explain_change(earlier_runtimes: Collection[str]) -> str:
    """Returns why a job is not continued, given the results of `digest_runtime` with which it was sent."""
    # The first two generations had no number before their digest.
    if any("_" in runtime for runtime in earlier_runtimes):
        return "Askee or its Python runtime has changed"
    return (
        "up to Askee 0.7.0, NumPy's integers and sys.maxsize had 32 bits in a task, "
        "so the earlier job's results may be wrong"
    )
