"""Tests that askee.map finds the statements that change a library's variables (WSM-9)."""

import unittest

from askee._shipping.library_variables import Reference, _scan


def changes_in(source):
    return [(site.action, site.target) for site in _scan(source).sites]


class ComputedKeys(unittest.TestCase):
    def test_a_call_changes_no_container(self):
        for source in ("lib.M[i]()", "lib.M[i][j]()", "lib.M[i].rows[j][k].run()"):
            self.assertEqual(changes_in(source), [], source)

    def test_a_change_counts_for_the_whole_container(self):
        for source in ("lib.M[i][j] = 1", "lib.M[i][j].append(1)", "del lib.M[i][j]"):
            self.assertEqual(changes_in(source), [("mutate", Reference("lib", ("M",)))], source)
