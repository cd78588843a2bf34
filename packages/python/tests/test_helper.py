"""Tests that one process of the askee command answers all of askee.map's questions (WSM-12)."""

import os
import unittest

from support.scripts import run_with_prelude


class Helper(unittest.TestCase):
    def test_only_the_first_question_starts_a_process_and_a_dead_one_is_replaced(self):
        script = """
            from askee._client import helper
            def attempt():
                (result,) = unchecked(lambda name: os.path.exists(name), ["b.py"], files=["a.py"])
                warned.append(result.error)
                return helper._helper.process
            unchecked(abs, [1]).values()
            print(helper._helper)
            first = attempt()
            print(attempt() is first)
            first.kill()
            first.wait()
            warned.clear()
            print(attempt() is first, *warned)
        """
        unasked, is_same, replaced = run_with_prelude(script, a="", b="")
        self.assertEqual((unasked, is_same), ("None", "True"))
        self.assertRegex(replaced, "^False .*looked for 'b.py'")

    @unittest.skipUnless(hasattr(os, "fork"), "only for POSIX")
    def test_a_forked_child_has_its_own_and_leaves_its_parent_s_alone(self):
        script = """
            import sys
            from askee._client import helper, sent_files
            def ask():
                assert list(sent_files.user_files(["a.py"])) == ["a.py"]
                return helper._helper.process.pid
            first = ask()
            if os.fork() == 0:
                sys.exit(ask() == first)
            print(os.wait()[1], ask() == first)
        """
        self.assertEqual(run_with_prelude(script, a=""), ["0 True"])


if __name__ == "__main__":
    unittest.main()
