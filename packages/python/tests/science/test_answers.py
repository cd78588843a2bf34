"""
Tests that askee.map decodes results as plain data, without running code.

The cases for NumPy, pandas and SciPy run where those are installed.
"""

import dataclasses
import importlib.util
import json
import pathlib
import pickle
import random
import sys
import tempfile
import unittest
from unittest import mock

from support.values import HAS_SCIENCE, PLAIN

import askee
from askee._client.answers import read_answers
from askee._guest import codec
from askee._guest.wire import ANSWER_FILE


def message(node, buffers=b""):
    text = json.dumps(node).encode()
    return len(text).to_bytes(8, "little") + text + buffers


def result_of(outcome, classes=None):
    """Returns the result that a researcher gets if a volunteer reports this outcome for one call."""
    (result,) = read_answers(
        {ANSWER_FILE: codec.dumps([(outcome, "", "", [], [])])}, [(0, None)], classes or {}
    )
    return result


class RoundTrip(unittest.TestCase):
    def test_plain_values_round_trip_with_their_types(self):
        self.assertEqual(repr(result_of(codec.dumps(PLAIN)).value), repr(PLAIN))

    def test_an_unsupported_object_is_rejected_with_its_type_name(self):
        with self.assertRaisesRegex(TypeError, "random.Random is not data"):
            codec.dumps([random.Random()])

    @unittest.skipUnless(HAS_SCIENCE, "needs NumPy, pandas and SciPy")
    def test_arrays_and_data_frames_round_trip(self):
        import numpy as np
        import pandas as pd
        import scipy.sparse

        def again(value):
            return codec.loads(codec.dumps(value))

        arrays = [
            np.eye(3, dtype=">f4").T[1:],
            np.zeros((0, 2)),
            np.array(["a", "ö"]),
            np.array([None, [1]], object),
            np.float32(1.5),
        ]
        arrays += [
            np.zeros(2, [("a", "i2"), ("b", "f8", (3,))]),
            np.ma.array([1, 2], mask=[0, 1]),
            np.datetime64("2020-01-02"),
        ]
        arrays += [
            np.eye(2).view(np.matrix),
            np.rec.array([(1, 2.0)], names="a,b"),
            scipy.sparse.coo_array(np.eye(2)),
        ]
        self.assertEqual(repr(again(arrays)), repr(arrays))
        self.assertEqual(again(scipy.sparse.eye_array(3)).toarray().tolist(), np.eye(3).tolist())
        frame = pd.DataFrame(
            {
                "text": ["a", None, "a"],
                "count": pd.array([1, None, 3], "Int64"),
                "when": pd.date_range("2020-03-28", periods=3, tz="Europe/Berlin"),
                "month": pd.period_range("2020-01", periods=3, freq="M"),
                "bin": pd.cut([1, 5, 9], 2),
                "x": [0.5, np.nan, 2],
            }
        )
        grouped = frame.groupby(["text", "bin"], observed=False).agg({"x": ["sum", "mean"]})
        for one in (
            frame,
            grouped,
            frame.describe(),
            frame.set_index("when").resample("D").x.sum().to_frame(),
            pd.DataFrame(),
        ):
            pd.testing.assert_frame_equal(again(one), one)


class HostileAnswer(unittest.TestCase):
    def assert_refused(self, outcome, classes=None):
        with self.assertRaisesRegex(askee.TaskFailed, "not valid data"):
            _ = result_of(outcome, classes).value

    def test_a_pickle_sent_as_an_answer_is_not_executed(self):
        with tempfile.TemporaryDirectory() as folder:
            marker = pathlib.Path(folder, "marker")

            class Attack:
                def __reduce__(self):
                    return open, (str(marker), "w")

            attack = pickle.dumps(Attack())
            self.assert_refused(attack)
            self.assertIn("not valid data", read_answers({ANSWER_FILE: attack}, [(0, None)], {})[0].error)
            self.assertFalse(marker.exists())
            # The same bytes do run code where they are unpickled.
            pickle.loads(attack).close()
            self.assertTrue(marker.exists())

    def test_an_answer_cannot_load_an_arbitrary_module_or_class(self):
        for node in (
            ["this"],
            ["instance", "this.s"],
            ["enum", "this", "s"],
            ["zone", "../../etc/passwd"],
            {"a": 1},
        ):
            with self.subTest(node):
                self.assertIsNotNone(result_of(message(node)).error)
        self.assertNotIn("this", sys.modules)

    def test_an_instance_is_decoded_without_running_its_constructor(self):
        @dataclasses.dataclass
        class Point:
            x: int

            def __post_init__(self):
                raise AssertionError("the constructor ran")

        self.assertEqual(result_of(message(["instance", "P", 1]), {"P": Point}).value.x, 1)
        self.assert_refused(message(["instance", "P", 1, 2]), {"P": Point})

    def test_an_answer_cannot_add_special_attributes(self):
        value = result_of(message(["bunch", "__array_interface__", 1, "_repr_html_", 2, "x", 3])).value
        self.assertEqual(
            (value.x, hasattr(value, "__array_interface__"), hasattr(value, "_repr_html_")), (3, False, False)
        )

    def test_an_object_gets_no_method_or_special_attribute_and_has_no_finalizer(self):
        classes = {
            "plain": type("Plain", (), {"save": print}),
            "final": type("Final", (), {"__del__": print}),
        }
        self.assertEqual(result_of(message(["object", "plain", ["dict", "x", 1]]), classes).value.x, 1)
        for key, name in (
            ("plain", "save"),
            ("plain", "__array_interface__"),
            ("plain", "_repr_html_"),
            ("final", "x"),
        ):
            self.assert_refused(message(["object", key, ["dict", name, 1]]), classes)
        self.assert_refused(message(["instance", "final"]), classes)

    def test_a_warning_cannot_name_a_local_file_or_import_a_module(self):
        answer = codec.dumps(
            [(codec.dumps(1), "", "", [(("this:s", "builtins:SystemExit"), "\x1b", __file__, 1)], [])]
        )
        ((warning, filename, _),) = read_answers({ANSWER_FILE: answer}, [(0, None)], {})[0]._warnings
        self.assertEqual(
            (type(warning), str(warning), filename), (UserWarning, "\\u001b", "<test_answers.py>")
        )

    def test_a_remote_exception_cannot_exit_the_program_or_inject_escape_sequences(self):
        for base in ("SystemExit", "StopIteration", "SyntaxError", "exec"):
            with self.assertRaises(askee.RemoteError) as caught:
                _ = result_of(
                    {"bases": (f"builtins:{base}",), "attributes": {}, "summary": "\x1b[2J", "traceback": ""}
                ).value
            self.assertIs(type(caught.exception), askee.RemoteError)
            self.assertNotIn("\x1b", str(caught.exception))

    def test_deep_nesting_and_missing_buffers_are_refused(self):
        self.assert_refused((200_000).to_bytes(8, "little") + b"[" * 200_000)
        self.assert_refused(message(["list", ["bytes", 2], ["bytes", 2]], b"abc"))

    def test_a_corrupted_answer_never_crashes_the_decoder(self):
        whole, generator = codec.dumps([(codec.dumps(PLAIN), "", "", [], [])]), random.Random(1)
        refused = 0
        for _ in range(500):
            damaged = bytearray(whole)
            damaged[generator.randrange(len(whole))] = generator.choice(b'[]",0a\0')
            refused += read_answers({ANSWER_FILE: bytes(damaged)}, [(0, None)], {})[0].error is not None
        self.assertGreater(refused, 250)

    @unittest.skipUnless(HAS_SCIENCE, "needs NumPy, pandas and SciPy")
    def test_arrays_cannot_hold_pointers_or_exceed_their_data(self):
        one, pair = (
            ["array", "<i4", ["tuple", 1], ["bytearray", 4]],
            ["array", "<i4", ["tuple", 2], ["bytearray", 8]],
        )
        self.assert_refused(message(["array", "|O", ["tuple", 1], ["bytearray", 8]], b"A" * 8))
        self.assert_refused(message(["array", "<f8", ["tuple", 10**12], ["bytearray", 8]], b"A" * 8))
        self.assert_refused(
            message(["series", ["range-index", ["range", 0, 10**12, 1], None], None, one], b"A" * 4)
        )
        self.assert_refused(message(["nullable", "Int64", ["list", ["range", 0, 10**6, 1]]]))
        self.assert_refused(
            message(["intervals", *[["range-index", ["range", 0, 10**6, 1], None]] * 2, "right"])
        )
        self.assert_refused(
            message(["sparse", "csr_array", ["tuple", 1, 1], one, one, pair], b"A" * 8 + b"\0\0\0\0\1\0\0\0")
        )

    def test_a_failed_programs_message_cannot_inject_escape_sequences(self):
        with self.assertRaisesRegex(askee.TaskFailed, r"u001b\[2J"):
            _ = askee.Result(0, None, error="\x1b[2J").output


class Libraries(unittest.TestCase):
    @unittest.skipUnless(importlib.util.find_spec("pandas"), "needs pandas")
    def test_periods_decode_under_the_names_of_any_pandas(self):
        for names in (
            ("A-JUN", "Y-JUN"),
            ("2H", "2h"),
            ("T", "min"),
            ("S", "s"),
            ("L", "ms"),
            ("U", "us"),
            ("N", "ns"),
        ):
            old, new = (codec.loads(message(["period", 5, name]), {}) for name in names)
            column = codec.loads(
                message(
                    ["periods", ["array", "<i8", ["tuple", 1], ["bytearray", 8]], names[0]], b"\5" + bytes(7)
                ),
                {},
            )
            self.assertEqual((old, column[0]), (new, new))
            self.assertIn(new.freqstr, names)

    @unittest.skipUnless(importlib.util.find_spec("sklearn"), "needs scikit-learn")
    def test_the_joblib_backend_leaves_distances_in_one_piece(self):
        import joblib
        from sklearn.metrics import pairwise

        from askee.joblib import AskeeBackend

        with joblib.parallel_config(backend=AskeeBackend(local=True)):
            measure = mock.Mock(wraps=pairwise.euclidean_distances)
            with mock.patch.dict(pairwise.PAIRWISE_DISTANCE_FUNCTIONS, euclidean=measure):
                pairwise.pairwise_distances([[x] for x in range(50)])
            self.assertEqual((measure.call_count, joblib.effective_n_jobs(-1)), (1, 10_000))
