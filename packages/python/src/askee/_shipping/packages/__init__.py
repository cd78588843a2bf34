"""
Chooses the installed packages that a job sends to volunteers: docs/internals/execution.md.

The `askee` command runs this folder for scripts, also where the Python package is not installed. So it imports only the
standard library. It never imports the packages that it examines.
"""
