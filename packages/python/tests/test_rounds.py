"""
Tests that askee.map makes repeated rounds of calls cheaper.

An optimizer's loop sends such rounds.
"""

import textwrap
import unittest

from test_pool import run

#: Stands in for the agent. It answers each call with twice its index, and prints the sizes of the campaigns.
AGENT = """
    import pickle, threading, types
    from askee._client import calls as _calls
    from askee import _campaign
    from askee._guest import codec as _codec
    from askee._client import job as _job
    from askee._client import runtime as _runtime
    from askee._client import tasks as _tasks

    state = types.SimpleNamespace(start=1, call=0, stalls=False)

    class Submitter:
        can_continue = False
        plan = {"maxTasks": 100, "replicas": 1, "memoryMb": 1}
        agent = types.SimpleNamespace(ask=lambda *_: {"peers": [1]}, control=None)

        def __init__(self, options):
            pass

        def content(self, content):
            return content

        def submit(self, *_, tasks, **fields):
            print(len(tasks))
            return {"id": "id", "tasks": tasks}

    class Campaign:
        id = "id"

        def __init__(self, agent, response, *_, **options):
            tasks = response["tasks"]
            self.tasks, self.cancelled = list(enumerate(tasks)), threading.Event()
            self.count = len(tasks)
            self.stalls, state.stalls = state.stalls, False

        def __len__(self):
            return self.count

        def _is_computing(self):
            return self.stalls

        def cancel(self, reason):
            self.cancelled.set()

        def next_update(self):
            if not self.tasks:
                return None
            index, task = self.tasks.pop()
            if self.stalls and self.cancelled.wait():
                return _campaign.Result(index, None, error="cancelled", _is_own_failure=False)
            made = {
                ".askee-answer": _codec.dumps(
                    [(_codec.dumps(2 * at), "", "", [], []) for at in pickle.loads(task["stdin"])[3]]
                )
            }
            return _campaign.Result(index, None, files=made, _fuel=state.start + state.call * 8 // len(self))

    _job.Submitter, _tasks.Campaign = Submitter, Campaign
    plain.PlainRuntime.store = lambda *_: {"module": "", "shared": ""}

    def double(x):
        return 2 * x

    def round(**options):
        assert askee.map(double, range(8), compare="off", **options).values() == list(range(0, 16, 2))
"""


def campaign_sizes(script):
    return [int(line) for line in run(textwrap.dedent(AGENT) + script)]


class Rounds(unittest.TestCase):
    def test_short_calls_are_merged_into_one_task_from_the_third_map_on(self):
        self.assertEqual(campaign_sizes("round(); round(); round(); round(batch_size=4)"), [4, 4, 1, 2])

    def test_long_calls_stay_spread_out(self):
        self.assertEqual(campaign_sizes("state.call = 10**10; round(); round(); round()"), [4, 4, 4])

    def test_one_round_with_fewer_tasks_separates_imports_from_work(self):
        self.assertEqual(
            campaign_sizes("state.start = 2 * 10**9; [round() for _ in range(5)]"), [4, 4, 2, 1, 1]
        )
        self.assertEqual(campaign_sizes("state.call = 10**9; [round() for _ in range(5)]"), [4, 4, 2, 4, 4])

    def test_merged_calls_that_take_long_are_spread_out_again(self):
        self.assertEqual(
            campaign_sizes("round(); round(); state.stalls, _calls._MERGED_SECONDS = True, 0; round()"),
            [4, 4, 1, 4],
        )

    def test_tasks_that_miss_a_package_are_sent_once_more_with_the_whole_library(self):
        script = """
            import dataclasses

            table = {"likely": {"sympy": []}, "possible": {"sympy": []}, "exitCode": 121}
            _runtime._runtimes[None] = dataclasses.replace(_runtime._runtimes[None], omittable=table)

            def store(*args):
                state.omits = "--omit" in args[-1]
                return {"module": "", "shared": ""}

            def next_update(self, real=Campaign.next_update):
                task = real(self)
                is_missing = task is not None and task.index == 1 and state.omits
                return (
                    dataclasses.replace(task, files={}, error="exit code 121", _exit_code=121)
                    if is_missing
                    else task
                )

            plain.PlainRuntime.store, Campaign.next_update = store, next_update
            round(batch_size=3)
            round(batch_size=4)
            round(batch_size=2, idempotency_key="key")
        """
        self.assertEqual(campaign_sizes(textwrap.dedent(script)), [3, 1, 2, 4, 1])

    def test_a_batch_that_has_crashed_is_not_sent_again_after_a_cancellation(self):
        script = """
            def crash_and_cancel(campaign, real=Campaign.next_update):
                task = real(campaign)
                if task is None:
                    results.cancel()
                return task and _campaign.Result(task.index, None, error="trap")
            Campaign.next_update = crash_and_cancel
            results = askee.map(double, range(8), compare="off", batch_size=8)
            assert [result.error for result in results] == ["cancelled"] * 8
        """
        self.assertEqual(campaign_sizes(textwrap.dedent(script)), [1])

    def test_a_batch_that_has_crashed_is_sent_again_only_once_despite_an_interruption(self):
        script = """
            outcomes = [{"files": {".askee-answer": b"run separately"}}, {"error": "trap"}]
            def fail_first_round(campaign, real=Campaign.next_update):
                task = real(campaign)
                return _campaign.Result(task.index, None, **outcomes.pop()) if task and outcomes else task
            def interrupt_once(*arguments, real=_calls.pack_separately):
                _calls.pack_separately = real
                raise KeyboardInterrupt
            Campaign.next_update, _calls.pack_separately = fail_first_round, interrupt_once
            results = askee.map(double, range(8), compare="off", batch_size=5)
            try:
                results.values()
            except KeyboardInterrupt:
                assert results.values() == list(range(0, 16, 2))
        """
        self.assertEqual(campaign_sizes(textwrap.dedent(script)), [2, 3, 5])

    def test_a_loop_is_compared_ever_more_rarely_unless_a_result_differs(self):
        script = """
            def compared(function, item=0, **options):
                results = askee.map(function, [item], local=True, **options)
                results.values()
                return results.comparison["compared"]

            logged = lambda function: lambda x: function(x)
            same = logged(lambda x: x)
            print(
                [compared(same) for _ in range(5)],
                compared(same, compare="error"),
                compared(same, 9),
                compared(same, 9),
                compared(same, 3),
            )
            print([compared(logged(lambda x: "SANDBOX" in os.environ)) for _ in range(5)])
        """
        self.assertEqual(run(script), ["[1, 1, 1, 1, 0] 1 1 1 0", "[1, 1, 1, 1, 1]"])
