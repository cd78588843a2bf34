"""
States the generation of Askee's code in the sandbox: docs/internals/execution.md, "Generations".

A call's key covers that generation instead of the code's bytes, so that an update keeps finished results.
"""

from __future__ import annotations

#: Raise it if a change to the code in the sandbox can alter a finished result.
GENERATION = 2

#: The keys of 0.6.0 covered the digest of its code in the sandbox, and for some calls that of its file
#: `_remake.py`. Generation 2 repeats both digests, so that its keys equal those of 0.6.0.
_DIGEST_OF_0_6_0 = "077738bb8b470ddaee1d7957654c7ab7"
_REMAKE_DIGEST_OF_0_6_0 = "fdfc5f5d9653c6697d35957c96e971c75aac73bdff73bd2644c2b1a261940400"


def identify_guest() -> str:
    """Returns what stands for the code in the sandbox in the name of a job."""
    return _DIGEST_OF_0_6_0 if GENERATION == 2 else f"generation {GENERATION}"


def identify_remade_estimators() -> dict[str, str]:
    """
    Returns the path and the digest of a file that the key of some calls must still cover.

    0.6.0 sent it among the user's files if a call had an estimator of another version of scikit-learn.
    """
    return {".askee/askee/_remake.py": _REMAKE_DIGEST_OF_0_6_0}
