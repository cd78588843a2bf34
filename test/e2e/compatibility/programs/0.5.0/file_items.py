"""Gives each call a file of its own."""

from pathlib import Path

import askee

Path("shard.txt").write_text("1 2 3")
totals = askee.map(lambda path: sum(map(int, path.read_text().split())), [askee.File("shard.txt")], local=True)
assert totals.values() == [6]
