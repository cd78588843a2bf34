"""Tests that a job logs what expires soon (DSK-4)."""

from support.runs import ScriptRuns

PRELUDE = """
    import logging
    def route(segments, body, route=agent.route):
        if segments[-1] == "expiries":
            return [{"id": "volunteer-consents", "at": 1, "message": "A consent expires."}]
        return route(segments, body)
    agent.route = route

    messages = []
    logging.getLogger("askee").addFilter(lambda record: messages.append(record.getMessage()))

    def double(number):
        return 2 * number
"""


class Expiries(ScriptRuns):
    def test_a_script_with_two_jobs_logs_an_expiry_once(self):
        step = "list(run(double, [1])); list(run(double, [2])); print(messages.count('A consent expires.'))"
        self.assertEqual(self.script(PRELUDE, step), 1)
