"""
Tests that askee.map keeps the jobs of different runs apart, and vouches only for what it delivered (CMP-24).

Each run is a process, as in `test_resume`.
"""

import shutil

from support.runs import ScriptRuns

#: `show` prints a run's values, the number of its job, and how many items it has sent.
DIVIDE = """
    def divide(n):
        return 60 // n

    def values_of(results):
        return [None if result.error else result.value for result in results]

    def show(items, **options):
        results = run(divide, items, **options)
        print(dict(values=values_of(results), job=int(results.id[0]), sent=sent))
"""
FIRST_JOB = "print(values_of(askee.results('0aaa')))"


class OtherRuns(ScriptRuns):
    def test_a_run_that_shares_some_items_gets_its_own_job_and_says_so(self):
        self.script(DIVIDE, "show([1, 2, 3])")
        other, first_values = self.script(DIVIDE, "show([1, 10])", FIRST_JOB)
        self.assertEqual(other, {"values": [60, 6], "job": 1, "sent": [2]})
        self.assertEqual(first_values, [60, 30, 20])
        self.assertIn("new job, because job 0aaaaaaaaaaa also has items", self.notices())

        repeated = self.script(DIVIDE, "show([1, 2, 3])", "show([1, 10])")
        self.assertEqual([(run["job"], run["sent"]) for run in repeated], [(0, []), (1, [])])

    def test_a_running_job_keeps_its_state_whatever_options_another_run_has(self):
        state = "print(repr(agent.campaigns['0aaaaaaaaaaa']))"
        before = self.script(DIVIDE, "run(divide, [1, 2])", state)
        after = self.script(DIVIDE, "run(divide, [1], time=5, priority=9).cancel()", state)
        self.assertEqual(after, before)

    def test_a_failed_item_can_be_edited_but_not_a_finished_one_of_its_task(self):
        self.script(DIVIDE, "show([1, 0, 3])")
        self.assertEqual(self.script(DIVIDE, "show([1, 0])")["job"], 1)
        for sent in ([1], []):
            edited, stored = self.script(DIVIDE, "show([1, 2, 3])", FIRST_JOB)
            self.assertEqual(edited, {"values": [60, 30, 20], "job": 0, "sent": sent})
            self.assertEqual(stored, edited["values"])


class Reuse(ScriptRuns):
    def run_items(self, items, batch_size=1):
        """Returns how many items a run has sent, after checking its values and those of its job."""
        script = f"""
            results = run(divide, {items}, batch_size={batch_size}, name="n")
            print([values_of(results), values_of(askee.results(results.id)), sum(sent), results.id])
        """
        values, stored, sent, self.job = self.script(DIVIDE, script)
        self.assertEqual([values, stored], [[60 // item for item in items]] * 2)
        return sent

    def test_a_changed_list_sends_only_its_new_items_and_leaves_the_other_job_as_it_is(self):
        state = "print(repr(repr(agent.campaigns['0aaaaaaaaaaa'])))"
        self.run_items([1, 2, 3, 4])
        before = self.script(state)
        self.assertEqual(self.run_items([4, 10, 1, 3]), 1)
        self.assertIn("Reusing 3 results of job 0aaaaaaaaaaa", self.notices())
        self.assertEqual((self.job, self.script(state)), ("1aaaaaaaaaaa", before))

    def test_each_list_keeps_its_job_and_the_name_selects_the_last_run(self):
        for items, job in [([1, 2, 3], "0aaaaaaaaaaa"), ([1, 2], "1aaaaaaaaaaa")] * 2:
            self.run_items(items)
            self.assertEqual(self.job, job)
            self.assertEqual(self.script("print(len(askee.results('n')))"), len(items))
        self.assertRegex(self.notices(), "2 jobs .* Using 1aaaaaaaaaaa.* give an id: 0aaaaaaaaaaa")

    def test_a_task_with_a_removed_item_is_never_used(self):
        self.run_items([1, 2, 3, 4, 5, 6], batch_size=2)
        self.assertEqual(self.run_items([1, 2, 3], batch_size=2), 1)
        self.assertIn("Computing 1 finished item again", self.notices())
        self.assertEqual(self.run_items([1, 2, 3, 5], batch_size=2), 1)
        self.assertEqual(self.script("print(agent.campaigns['1aaaaaaaaaaa']['names'])"), ["0", None, None])

    def test_results_come_from_several_jobs_also_for_a_continued_one(self):
        for items in ([1, 2], [3, 4], [5]):
            self.run_items(items)
        self.assertEqual((self.run_items([5, 1, 4]), self.job), (0, "2aaaaaaaaaaa"))

    def test_reused_results_outlive_their_job(self):
        self.run_items([1, 2, 3])
        self.run_items([1, 2])
        self.script("del agent.campaigns['0aaaaaaaaaaa']; askee.results('n')")
        self.assertEqual((self.run_items([1, 2]), self.run_items([2, 4])), (0, 1))

    def test_the_items_are_computed_again_if_the_agent_cannot_copy_them(self):
        self.run_items([1, 2, 3])
        script = """
            def refuse(*_):
                raise askee.AskeeError("blocks/full", "no space")
            agent.copy_campaign = refuse
            show([1, 2], batch_size=1, name="n")
        """
        self.assertEqual(self.script(DIVIDE, script), {"values": [60, 30], "job": 1, "sent": [2]})
        self.assertIn("computed again: no space", self.notices())
        self.assertNotIn("Reusing", self.notices())

    def test_resume_false_reuses_nothing(self):
        self.run_items([1, 2, 3])
        self.assertEqual(self.script(DIVIDE, "show([1, 2], name='n', resume=False)")["sent"], [2])

    def test_a_received_date_is_not_revived_by_a_copy(self):
        function = """
            def work(n):
                return n or __import__("time").time()
        """
        self.script(function, "run(work, [0, 1, 2], batch_size=1).values()")
        self.script(function, "run(work, [0, 1], batch_size=1)")
        self.assertEqual(self.script(function, "run(work, [0, 1], batch_size=1).values(); print(sent)"), [1])


class Executors(ScriptRuns):
    SCRIPT = """
        with askee.Executor(compare="off", batch_size=100, name="n") as executor:
            for group in GROUPS:
                list(executor.map(divide, group))
        first, last = values_of(askee.results("0aaa")), values_of(askee.results("n"))
        print(dict(sent=sum(sent), jobs=count_jobs(), first=first, last=last))
    """

    def run_groups(self, *groups):
        return self.script(DIVIDE, f"GROUPS = {groups}", self.SCRIPT)

    def test_other_calls_leave_an_earlier_job_as_it_is_whenever_they_come(self):
        unchanged = [60, 30, 20]
        self.run_groups([1], [2, 3])
        for sent in (1, 0):
            expected = {"sent": sent, "jobs": 2, "first": unchanged, "last": [60, 6]}
            self.assertEqual(self.run_groups([1], [10]), expected)
            self.assertEqual("The calls now differ from those of job 0aaa" in self.notices(), sent == 1)

        expected = {"sent": 1, "jobs": 3, "first": unchanged, "last": [60, 2, 30, 20]}
        self.assertEqual(self.run_groups([1], [30], [2, 3]), expected)

    def test_a_run_without_the_last_calls_gets_one_job_of_its_own(self):
        whole = [60, 30, 20]
        self.run_groups([1], [2, 3])
        for _ in range(2):
            self.assertEqual(self.run_groups([1]), {"sent": 0, "jobs": 2, "first": whole, "last": [60]})
        self.assertEqual(self.run_groups([1], [2, 3]), {"sent": 0, "jobs": 2, "first": whole, "last": whole})
        self.assertIn("Continuing job 0aaaaaaaaaaa", self.notices())

        self.assertEqual(self.run_groups([1], [2])["last"], [60, 30])
        self.assertIn("also has calls of the earlier job that this run has not made", self.notices())

    def test_an_executor_that_is_never_shut_down_gets_its_job_unless_the_script_fails(self):
        self.run_groups([1], [2, 3])
        first_call = 'askee.Executor(compare="off", batch_size=100, name="n").submit(divide, 1).result()'
        self.script(DIVIDE, first_call, "__import__('sys').last_value = ValueError()")
        self.assertEqual(self.script("print(count_jobs())"), 1)
        self.script(DIVIDE, first_call)
        self.assertEqual(self.script("print(askee.results('n').values())"), [60])


class FollowedJobs(ScriptRuns):
    """An executor that waits for each call knows only at its last call whether an earlier job is its own."""

    FUNCTION = """
        def work(n):
            if n == "date":
                return __import__("time").time()
            return 60 // n

        def call_each(items, **options):
            with askee.Executor(compare="off", **options) as executor:
                futures = []
                for item in items:
                    futures.append(executor.submit(work, item))
                    futures[-1].exception()
            return [None if future.exception() else future.result() for future in futures]

        def stored(job):
            return [None if result.error else result.value for result in askee.results(job)]

        def first_job():
            return repr([one for one in agent.campaigns.values() if agent.job_id(one) == "0aaaaaaaaaaa"])
    """
    #: Leaves a job whose two campaigns are running.
    KILLED = """
        import threading
        submitted = threading.Semaphore(0)
        agent.after_submit = submitted.release
        askee._agent.Agent.lines = lambda *_: threading.Event().wait()
        executor = askee.Executor(compare="off")
        for item in (1, 2):
            executor.submit(work, item)
            submitted.acquire()
        os._exit(0)
    """

    def check_that_another_run_changes_nothing(self, shared):
        before = self.script(self.FUNCTION, f"call_each([{shared!r}, 1, 2])", "print(repr(first_job()))")
        other = f"""
            values = call_each([{shared!r}, 3, 4], priority=9)
            print([first_job(), values == stored("3aaa"), count_jobs()])
        """
        self.assertEqual(self.script(self.FUNCTION, other), [before, True, 2])
        self.assertIn("job 3aaaaaaaaaaa has the calls that are sent again", self.notices())
        self.assertNotIn("lacks", self.notices())

    def test_another_run_does_not_replace_a_date(self):
        self.check_that_another_run_changes_nothing("date")

    def test_another_run_does_not_replace_a_failure(self):
        self.check_that_another_run_changes_nothing(0)

    def test_the_same_calls_end_as_one_job_and_reuse_the_finished_ones(self):
        script = """
            values = call_each(["date", 0, 2])
            print([values == stored("0aaa"), sent, count_jobs()])
        """
        self.script(self.FUNCTION, script)
        for _ in range(2):
            self.assertEqual(self.script(self.FUNCTION, script), [True, [1, 1], 1])

    def test_a_run_that_ends_early_does_not_keep_the_next_one_from_its_job(self):
        self.script(self.FUNCTION, "call_each(['date', 1, 2])")
        self.script(self.FUNCTION, "call_each(['date'])")
        self.assertEqual(self.script(self.FUNCTION, "call_each(['date', 1, 2])", "print(sent)"), [1])

    def test_other_limits_cancel_a_campaign_only_once_all_calls_were_repeated(self):
        self.script(self.FUNCTION, self.KILLED)
        show = "print([[one['state'] for one in agent.campaigns.values()][:2], values])"
        partial = self.script(self.FUNCTION, "values = call_each([1], time=5)", show)
        self.assertEqual(partial, [["running", "running"], [60]])
        whole = self.script(self.FUNCTION, "call_each([1, 2], time=5)", "values = stored('0aaa')", show)
        self.assertEqual(whole, [["cancelled", "cancelled"], [60, 30]])

    def test_cancelling_stops_the_wait_but_not_the_job(self):
        self.script(self.FUNCTION, self.KILLED)
        script = """
            import threading
            is_reading, is_cancelled = threading.Event(), threading.Event()

            def wait_for_cancellation(*arguments):
                is_reading.set()
                is_cancelled.wait()
                return agent.stream_results(*arguments)

            def cancel(*_):
                is_cancelled.set()

            askee._agent.Agent.lines = wait_for_cancellation
            askee.Campaign.cancel = cancel
            executor = askee.Executor(compare="off")
            future = executor.submit(work, 1)
            is_reading.wait()
            executor.shutdown(cancel_futures=True)
            print([is_cancelled.is_set(), "cancelled" in str(future.exception()), sent])
        """
        self.assertEqual(self.script(self.FUNCTION, script), [False, True, []])

    def test_ctrl_c_cancels_only_a_job_whose_calls_were_all_repeated(self):
        self.script(self.FUNCTION, self.KILLED)
        script = """
            import sys, threading
            reading = threading.Semaphore(0)
            askee._agent.Agent.lines = lambda *_: reading.release() or threading.Event().wait()
            executor = askee.Executor(compare="off")
            for item in ITEMS:
                executor.submit(work, item)
                reading.acquire()
            # Python sets this when an exception ends the script.
            sys.last_value = KeyboardInterrupt()
        """
        show = "print([one['state'] for one in agent.campaigns.values()])"
        for items, state in (([1], "running"), ([1, 2], "cancelled")):
            self.script(self.FUNCTION, f"ITEMS = {items}", script)
            self.assertEqual(self.script(show), [state, state])


class Clocks(ScriptRuns):
    def test_only_the_results_that_read_the_date_are_computed_again(self):
        script = """
            def work(name):
                return getattr(__import__("time"), name)()
            results = run(work, ["time", "perf_counter"], batch_size=1)
        """
        receive = "results.values(); print(sent)"
        self.script(script, receive)
        self.assertEqual(self.script(script, receive), [1])
        self.assertEqual(self.notices().count("Sending 1 of those again, because of reading the clock"), 1)

    def test_an_interrupted_extension_does_not_revive_a_received_date(self):
        function = """
            def work(n):
                return n or __import__("time").time()
        """
        self.script(function, "run(work, [0, 1], batch_size=1).values()")
        self.script(function, "run(work, [0, 1, 2], batch_size=1)")
        resumed = self.script(function, "run(work, [0, 1, 2], batch_size=1).values(); print(sent)")
        self.assertEqual(resumed, [1])


class MovedScripts(ScriptRuns):
    def test_a_moved_script_continues_its_job_and_a_copy_says_why_it_does_not(self):
        self.script(DIVIDE, "show([1, 2])", name="old/main")
        shutil.rmtree(self.folder / "old")
        for _ in range(2):
            moved = self.script(DIVIDE, "show([1, 2])", name="new/main")
            self.assertEqual((moved["job"], moved["sent"]), (0, []))

        self.assertEqual(self.script(DIVIDE, "show([1, 2])", name="copy/main")["job"], 1)
        self.assertRegex(self.notices(), "belongs to .*new.main.py, which still exists")


class Confidence(ScriptRuns):
    #: Only campaigns of one task have a referee, which has computed that task.
    SCRIPT = """
        results = run(divide, ITEMS, batch_size=1)
        values_of(results)
        for campaign in agent.campaigns.values():
            if campaign["tasks"] == 1:
                checks = dict(results=1, audited=1, refereed=1, refereeBudget=1, summary="Checked.")
                campaign["confidence"] = dict(checks, lies=0, recomputed=0, corrected=[], wrongAtMost=0)
        print(results.confidence)
    """

    def confidence_of(self, items):
        return self.script(DIVIDE, f"ITEMS = {items}", self.SCRIPT)

    def test_a_checked_trial_gives_no_bound_for_the_unchecked_rest(self):
        self.confidence_of([1])
        self.assertIn("2 of 2 results audited", self.confidence_of([1, 2])["summary"])

        grown = self.confidence_of([1, 2, 3, 4])
        self.assertEqual((grown["results"], grown["audited"], grown["wrongAtMost"]), (4, 2, 4))
        self.assertIn("too few were audited to give a bound", grown["summary"])

    def test_a_replaced_result_does_not_count(self):
        self.confidence_of([1])
        self.confidence_of([1, 0])
        self.assertEqual(self.confidence_of([1, 2])["results"], 2)
