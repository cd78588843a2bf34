"""Tests that a warning about an unsent path reaches whoever fetches the results later (WSM-12)."""

from support.runs import ScriptRuns

#: The fake agent's summary is the doubt that the client has reported.
PRELUDE = """
    import warnings

    def has(name):
        return os.path.exists(name)

    def show(fetch):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            results = fetch()
            list(results)
        print([" ".join(str(one.message) for one in caught), results.confidence["summary"]])
"""
SEND = "show(lambda: run(has, ['data'], name='later'))"
FETCH = "os.chdir(os.path.dirname(os.getcwd())); show(lambda: askee.results('later'))"


class LaterFetch(ScriptRuns):
    def test_it_repeats_the_warning_in_another_folder_and_no_summary_reassures(self):
        (self.folder / "data").mkdir()
        for step in (SEND, FETCH):
            warning, summary = self.script(PRELUDE, step)
            self.assertRegex(warning, "may be wrong: the function looked for 'data'.*was not sent")
            self.assertRegex(summary, "^warnings")

    def test_it_is_silent_about_a_path_that_the_researcher_lacks_too(self):
        self.script(PRELUDE, SEND)
        self.assertEqual(self.script(PRELUDE, FETCH), ["", ""])
        self.assertNotIn("data", self.notices())

    def test_it_lists_the_missed_paths_if_the_first_run_did_not_wait(self):
        self.script(PRELUDE, "run(has, ['data'], name='later'); print(0)")
        _, summary = self.script(PRELUDE, FETCH)
        self.assertRegex(self.notices(), "looked in vain for 'data'.*not checked")
        self.assertEqual(summary, "warnings")

    def test_a_job_without_a_success_gets_no_bound(self):
        for step in ("show(lambda: run(lambda n: 1 / n, [0], name='later'))", FETCH):
            self.assertRegex(self.script(PRELUDE, step)[1], "^no-success")

    def test_it_lists_the_paths_that_a_script_has_missed(self):
        script = """
            import struct
            run(has, ['absent'], name='later')
            (campaign,) = agent.campaigns.values()
            campaign["job"]["outputDir"] = "out"
            name = b".askee-report/missed-" + b"a.csv".hex().encode()
            finding = struct.pack("<BII", agent.FILE_RECORD, 4 + len(name), len(name)) + name
            campaign["outputs"][0] = finding + struct.pack("<BIi", agent.EXIT_RECORD, 4, 0)
            print(askee.results('later')[0].files)
        """
        self.assertEqual(self.script(PRELUDE, script), {})
        self.assertRegex(self.notices(), "looked in vain for 'a.csv'.*not checked")
