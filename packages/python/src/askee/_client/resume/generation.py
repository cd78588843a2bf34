"""
States the generation of Askee's code in the sandbox: docs/internals/execution.md, "Generations".

A call's key covers that generation instead of the code's bytes, so that an update keeps finished results.
"""

#: Raise it if a change to the code in the sandbox can alter a finished result.
GENERATION = 3
