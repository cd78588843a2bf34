"""Tests that a job logs open alarms, and what expires soon (DSK-4)."""

from support.runs import ScriptRuns

PRELUDE = """
    import logging
    requests = []
    def route(segments, body, route=agent.route):
        requests.append(segments[-1])
        if segments[-1] == "expiries":
            return [{"id": "volunteer-consents", "at": 1, "message": "A consent expires."}]
        if segments[-1] == "alarms":
            return [{"id": "first", "name": "laptop", "kind": "impostor"}]
        return route(segments, body)
    agent.route = route

    messages = []
    logging.getLogger("askee").addFilter(lambda record: messages.append(record.getMessage()))

    def double(number):
        return 2 * number
"""

#: Makes three calls, each of which is a campaign. Between them, `SECONDS` pass on the clock of the warnings.
CALLS = """
    import types
    from askee import _campaign
    from askee._client import project_warnings
    # The reports about a slow campaign ask too.
    _campaign._MIN_REPORT_SECONDS = 3600
    with askee.Executor(compare="off") as executor:
        for number in range(3):
            project_warnings.time = types.SimpleNamespace(monotonic=lambda now=number * SECONDS: now)
            executor.submit(double, number).result()
    print((requests.count("alarms"), sum("alarm about 'laptop'" in message for message in messages)))
"""


class ProjectWarnings(ScriptRuns):
    def test_a_script_with_two_jobs_logs_an_expiry_once(self):
        step = "list(run(double, [1])); list(run(double, [2])); print(messages.count('A consent expires.'))"
        self.assertEqual(self.script(PRELUDE, step), 1)

    def test_an_executor_logs_an_alarm_once(self):
        _, logged = self.script(PRELUDE, "SECONDS = 60", CALLS)
        self.assertEqual(logged, 1)

    def test_an_executor_does_not_ask_after_each_of_its_quick_calls(self):
        self.assertEqual(self.script(PRELUDE, "SECONDS = 0", CALLS), (1, 1))
