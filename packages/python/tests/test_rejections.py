"""Tests that the failure for an unsent path reaches whoever fetches the results later (WSM-12)."""

from support.runs import ScriptRuns

#: The fake agent's summary is the doubt that the client has reported.
PRELUDE = """
    def has(name):
        return os.path.exists(name)

    def show(fetch):
        results = fetch()
        print([" ".join(one.error or "" for one in results), results.confidence["summary"]])
"""
SEND = "show(lambda: run(has, ['data'], name='later'))"
FETCH = "os.chdir(os.path.dirname(os.getcwd())); show(lambda: askee.results('later'))"


class LaterFetch(ScriptRuns):
    def test_only_that_call_fails_also_in_another_folder_until_the_path_is_declared_absent(self):
        (self.folder / "data").mkdir()
        send = "show(lambda: run(has, ['none', 'data'], name='later', batch_size=2, absent=%s))"
        for step in (send % [], FETCH):
            self.assertRegex(self.script(PRELUDE, step)[0], "^ the function looked for 'data'.*was not sent")
        for step in (f"agent.offer('0aaaaaaaaaaa', [0, 1]); {send % ['data']}", FETCH):
            self.assertEqual(self.script(PRELUDE, step)[0], " ")
        self.assertEqual(self.script("print(len(agent.campaigns))"), 1)

    def test_it_is_silent_about_a_path_that_the_researcher_lacks_too(self):
        self.script(PRELUDE, SEND)
        self.assertEqual(self.script(PRELUDE, FETCH), ["", ""])
        self.assertNotIn("data", self.notices())

    def test_a_job_without_a_success_gets_no_bound(self):
        for step in ("show(lambda: run(lambda n: 1 / n, [0], name='later'))", FETCH):
            self.assertRegex(self.script(PRELUDE, step)[1], "^no-success")
