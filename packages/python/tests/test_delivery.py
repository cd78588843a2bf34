"""Tests that askee.map delivers no value that a native run or a later check puts in doubt (WSM-12)."""

from support.runs import ScriptRuns

#: Only the last item differs. `attempt` returns the values that a loop receives, and its error.
PRELUDE = """
    import os

    def f(n):
        return -n if n == 7 and "SANDBOX" in os.environ else n

    def attempt(produce):
        received = []
        try:
            for one in produce():
                received.append(getattr(one, "value", one))
        except askee.AskeeError as error:
            return [received, error.code]
        return [received, None]
"""
#: Makes the agent correct each campaign's first task after its last.
OVERTURN = """
    def correct(self, path, follow=askee._agent.Agent.follow):
        *lines, end = follow(self, path)
        yield from (*lines, {**lines[0], "corrected": True}, end)

    askee._agent.Agent.follow = correct
"""
STOPPED = [[], "askee/result-differs"]


class Differences(ScriptRuns):
    def test_no_entrance_delivers_a_value(self):
        script = """
            print(attempt(lambda: askee.map(f, range(8), batch_size=1, local=True)))
            with askee.Executor(batch_size=1) as executor:
                futures = [executor.submit(f, n) for n in range(8)]
                print(attempt(lambda: (future.result() for future in futures)))
                print(attempt(lambda: executor.map(abs, [1])))
        """
        self.assertEqual(self.script(PRELUDE, script), [STOPPED] * 3)

    def test_the_compared_items_come_first_and_the_others_are_cancelled(self):
        script = """
            for count, size in ((8, 1), (400, None)):
                attempt(lambda: askee.map(f, [0] * (count - 1) + [7], batch_size=size))
                *_, campaign = agent.campaigns.values()
                print([campaign["state"], [campaign["names"][at] for at in campaign["outputs"]]])
        """
        expected = [["cancelled", ["0", "4", "7"]], ["cancelled", ["0,200,399"]]]
        self.assertEqual(self.script(PRELUDE, script), expected)

    def test_the_stored_values_are_withheld_until_a_run_accepts_the_difference(self):
        first = 'print(attempt(lambda: run(f, [7], compare="error", name="job")))'
        fetch = 'print(attempt(lambda: askee.results("job")))'
        again = """
            agent.offer("0aaaaaaaaaaa", [0], difference=agent.campaigns["0aaaaaaaaaaa"]["job"]["difference"])
            print([attempt(lambda: run(f, [7], **OPTIONS)), agent.sent])
        """
        self.assertEqual(self.script(PRELUDE, first, fetch), [STOPPED, STOPPED])
        hurried = 'OPTIONS = {"compare": "error", "compare_seconds": 0.001}'
        self.assertEqual(self.script(PRELUDE, hurried, again, fetch), [[STOPPED, []], STOPPED])
        delivered = [[-7], None]
        self.assertEqual(self.script(PRELUDE, "OPTIONS = {}", again, fetch), [[delivered, []], delivered])

    def test_a_call_without_a_native_value_holds_no_result_back(self):
        script = """
            def endless(n):
                while n and "SANDBOX" not in os.environ:
                    pass

            next(askee.map(endless, [0, 1], batch_size=1, compare_seconds=0.5))
            print(len(agent.campaigns["0aaaaaaaaaaa"]["outputs"]))
        """
        self.assertEqual(self.script(PRELUDE, script), 1)


class Corrections(ScriptRuns):
    def test_a_value_that_was_handed_out_raises_and_any_other_is_replaced(self):
        script = """
            def use_executor():
                with askee.Executor(compare="off") as executor:
                    list(executor.map(abs, [1]))
                return []

            print(attempt(lambda: run(abs, [1, 2], batch_size=1)))
            print(attempt(use_executor))
            print(attempt(run(abs, [1, 2], batch_size=1).values))
        """
        expected = [[[1, 2], "askee/overturned"], [[], "askee/overturned"], [[1, 2], None]]
        self.assertEqual(self.script(PRELUDE, OVERTURN, script), expected)
