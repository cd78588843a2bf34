"""
Tests that askee.map continues the job of an earlier run, and reads it by its name (CMP-24).

Each run is a process, and the stand-in for the agent lives in a file.
"""

from support.runs import ScriptRuns

from askee._client.positions import format_positions, parse_positions


class Resuming(ScriptRuns):
    def test_a_killed_script_continues_and_sends_only_new_items_which_another_process_reads_in_order(self):
        script = """
            values = run(lambda n: n * n, ITEMS, name="squares").values()
            print(dict(values=values, sent=sent, jobs=count_jobs()))
        """
        self.script("agent.after_submit = lambda: os._exit(0)", "ITEMS = [1, 2, 2, 3]", script)

        second = self.script("# The function's line", "# has moved.", "ITEMS = [5, 3, 2, 2, 2, 1]", script)
        self.assertEqual(second, {"values": [25, 9, 4, 4, 4, 1], "sent": [2], "jobs": 1})
        notice = (
            "Continuing job 0aaaaaaaaaaa: 4 of 6 items were sent before. For a new job, pass resume=False\n"
        )
        self.assertEqual(self.notices(), notice)

        stored = self.script("print(askee.results('squares').values())", name="other")
        self.assertEqual(stored, [25, 9, 4, 4, 4, 1])

    def test_nothing_is_reused_after_a_change_of_anything_that_can_change_a_value(self):
        script = """
            import model

            words = {"a", "b", "c", "d"}

            class Item:
                def size(self):
                    return 1 + (CHANGE == "class")

            def prepare(value):
                pass

            def work(item):
                return len(words), offset, model.value(), item.size()

            for change in CHANGES:
                # Only the class reads this variable, so no other change may alter it.
                CHANGE = "class" if change == "class" else ""
                offset = 1 if change == "variable" else 0
                model.N = 2 if change == "setting" else 1
                pathlib.Path("data").write_text("xx" if change == "file" else "x")
                __import__("decimal").getcontext().prec = 29 if change == "precision" else 28
                options = {"f": {"f": 2}, "name": {"name": "n"}, "fresh": {"resume": False}}.get(change, {})
                function = (lambda item: work(item)) if change == "function" else work
                run(
                    function,
                    [Item()],
                    files=["data"],
                    initializer=prepare,
                    initargs=[change == "initializer"],
                    **options,
                )
            print(sent)
        """
        self.write(model="N = 1\ndef value(): return N")
        self.assertEqual(self.script("CHANGES = ['']", script), [1])
        changes = [
            "class",
            "variable",
            "setting",
            "precision",
            "file",
            "f",
            "name",
            "function",
            "initializer",
        ]
        self.assertEqual(self.script(f"CHANGES = {[*changes, '']}", script), [1] * len(changes))
        self.assertEqual(self.script("CHANGES = ['fresh']", script), [1])
        runtime = """
            import dataclasses
            known = askee._client.runtime._runtimes
            known[None] = dataclasses.replace(known[None], packages={'a': '2'})
        """
        self.assertNotIn("has changed", self.notices())
        self.assertEqual(self.script(runtime, "CHANGES = ['', '']", script), [1, 1])
        self.assertEqual(self.notices().count("its Python runtime has changed"), 1)
        self.write(model="N = 1\ndef value(): return -N")
        self.assertEqual(self.script("CHANGES = ['']", script), [1])
        self.assertNotIn("has changed", self.notices())

    def test_each_call_of_a_script_keeps_its_own_job_even_if_a_trial_is_added(self):
        # The first digit of a job's id is its number.
        script = """
            jobs = [run(str, range(size)).id[0] for size in SIZES]
            print(dict(jobs=jobs, sent=sent))
        """
        first = self.script("SIZES = [6, 6, 3]", script)
        self.assertEqual(first, {"jobs": ["0", "1", "2"], "sent": [6, 6, 3]})
        reordered = self.script("SIZES = [3, 6, 6, 6]", script)
        self.assertEqual(reordered, {"jobs": ["2", "1", "0", "3"], "sent": [6]})

        self.script("run(abs, range(4)).values()")
        with_trial = """
            values = [run(abs, range(size)).values() for size in (1, 4)]
            print(dict(values=values, sent=sent))
        """
        self.assertEqual(self.script(with_trial), {"values": [[0], [0, 1, 2, 3]], "sent": [1]})

    def test_a_job_is_not_taken_from_a_living_process_nor_continued_after_its_deletion(self):
        script = """
            run(abs, [1])
            print(sent)
        """
        nested = """
            import subprocess, sys
            if not sys.argv[1:]:
                subprocess.run([sys.executable, '-BS', __file__, 'nested'], check=True)
        """
        self.assertEqual(self.script(script, nested), [[1], [1]])
        self.assertEqual(self.script("agent.campaigns.clear()", script), [1])

    def test_failed_and_cancelled_items_are_sent_again(self):
        function = """
            def work(n):
                pathlib.Path("out").write_text(str(n))
                return 6 // n

            def show(results):
                # A failed item has the value False here.
                items = [(result.error is None and result.value, result.files["out"]) for result in results]
                print(dict(items=items, sent=sent))
        """
        failed = (False, b"0")
        succeeded = (3, b"2")
        self.script(function, "run(work, [0, 2], name='w').cancel()")

        after_cancellation = self.script(function, "show(run(work, [0, 2], name='w'))")
        self.assertEqual(after_cancellation, {"items": [failed, succeeded], "sent": [2]})

        after_failure, stored = self.script(
            function, "show(run(work, [2, 0], name='w'))", "show(askee.results('w'))"
        )
        self.assertEqual(after_failure, {"items": [succeeded, failed], "sent": [1]})
        self.assertEqual(stored, after_failure)

        exit_codes = "print([campaign['job'].get('okExit') for campaign in agent.campaigns.values()])"
        self.assertEqual(self.script(exit_codes), [None, [70], None])

    def test_other_limits_replace_only_unfinished_tasks(self):
        self.script("run(abs, [1])")
        script = """
            values = run(abs, [1], time=5).values()
            first_campaign = agent.campaigns["0aaaaaaaaaaa"]
            print(dict(values=values, sent=sent, first_state=first_campaign["state"]))
        """
        self.assertEqual(self.script(script), {"values": [1], "sent": [1], "first_state": "cancelled"})
        after_finishing = self.script("print(dict(values=run(abs, [1], time=9).values(), sent=sent))")
        self.assertEqual(after_finishing, {"values": [1], "sent": []})

    def test_unseeded_numbers_are_kept_only_while_items_are_appended(self):
        script = """
            import random

            rng = random.Random(1)

            def draw(item):
                if item == "seeded":
                    random.seed(1)
                if item == "global":
                    return rng.random()
                if item == "new":
                    return random.Random().random()
                return random.random()

            print(dict(values=run(draw, ITEMS).values(), sent=sent))
        """
        items = ["seeded", "plain", "global", "new", "plain"]
        first = self.script(f"ITEMS = {items}", script)

        appended = self.script(f"ITEMS = {[*items, 'plain']}", script)
        self.assertEqual(appended["values"][:5], first["values"])
        self.assertEqual(len(set(appended["values"])), 6)
        self.assertEqual(appended["sent"], [1])

        changed = self.script(f"ITEMS = {[*items[:4], 'other', 'plain', 'plain']}", script)
        self.assertEqual(changed["values"][0], first["values"][0], "the seeded number is kept")
        self.assertNotEqual(changed["values"][1], first["values"][1], "an unseeded number is drawn again")
        self.assertEqual(changed["sent"], [1, 5])

    def test_numbers_that_the_initializer_drew_are_the_same_for_all_items(self):
        script = """
            import random
            def prepare():
                global offset
                offset = random.random()
            offsets = run(lambda _: offset, range(COUNT), initializer=prepare).values()
            print(len(set(offsets)))
        """
        for count in (1, 2):
            self.assertEqual(self.script(f"COUNT = {count}", script), 1)

    def test_a_function_that_reads_the_clock_is_continued_only_until_its_results_were_received(self):
        functions = """
            import time
            from time import time_ns as clock
            functions = [lambda _: time.time(), lambda _: clock(), lambda _: time.sleep(0)]
        """
        submit = "[run(function, [0]) for function in functions]"
        receive = "[run(function, [0]).values() for function in functions]"
        self.script(functions, submit)
        self.assertEqual(self.script(functions, receive, "print(sent)"), [])
        # Sleeping does not read the clock, so the third function is not sent again.
        self.assertEqual(self.script(functions, receive, "print(sent)"), [1, 1])

    def test_an_executor_continues_its_job_whatever_its_groups_are(self):
        script = """
            with askee.Executor(compare="off", batch_size=100, name="pool") as executor:
                values = [value for group in GROUPS for value in executor.map(abs, group)]
            stored = askee.results("pool").values()
            print(dict(values=values, stored=stored, sent=sum(sent), jobs=count_jobs()))
        """
        self.script("GROUPS = [[-1, -2], [-3]]", script)
        regrouped = self.script("GROUPS = [[-1], [-4, -3, -2]]", script)
        self.assertEqual(regrouped, {"values": [1, 4, 3, 2], "stored": [1, 4, 3, 2], "sent": 1, "jobs": 1})

    def test_a_stored_job_yields_only_the_classes_that_the_reader_names(self):
        point = """
            import dataclasses

            @dataclasses.dataclass
            class Point:
                x: int
        """
        self.script(
            point,
            "run(Point, [7], name='points')",
            "run(abs, [1], name='twice')",
            "run(abs, [2], name='twice')",
        )
        script = """
            print([askee.results("points", classes=[Point])[0].value.x, askee.results("0aaa")[0].error])
            for name in ("twice", "none"):
                try:
                    askee.results(name)
                except askee.AskeeError as error:
                    print(repr(error.code))
        """
        refusal = "its result has an instance of your class Point: pass classes=[Point]"
        self.assertEqual(
            self.script(point, script, name="other"),
            [[7, refusal], "compute/ambiguous-campaign", "compute/unknown-campaign"],
        )

    def test_a_value_that_all_items_share_is_digested_once(self):
        script = """
            class Counted:
                count = [0]
                def __reduce__(self):
                    self.count[0] += 1
                    return int, ()
            shared = [Counted()] * 100
            run(len, [(shared, n) for n in range(100)])
            print(Counted.count)
        """
        self.assertLess(self.script(script)[0], 10)

    def test_a_job_runs_although_the_cache_cannot_be_written(self):
        (self.folder / "cache").touch()
        self.assertEqual(self.script("print(run(abs, [-1]).values())"), [1])
        self.assertIn("will not continue this job", self.notices())

    def test_names_hold_positions(self):
        for positions, name in (
            ([4, 5], "4"),
            ([4, None, None], "4,x2"),
            ([None, 3, 2, 1, 7, 8, 0], "x1,3-1,7-8,0"),
        ):
            self.assertEqual(format_positions(positions), name)
            self.assertEqual(list(parse_positions(name, len(positions))), positions)
