"""
Tests that askee.map makes repeated rounds of calls cheaper.

An optimizer's loop sends such rounds.
"""

import textwrap
import unittest

from support.scripts import read_support_module
from support.scripts import run_with_prelude as run

#: The start of each script that uses the fake agent. `run_round` maps eight items and checks their values.
SETUP = """
from agent import Campaign, state
from askee._campaign import Result
from askee._client import calls, runtime

def double(x):
    return 2 * x

def run_round(**options):
    results = askee.map(double, range(8), compare="off", **options)
    assert results.values() == list(range(0, 16, 2))

def run_rounds(count):
    for _ in range(count):
        run_round()
"""


def campaign_sizes(script):
    """Runs a script with the fake agent, and returns the number of tasks in each of its campaigns."""
    lines = run(SETUP + textwrap.dedent(script), agent=read_support_module("doubling_agent"))
    return [int(line) for line in lines]


class Rounds(unittest.TestCase):
    def test_short_calls_are_merged_into_one_task_from_the_third_map_on(self):
        script = """
            run_rounds(3)
            run_round(batch_size=4)
        """
        self.assertEqual(campaign_sizes(script), [4, 4, 1, 2])

    def test_long_calls_stay_spread_out(self):
        script = """
            state.fuel_per_call = 10**10
            run_rounds(3)
        """
        self.assertEqual(campaign_sizes(script), [4, 4, 4])

    def test_one_round_with_fewer_tasks_separates_imports_from_work(self):
        slow_imports = """
            state.fuel_per_start = 2 * 10**9
            run_rounds(5)
        """
        self.assertEqual(campaign_sizes(slow_imports), [4, 4, 2, 1, 1])
        slow_calls = """
            state.fuel_per_call = 10**9
            run_rounds(5)
        """
        self.assertEqual(campaign_sizes(slow_calls), [4, 4, 2, 4, 4])

    def test_merged_calls_that_take_long_are_spread_out_again(self):
        script = """
            run_rounds(2)
            state.stalls = True
            calls._MERGED_SECONDS = 0
            run_round()
        """
        self.assertEqual(campaign_sizes(script), [4, 4, 1, 4])

    def test_tasks_that_miss_a_package_are_sent_once_more_with_the_whole_library(self):
        script = """
            import dataclasses

            table = {"likely": {"sympy": []}, "possible": {"sympy": []}, "exitCode": 121}
            runtime._runtimes[None] = dataclasses.replace(runtime._runtimes[None], omittable=table)

            def store(*args):
                state.omits = "--omit" in args[-1]
                return {"module": "", "shared": ""}

            def next_update(self, real=Campaign.next_update):
                task = real(self)
                misses_package = task is not None and task.index == 1 and state.omits
                if misses_package:
                    return dataclasses.replace(task, files={}, error="exit code 121", _exit_code=121)
                return task

            plain.PlainRuntime.store = store
            Campaign.next_update = next_update
            run_round(batch_size=3)
            run_round(batch_size=4)
            run_round(batch_size=2, idempotency_key="key")
        """
        self.assertEqual(campaign_sizes(script), [3, 1, 2, 4, 1])

    def test_a_batch_that_has_crashed_is_not_sent_again_after_a_cancellation(self):
        script = """
            def crash_and_cancel(campaign, real=Campaign.next_update):
                task = real(campaign)
                if task is None:
                    results.cancel()
                    return None
                return Result(task.index, None, error="trap")
            Campaign.next_update = crash_and_cancel
            results = askee.map(double, range(8), compare="off", batch_size=8)
            assert [result.error for result in results] == ["cancelled"] * 8
        """
        self.assertEqual(campaign_sizes(script), [1])

    def test_a_batch_that_has_crashed_is_sent_again_only_once_despite_an_interruption(self):
        script = """
            outcomes = [{"files": {".askee-answer": b"run separately"}}, {"error": "trap"}]
            def fail_first_round(campaign, real=Campaign.next_update):
                task = real(campaign)
                if task and outcomes:
                    return Result(task.index, None, **outcomes.pop())
                return task
            def interrupt_once(*arguments, real=calls.pack_separately):
                calls.pack_separately = real
                raise KeyboardInterrupt
            Campaign.next_update = fail_first_round
            calls.pack_separately = interrupt_once
            results = askee.map(double, range(8), compare="off", batch_size=5)
            try:
                results.values()
            except KeyboardInterrupt:
                assert results.values() == list(range(0, 16, 2))
        """
        self.assertEqual(campaign_sizes(script), [2, 3, 5])

    def test_a_loop_is_compared_ever_more_rarely_unless_a_result_differs(self):
        script = """
            def compared(function, item=0, **options):
                results = askee.map(function, [item], local=True, **options)
                results.values()
                return results.comparison["compared"]

            # All functions that it returns have the same code, as with any decorator.
            def logged(function):
                return lambda x: function(x)

            same = logged(lambda x: x)
            print("six rounds:", [compared(same) for _ in range(6)])
            print("a larger item:", compared(same, 9))
            print("that item again:", compared(same, 9))
            print("a smaller item:", compared(same, 3))
            differing = logged(lambda x: "SANDBOX" in os.environ)
            print("five rounds that differ:", [compared(differing, compare="warn") for _ in range(5)])
        """
        expected = [
            "six rounds: [1, 1, 1, 1, 0, 0]",
            "a larger item: 1",
            "that item again: 1",
            "a smaller item: 0",
            "five rounds that differ: [1, 1, 1, 1, 1]",
        ]
        self.assertEqual(run(script), expected)
