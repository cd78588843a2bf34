"""
Compares a sample of the volunteers' results with those of the researcher's own Python.

- `sampling` chooses the calls, and writes the job's summary.
- `native_run` runs them in a child process. That is a `fork` where possible, and its code is `native_main`.
- `sample` compares each result with the native one. It uses `difference` to find the unequal parts and to get
  a `verdict`, and `causes` to explain them.
"""
