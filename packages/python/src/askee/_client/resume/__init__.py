"""Lets a script that runs again continue its job, and send only the new and the failed items."""
