"""
Analyzes a script and its modules for `askee run`: docs/internals/execution.md, "Analyzing a script".

The command runs this folder with the researcher's Python or in the sandbox, also where the Python package is
not installed. So it imports only the standard library, `_limits.py`, and modules of `_shipping` that do the
same. It never runs or imports the code that it examines.
"""
