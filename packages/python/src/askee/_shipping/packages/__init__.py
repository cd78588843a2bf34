"""
Chooses the installed packages that a job sends: docs/internals/execution.md, "Installed packages".

`selection` makes the choice. It follows a job's imports with `tracing`, which reads them with `imports`.
`environment` finds modules and their `distribution`, and `installed` has the helpers for names and paths.

The `askee` command runs this folder for scripts, also where the Python package is not installed. So it
imports only the standard library, and modules of `_shipping` that do so too. It never imports the packages
that it examines.
"""
