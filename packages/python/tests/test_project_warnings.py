"""Tests that a job logs the agent's notices about the project (DSK-4)."""

from support.runs import ScriptRuns

PRELUDE = r"""
    agent.project_notices.append({"key": "expiry", "phrase": ["The site a\x1b[2J expires."]})
    # The reports about a slow campaign ask too.
    askee._campaign._MIN_REPORT_SECONDS = 3600
"""


class ProjectWarnings(ScriptRuns):
    def test_a_script_with_two_jobs_logs_a_notice_once_and_without_control_characters(self):
        self.script(PRELUDE, "list(run(abs, [1])); list(run(abs, [2]))")
        self.assertEqual(self.notices(), "The site a\\u001b[2J expires.\n")

    def test_an_executor_does_not_ask_after_each_of_its_quick_calls(self):
        script = """
            with askee.Executor(compare="off") as executor:
                for number in range(3):
                    executor.submit(abs, number).result()
            print(sum("/report" in path for path, _ in agent.requests))
        """
        self.assertEqual(self.script(PRELUDE, script), 1)
