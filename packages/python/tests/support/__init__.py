"""
Helpers and fakes that the test files share.

Tests import `scripts`, `imitation` and `values`. The other modules patch Askee or Python when they run, so
only the process of a test's script loads them, from a copy of their source.
"""
