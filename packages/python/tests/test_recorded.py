"""`askee.results` reads a record if no job has that name."""

from __future__ import annotations

import json
import math
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import askee
from askee._client import stored
from askee._guest import codec
from askee._guest.wire import ANSWER_FILE, Answer, dump_answers


def program_output(kind: int, content: bytes, exit_code: int = 0) -> str:
    return (struct.pack("<BI", kind, len(content)) + content + struct.pack("<BIi", 0, 4, exit_code)).hex()


def task(name: str, output: str | None, **fields: object) -> dict[str, object]:
    result = None if output is None else {"output": output, "trap": None, "fuel": "1"}
    return {"name": name, "result": result, "reason": "lost", "format": "program", "okExit": [], **fields}


def batch(name: str, values: list[object], calls: list[dict[str, object]]) -> dict[str, object]:
    answers = dump_answers(Answer(codec.dumps(value), "", "", [], [], 0, 0) for value in values)
    file = struct.pack("<I", len(ANSWER_FILE)) + ANSWER_FILE.encode() + answers
    return task(name, program_output(3, file), calls=calls)


class RecordedTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = folder.name
        patch = mock.patch("askee._client.record.run_askee")
        self.command = patch.start()
        self.addCleanup(patch.stop)

    def prints(self, printed: object) -> None:
        self.command.return_value = subprocess.CompletedProcess(["askee"], 0, json.dumps(printed), "")

    def read(self, tasks: list[dict[str, object]], has_positions: bool) -> askee.StoredResults:
        self.prints({"record": {"hasPositions": has_positions, "notes": ["not replayed"]}, "tasks": tasks})
        with self.assertLogs("askee") as logged:
            results = askee.results(self.path, data=self.path)
        self.assertEqual(logged.output, ["WARNING:askee:not replayed"])
        return results

    def error_code(self, job: str | Path) -> str:
        with self.assertRaises(askee.AskeeError) as raised:
            askee.results(job, data=self.path)
        return raised.exception.code

    def test_a_function_gives_its_items_and_values_in_order(self) -> None:
        later = [
            {"position": 2, "args": [1, {"$base64": "eA=="}]},
            {"position": 1, "item": {"$float": "Infinity"}},
        ]
        tasks = [
            batch("2,x1,1", [{3}, "unused", (2,)], later),
            batch("0", [2**70], [{"position": 0, "item": 7}]),
        ]
        results = self.read(tasks, has_positions=True)
        self.assertEqual(results.values(), [2**70, (2,), {3}])
        self.assertEqual([result.input for result in results], [7, math.inf, (1, b"x")])

    def test_a_program_gives_its_named_outputs_and_errors(self) -> None:
        tasks = [
            task("2020", program_output(1, b"found", 1), okExit=[1]),
            task("2021", program_output(2, b"broken", 3)),
            task("2022", None),
        ]
        results = self.read(tasks, has_positions=False)
        self.assertEqual([result.input for result in results], ["2020", "2021", "2022"])
        self.assertEqual(results[0].text, "found")
        errors = [result.error for result in results[1:]]
        self.assertEqual(errors, ["the program ended with exit code 3: broken", "no result: lost"])

    def test_no_error_has_a_record_s_control_characters(self) -> None:
        tasks = [task("a", None, reason="\x1b[2J"), task("b", program_output(2, b"\x1b[2J", 3))]
        errors = [result.error for result in self.read(tasks, has_positions=False)]
        self.prints({"error": {"code": "record/different", "message": "\x1b[2J"}})
        with self.assertRaises(askee.AskeeError) as raised:
            askee.results(Path(self.path))
        self.assertEqual([str(error)[-9:] for error in (*errors, raised.exception)], ["\\u001b[2J"] * 3)

    def test_a_changed_record_is_refused(self) -> None:
        self.prints({"error": {"code": "record/different", "message": "NOT VERIFIED"}})
        self.assertEqual(self.error_code(self.path), "record/different")

    def test_a_name_that_is_no_record_fails_as_the_name_of_a_job(self) -> None:
        self.assertEqual(self.error_code("no such file"), "client/unreachable")
        with self.assertRaisesRegex(askee.AskeeError, "no record at .*typo.zip, and no agent"):
            askee.results("typo.zip", data=self.path)
        self.command.assert_not_called()
        self.prints({"error": {"code": "record/absent", "message": "no record"}})
        self.assertEqual(self.error_code(self.path), "client/unreachable")
        self.assertEqual(self.error_code(Path(self.path)), "record/absent")

    def test_a_job_comes_before_a_path_of_the_same_name(self) -> None:
        found = {
            "campaigns": [{"id": "a" * 64, "names": ["a.txt"], "job": {}}],
            "order": ["a.txt"],
            "notes": [],
        }
        with mock.patch.object(stored, "Agent") as agent, mock.patch.object(stored, "_read_tasks") as read:
            agent.return_value.ask.side_effect = [found, {"confidence": None}]
            read.return_value = [("a.txt", askee.Result(0, None, b"of the job"), {})]
            self.assertEqual(askee.results(self.path, data=self.path).values(), [b"of the job"])
        self.command.assert_not_called()
