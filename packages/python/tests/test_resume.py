"""
Tests that askee.map sends stable keys, and follows the agent's terms for earlier results (CMP-24).

Each run is a process, and the stand-in for the agent lives in a file. packages/jobs/test/continuation.test.ts
has the agent's decisions.
"""

from support.runs import ScriptRuns

#: Prints what identifies the calls of each join.
PRINT_KEYS = """
    joins = agent.bodies("/v1/runs/join")
    print([[join["work"] + key for key, _ in join["calls"]] for join in joins])
"""


class Keys(ScriptRuns):
    def test_a_key_depends_on_its_item_but_not_on_lines_or_positions(self):
        script = "run(lambda n: n * n, ITEMS)"
        (first,) = self.script("ITEMS = [1, 2, 2]", script, PRINT_KEYS)
        (second,) = self.script("# The line", "# has moved.", "ITEMS = [5, 2, 2, 1]", script, PRINT_KEYS)
        self.assertEqual(second[1:], [first[1], first[2], first[0]])
        self.assertEqual(len(set(second)), 4)

    def test_a_key_changes_with_anything_that_can_change_a_value(self):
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
                function = (lambda item: work(item)) if change == "function" else work
                run(
                    function,
                    [Item()],
                    files=["data"],
                    initializer=prepare,
                    initargs=[change == "initializer"],
                )
        """
        self.write(model="N = 1\ndef value(): return N")
        unchanged = self.script("CHANGES = ['']", script, PRINT_KEYS)
        changes = ["class", "variable", "setting", "precision", "file", "function", "initializer"]
        *changed, last = self.script(f"CHANGES = {[*changes, '']}", script, PRINT_KEYS)
        self.assertEqual([last], unchanged)
        self.assertEqual([change for change, keys in zip(changes, changed) if keys == last], [])
        self.write(model="N = 1\ndef value(): return -N")
        self.assertNotEqual(self.script("CHANGES = ['']", script, PRINT_KEYS), unchanged)

    def test_a_key_covers_a_member_that_another_part_of_the_call_reads(self):
        script = """
            import model

            def keep(value):
                global kept
                kept = value

            item = model.Model()
            for factor in (2, 3):
                model.configure(factor)
                values = [
                    run(lambda one: one.FACTOR, [item]),
                    run(lambda read: read(item), [lambda one: one.FACTOR]),
                    run(lambda _: kept.FACTOR, [0], initializer=keep, initargs=[item]),
                ]
                assert [result.value for (result,) in values] == [factor] * 3
        """
        self.write(model="class Model: FACTOR = 1\ndef configure(n): setattr(Model, 'FACTOR', n)")
        keys = self.script(script, PRINT_KEYS)
        self.assertEqual([old == new for old, new in zip(keys[:3], keys[3:])], [False] * 3)

    def test_only_eight_equal_calls_of_a_script_share_their_keys(self):
        keys = self.script("for _ in range(9): run(abs, [1])", PRINT_KEYS)
        self.assertEqual([one == keys[0] for one in keys], [True] * 8 + [False])

    def test_the_calls_get_no_keys_if_a_file_changes_while_they_are_sent(self):
        script = """
            pathlib.Path("data").write_text("x")
            def route(segments, body, route=agent.route):
                if segments[-1] == "join":
                    pathlib.Path("data").write_text("xx")
                return route(segments, body)
            agent.route = route
            run(abs, [1], files=["data"])
            print(agent.bodies("/v1/runs")[0]["tasks"][0]["keys"])
        """
        self.assertEqual(self.script(script), [""])

    def test_a_map_whose_keys_exceed_a_request_is_sent_without_them(self):
        script = """
            askee._client.resume.continuation._MAX_KEYS = 2
            print([result.value for result in run(abs, [-1, -2, -3])])
            print(["keys" in task for task in agent.bodies("/v1/runs")[0]["tasks"]])
        """
        self.assertEqual(self.script("import askee._client.calls", script), [[1, 2, 3], [False]])
        self.assertIn("sends all of them again", self.notices())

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

    def test_a_warm_call_makes_few_requests(self):
        script = """
            def count(call):
                agent.requests.clear()
                call()
                return [path.split("?")[0].rpartition("/")[2] for path, _ in agent.requests]

            askee._client.request._PLAN_SECONDS = askee._campaign._MIN_REPORT_SECONDS = 3600
            print(count(lambda: run(abs, [1, 2]).values()))
            executor = askee.Executor(compare="off")
            def call():
                executor.submit(abs, 1).result()
                askee._client.executor._finish_pending_calls()
            call()
            print(count(call))
        """
        # Each also reads the stream of results.
        of_map, of_executor = self.script(script)
        self.assertEqual(of_map, ["plan", "join", "runs", "annotate", "report"])
        self.assertEqual(of_executor, ["runs", "annotate"])


class EarlierResults(ScriptRuns):
    FUNCTION = """
        import random, time

        def work(item):
            if item == "draw":
                return random.random()
            return time.time() if item == "date" else 6 // item

        def show(items):
            values = [None if result.error else result.value for result in run(work, items)]
            submissions = agent.bodies("/v1/runs")
            resent = [(one["tasks"][0]["positions"], one["continuation"]["causes"]) for one in submissions]
            print(dict(values=values, resent=resent))
    """

    def test_they_take_their_new_positions_and_failed_items_are_sent_again(self):
        self.script(self.FUNCTION, "show([1, 0, 2, 3])")
        second = self.script(
            self.FUNCTION, "agent.offer('0aaaaaaaaaaa', [3, 1, 0, None]); show([2, 0, 6, 1])"
        )
        self.assertEqual(second, {"values": [3, None, 1, 6], "resent": [([2], []), ([1], ["failure"])]})

    def test_dates_and_unseeded_numbers_are_kept_only_if_the_agent_accepts_them(self):
        items = "show([1, 'date', 'draw'])"
        self.script(self.FUNCTION, items)
        for terms, resent in (
            ("", []),
            ("acceptsDates=False", [([1], ["date"])]),
            ("maxDraws=0", [([2], ["draws"])]),
        ):
            offer = f"agent.offer('0aaaaaaaaaaa', [0, 1, 2], {terms})"
            self.assertEqual(self.script(self.FUNCTION, offer, items)["resent"], resent)

    def test_the_agent_learns_of_dates_once_the_script_has_all_values(self):
        script = """
            run(work, ["date"])
            for items in ([1], ["date"], ["date", 1]):
                list(zip(items, run(work, items)))
            print([campaign["job"].get("receivedDates") for campaign in agent.campaigns.values()])
        """
        self.assertEqual(self.script(self.FUNCTION, script), [None, None, "all", "some"])

    def test_items_that_another_run_has_sent_meanwhile_are_not_sent(self):
        self.script(self.FUNCTION, "show([1])")
        script = """
            def refuse_once(request, submit=agent.submit):
                agent.submit = submit
                agent.offer("0aaaaaaaaaaa", [1])
                raise askee.AskeeError("job/changed", "")
            agent.submit = refuse_once
            print([run(work, [2, 1]).values(), sent])
        """
        self.assertEqual(self.script(self.FUNCTION, script), [[3, 6], [1]])


class StoredJobs(ScriptRuns):
    def test_a_stored_job_yields_only_the_classes_that_the_reader_names(self):
        point = """
            import dataclasses

            @dataclasses.dataclass
            class Point:
                x: int
        """
        self.script(point, "run(Point, [7], name='points')")
        script = """
            print([askee.results("points", classes=[Point])[0].value.x, askee.results("points")[0].error])
        """
        refusal = "its result has an instance of your class Point: pass classes=[Point]"
        self.assertEqual(self.script(point, script, name="other"), [7, refusal])
