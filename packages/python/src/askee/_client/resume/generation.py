"""
Calls are identified by the generation of Askee's code in the sandbox, not by that code's bytes, so that an update keeps
finished results: docs/internals/execution.md, "Generations".
"""

from __future__ import annotations

#: Raise it if a change to the code in the sandbox can alter a finished result.
GENERATION = 2

#: The digests with which 0.6.0, the first release of generation 2, identified that code and its part for estimators.
_DIGEST_OF_0_6_0 = "077738bb8b470ddaee1d7957654c7ab7"
_REMAKE_DIGEST_OF_0_6_0 = "fdfc5f5d9653c6697d35957c96e971c75aac73bdff73bd2644c2b1a261940400"


def identify_guest() -> str:
    """Returns what stands for the code in the sandbox in the name of a job."""
    return _DIGEST_OF_0_6_0 if GENERATION == 2 else f"generation {GENERATION}"


def identify_remade_estimators() -> dict[str, str]:
    """Returns the file that 0.6.0 added to the key of a call with an estimator of another scikit-learn, and its digest."""
    return {".askee/askee/_remake.py": _REMAKE_DIGEST_OF_0_6_0}
